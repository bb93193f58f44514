package engine

import (
	"crypto/sha256"
	"io"

	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/partition"
)

// HuntBackup is one hunt of a verified backup.
type HuntBackup struct {
	Entry      catalog.Hunt // with the backup's id in Backup
	Document   []byte       // as it was stored
	Controller *controller.State
	Cipher     *atrest.Cipher   // of the cluster that took the backup
	States     []partition.Hunt // of the partitions that have installed it
	Notices    fsm.Notices      // from the home partition
	Blobs      []partition.Blob // the permanent references
	Began      fsm.Time         // when the backup was started
	Audit      []audit.Record   // of the partitions, about all hunts that have had the id
	// ReadFiles calls write with the content of each of the Blobs that the backup contains. If reading the content
	// fails, write must return that error, and may then be called for the same file again.
	ReadFiles func(write func(hash [sha256.Size]byte, content io.Reader) error) error
}
