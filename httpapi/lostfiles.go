package httpapi

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"time"

	"cairn/cluster/backup"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
	"cairn/httpapi/rest"
)

const (
	// largestRepair is the size of the largest document or state file, in bytes.
	largestRepair = max(catalog.MaxDocument, partition.MaxStateFile)
	// repairTimeout bounds a repair once its file has arrived.
	repairTimeout = 30 * time.Second
)

// LostFiles lists and repairs the files without which hunts are unavailable, as [backup.Service] does.
type LostFiles interface {
	LostFiles(ctx context.Context, after [sha256.Size]byte) (page []backup.HuntFile, more bool, _ error)
	RepairFile(ctx context.Context, act audit.Act, hunt fsm.HuntID, content []byte) error
}

// LostFiles implements LostFiles.
func (n Node) LostFiles(ctx context.Context, after [sha256.Size]byte) ([]backup.HuntFile, bool, error) {
	return n.Backups().LostFiles(ctx, after)
}

// RepairFile implements LostFiles.
func (n Node) RepairFile(ctx context.Context, act audit.Act, hunt fsm.HuntID, content []byte) error {
	return n.Backups().RepairFile(ctx, act, hunt, content)
}

func listLostFiles(c *call, p rest.Page, _ rest.None) (*rest.LostFiles, error) {
	l := listing{route: "lost-files"}
	position, err := l.position(p.PageToken)
	if err != nil {
		return nil, err
	}
	var after [sha256.Size]byte
	if position != nil {
		copy(after[:], position.Bytes(len(after)))
		if position.Done() != nil {
			return nil, errCursor
		}
	}

	files, more, err := c.api.lostFiles.LostFiles(c.Ctx, after)
	if err != nil {
		return nil, err
	}

	page := files[:min(len(files), p.PageSize)]
	out := &rest.LostFiles{Files: make([]rest.LostFile, len(page))}
	for i, f := range page {
		out.Files[i] = rest.LostFile{Hunt: f.Hunt.ID, Kind: f.Kind(), SHA256: hex.EncodeToString(f.Hash[:])}
	}
	if more || len(page) < len(files) {
		var last wire.Writer
		last.Bytes(page[len(page)-1].Hash[:])
		out.NextPageToken = l.token(last.B)
	}
	return out, nil
}

func repairFile(c *call, params rest.RepairFileParams, in io.Reader) (*rest.None, error) {
	tooLarge := fsm.Errorf(fsm.TooLarge, "no hunt file or stored state exceeds %d MiB", largestRepair>>20)
	file, err := c.receive(in, largestRepair, tooLarge)
	if err != nil {
		return nil, err
	}
	defer file.Close()

	body := file.Reader()
	if err := c.Account().Reserve(int(body.Size())); err != nil {
		return nil, err
	}
	content := make([]byte, body.Size())
	if _, err := io.ReadFull(body, content); err != nil {
		return nil, err
	}

	ctx, cancel := c.afterUpload(repairTimeout)
	defer cancel()
	return nil, c.api.lostFiles.RepairFile(ctx, c.session.Act(), params.Hunt, content)
}
