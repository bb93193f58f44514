package cli

import (
	"strings"
	"testing"

	"cairn/httpapi/rest"
)

// TestSlowNode checks that the node table marks slow nodes.
func TestSlowNode(t *testing.T) {
	p := &page{screen: &screen{}}
	nodesText(p, []rest.Node{{Name: "n1", State: "alive"}, {Name: "n2", State: "alive", Slow: true}})
	if text := p.String(); strings.Count(text, "alive") != 2 || strings.Count(text, "alive, slow") != 1 {
		t.Errorf("got\n%s", text)
	}
}
