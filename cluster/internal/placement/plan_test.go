package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// nodesOf parses nodes such as "a b/x c! d- e~": /x is in zone x, ! dead, - leaving, ~ barred, and
// # full.
func nodesOf(spec string) []Node {
	var out []Node
	for _, s := range strings.Fields(spec) {
		n := Node{ID: fsm.NodeID(s[:1])}
		for i, c := range s[1:] {
			switch c {
			case '!':
				n.Dead = true
			case '-':
				n.Leaving = true
			case '~':
				n.Barred = true
			case '#':
				n.Full = true
			case '/':
				n.Zone = s[i+2 : i+3]
			}
		}
		out = append(out, n)
	}
	return out
}

// rowsOf parses rows such as "A*b*c* b*c*D*": * marks a voter, and the capital is the preferred
// leader.
func rowsOf(spec string) []table.Partition {
	var out []table.Partition
	for i, s := range strings.Fields(spec) {
		row := table.Partition{ID: fsm.PartitionID(i), Epoch: 7}
		for k, c := range s {
			if c == '*' {
				continue
			}
			id := fsm.NodeID(strings.ToLower(string(c)))
			if c < 'a' {
				row.Preferred = id
			}
			row.Target = append(row.Target, table.TargetReplica{
				Replica: fsm.Replica{Node: id, Incarnation: 1}, Voter: strings.HasPrefix(s[k+1:], "*"),
			})
		}
		out = append(out, row)
	}
	return out
}

// planned formats changes as "0:A*b*c* join", in the notation of rowsOf.
func planned(changes []Change) string {
	var out []string
	for _, c := range changes {
		s := ""
		for _, w := range c.Target {
			id := string(w.Node)
			if w.Node == c.Preferred {
				id = strings.ToUpper(id)
			}
			s += id
			if w.Voter {
				s += "*"
			}
		}
		out = append(out, fmt.Sprintf("%d:%s %s", c.Partition, s, c.Reason))
	}
	return strings.Join(out, ", ")
}

func TestPlanExamples(t *testing.T) {
	yes := []bool{true, true, true, true, true, true, true, true, true}
	for _, tt := range []struct {
		why, nodes, table string
		lost, moving      []bool
		rate              []float64
		want              string
	}{
		{"nothing to do", "a", "A*", nil, nil, nil, ""},
		{"no members", "", "A*", nil, nil, nil, ""},
		{"a second node gets a non-voter", "a b", "A*", nil, nil, nil, "0:A*b join"},
		{"two nodes keep one voter", "a b", "A*b", nil, nil, nil, ""},
		{
			"a third makes three voters", "a b c", "A*b A*b A*b", nil, nil, nil,
			"0:a*b*C* join, 1:a*B*c* join, 2:A*b*c* join",
		},
		{"a moving row still grows to three", "a b c", "A*b", nil, yes, nil, "0:A*b*c* join"},
		{
			"a fourth takes its share", "a b c d", "A*b*c* a*B*c* a*b*C* A*b*c*", nil, nil, nil,
			"0:A*b*d* balance, 1:B*c*d* balance, 3:a*c*D* balance",
		},

		{
			"dead replicas are replaced immediately", "a b c! d", "A*b*c* a*B*c* a*b*C*", nil, nil, nil,
			"0:A*b*d* repair, 1:a*B*d* repair, 2:a*b*D* repair",
		},
		{"a moving row is repaired", "a b c! d", "A*b*c*", nil, yes, nil, "0:A*b*d* repair"},
		{
			"a dead replica without a replacement stays but does not lead", "a b c!", "A*b*c* a*b*C*", nil, nil, nil,
			"1:a*B*c* repair",
		},
		{"a lost row is not changed", "a! b c! d", "A*b*c*", yes, nil, nil, ""},
		{"one of two replicas is dead", "a b! c", "A*b", nil, nil, nil, "0:A*c repair"},
		{"one of two replicas is dead without a replacement", "a b!", "A*b", nil, nil, nil, ""},
		{"a non-member is replaced", "a b d", "A*b*c*", nil, nil, nil, "0:A*b*d* repair"},
		{"a non-member is dropped", "a b", "A*b*c*", nil, nil, nil, "0:A*b repair"},
		{"all replicas are on non-members", "a", "b*C*d*", nil, nil, nil, "0:A* repair"},

		{"a node leaves", "a b c- d", "A*b*c* b*C*d*", nil, nil, nil, "0:A*b*d* leave, 1:a*B*d* leave"},
		{"one replica of a row leaves at a time", "a b- c- d e", "A*b*c*", nil, nil, nil, "0:A*c*e* leave"},
		{"a moving row waits to leave", "a b c- d", "A*b*c*", nil, yes, nil, ""},
		{"three become two", "a b c-", "A*b*c* a*b*C*", nil, nil, nil, "0:A*b leave, 1:aB* leave"},
		{"two become one", "a- b", "A*b", nil, nil, nil, "0:B* leave"},
		{"all nodes leave", "a- b-", "A*b", nil, nil, nil, ""},
		{"the last live replica stays", "a- b!", "A*b", nil, nil, nil, ""},
		{"a dead node is removed by force", "a b c-! d", "A*b*c*", nil, nil, nil, "0:A*b*d* leave"},
		{"a forced removal shrinks the row", "a b c-!", "A*b*c*", nil, nil, nil, "0:A*b leave"},

		{"a barred node does not lead", "a~ b c", "A*b*c*", nil, nil, nil, "0:a*B*c* leader"},
		{"a barred node leads if no other can", "a~ b", "A*b", nil, nil, nil, ""},
		{"an unbarred node leads again", "a b c", "a*B*c* a*B*c* a*b*C*", nil, nil, nil, "0:A*b*c* leader"},
		{"a moving row keeps a barred leader", "a~ b c", "A*b*c*", nil, yes, nil, ""},
		{"a moving row replaces a dead leader", "a! b c", "A*b*c*", nil, yes, nil, "0:a*B*c* repair"},

		{"zones are covered from the start", "a/x b/x c/y d/z", "A*", nil, nil, nil, "0:A*c*d* join"},
		{"zones are covered later", "a/x b/x c/x d/y e/z", "A*b*c*", nil, nil, nil, "0:A*c*e* zone"},
		{"one replica at a time", "a/x b/x c/x d/y e/z", "A*b*d*", nil, nil, nil, "0:A*d*e* zone"},
		{"as far as there are zones", "a/x b/x c/y", "A*b*c*", nil, nil, nil, ""},
		{"a repair preserves zone coverage", "a/x b/y c/z! d/x e/z", "A*b*c*", nil, nil, nil, "0:A*b*e* repair"},

		{
			"a loaded leader swaps leaderships", "a b c", "A*b*c* A*b*c* a*B*c* a*B*c* a*b*C* a*b*C*", nil, nil,
			[]float64{90, 90, 20, 20, 20, 20},
			"0:a*B*c* load, 2:A*b*c* load",
		},
		{
			"a moving row keeps its leader during a swap", "a b c", "A*b*c* A*b*c* a*B*c* a*B*c* a*b*C* a*b*C*", nil,
			yes[:1],
			[]float64{90, 90, 20, 20, 20, 20},
			"1:a*B*c* load, 2:A*b*c* load",
		},
		{
			"loaded nodes swap replicas", "a b c d e f", "A*b*c* d*E*f* a*B*c* D*e*f* a*b*C* d*e*F*", nil, nil,
			[]float64{90, 10, 90, 10, 90, 10},
			"0:a*B*d* balance, 1:c*E*f* balance, 2:A*c*e* balance, 3:b*D*f* balance",
		},
		{
			"no replica swap while a row is moving", "a b c d e f", "A*b*c* d*E*f* a*B*c* D*e*f* a*b*C* d*e*F*", nil,
			yes[:1],
			[]float64{90, 10, 90, 10, 90, 10},
			"",
		},
		{
			"no swap for a small gain", "a b c", "A*b*c* A*b*c* a*B*c* a*B*c* a*b*C* a*b*C*", nil, nil,
			[]float64{30, 30, 24, 24, 24, 24},
			"",
		},
		{
			"no swap in an idle cluster", "a b c", "A*b*c* A*b*c* a*B*c* a*B*c* a*b*C* a*b*C*", nil, nil,
			[]float64{4, 4, 0, 0, 0, 0},
			"",
		},
	} {
		t.Run(tt.why, func(t *testing.T) {
			v := View{
				Nodes: nodesOf(tt.nodes), Table: rowsOf(tt.table), Lost: tt.lost, Moving: tt.moving, Rate: tt.rate,
				LongTermRate: tt.rate,
			}
			if got := planned(Plan(v)); got != tt.want {
				t.Errorf("nodes %s, table %s:\n got %s\nwant %s", tt.nodes, tt.table, got, tt.want)
			}
			slices.Reverse(v.Nodes)
			if got := planned(Plan(v)); got != tt.want {
				t.Errorf("with the nodes in another order: %s", got)
			}
		})
	}
}

// TestPlanFull checks that a node with a full disk keeps its replicas but gets no new ones, and
// that a replica waiting to be created there is placed elsewhere.
func TestPlanFull(t *testing.T) {
	for _, tt := range []struct{ why, nodes, table, missing, want string }{
		{"existing replicas stay", "a b c# d", "A*b*c* B*a*d* C*b*d*", "", ""},
		{"a repair avoids the full node", "a b c! d# e", "A*b*c* a*b*E*", "", "0:A*b*e* repair"},
		{"no repair if only the full node is available", "a b c! d#", "A*b*c*", "", ""},
		{"a pending replica is placed elsewhere", "a b c# d", "A*b*c*", "c", "0:A*b*d* repair"},
		{"a pending replica stays without an alternative", "a b c#", "A*b*c*", "c", ""},
		{"a pending replica on a node with space stays", "a b c d", "A*b*c*", "c", ""},
	} {
		t.Run(tt.why, func(t *testing.T) {
			v := View{
				Nodes: nodesOf(tt.nodes), Table: rowsOf(tt.table), Missing: [][]fsm.NodeID{{fsm.NodeID(tt.missing)}},
			}
			v.Moving = []bool{tt.missing != ""}
			if got := planned(Plan(v)); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

// TestPlanBurst checks that a short burst moves leaderships but not replicas.
func TestPlanBurst(t *testing.T) {
	v := View{Nodes: nodesOf("a b c d e f"), Table: rowsOf("A*b*c* A*b*c* a*B*c* a*b*C* D*e*f* D*e*f* d*E*f* d*e*F*")}
	v.Rate = []float64{200, 200, 10, 10, 10, 10, 10, 10}
	if got, want := planned(Plan(v)), "0:a*B*c* load"; got != want {
		t.Errorf("a burst: got %s, want %s", got, want)
	}
	v.LongTermRate = v.Rate
	if got := planned(Plan(v)); !strings.Contains(got, "balance") {
		t.Errorf("sustained load: got %s, want replicas to move", got)
	}
}
