package httpapi

import (
	"context"
	"net/http"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/httpapi/rest"
)

// KeyRotator reads and rotates the cluster's keys.
type KeyRotator interface {
	KeyStatus(ctx context.Context) (*rest.Keys, error)
	// RotateKeys returns once the rotation's first step is committed.
	RotateKeys(ctx context.Context, act audit.Act, teamTokens bool) (*rest.Rotation, error)
}

func keyRoutes(k KeyRotator) []route {
	return []route{
		{
			id: "getKeys", method: "GET", path: "/v1/cluster/keys", access: admin,
			summary: "Get the generation of the keys and the expiry of each node's certificate",
			out:     rest.Keys{}, status: ok200, handle: func(c *call) error { return writeView(c, k.KeyStatus) },
		},
		{
			id: "rotateKeys", method: "POST", path: "/v1/cluster/keys/rotate", access: admin,
			summary: "Rotate the CA and the cluster key",
			doc: "This revokes all join tokens and returns at once; the rotation has ended when `getKeys` reports the phase `complete`. " +
				"It is rejected during another rotation, and while a node is being removed.",
			errors: []fsm.Kind{fsm.Conflict},
			in:     rest.NewRotation{}, optionalBody: true, out: rest.Rotation{}, status: ok200,
			handle: func(c *call) error { return rotateKeys(c, k) },
		},
	}
}

func rotateKeys(c *call, k KeyRotator) error {
	var in rest.NewRotation
	if err := c.decodeOptionalBody(&in); err != nil {
		return err
	}
	out, err := k.RotateKeys(c.ctx, c.session.Act(), in.TeamTokens)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, out)
}

// RotateKeys implements KeyRotator.
func (n Node) RotateKeys(ctx context.Context, act audit.Act, teamTokens bool) (*rest.Rotation, error) {
	b, err := n.Keys().Begin(ctx, act, teamTokens)
	return &rest.Rotation{Generation: b.Generation, RevokedJoinTokens: append([]string{}, b.JoinTokens...)}, err
}

// KeyStatus implements KeyRotator.
func (n Node) KeyStatus(ctx context.Context) (*rest.Keys, error) {
	st, err := n.Keys().Status(ctx)
	if err != nil {
		return nil, err
	}
	g := st.Keys.Latest
	out := &rest.Keys{
		Generation: g.Number, Phase: st.Keys.Phase.String(), Created: g.Created, Fingerprint: st.Fingerprint,
		TeamTokens: g.TeamTokens,
		Exposed:    []rest.ExposedNode{},
	}
	for _, node := range st.Nodes {
		m := node.Member
		row := rest.NodeKeys{
			ID: m.ID, Name: m.Name, Down: m.State == controller.Down, Joined: m.Joined, Current: node.Current,
		}
		if node.Err != nil {
			row.Error = node.Err.Error()
		} else {
			row.Generation = node.Generation
			row.Phase = node.Phase.String()
			row.ExpiresAt = &node.Expires
		}
		out.Nodes = append(out.Nodes, row)
	}
	for _, m := range st.Exposed {
		out.Exposed = append(out.Exposed, rest.ExposedNode{ID: m.ID, Name: m.Name, Removed: m.Since})
	}
	return out, nil
}
