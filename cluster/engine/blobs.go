package engine

import (
	"context"
	"io"
	"os"
	"time"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// Blobs stores files outside the Raft log. Their references are partition state, which queries
// read and partition.RemoveBlob removes; the engine deletes content that has no reference.
type Blobs interface {
	// Put stores a file and returns its reference once both are durable. It is idempotent. It
	// returns the error of Upload.Write, TooLarge beyond the quota, ErrManyUploads, or an error like Propose.
	// After Write has returned, Put ignores ctx. It has a timeout of its own, or waits for as long as an
	// object store makes progress.
	Put(ctx context.Context, u Upload) (partition.Blob, error)
	// Open returns the content of a reference of the hunt. ctx bounds only the call.
	Open(ctx context.Context, hunt fsm.HuntRef, b partition.Blob) (io.ReadSeekCloser, error)
	// Purge deletes the content of references that have been removed from the hunt, without the usual
	// delay. It keeps a file that has another reference. After an error, the remaining copies are
	// deleted like any others that have no reference.
	Purge(ctx context.Context, hunt fsm.HuntRef, removed []partition.Blob) error
	// Holds reports whether this node may keep what it has computed from a file, such as a thumbnail. A replica of the
	// file's partition may while it has the reference, and any other node while it has a copy of the content. It uses
	// only the Hash and the Team of b, and neither loads the hunt nor asks another node.
	Holds(hunt fsm.HuntRef, b partition.Blob) bool
	// Touch postpones the expiry of the copy that this node has fetched for Open, if it has such a copy.
	Touch(b partition.Blob)
	// RetainsDeleted asks whether the object store keeps old versions of files that were purged. If the store does not
	// respond, it returns the error, and what this node knows.
	RetainsDeleted(ctx context.Context) (bool, error)
	// Scratch returns an empty file on the node's data disk, for an upload that must be read more than once. The caller
	// closes and removes it. It is Unavailable if the disk is too full for uploads.
	Scratch() (*os.File, error)
}

// ErrFileQuota rejects a file that does not fit into the quota of the hunt's owner, in bytes.
func ErrFileQuota(quota int64) error {
	return fsm.Errorf(fsm.TooLarge, "your quota allows %d MiB for the files and photos of all your hunts; "+
		"delete some and wait 10 minutes, or ask an admin to raise it", quota>>20)
}

// ErrManyUploads rejects an upload while the other uploads to the hunts of its owner fill that owner's quota.
var ErrManyUploads = &fsm.Error{
	Kind:  fsm.RateLimited,
	After: 5 * time.Second,
	Msg:   "too much is being uploaded to this organizer's hunts at once; retry later",
}

// Upload is a file to be stored.
type Upload struct {
	Hunt  fsm.HuntRef
	Team  fsm.TeamID          // with the hunt, it selects the partition; may be empty
	Type  string              // stored with the reference
	Quota partition.BlobUsage // of the team, or of the hunt's own files
	Write func(io.Writer) error
	// Payer is the catalog.Owner whose quota limits the recent uploads on each node, or empty.
	Payer string
	// Expires returns that field of the reference, once Write has returned. It may be nil.
	Expires func() fsm.Time
	// Act returns the partition.Envelope.Act of the reference, once Write has returned. It may be nil.
	Act func(partition.Blob) *audit.Act
}
