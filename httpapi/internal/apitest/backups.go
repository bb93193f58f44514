package apitest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"

	"cairn/cluster/backup"
	"cairn/fsm/audit"
	"cairn/fsm/controller/table"
	"cairn/httpapi/rest"
)

// The id and the content of every backup. The content is not a valid archive.
const (
	BackupID      = "20260501T180000Z-abcdef"
	BackupContent = "cairn backup 1\n"
)

// CreateBackup implements httpapi.Backups.
func (c *Cluster) CreateBackup(ctx context.Context, req backup.Request, w io.Writer) error {
	if err := c.Begin(ctx, "CreateBackup"); err != nil {
		return err
	}
	if err := c.Record(ctx, req.Act, "backup.create"); err != nil {
		return err
	}
	req.Accepted(BackupID)
	_, err := io.WriteString(w, BackupContent)
	return err
}

// ListBackups implements httpapi.Backups.
func (c *Cluster) ListBackups(ctx context.Context) (*rest.Backups, error) {
	return &rest.Backups{Backups: []rest.Backup{{
		ID: BackupID, Started: Start, Finished: Start + 1e6, Node: nodeID, Size: int64(len(BackupContent)),
		SHA256:     fmt.Sprintf("%x", sha256.Sum256([]byte(BackupContent))),
		Partitions: []rest.BackupPartition{{ID: 0, Index: 7, Term: 2}},
	}}}, c.Begin(ctx, "ListBackups")
}

// AcceptBackupDestination implements httpapi.Backups.
func (c *Cluster) AcceptBackupDestination(ctx context.Context, act audit.Act) (backup.Accepted, error) {
	var accepted backup.Accepted
	accepted.Mismatches = []table.BackupMismatch{{Kind: table.DestinationBehind}}
	if err := c.Begin(ctx, "AcceptBackupDestination"); err != nil {
		return accepted, err
	}
	return accepted, c.Record(ctx, act, "backup.accept")
}
