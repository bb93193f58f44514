package httpapi

import (
	"context"
	"encoding/hex"
	"io"
	"slices"

	"cairn/cluster/backup"
	"cairn/cluster/condition"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/httpapi/rest"
)

var backupRoutes = []route{
	bindWriter(rest.CreateBackup, createBackup),
	bind(rest.ListBackups, listBackups),
	bind(rest.AcceptBackupDestination, acceptBackupDestination),
	bind(rest.ListLostFiles, listLostFiles),
	bindUpload(rest.RepairFile, repairFile),
}

// Backups takes and lists backups.
type Backups interface {
	// CreateBackup writes a backup to w, as [backup.Service.Create] does.
	CreateBackup(ctx context.Context, req backup.Request, w io.Writer) error
	ListBackups(ctx context.Context) (*rest.Backups, error)
	// AcceptBackupDestination is [backup.Service.Accept].
	AcceptBackupDestination(ctx context.Context, act audit.Act) (backup.Accepted, error)
}

func createBackup(c *call, _ rest.None, in rest.NewBackup) error {
	out := &attachment{call: c, media: c.Route.Media}
	c.Extend(archiveTimeout)

	// The first write sends the headers, so they are set as soon as the backup has its id.
	accepted := func(id string) {
		out.name = "cairn-" + id + ".backup"
		c.W.Header().Set(rest.BackupIDHeader, id)
		c.W.Header().Set("X-Accel-Buffering", "no") // nginx would keep the secrets in a temporary file
	}
	req := backup.Request{Act: c.session.Act(), Recipients: in.Recipients, Accepted: accepted}
	return c.api.backups.CreateBackup(c.R.Context(), req, out)
}

// CreateBackup implements Backups.
func (n Node) CreateBackup(ctx context.Context, req backup.Request, w io.Writer) error {
	_, err := n.Backups().Create(ctx, req, w)
	return err
}

// ListBackups implements Backups.
func (n Node) ListBackups(ctx context.Context) (*rest.Backups, error) {
	history, err := n.Backups().History(ctx)
	if err != nil {
		return nil, err
	}

	out := &rest.Backups{Backups: []rest.Backup{}, Failures: history.Failures, VerifiedAt: verifiedAt(history)}
	for _, b := range slices.Backward(history.Entries) {
		row := restBackup(b)
		for _, p := range b.Partitions {
			row.Partitions = append(row.Partitions, rest.BackupPartition(p))
		}
		out.Backups = append(out.Backups, *row)
	}
	if history.Failures > 0 {
		out.LastFailure = new(rest.BackupFailure(history.LastFailure))
	}
	return out, nil
}

func verifiedAt(history table.Backups) *fsm.Time {
	if history.Verification.Finished == 0 {
		return nil
	}
	return &history.Verification.Finished
}

// lastBackup returns nil if the backup history is empty.
func lastBackup(st *controller.State) *rest.Backup {
	entries := st.Backups().Entries
	if len(entries) == 0 {
		return nil
	}
	return restBackup(entries[len(entries)-1])
}

// restBackup omits the partitions.
func restBackup(b table.Backup) *rest.Backup {
	out := &rest.Backup{
		ID:        b.ID,
		Started:   b.Started,
		Finished:  b.Finished,
		Node:      b.Node,
		Size:      b.Size,
		SHA256:    hex.EncodeToString(b.Hash[:]),
		Encrypted: b.Encrypted,
		Files:     b.Files,
		LostFiles: b.Lost,
	}
	if b.Destination != "" {
		out.Location = b.Destination + "/" + backup.StoredName(b)
	}
	return out
}

func listBackups(c *call, _, _ rest.None) (*rest.Backups, error) {
	return c.api.backups.ListBackups(c.Ctx)
}

// AcceptBackupDestination implements Backups.
func (n Node) AcceptBackupDestination(ctx context.Context, act audit.Act) (backup.Accepted, error) {
	return n.Backups().Accept(ctx, act)
}

func acceptBackupDestination(c *call, _, _ rest.None) (*rest.AcceptedDestination, error) {
	accepted, err := c.api.backups.AcceptBackupDestination(c.Ctx, c.session.Act())
	if err != nil {
		return nil, err
	}

	out := &rest.AcceptedDestination{Warnings: []string{}, OtherBranches: []string{}}
	for _, m := range accepted.Mismatches {
		out.Warnings = append(out.Warnings, backup.MismatchCode(m.Kind))
	}
	if len(accepted.Former) > 0 {
		out.Warnings = append(out.Warnings, condition.BackupFormer.Code)
		out.FormerDestinations = accepted.Former
	}
	for _, other := range accepted.Others {
		out.OtherBranches = append(out.OtherBranches, other.ID)
	}
	return out, nil
}
