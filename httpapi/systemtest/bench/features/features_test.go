package features

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

// commandRow matches a command in the reference, which is generated from the tree of commands.
var commandRow = regexp.MustCompile("(?m)^\\| `(cairn(?: [a-z][a-z-]*)+)[ `]")

// allFeatures returns the ids of all operations, and the names of all commands.
func allFeatures(t *testing.T) (names []string) {
	reference, err := os.ReadFile("../../../../docs/reference/commands.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range commandRow.FindAllStringSubmatch(string(reference), -1) {
		names = append(names, row[1])
	}
	for _, op := range rest.Operations() {
		names = append(names, op.ID)
	}
	return names
}

// featureOf returns the name of the operation or the command of a step. Of "cairn partitions" and "cairn partitions
// split", the longer name counts.
func featureOf(step Step, names []string) (feature string) {
	for _, name := range names {
		if strings.HasPrefix(step.Name+" ", name+" ") && len(name) > len(feature) {
			feature = name
		}
	}
	return feature
}

func TestEveryFeatureIsTimedOrListed(t *testing.T) {
	names := allFeatures(t)

	timed := map[string]bool{}
	for _, scenario := range Scenarios {
		for _, step := range scenario.Steps {
			feature := featureOf(step, names)
			if feature == "" && step.action == nil {
				t.Errorf("%s: %s is no command", scenario.Name, step.Name)
			}
			timed[feature] = true
		}
	}

	listed := map[string]bool{}
	for _, group := range untimed {
		for name := range strings.SplitSeq(group, ",") {
			listed[strings.TrimSpace(name)] = true
		}
	}

	for _, name := range names {
		if timed[name] && listed[name] {
			t.Errorf("%s is timed: remove it from untimed", name)
		} else if !timed[name] && !listed[name] {
			t.Errorf("%s is not timed: add a step to a scenario, or give the reason in untimed", name)
		}
		delete(listed, name)
	}
	if len(listed) > 0 {
		t.Errorf("untimed lists what does not exist: %q", slices.Sorted(maps.Keys(listed)))
	}
}

// The client does not send a parameter that an operation lacks, so a misspelled one would time another request.
func TestStepsHaveKnownParametersAndDistinctNames(t *testing.T) {
	for _, scenario := range Scenarios {
		seen := map[string]bool{}
		for _, step := range scenario.Steps {
			if seen[step.Name] {
				t.Errorf("%s has two rows %s: add a note", scenario.Name, step.Name)
			}
			seen[step.Name] = true

			for param := range strings.FieldsFuncSeq(step.params, func(r rune) bool { return r == '&' }) {
				name, _, _ := strings.Cut(param, "=")
				if !slices.ContainsFunc(step.op.AllParams(), func(p rest.Param) bool { return p.Name == name }) {
					t.Errorf("%s: %s has no parameter %s", scenario.Name, step.op.ID, name)
				}
			}
		}
	}
}
