package apitest

import (
	"context"

	"cairn/fsm/audit"
	"cairn/httpapi/rest"
)

// KeyStatus implements httpapi.KeyRotator. It always reports the result of one rotation.
func (c *Cluster) KeyStatus(ctx context.Context) (*rest.Keys, error) {
	return &rest.Keys{
		Generation: 2, Phase: rest.PhaseComplete, Created: Start, Fingerprint: "mzxw6ytboi2gk3dmn4qho33snrscc4tb",
		Exposed: []rest.ExposedNode{},
		Nodes: []rest.NodeKeys{{
			ID: nodeID, Name: "n1", Joined: Start, Current: true, Generation: 2, Phase: rest.PhaseComplete,
			ExpiresAt: new(Start + 30*86400e6),
		}},
	}, c.Begin(ctx, "KeyStatus")
}

// RotateKeys implements httpapi.KeyRotator. It changes nothing.
func (c *Cluster) RotateKeys(ctx context.Context, act audit.Act, _ bool) (*rest.Rotation, error) {
	if err := c.Begin(ctx, "RotateKeys"); err != nil {
		return nil, err
	}
	return &rest.Rotation{Generation: 2, RevokedJoinTokens: []string{}}, c.Record(ctx, act, "keys.rotate")
}
