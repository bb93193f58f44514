package client

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// backupIdle is how long a backup may deliver nothing before its node is considered dead.
const backupIdle = 3 * time.Minute

// ErrBackupInterrupted means that a backup ended early or was damaged in transit. Another attempt
// may succeed, but must start with an empty destination.
var ErrBackupInterrupted error = fsm.Errorf(fsm.Unavailable, "the backup was interrupted")

// CreateBackup takes a backup, writes it to w, and checks it against the backup history, because a proxy may hide
// an aborted response. It retries only until the first byte has been written.
func (c *Client) CreateBackup(ctx context.Context, in rest.NewBackup, w io.Writer) (*rest.Backup, error) {
	transfer, cancel := context.WithCancel(ctx)
	defer cancel()
	sum := &idleHash{sha256.New(), time.AfterFunc(backupIdle, cancel)}
	defer sum.timer.Stop()

	body := &download{w: io.MultiWriter(w, sum), generated: true}
	k := newCall(rest.CreateBackup.Operation, nil, in)
	k.download = body
	r, err := c.do(transfer, k)
	switch {
	case body.err != nil:
		return nil, body.err
	case err != nil && transfer.Err() != nil && ctx.Err() == nil: // the idle timer has fired
		c.preferred.Add(1)
		return nil, fmt.Errorf("%w: nothing arrived for %v", ErrBackupInterrupted, backupIdle)
	case err != nil && (body.received == 0 || ctx.Err() != nil):
		return nil, err
	}

	// The backup history is read even if the transfer broke off. A node cannot report an error in a response
	// that has begun, but the backup history may have the cause.
	history, listErr := Call(ctx, c, rest.ListBackups, nil, nil)
	if listErr != nil {
		return nil, fmt.Errorf("%w: cannot read the backup history: %w", ErrBackupInterrupted, listErr)
	}
	id := r.header.Get(rest.BackupIDHeader)
	for _, entry := range history.Backups {
		if entry.ID == id && entry.SHA256 == hex.EncodeToString(sum.Sum(nil)) {
			return &entry, nil
		}
	}

	if f := history.LastFailure; f != nil && f.ID == id {
		err = errors.New(f.Cause)
	} else if err == nil {
		err = errors.New("the backup history has no backup with the checksum of what arrived")
	}
	return nil, fmt.Errorf("%w: %v", ErrBackupInterrupted, err)
}

// idleHash restarts a timer at each write.
type idleHash struct {
	hash.Hash
	timer *time.Timer
}

func (h *idleHash) Write(p []byte) (int, error) {
	h.timer.Reset(backupIdle)
	return h.Hash.Write(p)
}
