package compiled_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/hunttest"
	"cairn/cluster/hunt/internal/leader"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

func newEditor(e engine.Engine, c *compiled.Cache) *editor.Editor {
	return editor.New(e, c, worker.NewPool(worker.Config{}), nil, false)
}

// TestNothingIsCompiledWithoutLease covers the cache, and the packages that parse documents under its leases.
func TestNothingIsCompiledWithoutLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const testHunt = `{"id":"h","clues":[{"id":"a","answers":["yes"]}]}`
		e := hunttest.NewBareEngine()
		c := compiled.NewForTest(e)
		edit := newEditor(e, c)
		installer := leader.NewInstaller(e, c, slog.New(slog.DiscardHandler))

		// The hunt is private, so Hides needs its document. Another node creates it, so it is not cached.
		other := newEditor(e, compiled.NewForTest(e))
		if _, _, err := other.Create(t.Context(), audit.Act{}, []byte(`{"id":"h0"}`)); err != nil {
			t.Fatal(err)
		}
		st := e.Metadata().State()
		entry, _ := st.Hunt("h0")
		compiled.BlockParsing(c)

		soon := func() context.Context {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			t.Cleanup(cancel)
			return ctx
		}
		errOf := func(_ any, err error) error { return err }

		// An edit that took the old document for unreadable would replace the hunt's printed codes. This edit
		// is invalid, so it would have another error if it went on.
		_, editErr := edit.Put(soon(), audit.Act{}, "h0", entry.Version, []byte(`{"id":"h0","unknown":1}`))
		_, _, createErr := edit.Create(soon(), audit.Act{}, []byte(testHunt))
		preparation := engine.Preparation{Turn: soon()}
		for name, err := range map[string]error{
			"an edit":        editErr,
			"Create":         createErr,
			"Get":            errOf(c.Get(soon(), "h0")),
			"Compile":        errOf(c.Compile(soon(), st, entry)),
			"Summary":        errOf(c.Summary(soon(), st, entry)),
			"Hides":          errOf(c.Hides(soon(), "h0", true)),
			"PrepareInstall": errOf(installer.PrepareInstall(preparation, compiled.RefOf(&entry), 1)),
			"BeginRestore":   errOf(edit.BeginRestore(soon(), audit.Act{}, entry, []byte(testHunt))),
		} {
			if !errors.Is(err, engine.ErrDocumentUnavailable) {
				t.Errorf("%s: %v", name, err)
			}
		}

		// A freeze is committed before its version is compiled.
		h := &compiled.Hunt{Hunt: entry, JSON: []byte(testHunt)}
		_, err := edit.SetFreeze(soon(), audit.Act{}, h, catalog.Freeze{Set: true, At: e.Metadata().Now()})
		if fsm.KindOf(err) != fsm.OutcomeUnknown {
			t.Errorf("a hunt that was stored but not compiled: %v", err)
		}
		if summaries, hunts := compiled.CacheContents(c); len(summaries)+len(hunts) != 0 {
			t.Errorf("%d hunts were parsed and %d compiled", len(summaries), len(hunts))
		}
	})
}
