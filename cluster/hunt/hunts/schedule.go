package hunts

import (
	"cmp"
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// EditPauses adds a past interval to the hunt's pauses, or removes it from them. Repeating it has no effect. It
// needs permission.Organize.
func (s *Service) EditPauses(ctx context.Context, session *access.Session, p fsm.Pause, remove bool) (*View, error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}
	cmd := &catalog.EditPauses{Now: s.meta.Now(), Hunt: session.Ref(), Pause: p, Remove: remove}
	h, err := s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
	if err != nil {
		return nil, err
	}
	return s.fullView(session, h), nil
}

// Starts summarizes the assigned starts of the teams that have not played. It needs permission.Organize.
func (s *Service) Starts(ctx context.Context, session *access.Session) (all view.Starts, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return all, err
	}
	parts, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, view.GetStarts{})
	for _, part := range parts {
		all.Add(part)
	}
	return all, err
}

// startsForWarning returns none if they cannot be read in time.
func (s *Service) startsForWarning(ctx context.Context, session *access.Session) view.Starts {
	ctx, cancel := context.WithTimeout(ctx, warningTimeout)
	defer cancel()
	starts, _ := s.Starts(ctx, session)
	return starts
}

// warnMovedStart returns a warning if an edit moves the hunt's start, but not those of its teams.
func (s *Service) warnMovedStart(
	ctx context.Context, session *access.Session, before, after *compiled.Hunt,
) document.Problems {
	from := before.Document.StartsAt
	to := after.Document.StartsAt
	if from == to || to == 0 {
		return nil
	}

	starts := s.startsForWarning(ctx, session)
	if from == 0 { // the hunt had no start, so the first team's takes its place
		from = min(starts.First, to)
	}
	if starts.Teams == 0 || from == to {
		return nil
	}
	return warnShift(after.ID, starts, "do not move with the hunt's start", to-from)
}

// lateOpening is how long after a team's start a draft may be opened without a warning.
const lateOpening = fsm.Time(time.Minute / time.Microsecond)

// warnPastStarts returns a warning if teams' clocks were running while the hunt was a draft.
func (s *Service) warnPastStarts(ctx context.Context, session *access.Session, h *compiled.Hunt) document.Problems {
	starts := s.startsForWarning(ctx, session)
	if starts.Teams == 0 || h.Opened-starts.First < lateOpening {
		return nil
	}
	return warnShift(h.ID, starts, "began before the hunt was opened, so teams have lost time", h.Opened-starts.First)
}

// warnNewerRun returns a warning if a newer run of an open hunt is under way. All runs have the same sheets, which lead
// a new phone to the newest such run.
func (s *Service) warnNewerRun(ctx context.Context, h *compiled.Hunt) document.Problems {
	st, now := s.meta.State(), s.meta.Now()
	for run := range st.EachRun(h.ID) {
		if run.RunNumber() <= h.RunNumber() {
			break
		}
		if compiled.IsDraft(&run) || run.State == "closed" || run.InTrash() {
			continue
		}

		sum, err := s.huntCache.Summary(ctx, st, run)
		if err == nil && sum.StartsAt <= now && now < cmp.Or(sum.EndsAt, fsm.Never) {
			return document.Problems{{Path: "state", Detail: message.New("run %d is under way too, so phones that "+
				"have not joined go there when they scan a sheet or the poster; close that run", run.RunNumber())}}
		}
	}
	return nil
}

func warnShift(hunt fsm.HuntID, starts view.Starts, problem string, micros fsm.Time) document.Problems {
	advice := message.Plain("a shift is limited to a year, so give the teams new starts")
	if max(micros, -micros) <= fsm.Time(game.MaxShift.Microseconds()) {
		by := (time.Duration(micros) * time.Microsecond).Round(time.Second)
		advice = message.New("move them on the Teams page, or run: cairn api shiftTeams -f hunt=%s -f by=%v", hunt, by)
	}
	const format = "the teams' own starts (%d, from %v) %s; %s"
	return document.Problems{
		{Path: "starts_at", Detail: message.New(format, starts.Teams, starts.First, problem, advice)},
	}
}
