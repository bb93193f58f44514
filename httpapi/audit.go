package httpapi

import (
	"fmt"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var auditRoutes = []route{
	bind(rest.ListAuditRecords, listAuditRecords),
}

func listAuditRecords(c *call, p rest.AuditParams, _ rest.None) (*rest.AuditLog, error) {
	for _, filter := range []struct{ name, value string }{
		{"hunt", string(p.Hunt)}, {"action", p.Action}, {"target", p.Target}, {"actor", p.Actor},
	} {
		if len(filter.value) > audit.MaxField {
			return nil, problem.Invalid(filter.name, "must have at most %d bytes", audit.MaxField)
		}
	}

	q := audit.Query{
		Hunt:   fsm.HuntRef{ID: p.Hunt},
		Action: p.Action,
		Target: p.Target,
		Actor:  p.Actor,
		Since:  timeOrZero(p.Since),
	}
	list := listing{
		route:  c.Route.Path,
		hunt:   q.Hunt,
		filter: fmt.Sprintf("%q %q %q %d", q.Action, q.Target, q.Actor, q.Since),
	}
	if r, err := list.position(p.PageToken); err != nil {
		return nil, err
	} else if r != nil {
		q.Before = audit.Key{At: fsm.Time(r.Varint()), ID: r.String(audit.MaxField)}
		if r.Done() != nil {
			return nil, errCursor
		}
	}

	q.Limit = p.PageSize + 1 // a further record shows that there is a next page
	page, err := c.game.Access.AuditLog(c.Ctx, c.session, q, c.consistency)
	if err == nil && len(page.Records) == 0 && p.PageToken == "" {
		err = c.game.Access.CheckAuditFilter(c.Ctx, c.session, q, c.consistency)
	}
	if err != nil {
		return nil, err
	}

	out := rest.AuditLog{
		Records:      show.List(page.Records[:min(len(page.Records), p.PageSize)], c.restAuditRecord),
		DroppedUntil: show.Time(page.Dropped),
	}
	if len(page.Records) > p.PageSize {
		last := &page.Records[p.PageSize-1]
		var w wire.Writer
		w.Varint(int64(last.At))
		w.String(last.ID)
		out.NextPageToken = list.token(w.B)
	}
	return &out, nil
}

func (c *call) restAuditRecord(r *audit.Record) rest.AuditRecord {
	actor := rest.AuditActor(r.Actor)
	if actor.Role == audit.RoleTeam {
		actor.Token = "" // it only names the team's stream in the log
	} else if actor.Name == "" { // the log has the name of an organizer only if it was invited
		token, _ := c.game.Metadata().State().Token(actor.Token)
		actor.Name = token.Name
	}
	return rest.AuditRecord{
		ID:     r.ID,
		At:     r.At,
		Actor:  actor,
		Action: r.Action,
		Hunt:   r.Hunt.ID,
		Target: r.Target,
		Detail: audit.Details(r.Detail, audit.Flag(r.Confirmed, "confirmed")),
		Count:  r.Count,
		LastAt: r.Last,
	}
}
