package media

import (
	"context"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Pages serves interactive clues: the links under which their files can be read, and the state that a
// team's phones share. docs/develop/interactive.md describes the sandbox. It is safe for concurrent use.
type Pages struct {
	engine engine.Engine
	meta   engine.Metadata
	teams  *teams.Service
	media  *Service
}

// NewPages returns the service of a node.
func NewPages(e engine.Engine, teams *teams.Service, media *Service) *Pages {
	return &Pages{engine: e, meta: e.Metadata(), teams: teams, media: media}
}

// PageLink allows reading the files of one bundle, and nothing else.
type PageLink struct {
	Token   string
	Expires time.Time
}

var errNoPage = fsm.Errorf(fsm.NotFound, "the team has no such clue, or the clue has no page")

// visibleBundle returns the media id of a clue's page, or errNoPage unless the team may see the clue's task.
func (s *Pages) visibleBundle(ctx context.Context, session *access.Session, clue fsm.ClueID) (string, error) {
	shown, err := s.teams.GetShown(ctx, session)
	if err != nil {
		return "", err
	}
	id := bundleOf(session, clue)
	if id == "" || !shown.HasTask(clue) {
		return "", errNoPage
	}
	return id, nil
}

func bundleOf(session *access.Session, clue fsm.ClueID) string {
	if c := session.Hunt().Document.Clue(clue); c != nil {
		return c.Page
	}
	return ""
}

// Get returns the link to a clue's page, and the team's state of it. It is NotFound unless the team has the
// clue's task. It needs permission.Team.
func (s *Pages) Get(ctx context.Context, session *access.Session, clue fsm.ClueID) (*PageLink, *view.PageState, error) {
	id, err := s.visibleBundle(ctx, session, clue)
	if err != nil {
		return nil, nil, err
	}
	state, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), session.Team(), engine.Default,
		view.GetPageState{Team: session.Team(), Clue: clue})
	if err != nil {
		return nil, nil, err
	}
	return s.sign(session, id), &state, nil
}

// Preview returns the link to an uploaded bundle, which the hunt need not refer to. It needs permission.Organize.
func (s *Pages) Preview(ctx context.Context, session *access.Session, id string) (*PageLink, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if !s.meta.State().MayRunPages(session.Hunt().Owner) {
		return nil, editor.ErrNoPages
	}
	if _, err := s.media.Find(ctx, session, id); err != nil {
		return nil, err
	}
	return s.sign(session, id), nil
}

// SetState stores next.Data if the team's state of a clue still has next.Version; see game.SetPageState. It is
// NotFound unless the team has the clue's task. It needs permission.Team.
func (s *Pages) SetState(
	ctx context.Context, session *access.Session, key string, clue fsm.ClueID, next view.PageState,
) (*view.PageState, error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return nil, err
	}
	if len(next.Data) > game.MaxPageState {
		return nil, fsm.Errorf(fsm.TooLarge, "the state has %d bytes; at most %d are allowed",
			len(next.Data), game.MaxPageState)
	}

	if err := session.Load(ctx); err != nil {
		return nil, err
	}
	// This node may lack the version of the hunt that added the page. A read of the team brings that version.
	if bundleOf(session, clue) == "" {
		if _, err := s.visibleBundle(ctx, session, clue); err != nil {
			return nil, err
		}
	}

	state, _, err := call.Propose[view.PageState](ctx, s.engine, admission.Player, &game.SetPageState{
		Envelope:  session.Envelope(key, "team.set_page_state", audit.Labeled("clue", clue)),
		Clue:      clue,
		IfVersion: next.Version,
		Data:      next.Data,
	})

	// Only a clue with a page gets as far as the partition, so its rejection would reveal that a hidden clue has one.
	rejected := err != nil && fsm.KindOf(err) != fsm.Conflict && !call.Unconfirmed(err)
	if rejected {
		if _, hidden := s.visibleBundle(ctx, session, clue); hidden != nil {
			return nil, hidden
		}
	}
	return state, err
}
