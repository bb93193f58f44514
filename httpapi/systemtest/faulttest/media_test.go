//go:build full && linux

package faulttest

import (
	"bytes"
	"context"
	"io"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Upload and Download implement clustertest.Media. An organizer's upload needs no clue and does not expire.
func (r *remote) Upload(ctx context.Context, node int, team fsm.TeamID, photo []byte) error {
	_, err := client.Call(ctx, r.organizer(node), rest.UploadMedia,
		rest.UploadMediaParams{Hunt: clustertest.HuntID, Team: team},
		io.NewSectionReader(bytes.NewReader(photo), 0, int64(len(photo))))
	return err
}

func (r *remote) Download(ctx context.Context, node int, team fsm.TeamID, id string) ([]byte, error) {
	var content bytes.Buffer
	err := r.at(node, r.token(team)).DownloadMedia(ctx, clustertest.HuntID, id, &content)
	return content.Bytes(), err
}
