package simulation

import (
	"bytes"
	"context"
	"io"

	"cairn/cluster/clustertest"
	"cairn/cluster/hunt"
	"cairn/fsm"
)

// media returns an admin's operations on the files of a hunt.
func (n *Node) media(ctx context.Context, huntID fsm.HuntID) (hunt.Media, error) {
	s, err := n.game().Authorize(ctx, hunt.Request{
		Who: &hunt.Principal{Role: hunt.RoleAdmin}, Access: hunt.AccessMember, Hunt: huntID,
	})
	return hunt.Media{Session: s}, err
}

func (n *Node) uploadPhoto(ctx context.Context, huntID fsm.HuntID, team fsm.TeamID, photo []byte) error {
	m, err := n.media(ctx, huntID)
	if err == nil {
		_, err = m.Upload(ctx, hunt.Upload{Team: team, Size: -1, Body: bytes.NewReader(photo)})
	}
	return err
}

func (n *Node) download(ctx context.Context, hunt fsm.HuntID, id string) ([]byte, error) {
	m, err := n.media(ctx, hunt)
	if err != nil {
		return nil, err
	}
	f, err := m.Find(ctx, id)
	if err != nil {
		return nil, err
	}
	content, err := m.Open(ctx, f)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(content)
}

// Upload and Download implement clustertest.Media.
func (w *faultWorld) Upload(ctx context.Context, i int, team fsm.TeamID, photo []byte) error {
	return w.ask(ctx, i, func(ctx context.Context, n *Node) error {
		return n.uploadPhoto(ctx, clustertest.HuntID, team, photo)
	})
}

func (w *faultWorld) Download(ctx context.Context, i int, _ fsm.TeamID, id string) (content []byte, err error) {
	err = w.ask(ctx, i, func(ctx context.Context, n *Node) (err error) {
		content, err = n.download(ctx, clustertest.HuntID, id)
		return err
	})
	return content, err
}
