package feature

import (
	"strings"
	"testing"

	"cairn/fsm"
)

type node struct {
	Old      int
	Keys     []int `level:"2"`
	Price    int   `level:"3" field:"price,required"`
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
		{&node{Keys: []int{0}}, 1, "node.Keys needs feature level 2"},
		{node{Keys: []int{0}, operator: 7, command: &buyClue{}}, 2, ""},
		{node{children: []node{{}, {Price: 1}}}, 2, "the field price needs feature level 3"},
		{node{byName: map[string]*node{"a": nil, "b": {operator: 7}}}, 1, "operator 7 needs feature level 2"},
		{node{command: &buyClue{}}, 1, "buyClue needs feature level 2"},
	} {
		err := check(tt.value, tt.cluster)
		if err == nil && tt.want == "" {
			continue
		}
		if tt.want == "" || fsm.KindOf(err) != fsm.Conflict || !strings.HasPrefix(err.Error(), tt.want) {
			t.Errorf("%+v at level %d: got %v, want %q", tt.value, tt.cluster, err, tt.want)
		}
	}
}
