package compiled_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm"
	"cairn/fsm/audit"
)

func listHunts(ctx context.Context, e engine.Engine, c *compiled.Cache, limit int) ([]hunts.View, error) {
	session, err := access.New(e, c).Authorize(ctx, access.Request{Level: permission.List})
	if err != nil {
		return nil, err
	}
	page, _, err := hunts.New(e, c, nil, nil, slog.New(slog.DiscardHandler)).List(ctx, session,
		hunts.Selection{Limit: limit})
	return page, err
}

// TestListReadsLittle checks that a list, which anyone may request, compiles
// nothing, parses no document twice, and parses none beyond its page.
func TestListReadsLittle(t *testing.T) {
	e := hunttest.NewBareEngine()
	c := compiled.NewForTest(e)
	compiled.CreateHunts(t, c, 9)
	seen := map[*compiled.Summary]bool{}
	for _, step := range []struct{ limit, parsed int }{{1, 1}, {1, 1}, {100, 9}, {100, 9}} {
		if _, err := listHunts(t.Context(), e, c, step.limit); err != nil {
			t.Fatal(err)
		}
		summaries, cached := compiled.CacheContents(c)
		for _, sum := range summaries {
			seen[sum] = true
		}
		if compiled := len(cached); len(seen) != step.parsed || compiled != 0 {
			t.Errorf("limit %d: %d parsed and %d compiled, want %d and 0", step.limit, len(seen), compiled, step.parsed)
		}
	}
}

// TestListHonorsDeadline checks that a list ends at its deadline, and that what it
// has parsed by then is kept for the next one.
func TestListHonorsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := hunttest.NewBareEngine()
		c := compiled.NewForTest(e)
		compiled.CreateHunts(t, c, 5)
		list := func(limit int) error {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, err := listHunts(ctx, e, c, limit)
			return err
		}
		if err := list(2); err != nil {
			t.Fatal(err)
		}
		compiled.BlockParsing(c) // a slow document
		if err := list(5); fsm.KindOf(err) != fsm.Unavailable {
			t.Errorf("while another document is parsed: %v", err)
		}
		if err := list(2); err != nil {
			t.Errorf("the part that was parsed before: %v", err)
		}
	})
}

func TestUnreadableHuntHidesNoOther(t *testing.T) {
	e := hunttest.NewBareEngine()
	c := compiled.NewForTest(e)
	compiled.CreateHunts(t, c, 1)
	err := compiled.CreateUnchecked(t.Context(), c, "bad", []byte(`{"id":"bad","from":"a newer release"}`))
	if err != nil {
		t.Fatal(err)
	}
	if page, err := listHunts(t.Context(), e, c, 10); err != nil || len(page) != 1 || page[0].ID != "h0" {
		t.Errorf("got %+v, %v; want h0 only", page, err)
	}
}

// TestSearchUsesListings checks that a restarted node parses only the documents that a search returns.
func TestSearchUsesListings(t *testing.T) {
	e := hunttest.NewBareEngine()
	c := compiled.NewForTest(e)
	compiled.CreateHunts(t, c, 3)
	for id, public := range map[fsm.HuntID]bool{"old": true, "secret": false} {
		doc := fmt.Sprintf(`{"id":%q,"title":"Über Town","public":%v,"clues":[{"id":"a","answers":["x"]}]}`, id, public)
		if _, _, err := newEditor(e, c).Create(t.Context(), audit.Act{}, []byte(doc)); err != nil {
			t.Fatal(err)
		}
	}

	c = compiled.NewForTest(e)
	session, err := access.New(e, c).Authorize(t.Context(), access.Request{Level: permission.List})
	if err != nil {
		t.Fatal(err)
	}
	sel := hunts.Selection{Search: "üBER", Limit: 10}
	page, _, err := hunts.New(e, c, nil, nil, slog.New(slog.DiscardHandler)).List(t.Context(), session, sel)

	parsed, _ := compiled.CacheContents(c)
	if err != nil || len(page) != 1 || page[0].ID != "old" || len(parsed) != 1 {
		t.Errorf("got %d hunts, %v, and parsed %d documents", len(page), err, len(parsed))
	}
	if entry, _ := e.Metadata().State().Hunt("old"); bytes.Contains(entry.Listing.Title, []byte("town")) {
		t.Errorf("the title is readable: %+v", entry)
	}
}
