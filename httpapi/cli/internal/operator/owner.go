package operator

import (
	"context"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func ownerCommand(a *command.App) *cobra.Command {
	return a.Online(command.Group("owner", "Limit or delete the people who create their own hunts",
		command.GroupCluster,
		ownerQuota(a), ownerDelete(a)))
}

func quotaTable(q rest.Quota) *term.Table {
	t := term.NewTable(">HUNTS", ">TOKENS", ">STATE", ">FILES", ">HUNT FILE", ">RATE",
		"LISTED", "INTERACTIVE", "WEBHOOKS")
	t.Add(q.Hunts, q.Tokens, term.ByteSize(q.StateBytes), term.ByteSize(q.FileBytes), term.ByteSize(q.DocumentBytes),
		q.Rate, term.YesNo(q.Listed), term.YesNo(q.Interactive), term.YesNo(q.Webhooks))
	return t
}

func ownerDelete(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.DeleteOwner, &cobra.Command{
		Use:   "delete OWNER",
		Short: "Delete an owner with all of its hunts, teams and tokens",
	})
	c.Cmd.Bind(&c.Params.Owner)
	c.Cmd.Confirm("confirm the deletion", "this deletes owner {OWNER} with all of its hunts and their teams")
	return c.Cmd.Report("Deleted owner {OWNER}.")
}

func ownerQuota(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "quota [OWNER]",
		Short: "Show or change the quota of one owner, or the default for all",
		Long: `Show the quota of an OWNER, or without one the default for all owners. Flags change it.
What is set for one owner takes precedence over the default, until --reset.`,
		Example: "  cairn owner quota --hunts 200 --files 4GiB\n  cairn owner quota 01jc2v8 --listed --webhooks=false",
	}
	patch := quotaFlags(cmd)

	cmd.RunE = a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
		in, err := patch()
		if err != nil {
			return err
		}
		q, err := patchQuota(ctx, c, args, in)
		if err != nil {
			return err
		}
		return a.Print(q, func(p *term.Page) { p.Table(quotaTable(*q)) })
	})
	return cmd
}

// patchQuota changes the quota of the owner in args, or else the default, and returns it. The patch may be empty.
func patchQuota(ctx context.Context, c *client.Client, args []string, in rest.QuotaPatch) (*rest.Quota, error) {
	if len(args) == 0 {
		return client.Call(ctx, c, rest.UpdateDefaultQuota, nil, in)
	}
	o, err := client.Call(ctx, c, rest.UpdateOwner, rest.OwnerPath{Owner: args[0]}, rest.OwnerPatch{Quota: in})
	if err != nil {
		return nil, err
	}
	return &o.Quota, nil
}

// quotaFlags declares the flags of a quota. The function that it returns collects those that were given.
func quotaFlags(cmd *cobra.Command) func() (rest.QuotaPatch, error) {
	f := cmd.Flags()
	hunts := f.Int("hunts", 0, "allow `N` hunts; each run counts")
	tokens := f.Int("tokens", 0, "allow `N` sign-ins, colleagues and displays")
	state := f.String("state", "", "storage that all hunts of an owner share, a `SIZE` in MiB or GiB")
	files := f.String("files", "", "`SIZE` of the files and photos of all hunts of an owner")
	document := f.String("hunt-file", "", "`SIZE` of the texts and rules of one hunt")
	rate := f.Int("rate", 0, "allow `N` requests per second for an owner with its colleagues and displays")
	listed := f.Bool("listed", false, "list public hunts on the home page")
	interactive := f.Bool("interactive", false, "allow interactive pages")
	webhooks := f.Bool("webhooks", false, "allow webhooks")
	reset := f.Bool("reset", false, "return everything that no flag sets to its default")

	size := func(flag, text string) (*int64, error) {
		if !f.Changed(flag) {
			return nil, nil
		}
		bytes, err := command.ParseSize(text)
		return &bytes, err
	}
	return func() (in rest.QuotaPatch, err error) {
		in = rest.QuotaPatch{
			Hunts:       onlyIf(f.Changed("hunts"), hunts),
			Tokens:      onlyIf(f.Changed("tokens"), tokens),
			Rate:        onlyIf(f.Changed("rate"), rate),
			Listed:      onlyIf(f.Changed("listed"), listed),
			Interactive: onlyIf(f.Changed("interactive"), interactive),
			Webhooks:    onlyIf(f.Changed("webhooks"), webhooks),
			Reset:       *reset,
		}
		if in.StateBytes, err = size("state", *state); err != nil {
			return in, err
		}
		if in.DocumentBytes, err = size("hunt-file", *document); err != nil {
			return in, err
		}
		in.FileBytes, err = size("files", *files)
		return in, err
	}
}

func onlyIf[T any](given bool, value *T) *T {
	if !given {
		return nil
	}
	return value
}
