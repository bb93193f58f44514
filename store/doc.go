// Package store and its subpackages hold Cairn's storage: a node's data directory, uploaded files on disk or in S3,
// and the formats of backups. This package manages the data directory: the node's identity and keys, the controller's
// Raft log, one log shared by all partition groups, and snapshots. Entries are opaque to it.
//
// Open creates or locks a data directory:
//
//	LOCK                 held with flock while the directory is open
//	VERSION              the format, the feature level and the version; see Stamp
//	RESTORING            exists while a restore from a backup is incomplete
//	ballast, reserve     space that is released when the disk is full
//	inodes/              empty files that are deleted when the disk has no free inode
//	files/NAME           small files: identity, certificates, keys, addresses
//	replicas             the registry: the local replica of each group
//	logs/NUMBER.log      segments of the partition log
//	logs/segments        the list of segments
//	logs/spare           a preallocated file for the next segment
//	controller/replica   the replica that owns raft.db
//	controller/raft.db   the controller's log (raft-boltdb)
//	snapshots/NAME/      a group's latest snapshots and salvaged entries
//	snapshots/.keep      keeps the directory in a copy that omits empty directories
//	blobs/, cache/       uploaded files, and a cache of them; see OpenBlobs
//	documents/           the hunts' documents; see OpenDocuments
//	upgrade/             a backup from before an upgrade; see UpgradePath
//	local-backups/       a single server's backups, if they cannot be beside the directory; see package cluster/backup
//	quarantine/          the last corrupt log, kept for inspection
//
// The package makes three guarantees:
//
//   - Acknowledged writes survive a power loss. Every write is synced before the
//     call returns, and data found at startup is synced before it is used.
//   - Acknowledged writes are read back intact or not at all. All data is
//     checksummed, and the checksums are chained so that stale or missing data is
//     detected too. The one exception is a zeroed sector in the last batch of the
//     newest segment, which is indistinguishable from a torn write. Corruption
//     found at startup returns ErrCorrupt, and the caller replaces the replica.
//     Corruption found later is fatal, and is found again on restart.
//   - An I/O error is fatal (Options.OnFatal). After a failed fsync the kernel has
//     dropped the dirty pages, so neither retrying nor continuing is safe. A hung
//     call is fatal too; otherwise a leader with a stalled disk would remain
//     leader.
//
// The partition log is a write-ahead log (WAL) that all partition groups share, so that one sync serves them all. An
// append passes through three layers:
//
//	GroupLog.StoreLogs   encodes one group's entries                          group.go
//	Logs.commit          combines the requests of all groups into one batch   commit.go
//	wal.Log.Append       writes the batch as checksummed sectors, and syncs   internal/wal
//
// Recovery takes the same way back. The WAL finds the batches and drops a torn last one, and Logs.load
// (load.go) reads them to rebuild and verify the index of each group.
//
// DESIGN.md describes the formats, crash recovery and the limits of corruption detection.
package store
