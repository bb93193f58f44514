package organizer

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func webhookCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("webhook", "Send a hunt's events to other systems", command.GroupHunt, webhookAdd(a),
		webhookList(a),
		webhookDelete(a)))
}

func webhookAdd(a *command.App) *cobra.Command {
	var key string
	var events []string
	cmd := &cobra.Command{
		Use:   "add HUNT URL",
		Short: "Post solves, finishes and inbox items to a URL",
		Long: `Post the hunt's events to URL from now on, in the format of Standard Webhooks, and print the
secret that verifies their signatures. An event is sent again until the receiver responds
with a 2xx status, always with the same webhook-id.`,
		Example:           "  cairn webhook add lighthouse https://example.org/hook --event clue.solved",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			w, err := client.Call(ctx, c, rest.CreateWebhook, rest.HuntPath{Hunt: fsm.HuntID(args[0])},
				rest.NewWebhook{URL: args[1], Events: events}, client.WithKey(key))
			if err != nil {
				return err
			}
			t := term.NewTable("=ID", "EVENTS", "=SECRET")
			t.Add(w.ID, strings.Join(w.Events, ","), w.Secret)
			return a.Print(w, func(p *term.Page) { p.Table(t) })
		}),
	}
	cmd.Flags().StringSliceVar(&events, "event", nil,
		"send only this `TYPE`: clue.solved, team.finished or inbox.created; may be repeated")
	cmd.Flags().StringVar(&key, "key", "", "idempotency `KEY`; a retry with the same key counts once")
	return cmd
}

func webhookList(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "list HUNT",
		Short:             "List webhooks with the state of their deliveries",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			list, err := client.Call(ctx, c, rest.ListWebhooks,
				rest.HuntPath{Hunt: fsm.HuntID(args[0])}, nil)
			if err != nil {
				return err
			}
			t := term.NewTable("=ID", "URL", "EVENTS", "DELIVERED", "@LAST", "FAILURE")
			for _, w := range list.Webhooks {
				t.Add(w.ID, w.URL, strings.Join(w.Events, ","), strconv.FormatUint(w.Delivered, 10),
					term.Time(w.DeliveredAt), term.OrDash(w.Failure))
			}
			return a.Print(list, func(p *term.Page) { p.Table(t) })
		}),
	}
}

func webhookDelete(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:               "delete HUNT ID",
		Short:             "Delete a webhook",
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: a.CompleteHunt,
		RunE: a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
			if _, err := client.Call(ctx, c, rest.DeleteWebhook,
				rest.WebhookPath{Hunt: fsm.HuntID(args[0]), Webhook: args[1]}, nil); err != nil {
				return err
			}
			fmt.Fprintf(a.Stderr, "deleted webhook %s\n", args[1])
			return nil
		}),
	}
}
