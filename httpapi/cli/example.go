package cli

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"cairn/fsm"
)

// exampleFile is the hunt file in each directory of Config.Examples.
const exampleFile = "hunt.yaml"

func huntInit(a *app) *cobra.Command {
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
			files, err := a.example(name)
			if err != nil {
				return err
			}
			if entries, _ := os.ReadDir(args[0]); len(entries) > 0 {
				return fsm.Errorf(fsm.Conflict, "%s is not empty; name a new directory", args[0])
			}
			if err := os.CopyFS(args[0], files); err != nil {
				return err
			}
			file := filepath.Join(args[0], exampleFile)
			return a.emit(view{map[string]string{"file": file}, func(p *page) {
				p.printf("Wrote %s. Edit it, then run: cairn hunt create -f %[1]s\n", file)
			}})
		},
	}
	cmd.Flags().StringVar(&name, "example", demoExample, "the `NAME` of the example")
	return cmd
}

// example returns the files of an example hunt.
func (a *app) example(name string) (fs.FS, error) {
	if a.Examples == nil {
		return nil, errors.New("this build has no example hunts")
	}
	entries, err := fs.ReadDir(a.Examples, ".")
	if err != nil {
		return nil, err
	}
	var names []string
	for _, e := range entries {
		if e.Name() == name {
			return fs.Sub(a.Examples, name)
		}
		names = append(names, e.Name())
	}
	return nil, usagef("there is no example %q; choose one of %s", name, strings.Join(names, ", "))
}
