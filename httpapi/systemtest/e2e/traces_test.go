//go:build full

package e2e

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// collector is a fake OpenTelemetry collector.
type collector struct {
	mu    sync.Mutex
	spans []span
}

type span struct {
	*otlp.Span
	node string
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	data := new(otlp.TracesData)
	if err := errors.Join(err, proto.Unmarshal(body, data)); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, from := range data.ResourceSpans {
		node := ""
		for _, a := range from.Resource.Attributes {
			if a.Key == "service.instance.id" {
				node = a.Value.GetStringValue()
			}
		}
		for _, scope := range from.ScopeSpans {
			for _, s := range scope.Spans {
				c.spans = append(c.spans, span{s, node})
			}
		}
	}
}

// tree formats a span's descendants, each with its node.
func (c *collector) tree(parent []byte) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var list func(parent []byte, indent string) string
	list = func(parent []byte, indent string) string {
		children := slices.DeleteFunc(slices.Clone(c.spans), func(s span) bool {
			return !slices.Equal(s.ParentSpanId, parent)
		})
		slices.SortFunc(children, func(a, b span) int { return int(a.StartTimeUnixNano) - int(b.StartTimeUnixNano) })
		var b strings.Builder
		for _, s := range children {
			fmt.Fprintf(&b, "%s%s: %s", indent, s.node, s.Name)
			for _, e := range s.Events {
				b.WriteString(", " + e.Name)
			}
			b.WriteString("\n" + list(s.SpanId, indent+"  "))
		}
		return b.String()
	}
	return list(parent, "")
}

// TestTraces checks that a submission sampled by the client produces spans on every node involved,
// including the leader.
func TestTraces(t *testing.T) {
	parallel(t)
	var got collector
	server := httptest.NewServer(&got)
	t.Cleanup(server.Close)
	// with several partitions, leaders would soon move
	c := start(t, 3, "--traces", server.URL, "--traces-share", "0", "--max-partitions", "1")
	doc := []byte(`{"id":"attic","title":"Attic","clues":[{"id":"box","title":"Box","points":1,"answers":["a"]}]}`)
	if _, err := client.Call(t.Context(), c.admin(), rest.CreateHunt, nil, doc); err != nil {
		t.Fatal(err)
	}
	team, err := client.Call(t.Context(), c.admin(), rest.CreateTeam, rest.HuntPath{Hunt: "attic"},
		rest.NewTeam{ID: "owls", Name: "Owls"}, client.WithKey("k"))
	if err != nil {
		t.Fatal(err)
	}
	leader := c.leader("attic", "owls")
	asked := (leader + 1) % c.Nodes()
	const trace, mine = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"
	const path = "/v1/hunts/attic/teams/owls/submissions"
	status, _, body := c.send(asked, "POST", path, team.Token, strings.NewReader(`{"clue":"box","answer":"a"}`),
		"Traceparent", "00-"+trace+"-"+mine+"-01", "Idempotency-Key", "k")
	if status != http.StatusOK {
		t.Fatalf("%d: %s", status, body)
	}
	parent, _ := hex.DecodeString(mine)
	want := fmt.Sprintf(`%[1]s: POST /v1/hunts/{hunt}/teams/{team}/submissions
  %[1]s: admit
  %[1]s: attempt
    %[2]s: execute, committed
`, c.Name(asked), c.Name(leader))
	eventually(t, settleWithin, "the collector has all", func() error {
		if tree := got.tree(parent); tree != want {
			return fmt.Errorf("it has\n%s want\n%s", tree, want)
		}
		return nil
	})
	for _, s := range got.spans {
		if hex.EncodeToString(s.TraceId) != trace {
			t.Errorf("%s has %s from another trace, although no other request was sampled", s.node, s.Name)
		}
	}
}
