package httpapi

import (
	"fmt"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

func auditRoutes() []route {
	return []route{
		{Operation: rest.ListAuditRecords.Operation, handle: getAudit},
	}
}

func getAudit(c *call) error {
	params := c.r.URL.Query()
	p, cons, err := pagedReadOf(params)
	if err != nil {
		return err
	}
	for _, name := range []string{"hunt", "action", "target", "actor"} {
		if len(params.Get(name)) > audit.MaxField {
			return invalid(name, fmt.Sprintf("must have at most %d bytes", audit.MaxField))
		}
	}
	q := audit.Query{
		Hunt: fsm.HuntRef{ID: fsm.HuntID(params.Get("hunt"))}, Action: params.Get("action"),
		Target: params.Get("target"), Actor: params.Get("actor"),
	}
	if q.Since, err = sinceOf(params); err != nil {
		return err
	}
	l := listing{
		route: c.route.Path, hunt: q.Hunt, filter: fmt.Sprintf("%q %q %q %d", q.Action, q.Target, q.Actor, q.Since),
	}
	if r, err := l.position(p.token); err != nil {
		return err
	} else if r != nil {
		q.Before = (audit.Key{At: fsm.Time(r.Varint()), ID: r.String(audit.MaxField)})
		if r.Done() != nil {
			return errCursor
		}
	}
	q.Limit = p.size + 1
	page, err := c.game.Access.AuditLog(c.ctx, c.session, q, cons)
	if err != nil {
		return err
	}
	out := rest.AuditLog{
		Records:      convert(page.Records[:min(len(page.Records), p.size)], restAuditRecord),
		DroppedUntil: optionalTime(page.Dropped),
	}
	if len(page.Records) > p.size {
		var w wire.Writer
		w.Varint(int64(page.Records[p.size-1].At))
		w.String(page.Records[p.size-1].ID)
		out.NextPageToken = l.token(w.B)
	}
	return c.writeRead(cons, &out)
}

func restAuditRecord(r *audit.Record) rest.AuditRecord {
	return rest.AuditRecord{
		ID: r.ID, At: r.At, Actor: rest.AuditActor(r.Actor), Action: r.Action, Hunt: r.Hunt.ID, Target: r.Target,
		Detail: r.Detail,
		Count:  r.Count, LastAt: r.Last,
	}
}
