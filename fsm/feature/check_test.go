package feature

import (
	"os"
	"path"
	"strconv"
	"strings"
	"testing"

	"cairn/fsm"
)

type node struct {
	Old      int
	Keys     []int  `level:"2"`
	Price    int    `level:"3" field:"price,required"`
	Parts    []node `field:"parts"`
	operator operator
	children []node
	byName   map[string]*node
	command  any
}

type operator uint8

func (o operator) FeatureLevel() Level { return 1 + Level(o/7) }

type buyClue struct{}

func (*buyClue) FeatureLevel() Level { return 2 }

func TestCheck(t *testing.T) {
	for _, tt := range []struct {
		value   any
		cluster Level
		want    string
	}{
		{nil, 1, ""},
		{node{Old: 1, Keys: []int{}, operator: 6}, 1, ""},
		{&node{Keys: []int{0}}, 1, "feature.node.Keys needs feature level 2"},
		{node{Keys: []int{0}, operator: 7, command: &buyClue{}}, 2, ""},
		{node{children: []node{{}, {Price: 1}}}, 2, "the field price needs feature level 3"},
		{node{byName: map[string]*node{"a": nil, "b": {operator: 7}}}, 1, "feature.operator needs feature level 2"},
		{node{command: &buyClue{}}, 1, "feature.buyClue needs feature level 2"},
		{node{Parts: []node{{Price: 1}}}, 2, "the field parts.price needs feature level 3, but"},
	} {
		err := check(tt.value, tt.cluster)
		if err == nil && tt.want == "" {
			continue
		}
		if tt.want == "" || fsm.ReasonOf(err) != fsm.ReasonUpgradePending || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%+v at level %d: got %v, want %q", tt.value, tt.cluster, err, tt.want)
		}
	}
}

func TestErrorNamesTheFeature(t *testing.T) {
	released := gated
	t.Cleanup(func() { gated = released })
	gated = map[string][]string{
		"a key":           {"feature.node.Keys", "feature.buyClue"},
		"the operator %v": {"feature.operator"},
	}

	for _, tt := range []struct {
		value node
		want  string
	}{
		{node{Keys: []int{0}}, "a key needs"},
		{node{command: &buyClue{}}, "a key needs"},
		{node{operator: 8}, "the operator 8 needs"},
	} {
		if err := Check(tt.value, 1); err == nil || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%+v: got %v, want %q", tt.value, err, tt.want)
		}
	}
}

// TestFeaturesHaveNames requires a name for all that is stored and was added after the oldest level.
func TestFeaturesHaveNames(t *testing.T) {
	formats, err := os.ReadFile("../../testdata/golden/formats.txt")
	if err != nil {
		t.Fatal(err)
	}

	// An error names a setting that the rules share with the document by its field in the document.
	settings, err := os.ReadFile("../game/rules/settings.go")
	if err != nil {
		t.Fatal(err)
	}

	_, items, _ := strings.Cut(string(formats), "\n")
	for line := range strings.Lines(items) {
		columns := strings.Fields(line) // use, owner, key, name, type, level
		owner, field, typ := columns[1], columns[3], columns[4]
		if level, _ := strconv.Atoi(columns[5]); Level(level) <= Oldest || strings.Contains(owner, "/document") {
			continue
		}
		if strings.HasPrefix(owner, "fsm/game/rules.") && strings.Contains(string(settings), "\n\t"+field+" ") {
			continue
		}
		if field == "-" { // a row of a registry
			owner, field = typ, ""
		}
		if owner = path.Base(owner); strings.HasPrefix(nameOf(owner, field), owner) {
			t.Errorf("add %s %s to the table in names.go", owner, field)
		}
	}
}
