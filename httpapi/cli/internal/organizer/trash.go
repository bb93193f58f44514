package organizer

import (
	"github.com/spf13/cobra"

	"cairn/cluster/hunt/show"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func huntTrash(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.TrashHunt, &cobra.Command{
		Use:   "trash HUNT",
		Short: "Move a hunt to the trash, from which it is deleted after seven days",
		Long: `Move a hunt to the trash. It cannot be played or read there, and the teams' clocks stand still.
After seven days it is deleted. Until then, "hunt untrash" restores it, and "hunt delete"
deletes it at once.`,
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, h *rest.TrashedHunt) {
		p.Printf("Moved %s to the trash. Restore it with: cairn hunt untrash %s\n", h.ID, h.ID)
	})
}

func huntUntrash(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.UntrashHunt, &cobra.Command{
		Use:   "untrash HUNT",
		Short: "Restore a hunt from the trash",
	})
	c.Cmd.Bind(&c.Params.Hunt)
	return c.Print(func(p *term.Page, h *rest.Hunt) { p.Printf("Restored %s (%s).\n", h.ID, scheduleState(h)) })
}

func huntListTrash(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.ListTrash, &cobra.Command{
		Use:   "list-trash",
		Short: "List the hunts in the trash",
	})
	return c.Print(func(p *term.Page, trash *rest.Trash) {
		t := term.NewTable("=ID", "TITLE", "=TRASHED", "=KEPT UNTIL")
		for _, h := range trash.Hunts {
			t.Add(h.ID, h.Title, show.Time(h.TrashedAt), show.Time(h.DeleteAt))
		}
		p.Table(t)
	})
}
