package standings

import (
	"context"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Visits counts the hunt's visitors, including deleted ones. It needs permission.Organize.
func (s *Service) Visits(
	ctx context.Context, session *access.Session, c engine.Consistency,
) (_ *view.Visits, today view.Day, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, 0, err
	}
	visits, age, err := ReadVisits(ctx, s.engine, session.Ref(), c, view.GetVisits{})
	session.Observe(age)
	return visits, session.Hunt().Document.Day(s.meta.Now()), err
}

// ReadVisits sums the results of q over all partitions.
func ReadVisits(
	ctx context.Context, e engine.Engine, ref fsm.HuntRef, c engine.Consistency, q view.GetVisits,
) (*view.Visits, engine.Staleness, error) {
	parts, age, err := call.ReadAll(ctx, e, view.Scope{Hunt: ref}, c, q)
	if err != nil {
		return nil, 0, err
	}

	total := new(view.Visits)
	for i := range parts {
		total.Add(&parts[i])
	}
	return total, age, nil
}
