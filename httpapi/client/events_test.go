package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cairn/fsm"
)

// TestEventsFailOver resumes after a truncated event and a node that is unavailable, and stops at a rejection.
func TestEventsFailOver(t *testing.T) {
	var requests, got []string
	node := func(name string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests = append(requests, name+r.URL.Query().Get("last_event_id"))
			switch len(requests) {
			case 1:
				io.WriteString(w,
					":\n\nretry: 5\n\nevent: team\nid: 1\ndata: {}\n\nevent: leaderboard\r\ndata: [1,\r\ndata:2]\r\n\r\nevent: team\nid: 2\ndata: {}\n")
			case 2:
				w.WriteHeader(http.StatusServiceUnavailable)
			case 3:
				io.WriteString(w, "event: leaderboard\ndata: []\n\nevent: team\nid: 2\ndata: {}\n\n")
			default:
				w.WriteHeader(http.StatusUnauthorized)
				io.WriteString(w, `{"code":"unauthenticated"}`)
			}
		}))
		t.Cleanup(s.Close)
		return s.URL
	}
	c, _ := New([]string{node("a"), node("b")}, "")
	defer c.HTTP.CloseIdleConnections()
	err := c.StreamEvents(t.Context(), "h", "", func(e ServerEvent) error {
		got = append(got, fmt.Sprintf("%s %s %s", e.Type, e.ID, e.Data))
		return nil
	})
	if want := "team 1 {}|leaderboard 1 [1,\n2]|leaderboard 1 []|team 2 {}"; strings.Join(got, "|") != want {
		t.Errorf("events %q, want %q", got, want)
	}
	if fmt.Sprint(requests) != "[a b1 a1 b2]" || fsm.KindOf(err) != fsm.Unauthenticated {
		t.Errorf("requests %v ended with %v", requests, err)
	}
}

func FuzzReadEvents(f *testing.F) {
	f.Add("event: team\nid: 1\ndata: {}\n\n: comment\ndata\n\n")
	f.Fuzz(func(t *testing.T, stream string) {
		size := 0
		err := readEvents(strings.NewReader(stream), "", func(e ServerEvent) bool { size += len(e.Data); return true })
		if size > len(stream) || (len(stream) < maxEvent && !errors.Is(err, errStreamEnded)) {
			t.Errorf("%d bytes of data, then %v", size, err)
		}
	})
}
