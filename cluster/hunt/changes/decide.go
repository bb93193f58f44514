package changes

import (
	"context"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/organize"
)

// Decide accepts or rejects several inbox items. It needs permission.Judge and a fresh session.
func (s *Service) Decide(
	ctx context.Context, session *access.Session, req Request, decisions []organize.Decision,
) error {
	missing, err := s.Inbox.CheckDecisions(ctx, session, decisions)
	if err != nil {
		return err
	}

	run := &steps{Request: req}
	for _, d := range missing {
		run.step(ctx, func(ctx context.Context) error {
			_, err := s.Inbox.Decide(ctx, session, req.keyOf(d.Item), d.Item, d.Command)
			return err
		})
	}
	return run.err
}
