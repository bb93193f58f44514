package teams

import (
	"context"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// This file finds the times that staff probably do not mean to enter. A request with such a time needs a confirmation.

// checkAdjustment rejects an unconfirmed adjustment that is dated before the team could play, or that adds time which
// the hunt does not count.
func (s *Service) checkAdjustment(ctx context.Context, session *access.Session, cmd *game.Adjust) error {
	addsTime := cmd.Kind == view.AdjustTime && cmd.Value != 0 && cmd.At == 0
	isDated := cmd.At > 0 && (cmd.Kind == view.AdjustSolve || cmd.Kind == view.AdjustUnlock)
	if cmd.Act.Confirmed || (!addsTime && !isDated) {
		return nil
	}
	if err := session.Load(ctx); err != nil {
		return err
	}
	t, _, err := Read(ctx, s.engine, session.Scope(), session.Team(), engine.Default)
	if err != nil || t.Kind == view.Test {
		return err
	}

	if addsTime {
		return standings.WithWarnings(nil, warnIgnoredTime(session.Hunt()))
	}
	return standings.WithWarnings(nil, warnEarlyPlay(session.Hunt(), t, cmd.At))
}

// warnIgnoredTime returns a warning if a time adjustment can change no rank. With a late penalty, it moves the team's
// time limit under any ranking.
func warnIgnoredTime(h *compiled.Hunt) []message.Message {
	if r := h.Document.Compile(rules.Open); r.RanksPenalties() || r.Clock.LatePer != 0 {
		return nil
	}
	return []message.Message{message.Plain("the ranking of this hunt ignores added time, so the adjustment would " +
		"change no rank; let the ranking compare a time that includes penalties, or adjust points instead")}
}

// warnEarlyPlay returns a warning if staff date a team's solve or unlock before the team could play. The rules
// themselves reject a time before the team's own start or the scheduled start, and any time for a team that has yet to
// start its clock.
func warnEarlyPlay(h *compiled.Hunt, t *view.Team, at fsm.Time) []message.Message {
	doc := h.Document
	if t.StartsAt != 0 || doc.Clock.TeamStart || at < doc.StartsAt {
		return nil
	}
	if warnings := h.WarnEarly(at); warnings != nil || doc.StartsAt != 0 || at >= t.Created {
		return warnings
	}

	// A hunt without a scheduled start may have been open for days before the event.
	return []message.Message{message.New("the time %v is before the team was added at %v; "+
		"check the date, the hour and the time zone", at, t.Created)}
}

// warnOwnClock returns a warning if the start or the time limit that staff give a team would run before anybody has
// started the team. Either is zero if the team has none.
func warnOwnClock(h *compiled.Hunt, kind view.TeamKind, startsAt fsm.Time, limit time.Duration) []message.Message {
	doc := h.Document
	startsWhenAdded := doc.StartsAt == 0 && !doc.Clock.TeamStart && !compiled.IsDraft(&h.Hunt)
	switch {
	case kind == view.Test:
	case startsAt > 0:
		return h.WarnEarlyStart(startsAt)
	case limit > 0 && startsWhenAdded && !doc.HasTimeLimit():
		return []message.Message{message.Plain("the team's time limit would run from when the team is added; " +
			"give the team a start, or let teams start their own clocks")}
	}
	return nil
}

// warnPatchedClock is warnOwnClock for a change of a team. It returns no warning if the team cannot be read, because
// the comparison of the results then fails too.
func (s *Service) warnPatchedClock(ctx context.Context, session *access.Session, p *game.PatchTeam) []message.Message {
	if p.StartsAt == nil && p.TimeLimit == nil {
		return nil
	}
	t, _, err := Read(ctx, s.engine, session.Scope(), p.Team, engine.Default)
	if err != nil {
		return nil
	}

	kind, startsAt, limit := t.Kind, t.StartsAt, t.TimeLimit
	if p.Kind != nil {
		kind = *p.Kind
	}
	if p.StartsAt != nil {
		startsAt = *p.StartsAt
	}
	if p.TimeLimit != nil {
		limit = *p.TimeLimit
	}
	if keepsClock := startsAt == t.StartsAt && (startsAt != 0 || t.TimeLimit != 0); keepsClock {
		return nil
	}
	return warnOwnClock(session.Hunt(), kind, startsAt, limit)
}

// CheckShift rejects an unconfirmed shift that moves a start to before that of h, which the session's hunt is or is
// about to become.
func (s *Service) CheckShift(ctx context.Context, session *access.Session, h *compiled.Hunt, by time.Duration) error {
	if by > 0 || session.Act().Confirmed {
		return nil
	}
	starts, err := s.hunts.Starts(ctx, session)
	if err != nil || starts.Teams == 0 {
		return err
	}
	return standings.WithWarnings(nil, h.WarnEarlyStart(starts.First+fsm.Time(by.Microseconds())))
}
