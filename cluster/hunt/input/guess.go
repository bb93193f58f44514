package input

import (
	"cmp"
	"math"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Position is a device's location on WGS84, in degrees.
type Position struct {
	Lat, Lon  float64
	AccuracyM float64
}

// maxAccuracyM is the largest valid accuracy: the circumference of the earth.
const maxAccuracyM = 40_075_000

// PositionOf converts a stored position. It returns nil if there is none.
func PositionOf(p view.Position) *Position {
	if !p.Valid {
		return nil
	}
	return &Position{
		Lat: float64(p.Lat) / view.Degree, Lon: float64(p.Lon) / view.Degree,
		AccuracyM: float64(p.Accuracy) / 1000,
	}
}

// Stored is the inverse of PositionOf.
func (p *Position) Stored() view.Position {
	if p == nil {
		return view.Position{}
	}
	return view.Position{
		Valid: true, Lat: int64(math.Round(p.Lat * view.Degree)), Lon: int64(math.Round(p.Lon * view.Degree)),
		Accuracy: uint64(math.Round(p.AccuracyM * 1000)),
	}.Rounded()
}

// check negates its comparisons so that NaN fails them.
func (p *Position) check() error {
	switch {
	case p == nil:
		return nil
	case !(math.Abs(p.Lat) <= 90):
		return Invalid("position.lat", "must be from -90 to 90 degrees")
	case !(math.Abs(p.Lon) <= 180):
		return Invalid("position.lon", "must be from -180 to 180 degrees")
	case !(p.AccuracyM >= 0 && p.AccuracyM <= maxAccuracyM):
		return Invalid("position.accuracy_m", "must be the radius of uncertainty in meters, at least 0")
	}
	return nil
}

// CheckGuess validates the fields of a guess, as far as they do not depend on the hunt.
func CheckGuess(clue fsm.ClueID, text, media string, position *Position, noFinish bool) error {
	if clue != "" || text == "" {
		if err := CheckClue(clue); err != nil {
			return err
		}
	}
	switch {
	case noFinish && clue != "":
		return Invalid("no_finish", "is only for a code without a clue")
	case media != "" && text != "":
		return Invalid("media", "cannot be sent together with an answer; submit them separately")
	case media != "" && !IsMediaID(media):
		return Invalid("media", "must be the id of an upload")
	case text == "" && media == "" && position == nil:
		return Invalid("answer", "is missing or empty; send an answer, a position or the media id of a photo")
	case text != "":
		if err := CheckAnswer(text); err != nil {
			return Invalid("answer", err.Error())
		}
	}
	return position.check()
}

// MissedPlace returns PoorFix or NotThere for a recorded guess that missed its place without being wrong, and
// otherwise nil. NotThere includes the end of the cooldown that the guess has started, if any.
func MissedPlace(s *view.Submission) error {
	switch s.Verdict {
	case view.VerdictPoorFix:
		return fsm.Errorf(fsm.PoorFix, "%s", cmp.Or(s.Reply, "the position was not accurate enough"))
	case view.VerdictNotThere:
		err := fsm.Errorf(fsm.NotThere, "%s", cmp.Or(s.Reply, "the position was not at the clue's place"))
		err.At = s.NextAttemptAt
		return err
	default:
		return nil
	}
}
