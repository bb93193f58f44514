package client

import (
	"context"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// AuditFilter selects administrative acts. Zero fields select all.
type AuditFilter struct {
	Hunt   fsm.HuntID // may have been deleted
	Action string     // such as team.adjust, or team for all acts on teams
	Target string     // such as team/red
	Actor  string     // a role, or the id of a token or node
	Since  time.Time
}

// Audit lists administrative acts, newest first. It also accepts an organizer's token, and then lists
// only the acts on that token's hunts.
func (a Admin) Audit(ctx context.Context, f AuditFilter, p Page) (out *rest.AuditLog, err error) {
	q := p.query()
	for name, value := range map[string]string{
		"hunt": string(f.Hunt), "action": f.Action, "target": f.Target, "actor": f.Actor,
	} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if !f.Since.IsZero() {
		q.Set("since", f.Since.UTC().Format(time.RFC3339Nano))
	}
	return out, a.client.get(ctx, path("audit"), q, &out)
}
