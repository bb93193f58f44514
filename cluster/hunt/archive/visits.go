package archive

import (
	"context"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// visits is a view.Visits in the manifest.
type visits struct {
	Visitors    int            `json:"visitors"`
	Finished    int            `json:"finished"`
	Submissions map[string]int `json:"submissions"`
	Days        []dayVisits    `json:"days,omitempty"`
	Clues       []clueVisits   `json:"clues,omitempty"`
}

type dayVisits struct {
	Day      view.Day `json:"day"`
	Visitors int      `json:"visitors"`
	Finished int      `json:"finished"`
}

type clueVisits struct {
	ID       fsm.ClueID `json:"id"`
	Solved   int        `json:"solved"`
	Attempts int        `json:"attempts"`
	Stopped  int        `json:"stopped"`
}

// encodeVisits returns nil if there are no visitors.
func encodeVisits(v *view.Visits) *visits {
	if v == nil || v.Visitors == 0 {
		return nil
	}
	out := &visits{Visitors: v.Visitors, Finished: v.Finished, Submissions: map[string]int{}}
	for verdict, n := range v.Submissions {
		out.Submissions[view.Verdict(verdict).String()] = n
	}
	for _, day := range v.Days {
		out.Days = append(out.Days, dayVisits(day))
	}
	for _, clue := range v.Clues {
		out.Clues = append(out.Clues, clueVisits(clue))
	}
	return out
}

// decode is the inverse of encodeVisits. The partition validates the counts.
func (v *visits) decode() *view.Visits {
	if v == nil {
		return nil
	}
	out := &view.Visits{Visitors: v.Visitors, Finished: v.Finished}
	for verdict := range view.Verdict(view.Verdicts) {
		out.AddSubmissions(verdict, v.Submissions[verdict.String()])
	}
	for _, day := range v.Days {
		out.Days = append(out.Days, view.DayVisits(day))
	}
	for _, clue := range v.Clues {
		out.Clues = append(out.Clues, view.ClueVisits(clue))
	}
	return out
}

// pastVisits returns the counts of the hunt's deleted visitors.
func (s *Service) pastVisits(ctx context.Context, ref fsm.HuntRef) (past *view.Visits, _ error) {
	err := retry(ctx, func(ctx context.Context) (err error) {
		past, _, err = standings.ReadVisits(ctx, s.engine, ref, engine.Default, view.GetVisits{OnlyDeleted: true})
		return err
	})
	return past, err
}

// importVisits leaves a hunt that has deleted visitors as it is, because an earlier attempt may have stored
// the counts in another partition. past may be nil.
func (s *Service) importVisits(ctx context.Context, session *access.Session, past *view.Visits) error {
	if past == nil {
		return nil
	}
	cmd := &game.ImportVisits{Visits: *past}
	cmd.Hunt = session.Ref().ID
	cmd.Incarnation = session.Ref().Incarnation
	return retry(ctx, func(ctx context.Context) error {
		existing, err := s.pastVisits(ctx, session.Ref())
		if err != nil || existing.Visitors > 0 {
			return err
		}
		_, _, err = call.Propose[struct{}](ctx, s.engine, admission.Bulk, cmd)
		return err
	})
}
