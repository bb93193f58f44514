package hunt

import (
	"cmp"
	"context"
	"math"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Guess is what a player sends: an Answer, the Media id of a photo, or a Position
// alone, which is a check-in. Beside an answer or a photo, the position only shows
// that the player is at the clue's location.
type Guess struct {
	Clue      fsm.ClueID // may be empty if Answer is a code
	Answer    string
	Position  *Position
	Media     string
	Player    string    // optional
	ClaimedAt *fsm.Time // when a guess that was queued offline was made
	NoFinish  bool      // without Clue: fail with WouldFinish rather than end the team's play
}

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

func (p *Position) stored() view.Position {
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
		return invalid("position.lat", "must be from -90 to 90 degrees")
	case !(math.Abs(p.Lon) <= 180):
		return invalid("position.lon", "must be from -180 to 180 degrees")
	case !(p.AccuracyM >= 0 && p.AccuracyM <= maxAccuracyM):
		return invalid("position.accuracy_m", "must be the radius of uncertainty in meters, at least 0")
	}
	return nil
}

// check validates everything that does not depend on the hunt.
func (g *Guess) check() error {
	if g.Clue != "" || g.Answer == "" {
		if err := checkClue(g.Clue); err != nil {
			return err
		}
	}
	switch {
	case g.ClaimedAt != nil && *g.ClaimedAt <= 0:
		return invalid("claimed_at", "must be after 1970-01-01T00:00:00Z")
	case g.NoFinish && g.Clue != "":
		return invalid("no_finish", "is only for a code without a clue")
	case g.Media != "" && g.Answer != "":
		return invalid("media", "cannot be sent together with an answer; submit them separately")
	case g.Media != "" && !document.IsMediaID(g.Media):
		return invalid("media", "must be the id of an upload")
	case g.Answer == "" && g.Media == "" && g.Position == nil:
		return invalid("answer", "is missing or empty; send an answer, a position or the media id of a photo")
	case g.Answer != "":
		if err := document.CheckAnswer(g.Answer); err != nil {
			return invalid("answer", err.Error())
		}
	}
	return g.Position.check()
}

func (g *Guess) submission(ref fsm.HuntRef, team fsm.TeamID, key string) Submission {
	s := Submission{
		Hunt: ref, Team: team, Key: key,
		Clue: g.Clue, Answer: g.Answer, Position: g.Position.stored(), Media: g.Media, Player: g.Player,
		NoFinish: g.NoFinish,
	}
	if g.ClaimedAt != nil {
		s.ClaimedAt = *g.ClaimedAt
	}
	return s
}

// Submit judges and records the team's guess, once per idempotency key. It needs AccessPlay.
func (s Play) Submit(ctx context.Context, key string, g Guess) (*view.Submission, error) {
	if err := cmp.Or(g.check(), s.resolvePlayer(&g.Player), s.requireTeam(AccessPlay)); err != nil {
		return nil, err
	}
	in := g.submission(s.ref, s.req.Team, key)
	in.Generation = s.generation()
	in.Act = s.teamAct()
	return s.store.Submit(ctx, in)
}
