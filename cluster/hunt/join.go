package hunt

import (
	"context"
	"encoding/binary"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// errJoinCode is the error for a wrong code and for a missing hunt alike.
var errJoinCode = fsm.Errorf(fsm.NotFound,
	"no team of this hunt has this join code; check the code and the link, or ask the organizers")

// newJoinCode returns the code that a command issues, encrypted. The secret bits are
// a keyed hash of the command's identity, so clients cannot predict them.
func (s *Service) newJoinCode(ctx context.Context, command string, e partition.Envelope) (joincode.Sealed, error) {
	var w wire.Writer
	w.String("join code")
	w.String(command)
	w.Uvarint(uint64(e.Incarnation))
	w.String(string(e.Team))
	w.String(e.Key)
	sum, err := s.keys.KeyedHash(ctx, w.B)
	if err != nil {
		return "", err
	}
	return s.Store.encryptJoinCode(joincode.New(e.Hunt, e.Team, binary.BigEndian.Uint64(sum))), nil
}

const joinCodePurpose = "join code"

// encryptJoinCode returns the form in which partitions store a code.
func (s *Store) encryptJoinCode(code joincode.Code) joincode.Sealed {
	return joincode.Sealed(s.cipher.Seal(joinCodePurpose, binary.BigEndian.AppendUint64(nil, uint64(code))))
}

// decryptJoinCode must be applied to every team that a partition returns. A code that cannot be
// decrypted admits no player either, so the team is shown without one.
func (s *Store) decryptJoinCode(t *view.Team) {
	if t == nil {
		return
	}
	if code, err := s.cipher.Open(joinCodePurpose, []byte(t.SealedCode)); err == nil {
		t.JoinCode = joincode.Code(binary.BigEndian.Uint64(code))
	}
}

// ParseJoinCode reads a code as a player typed it. The error is Invalid.
func ParseJoinCode(text string) (joincode.Code, error) {
	code, ok := joincode.Parse(text)
	if !ok {
		return 0, invalid("code", "must be a team's join code: 12 letters and digits, such as 7KQ2-M9XD-40TB")
	}
	return code, nil
}

// Join returns the team that has a join code, with a token that names the player,
// and makes that team the session's caller. It needs AccessOpen; the adapter must
// limit the rate of calls that fail with NotFound.
//
// A missing hunt causes the same reads and the same error as a wrong code, so
// neither the response nor its latency reveals a private hunt.
func (s Teams) Join(ctx context.Context, code joincode.Code, player string) (*TeamWithToken, error) {
	if err := cleanPlayer(&player); err != nil {
		return nil, err
	}
	if !fsm.ValidID(string(s.ref.ID)) {
		return nil, errJoinCode
	}
	if err := s.refresh(ctx); err != nil && fsm.KindOf(err) != fsm.NotFound {
		return nil, err
	}
	s.req.Fresh = true // Recheck would read again only for a hunt that exists
	id, err := s.store.TeamByJoinCode(ctx, s.ref, code)
	if fsm.KindOf(err) == fsm.NotFound || err == nil && s.hunt == nil {
		return nil, errJoinCode
	} else if err != nil {
		return nil, err
	}
	if s.hunt.codesLapsed(s.service.meta.Now()) {
		return nil, fsm.Errorf(fsm.HuntOver,
			"the hunt ended long ago, and its join codes no longer work; ask the organizers")
	}
	who := &Principal{Role: RoleTeam, Hunt: s.ref, Team: id, Player: player}
	s.req.Who = who
	s.req.Team = id
	t, err := s.Team(ctx, engine.Default)
	if err != nil {
		return nil, err
	}
	if t.JoinCode != code { // it was replaced between the two reads
		return nil, errJoinCode
	}
	who.Generation = t.Generation
	token, err := s.service.signToken(ctx, who)
	return &TeamWithToken{Team: t, Token: token}, err
}

// resolvePlayer validates the optional name of a move's player. It defaults to the
// name with which the caller joined.
func (s *Session) resolvePlayer(name *string) error {
	if *name == "" && s.req.Who != nil {
		*name = s.req.Who.Player
		return nil
	}
	return cleanPlayer(name)
}

// ReplaceJoinCode gives the team a new join code, once per idempotency key. Players
// who have joined stay signed in. It needs AccessOrganize.
func (s Teams) ReplaceJoinCode(ctx context.Context, key string) (t *view.Team, err error) {
	if err := s.requireTeam(AccessOrganize); err != nil {
		return nil, err
	}
	cmd := &game.ReplaceJoinCode{Envelope: s.envelope(key)}
	if cmd.JoinCode, err = s.service.newJoinCode(ctx, "replace", cmd.Envelope); err != nil {
		return nil, err
	}
	t, _, err = s.store.proposeTeam(ctx, admission.Operator, cmd)
	return t, err
}

// TeamByJoinCode returns the id of the team that has a code, or NotFound. It reads one partition.
func (s *Store) TeamByJoinCode(ctx context.Context, h fsm.HuntRef, code joincode.Code) (fsm.TeamID, error) {
	id, _, err := query.Read(query.Owner(ctx, s.engine, engine.Key{Hunt: h.ID, Slot: new(code.Slot())}, engine.Default),
		view.Scope{Hunt: h}, view.FindJoinCode{Slot: code.Slot(), Code: s.encryptJoinCode(code)})
	return id, err
}
