package operator

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func auditCommand(a *command.App) *cobra.Command {
	var since string
	var stale bool
	c := command.NewCall(a, rest.ListAuditRecords, &cobra.Command{
		Use:     "audit",
		Short:   "List administrative acts, newest first",
		GroupID: command.GroupCluster,
		Long: `List what admins, organizers and judges have changed, and the nodes that joined. An admin
sees all acts, and an organizer those on its hunt. An import, a rejudge or an erasure is one
record, with the number of its changes.`,
		Example: `  cairn audit --since 24h
  cairn audit --hunt lighthouse --target team/owls
  cairn audit --limit 0 -o json > audit.json`,
	})

	f := c.Cmd.Flags()
	f.StringVar((*string)(&c.Params.Hunt), "hunt", "", "only acts on this `HUNT`, which may have been deleted")
	f.StringVar(&c.Params.Action,
		"action", "", "only this `ACTION`, such as team.adjust, or all of one noun, such as team")
	f.StringVar(&c.Params.Target, "target", "", "only acts on this `KIND/ID`, such as team/owls")
	f.StringVar(&c.Params.Actor, "actor", "", "only acts of this `ACTOR`: a role, or the id of a token or node")
	f.StringVar(&since, "since", "", "only acts since this `TIME`, or in the last period such as 15m")
	f.IntVar(&c.Cmd.Limit, "limit", 100, "at most `N` records; 0 for all")
	f.BoolVar(&stale, "stale", false, "read any replica, which needs no quorum but may miss the latest acts")

	c.Cmd.Before = func([]string) (err error) {
		if stale {
			c.Params.Consistency = rest.Stale
		}
		c.Params.Since, err = command.ParsePast("--since", since)
		return err
	}

	table := func(part *rest.AuditLog) *term.Table { return auditTable(part.Records) }
	return a.Online(c.Stream(table, func(p *term.Page, log *rest.AuditLog, more bool) {
		if more {
			p.Printf("There are older records; --limit 0 lists all.\n")
		}
		if log.DroppedUntil != nil {
			p.Printf("Some records up to %s were dropped, because the log reached a limit.\n",
				term.Time(log.DroppedUntil))
		}
	}))
}

func auditTable(records []rest.AuditRecord) *term.Table {
	t := term.NewTable("@AT", "ACTOR", "=ACTION", "=HUNT", "TARGET", "DETAIL")
	for i := range records {
		r := &records[i]
		detail := r.Detail
		if r.Count > 1 {
			detail = strings.TrimSpace(fmt.Sprintf("%s (%s changes)", detail, term.Thousands(r.Count)))
		}
		t.Add(&r.At, actorText(r.Actor), r.Action, term.OrDash(r.Hunt), term.OrDash(r.Target), term.OrDash(detail))
	}
	return t.WithoutEmpty("HUNT", "TARGET", "DETAIL")
}

func actorText(a rest.AuditActor) string {
	switch {
	case a.Role == "admin" && a.Token == "":
		return "admin with the key of " + string(a.Node)
	case a.Node != "":
		return a.Role + " " + string(a.Node)
	case a.Name != "":
		return a.Role + " " + a.Name + " " + a.Token
	}
	return a.Role + " " + a.Token
}
