package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for backups.
var (
	CreateBackup = declare[None, NewBackup, Raw](Operation{
		ID: "createBackup", Method: "POST", Path: "/v1/cluster/backups", Access: permission.Admin,
		Summary: "Take a backup and download it",
		Doc: "The archive has everything that was acknowledged before the request, including the keys that sign " +
			"tokens, so it is a secret unless it is encrypted. A failure after the first byte aborts the " +
			"response. The download is complete if `listBackups` has the id from the header `Cairn-Backup-Id` " +
			"with the same SHA-256. While another backup is in progress, the request waits for 20 s and is then " +
			"rejected as overloaded. Read at least 128 KiB per second.",
		Idempotent: true, Media: "application/octet-stream", OptionalBody: true, GrantsAccess: true,
		Sample: `{"recipients": []}`,
	})
	ListBackups = declare[None, None, Backups](Operation{
		ID: "listBackups", Method: "GET", Path: "/v1/cluster/backups", Access: permission.Admin,
		Summary: "List backups",
	})
	AcceptBackupDestination = declare[None, None, AcceptedDestination](Operation{
		ID: "acceptBackupDestination", Method: "POST", Path: "/v1/cluster/backups/accept", Access: permission.Admin,
		Summary: "Accept the destination of backups as it is",
		Doc: "This ends the warnings `backup_behind`, `backup_ahead` and `backup_forked`, and deletes nothing. A restore " +
			"then prefers this cluster's backups to those of another history, unless that history continues. " +
			"Without any of those warnings, it ends `backup_former`.",
	})
)

// AcceptedDestination says what an admin has accepted.
type AcceptedDestination struct {
	Warnings []string `json:"warnings"` // the codes of the warnings that have ended
	// OtherBranches are the ids in the file names of the other histories that the cluster has seen in the destination.
	OtherBranches []string `json:"other_branches"`
	// FormerDestinations are the destinations that the warning `backup_former` no longer names.
	FormerDestinations []string `json:"former_destinations,omitempty"`
}

// BackupIDHeader is the response header that has the id of the backup in the body.
const BackupIDHeader = "Cairn-Backup-Id"

// NewBackup asks for a backup.
type NewBackup struct {
	// Recipients are up to 32 age public keys (age1...), each of which can decrypt the archive.
	// Without any, it is not encrypted.
	Recipients []string `json:"recipients,omitempty"`
}

// Backup describes an archive, or an incremental backup of the schedule, that was written completely.
type Backup struct {
	ID       string     `json:"id"`          // also in the archive's manifest
	Started  fsm.Time   `json:"started_at"`  // the archive has everything that was acknowledged before this
	Finished fsm.Time   `json:"finished_at"` // when its last byte was written
	Node     fsm.NodeID `json:"node"`        // the id of the controller's leader that wrote it
	// Location is the path on that node, or the s3:// URL, of a scheduled backup. Retention may have
	// deleted it since. It is absent for a backup that was sent to a client.
	Location   string            `json:"location,omitempty"`
	Size       int64             `json:"size"`                 // bytes; of an incremental backup, those that it has added
	SHA256     string            `json:"sha256"`               // of the archive after encryption, or of the manifest, in hex
	Encrypted  bool              `json:"encrypted"`            // whether it has recipients
	Files      int               `json:"files"`                // the number of uploaded files in it
	LostFiles  int               `json:"lost_files"`           // the number of files that it lacks because the cluster had no copy
	Partitions []BackupPartition `json:"partitions,omitempty"` // absent from the cluster's status
}

// BackupPartition says how much of a partition's log a backup has.
type BackupPartition struct {
	ID    fsm.PartitionID `json:"id"`    // the partition's number
	Index uint64          `json:"index"` // the backup has all log entries up to this one
	Term  uint64          `json:"term"`  // the Raft term of that entry
}

// BackupFailure describes a backup that failed.
type BackupFailure struct {
	ID    string     `json:"id"`        // of the backup
	At    fsm.Time   `json:"failed_at"` // when it failed
	Node  fsm.NodeID `json:"node"`      // the id of the node that reported the failure
	Cause string     `json:"cause"`     // the error
}

// Backups is the backup history.
type Backups struct {
	Backups     []Backup       `json:"backups"`                // up to 100, the newest first
	Failures    uint64         `json:"failures"`               // the number of failed backups since the cluster was created
	LastFailure *BackupFailure `json:"last_failure,omitempty"` // the latest of them
	// VerifiedAt is when the cluster last finished reading all scheduled backups back, and found them intact.
	VerifiedAt *fsm.Time `json:"verified_at,omitempty"`
}
