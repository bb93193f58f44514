package teams

import (
	"context"
	"encoding/binary"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// errJoinCode is the error for a wrong code and for a missing hunt alike.
var errJoinCode = fsm.Errorf(fsm.NotFound,
	"no team of this hunt has this join code; check the code and the link, or ask the organizers")

// NewJoinCode returns the code that a command issues, encrypted. The secret bits are
// a keyed hash of the command's identity, so clients cannot predict them.
func NewJoinCode(e engine.Engine, purpose string, cmd partition.Envelope) joincode.Sealed {
	var w wire.Writer
	w.String("join code")
	w.String(purpose)
	w.Uvarint(uint64(cmd.Incarnation))
	w.String(string(cmd.Team))
	w.String(cmd.Key)
	sum := e.Keyring().KeyedHash(w.B)
	return EncryptJoinCode(e.Keyring().Cipher(), joincode.New(cmd.Hunt, cmd.Team, binary.BigEndian.Uint64(sum)))
}

// JoinCodePurpose separates the encryption of join codes from that of other values.
const JoinCodePurpose = "join code"

// EncryptJoinCode returns the form in which partitions store a code.
func EncryptJoinCode(c *atrest.Cipher, code joincode.Code) joincode.Sealed {
	return joincode.Sealed(c.Seal(JoinCodePurpose, binary.BigEndian.AppendUint64(nil, uint64(code))))
}

// decryptJoinCode must be applied to every team that a partition returns. A code that cannot be
// decrypted admits no player either, so the team is shown without one.
func decryptJoinCode(e engine.Engine, t *view.Team) {
	if t == nil {
		return
	}
	if code, err := e.Keyring().Cipher().Open(JoinCodePurpose, []byte(t.SealedCode)); err == nil {
		t.JoinCode = joincode.Code(binary.BigEndian.Uint64(code))
	}
}

// ParseJoinCode reads a code as a player typed it. The error is Invalid.
func ParseJoinCode(text string) (joincode.Code, error) {
	code, ok := joincode.Parse(text)
	if !ok {
		return 0, input.Invalid("code", "must be a team's join code: 12 letters and digits, such as 7KQ2-M9XD-40TB")
	}
	return code, nil
}

// Join returns the team that has a join code, with a token that names the player.
// It needs permission.Open; the adapter must limit the rate of calls that fail with NotFound.
//
// A missing hunt causes the same reads and the same error as a wrong code, so
// neither the response nor its latency reveals a private hunt.
func (s *Service) Join(
	ctx context.Context, session *access.Session, code joincode.Code, player string,
) (*TeamWithToken, error) {
	if err := input.CleanPlayer(&player); err != nil {
		return nil, err
	}
	if !fsm.ValidID(string(session.Ref().ID)) {
		return nil, errJoinCode
	}

	// The hunt is compiled only for a correct code. If it is missing, the lookup of the code still takes place.
	session.SkipRecheck() // it would read again only for a hunt that exists
	ref, err := s.huntCache.Locate(ctx, session.Ref().ID)
	if err != nil {
		return nil, err
	}
	id, err := ByJoinCode(ctx, s.engine, ref, code)
	if err == nil {
		err = session.Load(ctx)
	}

	// A quarantined hunt cannot tell a correct code from a wrong one, so its error would reach every stranger.
	concealed := isQuarantined(err) && !s.huntCache.IsPublic(ref.ID)
	recreated := err == nil && session.Ref() != ref
	if fsm.KindOf(err) == fsm.NotFound || concealed || recreated {
		return nil, errJoinCode
	} else if err != nil {
		return nil, err
	}

	if codesLapsed(session.Hunt(), s.meta.Now()) {
		return nil, fsm.Errorf(fsm.HuntOver,
			"the hunt ended long ago, and its join codes no longer work; ask the organizers")
	}

	joined := session.AsPlayer(id, player)
	t, _, err := s.Get(ctx, joined, engine.Default)
	if err != nil {
		return nil, err
	}
	if t.JoinCode != code { // it was replaced between the two reads
		return nil, errJoinCode
	}

	who := joined.Who()
	who.Generation = t.Generation
	return &TeamWithToken{Team: t, Token: s.access.SignToken(who)}, nil
}

// ReplaceJoinCode gives the team a new join code, once per idempotency key. Players
// who have joined stay signed in. It needs permission.Organize.
func (s *Service) ReplaceJoinCode(ctx context.Context, session *access.Session, key string) (t *view.Team, err error) {
	if err := session.RequireTeam(permission.Organize); err != nil {
		return nil, err
	}
	cmd := &game.ReplaceJoinCode{Envelope: session.Envelope(key, "team.replace_join_code", "")}
	cmd.JoinCode = NewJoinCode(s.engine, "replace", cmd.Envelope)
	t, _, err = Propose(ctx, s.engine, admission.Operator, cmd)
	return t, err
}

// ByJoinCode returns the id of the team that has a code, or NotFound. It reads one partition.
func ByJoinCode(ctx context.Context, e engine.Engine, h fsm.HuntRef, code joincode.Code) (fsm.TeamID, error) {
	return bySealedCode(ctx, e, h, code.Slot(), EncryptJoinCode(e.Keyring().Cipher(), code))
}

func bySealedCode(
	ctx context.Context, e engine.Engine, h fsm.HuntRef, slot fsm.Slot, code joincode.Sealed,
) (fsm.TeamID, error) {
	id, _, err := call.Read(call.PartitionOf(ctx, e, engine.Key{Hunt: h, Hash: &slot}, engine.Default),
		view.Scope{Hunt: h}, view.FindJoinCode{Slot: slot, Code: code})
	return id, err
}

// isQuarantined compares errors by value, because the error may have come from another node.
func isQuarantined(err error) bool {
	return err != nil && *fsm.AsError(err) == *partition.ErrQuarantined
}

// codeLifetime is how long after its end the join codes of a hunt without a retention period work.
const codeLifetime = 90 * 24 * time.Hour

// codesLapsed reports whether a hunt without a retention period has been over for so long that its
// join codes are rejected. Otherwise a discarded team card would open the team's photos forever.
func codesLapsed(h *compiled.Hunt, now fsm.Time) bool {
	doc := h.Document
	if doc.Privacy.Retain.Period != 0 {
		return false
	}

	// A hunt is over once it is closed, or once its end has passed, unless play goes on after that.
	over := h.Transitioned
	if state, _ := document.ParseState(h.State); state != rules.Closed {
		if state == rules.Draft || doc.EndsAt == 0 || doc.UnrankedAfterEnd {
			return false
		}
		// A pause after the end, as by a suspension or the trash, must not make the cards work again.
		over = max(h.Created, h.Opened, doc.EndsAt)
	}
	return now.Std().Sub(over.Std()) > codeLifetime
}

// recordJoinTimeout bounds the wait of RecordJoin.
const recordJoinTimeout = 2 * time.Second

// RecordJoin sets the JoinedAt of a result of Join, for a phone that gets its token. It is best effort: a
// player must be able to join while the team's partition takes no writes, and the team counts as present anyway once
// it plays.
func (s *Service) RecordJoin(ctx context.Context, session *access.Session, t *view.Team) {
	cmd := &game.RecordJoin{Envelope: partition.Envelope{
		Hunt:        session.Ref().ID,
		Incarnation: session.Ref().Incarnation,
		Team:        t.ID,
		Generation:  t.Generation,
	}}
	if t.JoinedAt != 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, recordJoinTimeout)
	defer cancel()
	recorded, _, err := Propose(ctx, s.engine, admission.Player, cmd)
	if err != nil {
		s.log.Debug("cannot record that a phone has joined", "hunt", cmd.Hunt, "team", t.ID, "err", err)
		return
	}
	t.JoinedAt = recorded.JoinedAt
}
