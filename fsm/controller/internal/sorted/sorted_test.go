package sorted

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
)

func requireEqual(t *testing.T, m Map[int, int], model map[int]*int, first int) {
	t.Helper()
	want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(k int) bool { return k < first })
	var got []int
	for k, v := range From(m, first) {
		if v != model[k] || Get(m, k) != v {
			t.Fatalf("key %d has the wrong value", k)
		}
		got = append(got, k)
	}
	if !slices.Equal(got, want) || Len(m) != len(model) || len(Values(m)) != len(model) {
		t.Fatalf("%d of %d keys are from %d on, want %d of %d", len(got), Len(m), first, len(want), len(model))
	}
}

// A map grows to three levels and shrinks to nothing. Its earlier versions must not change.
func TestVersionsEqualModel(t *testing.T) {
	const keys = 3 * maxKeys * maxKeys
	rng := rand.New(rand.NewPCG(1, 2))
	var m Map[int, int]
	model := map[int]*int{}
	for k := keys / 2; k < keys; k++ {
		model[k] = new(k)
		if !Push(&m, k, model[k]) || Push(&m, k, model[k]) {
			t.Fatalf("Push must accept %d once", k)
		}
	}

	versions := []Map[int, int]{m}
	models := []map[int]*int{maps.Clone(model)}
	for step, k := range slices.Concat(rng.Perm(keys), rng.Perm(keys)) {
		if step < keys && rng.IntN(8) > 0 {
			model[k] = new(step)
			m = With(m, k, model[k])
		} else {
			delete(model, k)
			m = Without(m, k)
		}
		if Get(m, k) != model[k] {
			t.Fatalf("step %d: key %d has the wrong value", step, k)
		}
		if step%2000 == 0 || len(model) < 3 {
			versions, models = append(versions, m), append(models, maps.Clone(model))
		}
	}

	for i := range versions {
		requireEqual(t, versions[i], models[i], 0)
		requireEqual(t, versions[i], models[i], rng.IntN(keys))
	}
}

func TestGroups(t *testing.T) {
	type row struct{ group, id string }
	key := func(r *row) string { return GroupKey(r.group, r.id) }
	var table Map[string, row]
	for _, r := range []row{{"a", "x"}, {"ab", "w"}, {"a", "xy"}, {"", "z"}, {"b", "v"}} {
		table = With(table, r.id, &r)
	}
	index := Reindex(By(table, key), key, Get(table, "v"), &row{"a", "v"})

	for _, c := range []struct{ group, after, want string }{
		{"a", "", "v x xy "}, {"a", "x", "xy "}, {"ab", "", "w "}, {"b", "", ""}, {"", "", ""},
	} {
		got := ""
		for r := range Group(index, c.group, c.after) {
			got += r.id + " "
		}
		if got != c.want {
			t.Errorf("group %q after %q has %q, want %q", c.group, c.after, got, c.want)
		}
	}
}

func TestBelow(t *testing.T) {
	const rows = 3 * maxKeys * maxKeys / 2 // three levels
	var m Map[int, int]
	for i := range rows {
		m = With(m, 2*i, &i)
	}
	for _, limit := range []int{0, 1, 2 * maxKeys, 2*maxKeys + 1, rows, 2 * rows} {
		left := (limit + 1) / 2
		for key := range Below(m, limit) {
			if left--; key != 2*left {
				t.Fatalf("below %d: got %d, want %d", limit, key, 2*left)
			}
		}
		if left != 0 {
			t.Errorf("below %d: %d rows are missing", limit, left)
		}
	}
}
