package cluster

import (
	"context"
	"log/slog"
	"strings"

	"cairn/cluster/internal/meta"
	"cairn/fsm"
)

// namingHandler adds the names that operators know to the node IDs in a log record. For example, an attribute "member"
// with a node's ID or a replica is followed by "member_name". The ID stays, because a node that replaces another has
// the same name.
type namingHandler struct {
	slog.Handler
	nameOf func(fsm.NodeID) string // returns "" for an unknown node
}

func (h namingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return namingHandler{h.Handler.WithAttrs(attrs), h.nameOf}
}

func (h namingHandler) WithGroup(name string) slog.Handler {
	return namingHandler{h.Handler.WithGroup(name), h.nameOf}
}

func (h namingHandler) Handle(ctx context.Context, r slog.Record) error {
	named := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		named.AddAttrs(a)

		var names []string
		for _, id := range nodesIn(a.Value) {
			if name := h.nameOf(id); name != "" {
				names = append(names, name)
			}
		}
		if len(names) > 0 {
			named.AddAttrs(slog.String(a.Key+"_name", strings.Join(names, ",")))
		}
	}
	return h.Handler.Handle(ctx, named)
}

// nodesIn returns the nodes that the value of an attribute identifies.
func nodesIn(value slog.Value) []fsm.NodeID {
	switch v := value.Any().(type) {
	case fsm.NodeID:
		return []fsm.NodeID{v}
	case fsm.Replica:
		return []fsm.NodeID{v.Node}
	case []fsm.NodeID:
		return v
	}
	return nil
}

// memberNames looks up names in the controller's state.
type memberNames struct {
	meta *meta.Group // nil until the group is created, which needs the logger
}

// of returns the name of a member, or "" if this node does not know it yet. It takes no lock.
func (n *memberNames) of(id fsm.NodeID) string {
	if n.meta == nil {
		return ""
	}
	m, _ := n.meta.State().Member(id)
	return m.Name
}
