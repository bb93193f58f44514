package server

import (
	"context"
	"time"

	"cairn/cluster/admin"
	"cairn/cluster/auth"
	"cairn/store"
)

// ControllerCopy describes a stopped node's replica of the controller.
type ControllerCopy struct {
	Cluster     string            `json:"cluster"`
	Node        string            `json:"node"`
	Index       uint64            `json:"index"` // of the last log entry
	Term        uint64            `json:"term"`  // of the last log entry
	Members     int               `json:"members"`
	Partitions  int               `json:"partitions"`
	Hunts       int               `json:"hunts"`
	Voters      []ControllerVoter `json:"voters"`
	Interrupted bool              `json:"interrupted"` // a recovery from this copy started but did not finish
	Saved       bool              `json:"saved"`       // saved before a recovery whose result this node never received
	Done        bool              `json:"done"`        // the controller was recovered from this copy
}

// ControllerVoter is a voter in the configuration of a ControllerCopy.
type ControllerVoter struct {
	Node    string `json:"node"`
	Name    string `json:"name"`
	Address string `json:"address"`
	State   string `json:"state"` // self, reachable or unreachable
}

// RecoverController describes the controller replica in a stopped node's data directory. With
// accept, it also makes that replica the controller's only voter, which can lose committed entries.
func RecoverController(ctx context.Context, data DataDir, accept bool) (*ControllerCopy, error) {
	dir, err := data.Open(store.Options{Existing: true, OnFatal: func(error) {}})
	if err != nil {
		return nil, err
	}
	defer dir.Close()

	var c admin.ControllerCopy
	if accept {
		c, err = admin.RecoverController(ctx, dir, nil, time.Now())
	} else {
		c, err = admin.ReadController(ctx, dir, nil)
	}
	if err != nil {
		return nil, err
	}

	out := &ControllerCopy{
		Cluster:     c.Cluster,
		Node:        string(c.Node),
		Index:       c.Index,
		Term:        c.Term,
		Members:     c.Members,
		Partitions:  c.Partitions,
		Hunts:       c.Hunts,
		Interrupted: c.Incomplete && !accept,
		Saved:       c.Saved,
		Done:        accept,
	}
	for _, v := range c.Voters {
		state := "unreachable"
		switch {
		case v.Self:
			state = "self"
		case v.Reachable:
			state = "reachable"
		}
		out.Voters = append(out.Voters, ControllerVoter{
			Node: string(v.Node), Name: v.Name, Address: v.Address, State: state,
		})
	}
	return out, nil
}

// KeyToken returns a short-lived admin token derived from the key in a node's data directory.
func KeyToken(data DataDir) (string, error) {
	keys, err := store.ReadKeyFile(data.KeyFile, data.Path)
	if err != nil {
		return "", err
	}
	return auth.KeyToken(data.Path, keys, time.Now())
}

// Empty reports whether the data directory is missing or holds no data.
func Empty(data string) bool { return store.Empty(data) }
