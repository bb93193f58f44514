package admin

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/heartbeat"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// TestSilentNodeLeadsNothing checks that an old heartbeat adds no leaderships to a view.
func TestSilentNodeLeadsNothing(t *testing.T) {
	h := heartbeat.Received{Message: heartbeat.Message{Node: "a", Replicas: []heartbeat.Replica{{Leads: true}, {}}}}
	for age, want := range map[time.Duration]int{heartbeat.DefaultInterval: 1, 2 * heartbeat.MaxAge: 0} {
		h.Age = age
		if v := viewNode(table.Member{ID: "a"}, h); v.Leading != want || v.Replicas != 2 {
			t.Errorf("age %v: leads %d of %d replicas, want %d of 2", age, v.Leading, v.Replicas, want)
		}
	}
}

// TestMarkMinority has one character per replica: its hash or "-", and "x" if it differs.
func TestMarkMinority(t *testing.T) {
	for hashes, want := range map[string]string{
		"a": ".", "aaa": "...", "aab": "..x", "baa": "x..", "abc": "xxx", "ab": "xx",
		"a-a": "...", "a-b": "x.x", "aabb": "xxxx", "aaabb": "...xx", "---": "...",
	} {
		var c Comparison
		for _, h := range hashes {
			c.Replicas = append(c.Replicas, ReplicaHash{Hash: strings.Trim(string(h), "-")})
		}
		markMinority(c.Replicas)
		got := ""
		for _, r := range c.Replicas {
			got += map[bool]string{true: "x", false: "."}[r.Differs]
		}
		if got != want || c.Agree() != (!strings.Contains(got, "x") && strings.Trim(hashes, "-") != "") {
			t.Errorf("%s: got %s, want %s; agree: %v", hashes, got, want, c.Agree())
		}
	}
}

func TestChooseSurvivor(t *testing.T) {
	type replicas = []heartbeat.Replica
	intact := func(last, term uint64) heartbeat.Replica {
		return heartbeat.Replica{Last: last, LastTerm: term, Term: term}
	}
	damaged := func(gapless, covered, last, term uint64) heartbeat.Replica {
		return heartbeat.Replica{Applied: gapless, Covered: covered, Last: last, LastTerm: term}
	}
	for name, tt := range map[string]struct {
		intact, damaged replicas
		want            fsm.NodeID // i or d, and the position in that list
	}{
		"only intact":                    {replicas{intact(10, 1), intact(12, 1)}, nil, "i1"},
		"gap within the intact log":      {replicas{intact(98, 1)}, replicas{damaged(49, 99, 100, 1)}, "i0"},
		"gap after the intact log":       {replicas{intact(40, 1)}, replicas{damaged(49, 99, 100, 1)}, "d0"},
		"damaged log of an earlier term": {replicas{intact(40, 2)}, replicas{damaged(49, 99, 100, 1)}, "i0"},
		"longest damaged log has a gap": {
			replicas{intact(100, 1)}, replicas{damaged(49, 199, 200, 1), damaged(198, 198, 198, 1)}, "d1",
		},
		"only damaged":        {nil, replicas{damaged(0, 60, 100, 1), damaged(20, 99, 100, 1)}, "d1"},
		"first entry missing": {nil, replicas{damaged(0, 60, 100, 1)}, "d0"},
	} {
		heartbeats := heartbeat.Table{}
		for i, r := range tt.intact {
			r.Replica = fsm.Replica{Node: fsm.NodeID(fmt.Sprint("i", i)), Incarnation: uint64(len(heartbeats) + 1)}
			heartbeats[r.Replica.Node] = heartbeat.Received{
				Message: heartbeat.Message{Node: r.Replica.Node, Replicas: replicas{r}},
			}
		}
		for i, r := range tt.damaged {
			r.Replica = fsm.Replica{Node: fsm.NodeID(fmt.Sprint("d", i)), Incarnation: uint64(len(heartbeats) + 1)}
			heartbeats[r.Replica.Node] = heartbeat.Received{
				Message: heartbeat.Message{Node: r.Replica.Node, Salvageable: replicas{r}},
			}
		}
		got, found := chooseSurvivor(table.Partition{}, heartbeats)
		if !found || got.Survivor.Node != tt.want || got.Damaged != (tt.want[0] == 'd') {
			t.Errorf("%s: got %+v, %v; want %s", name, got, found, tt.want)
		}
	}
}

// TestCheckAllReported checks that a recovery waits for every node that may have an intact replica.
func TestCheckAllReported(t *testing.T) {
	members := []table.Member{
		{ID: "a", State: table.Alive}, {ID: "b", State: table.Alive}, {ID: "c", State: table.Alive},
	}
	heartbeats, row := heartbeat.Table{}, table.Partition{}
	for i, m := range members {
		if err := checkAllReported(row, members, heartbeats); fsm.KindOf(err) != fsm.Conflict {
			t.Errorf("with %d heartbeats: got %v, want Conflict", i, err)
		}
		heartbeats[m.ID] = heartbeat.Received{Message: heartbeat.Message{Node: m.ID}}
	}
	if err := checkAllReported(row, members, heartbeats); err != nil {
		t.Error(err)
	}
	heartbeats["a"] = heartbeat.Received{Message: heartbeat.Message{Node: "a"}, Age: time.Minute}
	if err := checkAllReported(row, members, heartbeats); err == nil {
		t.Error("a minute-old heartbeat was accepted")
	}
}

func TestWarnsNearALimit(t *testing.T) {
	m := controller.New()
	apply := func(c controller.Command) {
		t.Helper()
		if res, err := m.Apply(controller.Encode(c)); err != nil || res.Err != nil {
			t.Fatal(err, res.Err)
		}
	}
	apply(&controller.Bootstrap{
		Cluster: "c", Now: 1, Partitions: 1, Settings: table.Settings{NodeTimeout: 1, ReassignAfter: 1},
		CA: []byte("ca"), Secrets: []byte("sealed"), Member: table.Member{ID: "n", Name: "n", Address: "a:1"},
	})
	warningsAfter := func(from, to int) string {
		for i := from; i < to; i++ {
			id := fmt.Sprintf("k%05d", i)
			token := catalog.Token{ID: id, Role: "organizer", Hash: sha256.Sum256([]byte(id))}
			apply(&catalog.CreateToken{Now: 2, Token: token})
		}
		v := View{State: m.State()}
		v.checkLimits()
		return fmt.Sprint(v.Warnings)
	}

	if got := warningsAfter(0, 7999); got != "[]" {
		t.Errorf("below 80 %%: %s", got)
	}
	if got := warningsAfter(7999, 8000); !strings.Contains(got, "8000 of at most 10000 tokens") {
		t.Errorf("at 80 %%: %s", got)
	}
}

func TestWarnsOfDisks(t *testing.T) {
	for _, tt := range []struct {
		space store.Space
		free  uint64
		age   time.Duration // of the heartbeat
		want  string
	}{
		{store.SpaceOK, fillingDisk, 0, ""},
		{store.SpaceOK, fillingDisk - 1, 0, "disk_filling"},
		{store.SpaceOK, fillingDisk - 1, 2 * heartbeat.MaxAge, ""},
		{store.SpaceOK, 0, 0, ""}, // unknown
		{store.SpaceLow, 1, 0, "disk_low"},
		{store.SpaceFull, 0, 0, "disk_full"},
	} {
		h := heartbeat.Received{Message: heartbeat.Message{Node: "n", Space: tt.space, Free: tt.free}, Age: tt.age}
		v := View{Nodes: []NodeView{viewNode(table.Member{ID: "n", Name: "n"}, h)}}

		v.checkDisks(heartbeat.Table{"n": h})

		got := ""
		for _, w := range v.Warnings {
			got += w.Code
		}
		if got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestWarnsOfDivergenceForAnHour(t *testing.T) {
	for age, want := range map[time.Duration]int{30 * time.Minute: 1, 61 * time.Minute: 0} {
		var s Service
		s.divergedAt.Store(new(time.Now().Add(-age)))
		if got := s.Warnings(); len(got) != want {
			t.Errorf("after %v: %v", age, got)
		}
	}
}

func TestWarnsOfDifferentSettings(t *testing.T) {
	usual := heartbeat.Store{Use: "backups", URL: "s3://a", Settings: "key 1"}
	for want, third := range map[string][]heartbeat.Store{
		"[]":                                   {usual, {Use: "media", URL: "s3://m"}},
		"s3://a on n1 and n2; s3://b on n3":    {{Use: "backups", URL: "s3://b", Settings: "key 1"}},
		"none on n3; s3://a on n1 and n2":      nil,
		"differ: key 1 on n1 and n2; key 2 on": {{Use: "backups", URL: "s3://a", Settings: "key 2"}},
	} {
		var v View
		heartbeats := heartbeat.Table{}
		for i, stores := range [][]heartbeat.Store{{usual}, {usual}, third} {
			id := fsm.NodeID(fmt.Sprint("n", i+1))
			v.Nodes = append(v.Nodes, NodeView{Member: table.Member{ID: id, Name: string(id)}})
			heartbeats[id] = heartbeat.Received{Message: heartbeat.Message{Node: id, Stores: stores}}
		}

		v.checkSettings(heartbeats, "backups", condition.BackupSettingsDiffer)
		if got := fmt.Sprint(v.Warnings); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

// TestWarningsOfOtherVersions has two equal warnings, and a warning from a later version.
func TestWarningsOfOtherVersions(t *testing.T) {
	current := condition.WritesLost.Warn("Lost.")
	later := condition.Warning{Code: "later", Message: "New.", Severity: condition.SeverityCritical}
	var v View
	heartbeats := heartbeat.Table{}
	for i, w := range []condition.Warning{current, current, later} {
		id := fsm.NodeID(fmt.Sprint("n", i+1))
		v.Nodes = append(v.Nodes, NodeView{Member: table.Member{ID: id, Name: string(id)}})
		heartbeats[id] = heartbeat.Received{Message: heartbeat.Message{Node: id, Warnings: []condition.Warning{w}}}
	}

	v.checkNodes(heartbeats)

	current.Message, later.Message = "n1 and n2: "+current.Message, "n3: New."
	if want := []condition.Warning{current, later}; !slices.Equal(v.Warnings, want) {
		t.Errorf("got %v, want %v", v.Warnings, want)
	}
}
