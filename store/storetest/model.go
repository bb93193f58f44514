package storetest

import (
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// model is a minimal reference implementation of a log.
type model struct {
	first uint64
	logs  []*raft.Log // from first on
	kv    map[string]string
}

func (w *model) last() uint64 { return w.first + uint64(len(w.logs)) - 1 }

func (w *model) store(first uint64, logs []*raft.Log) {
	if len(w.logs) == 0 || first < w.first || first > w.last()+1 {
		w.first = first
		w.logs = nil
	}
	w.logs = append(w.logs[:first-w.first:first-w.first], logs...)
}

// RunModel checks that a store behaves like the model under random operations. It is separate from
// RunLogStore because it needs many disks.
func RunModel(t *testing.T, newDisk func(testing.TB) Disk) {
	rapid.Check(t, func(rt *rapid.T) {
		d := newDisk(t)
		s := d.Open(t)
		w := &model{kv: map[string]string{}}
		term := uint64(1)

		rt.Repeat(map[string]func(*rapid.T){
			"append": func(rt *rapid.T) {
				first := uint64(1)
				if len(w.logs) > 0 {
					first = w.last() + 1
				}
				n := rapid.Uint64Range(1, 40).Draw(rt, "n")
				logs := entries(first, first+n-1, term)
				must(t, s.StoreLogs(logs))
				w.store(first, logs)
			},
			"overwrite or leave a gap": func(rt *rapid.T) {
				term++
				first := rapid.Uint64Range(1, 200).Draw(rt, "first")
				logs := entries(first, first+rapid.Uint64Range(0, 5).Draw(rt, "n"), term)
				must(t, s.StoreLogs(logs))
				w.store(first, logs)
			},
			"delete front": func(rt *rapid.T) {
				if len(w.logs) > 0 {
					n := rapid.IntRange(1, len(w.logs)).Draw(rt, "n")
					must(t, s.DeleteRange(w.first, w.first+uint64(n)-1))
					w.first += uint64(n)
					w.logs = w.logs[n:]
				}
			},
			"delete back": func(rt *rapid.T) {
				if len(w.logs) > 0 {
					n := rapid.IntRange(1, len(w.logs)).Draw(rt, "n")
					must(t, s.DeleteRange(w.last()-uint64(n)+1, w.last()))
					w.logs = w.logs[:len(w.logs)-n]
				}
			},
			"set": func(rt *rapid.T) {
				k := rapid.SampledFrom([]string{"CurrentTerm", "LastVoteTerm", "LastVoteCand"}).Draw(rt, "key")
				v := rapid.StringN(1, 20, 40).Draw(rt, "value")
				must(t, s.Set([]byte(k), []byte(v)))
				w.kv[k] = v
			},
			"open again": func(*rapid.T) { s = d.Open(t) },
			"": func(rt *rapid.T) {
				compareModel(rt, s, w)
			},
		})
	})
}

func compareModel(t *rapid.T, s Store, w *model) {
	first, err := s.FirstIndex()
	last, err2 := s.LastIndex()
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	if len(w.logs) == 0 {
		if first != 0 || last != 0 {
			t.Fatalf("an empty log is %d..%d", first, last)
		}
	} else if first != w.first || last != w.last() {
		t.Fatalf("the log is %d..%d, want %d..%d", first, last, w.first, w.last())
	}

	for _, want := range w.logs {
		var got raft.Log
		err := s.GetLog(want.Index, &got)
		if err != nil || got.Term != want.Term || string(got.Data) != string(want.Data) {
			t.Fatalf("entry %d: %+v, %v, want %+v", want.Index, got, err, want)
		}
	}

	for k, want := range w.kv {
		if got, err := s.Get([]byte(k)); err != nil || string(got) != want {
			t.Fatalf("key %s: %q, %v, want %q", k, got, err, want)
		}
	}
}
