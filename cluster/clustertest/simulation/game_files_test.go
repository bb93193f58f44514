//go:build full

package simulation

import (
	"bytes"
	"context"
	"io"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
)

// media returns an admin's session for the files of a hunt.
func (n *Node) media(ctx context.Context, huntID fsm.HuntID) (*gameSession, error) {
	s, err := n.authorize(ctx, access.Request{
		Who: &access.Principal{Role: access.RoleAdmin}, Level: permission.Member, Hunt: huntID,
	})
	return s, err
}

func (n *Node) uploadPhoto(ctx context.Context, huntID fsm.HuntID, team fsm.TeamID, photo []byte) error {
	m, err := n.media(ctx, huntID)
	if err == nil {
		_, err = m.game.Media.Upload(ctx, m.Session, media.Upload{Team: team, Size: -1, Body: bytes.NewReader(photo)})
	}
	return err
}

func (n *Node) download(ctx context.Context, hunt fsm.HuntID, id string) ([]byte, error) {
	m, err := n.media(ctx, hunt)
	if err != nil {
		return nil, err
	}
	f, err := m.game.Media.Find(ctx, m.Session, id)
	if err != nil {
		return nil, err
	}
	content, err := m.game.Media.Open(ctx, m.Session, f)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(content)
}
