package cli

import (
	"strings"
	"testing"
)

func TestHelpShowsSwitchesWithoutValues(t *testing.T) {
	for _, command := range [][]string{{"hunt", "delete"}, {"serve"}, {}} {
		var out strings.Builder
		app := New(Config{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})

		app.Run(t.Context(), append(command, "--help"))

		if help := out.String(); !strings.Contains(help, "-h, --help  ") || strings.Contains(help, "[=") {
			t.Errorf("the help of %q is:\n%s", command, help)
		}
	}
}
