package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the cluster's keys.
var (
	GetKeys = declare[None, None, Keys](Operation{
		ID: "getKeys", Method: "GET", Path: "/v1/cluster/keys", Access: permission.Admin,
		Summary: "Get the generation of the keys and the expiry of each node's certificate",
	})
	RotateKeys = declare[None, NewRotation, Rotation](Operation{
		ID: "rotateKeys", Method: "POST", Path: "/v1/cluster/keys/rotate", Access: permission.Admin,
		Summary: "Rotate the CA and the cluster key",
		Doc: "This revokes all join tokens and returns at once; the rotation has ended when `getKeys` reports the " +
			"phase `complete`. It is rejected during another rotation, and while a node is being removed.",
		Errors:       []fsm.Kind{fsm.Conflict},
		OptionalBody: true,
	})
)

// Keys describes the cluster's CA and cluster key. It holds no secret.
type Keys struct {
	Generation  uint64        `json:"generation"`  // 1 at bootstrap; each rotation adds 1
	Phase       string        `json:"phase"`       // of the last rotation: distributing, switching or complete
	Created     fsm.Time      `json:"created_at"`  // of this generation
	Fingerprint string        `json:"fingerprint"` // of its CA, as join tokens contain it
	TeamTokens  bool          `json:"team_tokens"` // whether the last rotation invalidates team tokens
	Nodes       []NodeKeys    `json:"nodes"`       // the members
	Exposed     []ExposedNode `json:"exposed"`     // removed nodes whose data directories hold this generation
}

// PhaseComplete is Keys.Phase when no rotation is in progress.
const PhaseComplete = "complete"

// NodeKeys describes the keys that a member holds.
type NodeKeys struct {
	ID         fsm.NodeID `json:"id"`                               // the node's id
	Name       string     `json:"name"`                             // its name
	Down       bool       `json:"down"`                             // a rotation does not wait for a member that is down
	Joined     fsm.Time   `json:"joined_at"`                        // when it was admitted
	Current    bool       `json:"current"`                          // whether it has the cluster's generation and phase
	Generation uint64     `json:"generation,omitempty"`             // the latest that it holds; absent if it did not respond
	Phase      string     `json:"phase,omitempty"`                  // the phase that it is in
	ExpiresAt  *fsm.Time  `json:"certificate_expires_at,omitempty"` // of its certificate
	Error      string     `json:"error,omitempty"`                  // why it did not respond
}

// ExposedNode is a removed node that has the cluster's keys.
type ExposedNode struct {
	ID      fsm.NodeID `json:"id"`         // the node's id
	Name    string     `json:"name"`       // its last name
	Removed fsm.Time   `json:"removed_at"` // when it left or was removed
}

// NewRotation starts a rotation of the cluster's keys.
type NewRotation struct {
	TeamTokens bool `json:"team_tokens,omitempty"` // also invalidate all team tokens
}

// Rotation is a rotation that has started.
type Rotation struct {
	Generation        uint64   `json:"generation"`          // the one that it creates
	RevokedJoinTokens []string `json:"revoked_join_tokens"` // ids of the join tokens, all of which it has revoked
}
