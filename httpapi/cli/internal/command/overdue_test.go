package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"cairn/httpapi/client"
)

func TestOfferErasure(t *testing.T) {
	for name, tc := range map[string]struct {
		terminal, erased bool
		typed, printed   string
	}{
		"yes":     {terminal: true, typed: "y\n", erased: true, printed: "2 teams expires now"},
		"Enter":   {terminal: true, typed: "\n", printed: "kept for seven days"},
		"unasked": {typed: "y\n", printed: "cairn hunt erase h --overdue --yes"},
	} {
		var erased atomic.Bool
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			erased.Store(strings.TrimSpace(string(body)) == `{"overdue":true}`)
			io.WriteString(w, `{"teams": 2, "done": true}`)
		}))
		var stderr strings.Builder
		a := &App{Stdin: strings.NewReader(tc.typed), Stderr: &stderr, Interactive: tc.terminal}

		err := a.OfferErasure(t.Context(), &client.Client{Addrs: []string{node.URL}, HTTP: node.Client()}, "h", 2)
		node.Close()

		if err != nil || erased.Load() != tc.erased || !strings.Contains(stderr.String(), tc.printed) {
			t.Errorf("%s: erased %t, %v, printed %q", name, erased.Load(), err, &stderr)
		}
	}
}
