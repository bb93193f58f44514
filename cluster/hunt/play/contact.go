package play

import (
	"cmp"
	"crypto/subtle"
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/cespare/xxhash/v2"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
)

// maxPhone limits Queued.Phone, in bytes.
const maxPhone = 64

// Queued is what a phone says about an action that it could not send at once. It is zero for any other.
type Queued struct {
	ClaimedAt *fsm.Time // when the action was made
	Contact   string    // the latest result of Service.Contact that the phone had by then
	Phone     string    // distinguishes the team's phones; the default is Contact
}

func (q *Queued) check() error {
	if q.ClaimedAt != nil && *q.ClaimedAt <= 0 {
		return input.Invalid("claimed_at", "must be after 1970-01-01T00:00:00Z")
	}
	if len(q.Phone) > maxPhone {
		return input.Invalid("phone", fmt.Sprintf("must have at most %d bytes", maxPhone))
	}
	return nil
}

func (q *Queued) claimedAt() fsm.Time {
	if q.ClaimedAt == nil {
		return 0
	}
	return *q.ClaimedAt
}

// Contact returns a stamp which proves that the team was connected at this time. Nothing can prove that a phone
// was not connected later, so a client may present any stamp of its team. It needs access.Team.
func (s *Service) Contact(session *access.Session) (string, error) {
	if err := session.RequireTeam(access.Team); err != nil {
		return "", err
	}
	return s.stamp(session, s.meta.Now()), nil
}

// stamp returns the time in decimal, a period, and a MAC of the hunt, the team and the time. Its key survives
// rotations, which may happen while a phone is away.
func (s *Service) stamp(session *access.Session, at fsm.Time) string {
	ref := session.Ref()
	message := fmt.Appendf(nil, "\x00contact\x00%s %d %s %d", ref.ID, ref.Incarnation, session.Team(), int64(at))
	mac := s.engine.Keyring().KeyedHash(message)
	return fmt.Sprintf("%d.%s", int64(at), base64.RawURLEncoding.EncodeToString(mac))
}

// verifyContact returns zero unless q has a time and a valid stamp. An invalid stamp is not an error: the action
// then counts at its arrival, instead of being lost.
func (s *Service) verifyContact(session *access.Session, q *Queued) game.Contact {
	if q.ClaimedAt == nil || q.Contact == "" {
		return game.Contact{}
	}
	digits, _, _ := strings.Cut(q.Contact, ".")
	at, _ := strconv.ParseInt(digits, 10, 64) // a malformed time fails the comparison
	want := s.stamp(session, fsm.Time(at))
	if subtle.ConstantTimeCompare([]byte(want), []byte(q.Contact)) != 1 {
		return game.Contact{}
	}
	// With the hunt and the team in the hash, journals do not show that two teams used the same phone.
	phone := xxhash.Sum64(fmt.Appendf(nil, "%s %s %s", session.Ref().ID, session.Team(), cmp.Or(q.Phone, q.Contact)))
	return game.Contact{At: fsm.Time(at), Phone: max(uint32(phone), 1)}
}

// verifyClaim returns the fields of a hint or a skip. Both are zero without a valid stamp, so that the command
// needs no higher feature level.
func (s *Service) verifyClaim(session *access.Session, q *Queued) (fsm.Time, game.Contact, error) {
	if err := q.check(); err != nil {
		return 0, game.Contact{}, err
	}
	contact := s.verifyContact(session, q)
	if contact.Phone == 0 {
		return 0, game.Contact{}, nil
	}
	return q.claimedAt(), contact, nil
}
