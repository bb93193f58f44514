package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// TestNodeFlagsAreGrouped checks that every flag of a node has a group, and that the help lists it once.
func TestNodeFlagsAreGrouped(t *testing.T) {
	for _, name := range []string{"serve", "join"} {
		cmd, _, err := commandTree().Find([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		help := mustRun(t, "", name, "--help")

		for _, want := range []string{"\nMost used flags:\n      --data DIR", "[$CAIRN_DATA]", "--config FILE"} {
			if !strings.Contains(help, want) {
				t.Errorf("the help of %s lacks %q:\n%s", name, want, help)
			}
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if groupOf(f) == "" {
				t.Errorf("%s --%s has no group: declare it in a function of flagGroups", name, f.Name)
			}
			want := 1
			if f.Hidden {
				want = 0
			}
			entry := regexp.MustCompile(`(?m)^  (-\w,|   ) --` + f.Name + `(\[=true\|false\])? `)
			if got := len(entry.FindAllString(help, -1)); got != want {
				t.Errorf("the help of %s lists --%s %d times, want %d", name, f.Name, got, want)
			}
		})
	}
}
