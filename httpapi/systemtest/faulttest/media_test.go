//go:build linux

package faulttest

import (
	"bytes"
	"context"

	"cairn/cluster/clustertest"
	"cairn/fsm"
)

// Upload and Download implement clustertest.Media. An organizer's upload needs no clue and does not expire.
func (r *remote) Upload(ctx context.Context, node int, team fsm.TeamID, photo []byte) error {
	_, err := r.organizer(node).Media().Upload(ctx, clustertest.HuntID, team, bytes.NewReader(photo), int64(len(photo)))
	return err
}

func (r *remote) Download(ctx context.Context, node int, team fsm.TeamID, id string) ([]byte, error) {
	var content bytes.Buffer
	err := r.at(node, r.Tokens[team]).Media().Download(ctx, clustertest.HuntID, id, &content)
	return content.Bytes(), err
}
