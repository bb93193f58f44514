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

// release is set by the linker in release builds and container images.
var release string

// buildVersion returns the release or module version if the build has one, and otherwise "devel"
// with the commit, if known. "+dirty" marks uncommitted changes.
func buildVersion() string {
	if release != "" {
		return release
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "devel"
	}
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	commit := ""
	dirty := ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = "-" + s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			dirty = "+dirty"
		}
	}
	return "devel" + commit + dirty
}
