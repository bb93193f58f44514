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
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game"
)

// Contact returns a stamp which proves that the team was connected at this time. It needs permission.Team.
//
// A phone that plays offline claims the time of each queued move, and may lie. It sends its latest stamp along, and
// the claim then counts from no earlier than the stamp. Nothing can prove that a phone was not connected later, so a
// client may present any stamp of its team.
func (s *Service) Contact(session *access.Session) (string, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return "", err
	}
	return s.stamp(session, s.meta.Now()), nil
}

// stamp returns the time in decimal, a period, and a MAC of the hunt, the team and the time. The key of the MAC
// survives rotations of the cluster key, which may happen while a phone is offline. A stamp also survives a restore
// of the hunt, after which phones send the lost actions again.
func (s *Service) stamp(session *access.Session, at fsm.Time) string {
	ref := session.Ref()
	if h, _ := s.meta.State().Hunt(ref.ID); h.Incarnation == ref.Incarnation {
		ref.Incarnation = cmp.Or(h.FirstIncarnation, h.Incarnation)
	}

	message := fmt.Appendf(nil, "\x00contact\x00%s %d %s %d", ref.ID, ref.Incarnation, session.Team(), int64(at))
	mac := s.engine.Keyring().KeyedHash(message)
	return fmt.Sprintf("%d.%s", int64(at), base64.RawURLEncoding.EncodeToString(mac))
}

// verifyContact returns the time of a claim's stamp and a nonzero number for its phone. It returns zero unless the
// claim has a time and a valid stamp. An invalid stamp is not an error: the move then counts at its arrival, instead
// of being lost.
func (s *Service) verifyContact(session *access.Session, claim game.Offline) game.Contact {
	if claim.ClaimedAt == nil || claim.Contact == "" {
		return game.Contact{}
	}

	digits, _, _ := strings.Cut(claim.Contact, ".")
	at, _ := strconv.ParseInt(digits, 10, 64) // a malformed time fails the comparison
	want := s.stamp(session, fsm.Time(at))
	if subtle.ConstantTimeCompare([]byte(want), []byte(claim.Contact)) != 1 {
		return game.Contact{}
	}

	// With the hunt and the team in the hash, journals do not show that two teams used the same phone.
	id := cmp.Or(claim.Phone, claim.Contact)
	phone := xxhash.Sum64(fmt.Appendf(nil, "%s %s %s", session.Ref().ID, session.Team(), id))
	return game.Contact{At: fsm.Time(at), Phone: max(uint32(phone), 1)}
}

// verifyClaim passes a move's claimed time on to the partition if its stamp is valid. Otherwise the move gets
// neither a time nor a contact, so that it needs no higher feature level.
func (s *Service) verifyClaim(session *access.Session, move game.OfflineMove) error {
	claim := move.Claim()
	if err := input.CheckClaim(claim); err != nil {
		return err
	}
	if contact := s.verifyContact(session, claim); contact.Phone != 0 {
		move.SetVerified(*claim.ClaimedAt, contact)
	}
	return nil
}
