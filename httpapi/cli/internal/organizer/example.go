package organizer

import (
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
)

func huntInit(a *command.App) *cobra.Command {
	var name string
	cmd := &cobra.Command{
		Use:   "init DIR",
		Short: "Start a hunt from an example",
		Long: `Copy an example hunt and its pictures into a new directory. No server is needed.

  city-trail   stations with QR codes, check-ins, pictures, a photo task and a map
  score-event  controls in any order against a time limit, on a street map
  puzzle-hunt  puzzles that feed a final one; teams register themselves
  ctf          flags, a download, and a round that opens by score`,
		Example: "  cairn hunt init spring --example score-event",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			files, err := a.Example(name)
			if err != nil {
				return err
			}
			if entries, _ := os.ReadDir(args[0]); len(entries) > 0 {
				return fsm.Errorf(fsm.Conflict, "%s is not empty; name a new directory", args[0])
			}
			if err := os.CopyFS(args[0], files); err != nil {
				return err
			}
			file := filepath.Join(args[0], command.ExampleFile)
			return a.Print(map[string]string{"file": file}, func(p *term.Page) {
				p.Printf("Wrote %s. Edit it, then run: cairn hunt create -f %[1]s\n", file)
			})
		},
	}
	cmd.Flags().StringVar(&name, "example", command.DefaultExample, "the `NAME` of the example")
	return cmd
}
