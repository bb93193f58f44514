package teams

import (
	"cmp"
	"context"
	"fmt"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// WarnSchedule returns a warning if the hunt's end cuts short a team's own start or time limit. It is for the
// response to an organizer who has set one. If the hunt cannot be read, there is no warning.
func (s *Service) WarnSchedule(ctx context.Context, session *access.Session, t *view.Team) []show.FieldError {
	noSchedule := t.StartsAt == 0 && t.TimeLimit == 0
	if noSchedule || !session.Organizes() || session.Load(ctx) != nil {
		return nil
	}
	return warnSchedule(session.Hunt().Document, t, s.meta.Now())
}

func warnSchedule(d *document.Document, t *view.Team, now fsm.Time) []show.FieldError {
	if d.EndsAt == 0 {
		return nil
	}
	if t.StartsAt >= d.EndsAt {
		detail := fmt.Sprintf("is not before the hunt's end at %v, so the team cannot score; "+
			"give it an earlier start, or move the end", d.EndsAt)
		return []show.FieldError{{Path: "starts_at", Detail: detail}}
	}

	limit := d.Clock.Limit
	for _, division := range d.Divisions {
		if division.ID == t.Division {
			limit = cmp.Or(division.Limit, limit)
		}
	}
	limit = cmp.Or(t.TimeLimit, limit)

	// A team that has yet to start its own clock cannot do so before now.
	start := cmp.Or(t.StartsAt, d.StartsAt, now)
	if t.StartsAt == 0 && d.Clock.TeamStart {
		start = max(start, now)
	}
	runsOut := start + fsm.Time(limit.Microseconds())
	if limit == 0 || runsOut <= d.EndsAt {
		return nil
	}

	path := "starts_at"
	if t.TimeLimit != 0 {
		path = "time_limit"
	}
	detail := fmt.Sprintf("the team's time of %v would last until %v, but the hunt ends at %v; "+
		"move the end if the team should have all of it", limit, runsOut, d.EndsAt)
	return []show.FieldError{{Path: path, Detail: detail}}
}

// WarnStarts returns a warning if the last of the teams' own starts is not before the hunt's end, or too late for the
// hunt's time limit. It is for the response to a Shift, which has taken effect even if the starts cannot be read.
func (s *Service) WarnStarts(ctx context.Context, session *access.Session) []show.FieldError {
	if session.Load(ctx) != nil || session.Hunt().Document.EndsAt == 0 {
		return nil
	}
	starts, err := s.hunts.Starts(ctx, session)
	if err != nil || starts.Teams == 0 {
		return nil
	}

	warnings := warnSchedule(session.Hunt().Document, &view.Team{StartsAt: starts.Last}, s.meta.Now())
	for i := range warnings {
		warnings[i].Detail = fmt.Sprintf("the last start, %v: %s", starts.Last, warnings[i].Detail)
	}
	return warnings
}
