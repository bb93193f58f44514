package operator

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func auditCommand(a *command.App) *cobra.Command {
	var filter rest.AuditParams
	var since string
	var limit int
	var stale bool
	cmd := &cobra.Command{
		Use:     "audit",
		Short:   "List administrative acts, newest first",
		GroupID: command.GroupCluster,
		Long: `List what admins, organizers and judges have changed, and the nodes that joined. An admin
sees all acts, and an organizer those on its hunt. An import, a rejudge or an erasure is one
record, with the number of its changes.`,
		Example: `  cairn audit --since 24h
  cairn audit --hunt lighthouse --target team/owls
  cairn audit --limit 0 -o json > audit.json`,
		Args: cobra.NoArgs,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, _ []string) (err error) {
			if limit < 0 {
				return command.Usagef("--limit must not be negative")
			}
			if filter.Since, err = command.ParseSince(since); err != nil {
				return err
			}
			log, more, err := readAudit(ctx, c, filter, limit, stale)
			if err != nil {
				return err
			}
			return a.Print(log, func(p *term.Page) {
				p.Table(auditTable(log.Records))
				if more {
					p.Printf("There are older records; --limit 0 lists all.\n")
				}
				if log.DroppedUntil != nil {
					p.Printf("Some records up to %s were dropped, because the log reached a limit.\n",
						term.Time(log.DroppedUntil))
				}
			})
		}),
	}
	f := cmd.Flags()
	f.StringVar((*string)(&filter.Hunt), "hunt", "", "only acts on this `HUNT`, which may have been deleted")
	f.StringVar(&filter.Action,
		"action", "", "only this `ACTION`, such as team.adjust, or all of one noun, such as team")
	f.StringVar(&filter.Target, "target", "", "only acts on this `KIND/ID`, such as team/owls")
	f.StringVar(&filter.Actor, "actor", "", "only acts of this `ACTOR`: a role, or the id of a token or node")
	f.StringVar(&since, "since", "", "only acts since this `TIME`, or in the last period such as 15m")
	f.IntVar(&limit, "limit", 100, "at most `N` records; 0 for all")
	f.BoolVar(&stale, "stale", false, "read any replica, which needs no quorum but may miss the latest acts")
	return a.Online(cmd)
}

// readAudit reads up to limit records, or all if it is 0, and reports whether there are more.
func readAudit(
	ctx context.Context, c *client.Client, filter rest.AuditParams, limit int, stale bool,
) (all *rest.AuditLog, more bool, err error) {
	all = &rest.AuditLog{Records: []rest.AuditRecord{}}
	err = command.Pages(func(token string) (string, error) {
		p := filter
		p.PageSize = command.MaxPage
		p.PageToken = token
		if limit > 0 {
			p.PageSize = min(p.PageSize, limit-len(all.Records))
		}
		if stale {
			p.Consistency = rest.Stale
		}
		page, err := client.Call(ctx, c, rest.ListAuditRecords, p, nil)
		if err != nil {
			return "", err
		}
		all.Records = append(all.Records, page.Records...)
		all.DroppedUntil = page.DroppedUntil
		more = page.NextPageToken != ""
		if limit > 0 && len(all.Records) == limit {
			return "", nil
		}
		return page.NextPageToken, nil
	})
	return all, more, err
}

func auditTable(records []rest.AuditRecord) *term.Table {
	t := term.NewTable("@AT", "ACTOR", "=ACTION", "=HUNT", "TARGET", "DETAIL")
	for i := range records {
		r := &records[i]
		detail := r.Detail
		if r.Count > 1 {
			detail = strings.TrimSpace(fmt.Sprintf("%s (%s changes)", detail, term.Thousands(int(r.Count))))
		}
		t.Add(term.Time(&r.At), actorText(r.Actor), r.Action, term.OrDash(string(r.Hunt)), term.OrDash(r.Target),
			term.OrDash(detail))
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
