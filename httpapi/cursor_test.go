package httpapi

import (
	"testing"

	"pgregory.net/rapid"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

func TestETag(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v, inc := rapid.Uint64().Draw(t, "version"), rapid.Uint64().Draw(t, "incarnation")
		tag := eTag(v, fsm.Incarnation(inc))
		if gv, gl, ok := parseETag(tag); gv != v || uint64(gl) != inc || !ok {
			t.Fatalf("%s came back as %d, %d, %v", tag, gv, gl, ok)
		}
	})
	for _, tag := range []string{"", `"`, `"v`, `"v1"`, `"v1-"`, `"v-1"`, `"v1-1`, `v1-1`, `W/"v1-1"`, `"v1-1","v2-1"`, `"v-1-1"`} {
		if _, _, ok := parseETag(tag); ok {
			t.Errorf("%s is taken for a tag", tag)
		}
	}
	for header, want := range map[string]bool{
		`"v1-1"`: true, `W/"v1-1"`: true, `"x", "v1-1"`: true, `*`: true, ``: false, `"v1-2"`: false, `v1-1`: false,
	} {
		if got := notModified(header, `"v1-1"`); got != want {
			t.Errorf("If-None-Match: %s: %v", header, got)
		}
	}
}

func TestCursorRoundTrip(t *testing.T) {
	l := listing{route: "/r", hunt: fsm.HuntRef{ID: "maze", Incarnation: 3}, filter: "f"}
	rapid.Check(t, func(t *rapid.T) {
		place := view.Place{Team: fsm.TeamID(rapid.StringMatching(`[a-z0-9][a-z0-9._-]{0,63}`).Draw(t, "team"))}
		for i := range place.Key {
			place.Key[i] = rapid.Int64().Draw(t, "key")
		}
		token := l.rankToken(place)
		if len(token) > maxCursor {
			t.Fatalf("a token of %d characters", len(token))
		}
		if got, err := l.rankPosition(token); err != nil || *got != place {
			t.Fatalf("%+v came back as %+v, %v", place, got, err)
		}
		id := string(place.Team)
		if got, err := l.idPosition(l.idToken(id)); got != id || err != nil {
			t.Fatalf("%s came back as %s, %v", id, got, err)
		}
		n := rapid.Uint32Min(1).Draw(t, "number")
		if got, err := l.numberPosition(l.numberToken(n)); got != n || err != nil {
			t.Fatalf("%d came back as %d, %v", n, got, err)
		}
	})
}

// TestCursorIsBound checks that a page token works only for its own list, and not if a character
// changes.
func TestCursorIsBound(t *testing.T) {
	own := listing{route: "/r", hunt: fsm.HuntRef{ID: "maze", Incarnation: 3}, filter: "f"}
	token := own.rankToken(view.Place{Key: view.RankKey{-5, 7}, Team: "red"})
	for _, other := range []listing{
		{route: "/s", hunt: own.hunt, filter: "f"},
		{route: "/r", hunt: fsm.HuntRef{ID: "maze", Incarnation: 4}, filter: "f"},
		{route: "/r", hunt: fsm.HuntRef{ID: "lake", Incarnation: 3}, filter: "f"},
		{route: "/r", hunt: own.hunt, filter: ""},
	} {
		if _, err := other.rankPosition(token); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%+v took the token of %+v: %v", other, own, err)
		}
	}
	for i := range token {
		bad := []byte(token)
		bad[i] ^= 1
		p, err := own.rankPosition(string(bad))
		if err == nil && string(bad) != token && own.rankToken(*p) != string(bad) {
			t.Errorf("changed at %d, and taken as %+v", i, p)
		}
	}
}

func FuzzCursor(f *testing.F) {
	l := listing{route: "/r"}
	f.Add(l.rankToken(view.Place{Team: "red"}))
	f.Add(l.numberToken(7))
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, token string) {
		if p, err := l.rankPosition(token); err == nil && p != nil && !fsm.ValidID(string(p.Team)) {
			t.Errorf("%q: a place of no team: %+v", token, p)
		}
		if n, err := l.numberPosition(token); err == nil && n == 0 && token != "" {
			t.Errorf("%q is number 0", token)
		}
		_, _ = l.idPosition(token)
	})
}

func TestTakesGzip(t *testing.T) {
	for header, want := range map[string]bool{
		"": false, "gzip": true, "br, GZIP": true, "br;q=1.0, gzip;q=0.8": true, "gzip;q=0": false,
		"gzip; q=0.000, br": false, "identity": false,
	} {
		if acceptsGzip(header) != want {
			t.Errorf("%q: %v", header, !want)
		}
	}
}
