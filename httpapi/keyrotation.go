package httpapi

import (
	"context"

	"cairn/fsm/audit"
	"cairn/fsm/controller/table"
	"cairn/httpapi/rest"
)

var keyRoutes = []route{
	bind(rest.GetKeys, getKeys),
	bind(rest.RotateKeys, rotateKeys),
}

// KeyRotator reads and rotates the cluster's keys.
type KeyRotator interface {
	KeyStatus(ctx context.Context) (*rest.Keys, error)
	// RotateKeys returns once the rotation's first step is committed.
	RotateKeys(ctx context.Context, act audit.Act, teamTokens bool) (*rest.Rotation, error)
}

func getKeys(c *call, _, _ rest.None) (*rest.Keys, error) {
	return c.api.keys.KeyStatus(c.Ctx)
}

func rotateKeys(c *call, _ rest.None, in rest.NewRotation) (*rest.Rotation, error) {
	return c.api.keys.RotateKeys(c.Ctx, c.session.Act(), in.TeamTokens)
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

	latest := st.Keys.Latest
	out := &rest.Keys{
		Generation:  latest.Number,
		Phase:       st.Keys.Phase.String(),
		Created:     latest.Created,
		Fingerprint: st.Fingerprint,
		TeamTokens:  latest.NewSigningKey,
		Exposed:     []rest.ExposedNode{},
	}

	for _, node := range st.Nodes {
		m := node.Member
		row := rest.NodeKeys{
			ID:      m.ID,
			Name:    m.Name,
			Down:    m.State == table.Down,
			Joined:  m.Joined,
			Current: node.Current,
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
