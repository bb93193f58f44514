package cli

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"cairn/httpapi/cli/internal/command"
)

func versionCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		GroupID: command.GroupTools,
		RunE: func(*cobra.Command, []string) error {
			v := struct {
				Version string `json:"version"`
				Go      string `json:"go"`
			}{a.Version, runtime.Version()}
			if a.WantsJSON() {
				return a.PrintJSON(v)
			}
			_, err := fmt.Fprint(a.Stdout, versionLine(a.Version))
			return err
		},
	}
}

func versionLine(version string) string {
	return fmt.Sprintf("cairn %s (%s %s/%s)\n", version, runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// release is the version of this tree. The Makefile reads it, and tests of upgrades set it with the linker.
var release = "2.1.0"

// buildVersion returns the release. A build in a clone adds its commit unless that has the release's tag, and
// ".dirty" for uncommitted changes.
func buildVersion(info *debug.BuildInfo, ok bool) string {
	if !ok || info.Main.Version == "v"+release {
		return release
	}
	var commit, dirty string
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = "+" + s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = ".dirty"
		}
	}
	return release + commit + dirty
}
