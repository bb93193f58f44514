package teams

import (
	"cmp"
	"context"
	"slices"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/delay"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// A partition installs a new version a few milliseconds after the catalog has it.
// In between, a clue that the new version locks would be shown with its new text,
// so a read of a team retries with exponential backoff before it accepts the old state.
const (
	installBackoff = 20 * time.Millisecond
	installRetries = 6
)

// Get returns the request's team as its partition has it, and the values under which the score was read. The team
// has more than the caller may see, so it must pass through Show or ShowClues. It needs permission.Team.
func (s *Service) Get(
	ctx context.Context, session *access.Session, c engine.Consistency,
) (*view.Team, *standings.Values, error) {
	return s.readCurrent(ctx, session, permission.Team, c, Read)
}

// GetResult is Get for a caller that passes the team only to Show. It needs permission.TeamResults.
func (s *Service) GetResult(
	ctx context.Context, session *access.Session, c engine.Consistency,
) (*view.Team, *standings.Values, error) {
	return s.readCurrent(ctx, session, permission.TeamResults, c, Read)
}

// GetCheckpoint is a linearizable Get that also returns the team's state for offline play.
func (s *Service) GetCheckpoint(
	ctx context.Context, session *access.Session,
) (checkpoint *game.Checkpoint, values *standings.Values, err error) {
	_, values, err = s.readCurrent(ctx, session, permission.Team, engine.Default, func(
		ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID, c engine.Consistency,
	) (*view.Team, engine.Staleness, error) {
		scope.Now = s.meta.Now()
		result, age, err := call.ReadTeam(ctx, e, scope, team, c, game.GetCheckpoint{Team: team})
		if err != nil {
			return nil, 0, err
		}
		checkpoint = result
		return result.Team, age, nil
	})
	return checkpoint, values, err
}

// GetTail is a linearizable Get that also reads a range of the timeline, from the same state. It sets the Team of
// the range and of the result. It returns Unauthenticated for a revoked token.
func (s *Service) GetTail(
	ctx context.Context, session *access.Session, want view.TailRange,
) (tail *view.Tail, values *standings.Values, err error) {
	want.Team = session.Team()
	want.WithTeam = true
	want.AsTeam = !session.Organizes()

	_, values, err = s.readCurrent(ctx, session, permission.Team, engine.Default, func(
		ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID, c engine.Consistency,
	) (*view.Team, engine.Staleness, error) {
		scope.Now = s.meta.Now()
		tails, _, err := call.ReadTeam(ctx, e, scope, team, c, view.ListTails{Ranges: []view.TailRange{want}})
		switch generation := session.Generation(); {
		case err != nil:
			return nil, 0, err
		case len(tails) != 1:
			return nil, 0, ErrRevoked
		case generation != 0 && tails[0].Generation != generation: // the team has a newer token
			return nil, 0, ErrRevoked
		case tails[0].Team == nil:
			return nil, 0, session.NoTeam()
		}

		tail = &tails[0]
		decryptJoinCode(e, tail.Team)
		return tail.Team, 0, nil
	})
	return tail, values, err
}

// ErrRevoked ends a stream of a team.
var ErrRevoked = fsm.Errorf(fsm.Unauthenticated, "the team's token was revoked; use the latest one")

// Complete returns a copy of a partition's view of a team, as Get would return it: with the join code and the
// details of prizes, which only a node's keys and compiled hunts can supply.
func (s *Service) Complete(session *access.Session, t *view.Team) *view.Team {
	complete := *t
	decryptJoinCode(s.engine, &complete)
	complete.Prizes = prizes.Present(s.engine, session.Hunt(), t.ID, t.Prizes)
	return &complete
}

// readFunc has the signature of Read.
type readFunc func(
	context.Context, engine.Engine, view.Scope, fsm.TeamID, engine.Consistency,
) (*view.Team, engine.Staleness, error)

// readCurrent reads the request's team, and brings it and the session's hunt to the same version if it can. The
// partition or this node's catalog may lag, and a change by time may be due, so it may call read several times. It
// returns the result of the last call that succeeded.
func (s *Service) readCurrent(
	ctx context.Context, session *access.Session, need permission.Level, c engine.Consistency, read readFunc,
) (*view.Team, *standings.Values, error) {
	if err := session.RequireTeam(need); err != nil {
		return nil, nil, err
	}

	t, values, err := s.readInstalled(ctx, session, c, read)
	if err != nil {
		return nil, nil, err
	}
	t = s.applyDueChanges(ctx, session, t, values, read)

	// If the partition has a later version of the hunt than this node, the team may have clues whose texts the
	// session lacks.
	if t.Version > session.Version() && c != engine.Stale {
		h, err := s.huntCache.Fresh(ctx, session.Ref().ID)
		if err != nil {
			return nil, nil, err
		}
		if h.Ref() != session.Ref() {
			return nil, nil, session.NoTeam()
		}
		session.SetHunt(h)

		// The score was read under the clue values and the freeze of the old version. If either version has any, they
		// may differ now.
		if h.Summary.Dynamic || session.Visibility().Cutoff != 0 || values.Valuation != nil {
			if t, values, err = s.readInstalled(ctx, session, c, read); err != nil {
				return nil, nil, err
			}
		}
	}

	t.Prizes = prizes.Present(s.engine, session.Hunt(), t.ID, t.Prizes)
	return t, values, nil
}

// readInstalled reads the team, preferably under the session's version of the hunt or a later one.
func (s *Service) readInstalled(
	ctx context.Context, session *access.Session, c engine.Consistency, read readFunc,
) (*view.Team, *standings.Values, error) {
	values, err := s.values.ForScores(ctx, session, c)
	if err != nil {
		return nil, nil, err
	}
	scope := values.Scope(session.Ref())
	t, age, err := read(ctx, s.engine, scope, session.Team(), c)
	if err != nil {
		return nil, nil, err
	}
	session.Observe(age)

	// Wait for a partition that has yet to install the session's version; see installBackoff.
	for n := 0; n < installRetries && c != engine.Stale && t.Version < session.Version(); n++ {
		if !delay.Sleep(ctx, installBackoff<<n) {
			break
		}
		if newer, _, err := read(ctx, s.engine, scope, session.Team(), c); err == nil {
			t = newer
		}
	}
	return t, values, nil
}

// tickTimeout bounds the time that a read waits for a partition's log time to advance.
const tickTimeout = time.Second

// applyDueChanges returns t, or a later state of the team if a timed change is due.
//
// A partition evaluates unlocks at its log time, which stands still without writes.
// Evaluating them at this node's time instead could show a clue that the next submission
// finds locked, because the leader's clock may be behind. So the log time is advanced and
// the team is read again. If that fails, t is still valid, and its NextChange, which has
// passed, makes the client ask again.
func (s *Service) applyDueChanges(
	ctx context.Context, session *access.Session, t *view.Team, values *standings.Values, read readFunc,
) *view.Team {
	if t.NextChange == 0 || t.NextChange > s.meta.Now() {
		return t
	}

	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	tick := &game.Tick{Envelope: session.Envelope("", "", "")}
	if _, _, err := call.Propose[game.Tick](ctx, s.engine, admission.Player, tick); err != nil {
		return t
	}

	// The tick has reached a quorum, so a linearizable read costs a stale reader no availability.
	if later, _, err := read(ctx, s.engine, values.Scope(session.Ref()), session.Team(), engine.Default); err == nil {
		return later
	}
	return t
}

// Find returns a team other than the request's. It needs permission.Organize.
func (s *Service) Find(ctx context.Context, session *access.Session, id fsm.TeamID) (*view.Team, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	if !fsm.ValidID(string(id)) {
		return nil, fsm.Errorf(fsm.NotFound, "%.64q is not the id of a team", id)
	}
	t, _, err := Read(ctx, s.engine, session.Scope(), id, engine.Default)
	return t, err
}

// Read returns a team with its clues.
func Read(
	ctx context.Context, e engine.Engine, scope view.Scope, team fsm.TeamID, c engine.Consistency,
) (*view.Team, engine.Staleness, error) {
	scope.Now = e.Metadata().Now()
	t, age, err := call.ReadTeam(ctx, e, scope, team, c, view.GetTeam{Team: team})
	if err != nil {
		return nil, 0, err
	}
	decryptJoinCode(e, t)
	return t, age, nil
}

// MaxSearch is the length of the longest text that List searches for, in bytes.
const MaxSearch = 256

// List returns a page of the teams; see ReadAll. It needs permission.Results.
func (s *Service) List(
	ctx context.Context, session *access.Session, text string, after fsm.TeamID, limit int, c engine.Consistency,
) ([]view.Team, error) {
	if err := session.Require(permission.Results); err != nil {
		return nil, err
	}
	if len(text) > MaxSearch {
		return nil, fsm.Errorf(fsm.Invalid, "search: must be at most %d bytes", MaxSearch)
	}

	scope, err := s.values.Scope(ctx, session, c)
	if err != nil {
		return nil, err
	}
	teams, age, err := ReadAll(ctx, s.engine, scope, text, after, limit, c)
	session.Observe(age)
	return teams, err
}

// ReadAll returns up to limit teams with ids greater than after, in order of id. A team's id, name or
// division must contain search, ignoring case.
func ReadAll(
	ctx context.Context, e engine.Engine, scope view.Scope, search string, after fsm.TeamID, limit int,
	c engine.Consistency,
) ([]view.Team, engine.Staleness, error) {
	scope.Now = e.Metadata().Now()
	partitions := 1
	if st := e.Metadata().State(); !st.Layout(scope.Hunt).Small {
		partitions = max(len(st.Partitions()), 1)
	}
	read := func(q view.ListTeams) ([][]view.Team, engine.Staleness, error) {
		return call.ReadAll(ctx, e, scope, c, q)
	}

	return call.Paginate(limit, func(last *view.Team, limit int) ([]view.Team, engine.Staleness, error) {
		if last != nil {
			after = last.ID
		}

		teams, age, err := readPage(view.ListTeams{Search: search, After: after, Limit: limit}, partitions, read)
		for i := range teams {
			decryptJoinCode(e, &teams[i])
		}
		return teams, age, err
	})
}

// readPage returns what q would return if one partition had all teams. read runs a query on each partition.
//
// Teams are spread by a hash, so a partition is asked for little more than its share of the page. A partition that
// fills its share may have further teams, and the page is complete only up to its last one. The rest takes another
// round.
func readPage(
	q view.ListTeams, partitions int, read func(view.ListTeams) ([][]view.Team, engine.Staleness, error),
) (teams []view.Team, oldest engine.Staleness, _ error) {
	const margin = 16 // the shares of a short page vary most
	limit := q.Limit
	q.Limit = min(limit, limit*5/4/partitions+margin)

	for {
		lists, age, err := read(q)
		if err != nil {
			return nil, 0, err
		}
		oldest = max(oldest, age)

		var until fsm.TeamID // stays empty if no partition has further teams
		for _, list := range lists {
			if len(list) == q.Limit && (until == "" || list[q.Limit-1].ID < until) {
				until = list[q.Limit-1].ID
			}
		}
		beyond := func(t view.Team) bool { return until != "" && t.ID > until }
		found := slices.DeleteFunc(slices.Concat(lists...), beyond)
		slices.SortFunc(found, func(a, b view.Team) int { return cmp.Compare(a.ID, b.ID) })

		teams = append(teams, found[:min(len(found), limit-len(teams))]...)
		if until == "" || len(teams) == limit {
			return teams, oldest, nil
		}
		q.After, q.Limit = until, min(2*q.Limit, limit-len(teams))
	}
}

// Timeline returns a page of the team's events; see ReadTimeline. It needs permission.TeamResults.
func (s *Service) Timeline(
	ctx context.Context, session *access.Session, after uint32, limit int, c engine.Consistency,
) ([]view.Entry, error) {
	if err := session.RequireTeam(permission.TeamResults); err != nil {
		return nil, err
	}
	scope, err := s.values.Scope(ctx, session, c)
	if err != nil {
		return nil, err
	}
	scope.Now = s.meta.Now()
	query := view.ListTimeline{Team: session.Team(), After: after, Limit: limit, AsTeam: !session.SeesResults()}
	entries, age, err := ReadTimeline(ctx, s.engine, scope, query, c)
	session.Observe(age)
	return entries, err
}

// ReadTimeline returns the events that q asks for, oldest first, with as many queries as that takes. It returns fewer
// than q.Limit only at the end.
func ReadTimeline(
	ctx context.Context, e engine.Engine, scope view.Scope, q view.ListTimeline, c engine.Consistency,
) ([]view.Entry, engine.Staleness, error) {
	return call.Paginate(q.Limit, func(last *view.Entry, limit int) ([]view.Entry, engine.Staleness, error) {
		if last != nil {
			q.After = last.Seq
		}
		q.Limit = limit
		return call.ReadTeam(ctx, e, scope, q.Team, c, q)
	})
}
