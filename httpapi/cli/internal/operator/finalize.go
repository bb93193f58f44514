package operator

import (
	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/rest"
)

func finalizeCommand(a *command.App) *cobra.Command {
	c := command.NewCall(a, rest.FinalizeUpgrade, &cobra.Command{
		Use:   "finalize",
		Short: "Finalize an upgrade, which enables its new features",
		Long: `Finalize an upgrade, which enables its new features. Afterwards no node can be rolled
back, so take a backup first. Every member must be running the new version.

A cluster does this by itself a day after its last node was upgraded.`,
		Example: "  cairn operator finalize",
	})
	return c.Print(func(p *term.Page, out *rest.Finalized) {
		p.Printf("The cluster is at feature level %d.\n", out.FeatureLevel)
	})
}
