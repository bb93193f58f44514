package organizer

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func webhookCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("webhook", "Send a hunt's events to other systems", command.GroupHunt,
		webhookAdd(a), webhookList(a), webhookDelete(a)))
}

func webhookAdd(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.CreateWebhook, &cobra.Command{
		Use:   "add HUNT URL",
		Short: "Post solves, finishes and inbox items to a URL",
		Long: `Post the hunt's events to URL from now on, in the format of Standard Webhooks, and print the
secret that verifies their signatures. An event is sent again until the receiver responds
with a 2xx status, always with the same webhook-id.`,
		Example: "  cairn webhook add lighthouse https://example.org/hook --event clue.solved",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Body.URL)
	c.Cmd.KeyFlag(command.RetryKeyUsage)
	c.Cmd.Flags().StringSliceVar(&c.Body.Events, "event", nil,
		"send only this `TYPE`: clue.solved, team.finished or inbox.created; may be repeated")
	return c.Print(func(p *term.Page, w *rest.Webhook) {
		t := term.NewTable("=ID", "EVENTS", "=SECRET")
		t.Add(w.ID, strings.Join(w.Events, ","), w.Secret)
		p.Table(t)
	})
}

func webhookList(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListWebhooks, &cobra.Command{
		Use:   "list HUNT",
		Short: "List webhooks with the state of their deliveries",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, list *rest.Webhooks) {
		t := term.NewTable("=ID", "URL", "EVENTS", "DELIVERED", "@LAST", "FAILURE")
		for _, w := range list.Webhooks {
			t.Add(w.ID, w.URL, strings.Join(w.Events, ","), strconv.FormatUint(w.Delivered, 10), w.DeliveredAt,
				term.OrDash(w.Failure))
		}
		p.Table(t)
	})
}

func webhookDelete(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.DeleteWebhook, &cobra.Command{
		Use:   "delete HUNT ID",
		Short: "Delete a webhook",
	})
	c.Cmd.Bind(&c.Params.Hunt, &c.Params.Webhook)
	return c.Cmd.Report("deleted webhook {ID}\n")
}
