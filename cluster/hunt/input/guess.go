package input

import (
	"cmp"
	"math"

	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Guess is what a player sends: an Answer, the Media id of a photo, or a Position alone, which is a check-in. It is a
// body of the API, so the comments of its fields are published.
type Guess struct {
	Clue   fsm.ClueID `json:"clue,omitempty"`   // may be absent if Answer is a code
	Answer string     `json:"answer,omitempty"` // text, a number, coordinates, a code, or comma-separated ids of choices; at most 1,000 characters
	Player string     `json:"player,omitempty"` // who sent it; the default is the name given when joining

	Position  *Position `json:"position,omitempty"`   // where the phone is
	Media     string    `json:"media,omitempty"`      // the id of an uploaded photo
	ClaimedAt *fsm.Time `json:"claimed_at,omitempty"` // when a guess that was queued offline was made

	// Album says that the player was told, before sending the photo, that all teams can see and download it. Only such
	// a photo enters the album. It is ignored unless the hunt has photos.album.
	Album bool `json:"album,omitempty"`
	// Shared says that the player was told, before sending the photo, that the big screen and other teams can show it.
	// Only such a photo enters the slideshow and the feed.
	Shared bool `json:"shared,omitempty"`

	// NoFinish is for a code without a clue. If the code would end the team's play, it is rejected
	// with would_finish and not recorded, so that the client can ask the player first.
	NoFinish bool `json:"no_finish,omitempty"`

	// CountedFor is for a code without a clue that is sent again after a restore: the clue in its first response, or
	// "-" if that had none. The code then counts for no other clue, even if one has been unlocked since.
	CountedFor fsm.ClueID `json:"counted_for,omitempty"`

	// Contact is the stamp of the latest checkpoint that the phone had when the guess was made. With it, timers and
	// unlocks run from claimed_at, but from no earlier than the stamp. An invalid stamp is ignored. After a restore, it
	// can be the receipt from the first response instead. With claimed_at, the guess then keeps its first time.
	Contact string `json:"contact,omitempty"`
	Phone   string `json:"phone,omitempty"` // a random id of at most 64 bytes; the times of one phone never decrease

	// Address identifies the network that the guess came from. The server sets it.
	Address string `json:"-"`
}

// Position is a device's location on WGS84, in degrees.
type Position struct {
	Lat       float64 `json:"lat"`        // degrees north, from -90 to 90
	Lon       float64 `json:"lon"`        // degrees east, from -180 to 180
	AccuracyM float64 `json:"accuracy_m"` // the radius of uncertainty, in meters
}

// maxAccuracyM is the largest valid accuracy: the circumference of the earth.
const maxAccuracyM = 40_075_000

// PositionOf converts a stored position. It returns nil if there is none.
func PositionOf(p view.Position) *Position {
	if !p.Valid {
		return nil
	}
	return &Position{
		Lat:       float64(p.Lat) / view.Degree,
		Lon:       float64(p.Lon) / view.Degree,
		AccuracyM: float64(p.Accuracy) / 1000,
	}
}

// Stored is the inverse of PositionOf.
func (p *Position) Stored() view.Position {
	if p == nil {
		return view.Position{}
	}
	return view.Position{
		Valid:    true,
		Lat:      int64(math.Round(p.Lat * view.Degree)),
		Lon:      int64(math.Round(p.Lon * view.Degree)),
		Accuracy: uint64(math.Round(p.AccuracyM * 1000)),
	}.Rounded()
}

// check validates a position, which may be nil. It negates its comparisons so that NaN fails them.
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

// Check validates the fields of a guess, as far as they do not depend on the hunt.
func (g *Guess) Check() error {
	if err := CheckClaim(g.Claim()); err != nil {
		return err
	}

	// A station's code identifies its clue, so only an answer may come without one.
	if mayBeCode := g.Clue == "" && g.Answer != ""; !mayBeCode {
		if err := CheckClue(g.Clue); err != nil {
			return err
		}
	}

	switch {
	case g.CountedFor != "" && g.Clue != "":
		return Invalid("counted_for", "is only for a code without a clue")
	case g.CountedFor != "" && g.CountedFor != game.CountedForNone && !fsm.ValidID(string(g.CountedFor)):
		return Invalid("counted_for", `must be the id of a clue, or "-"`)
	case g.NoFinish && g.Clue != "":
		return Invalid("no_finish", "is only for a code without a clue")
	case g.Media != "" && g.Answer != "":
		return Invalid("media", "cannot be sent together with an answer; submit them separately")
	case g.Media != "" && !IsMediaID(g.Media):
		return Invalid("media", "must be the id of an upload")
	case g.Answer == "" && g.Media == "" && g.Position == nil:
		return Invalid("answer", "is missing or empty; send an answer, a position or the media id of a photo")
	case g.Answer != "":
		if err := CheckAnswer(g.Answer); err != nil {
			return Invalid("answer", "%v", err)
		}
	}
	return g.Position.check()
}

// Claim returns what the guess says about having been queued.
func (g *Guess) Claim() game.Offline {
	return game.Offline{ClaimedAt: g.ClaimedAt, Contact: g.Contact, Phone: g.Phone}
}

// Command returns the command for a guess that has passed Check. It has yet to be matched, and has no verified contact.
func (g *Guess) Command(e partition.Envelope) game.Submit {
	cmd := game.Submit{
		Envelope: e,
		Clue:     g.Clue,
		Answer:   g.Answer,
		Position: g.Position.Stored(),
		Media:    g.Media,
		Player:   g.Player,
		NoFinish: g.NoFinish,

		CountedFor: g.CountedFor,
	}
	if g.ClaimedAt != nil {
		cmd.ClaimedAt = *g.ClaimedAt
	}
	return cmd
}

// CheckClaim validates the form of what a phone says about a queued action.
func CheckClaim(claim game.Offline) error {
	if claim.ClaimedAt != nil && *claim.ClaimedAt <= 0 {
		return Invalid("claimed_at", "must be after 1970-01-01T00:00:00Z")
	}
	if len(claim.Phone) > game.MaxPhoneID {
		return Invalid("phone", "must have at most %d bytes", game.MaxPhoneID)
	}
	return nil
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

// LateError is the rejection of an action that has arrived too late, and is kept for staff to decide.
type LateError struct{ Rejection *fsm.Error }

func (e *LateError) Error() string {
	return e.Rejection.Msg + "; this is kept as late play, which the organizers can accept"
}

// Unwrap gives the error the kind of the rejection.
func (e *LateError) Unwrap() error { return fsm.Errorf(e.Rejection.Kind, "%s", e.Error()) }
