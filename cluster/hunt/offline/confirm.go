package offline

import (
	"context"
	"strconv"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Confirm records that a phone has stored a pack. It returns Conflict if the hunt has been edited since. Only the
// id's version is checked: no id could prove that a pack was stored, and a false report harms only that team.
func (s *Service) Confirm(ctx context.Context, session *access.Session, id string) error {
	if err := authorize(ctx, session); err != nil {
		return err
	}

	// An id begins with the version of its document; see contents.id.
	digits, _, _ := strings.Cut(id, ".")
	version, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return input.Invalid("pack", "must be the id of a pack")
	}

	t, _, err := s.teams.Get(ctx, session, engine.Default)
	if err != nil {
		return err
	}
	if err := checkTeam(session, t); err != nil {
		return err
	}
	if version != documentVersion(session.Hunt()) {
		return fsm.Errorf(fsm.Conflict, "an edit of the hunt has replaced this pack; download it again")
	}

	if t.PackVersion >= version {
		return nil
	}
	_, _, err = teams.Propose(ctx, s.engine, admission.Player, &game.ConfirmPack{
		Envelope: session.Envelope("", "team.confirm_pack", ""), PackVersion: version,
	})
	return err
}

// Status returns whether a team's pack is "missing", "outdated" or "current". It is empty unless the caller
// organizes a hunt with offline play.
func Status(session *access.Session, t *view.Team) string {
	switch {
	case !session.Organizes() || session.Hunt().Document.Offline == "":
		return ""
	case t.PackVersion == 0:
		return "missing"
	case t.PackVersion < documentVersion(session.Hunt()):
		return "outdated"
	}
	return "current"
}
