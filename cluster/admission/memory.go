package admission

import (
	"cmp"
	"math"
)

// Memory is the memory that a node may use, in bytes. Zero means that it is unknown, and counts as BaseMemory.
type Memory int64

const (
	// BaseMemory is the size of node for which the limits below are declared.
	BaseMemory = 2 << 30
	// minMemory is the size below which the limits stop shrinking, because they must have room for the largest request.
	minMemory = 512 << 20
)

// The sizes of a node's pools and caches, in bytes, on a node of BaseMemory. Memory.Scale gives the size on any other
// node. Each is a ceiling, and nothing is set aside for a pool or a cache that is not in use. Conversions take
// another quarter of the memory; see worker.SizesFor.
const (
	// Pools. A full pool displaces its largest holder, or makes a claim wait; see Pool.

	CompilingBytes     = 256 << 20 // stored hunts that are being parsed and compiled
	StreamedHuntBytes  = 256 << 20 // compiled hunts and notices that streams refer to, most of which are also cached
	RequestedHuntBytes = 128 << 20 // large compiled hunts that requests refer to, likewise
	ResponseBytes      = 256 << 20 // large responses and messages, until their clients have read them
	BatchBodyBytes     = 128 << 20 // the bodies of batches, as far as they have arrived
	RunningBatchBytes  = 192 << 20 // the lines and results of the batches that have arrived
	PhotoUploadBytes   = 128 << 20 // buffers of uploads by teams
	FileUploadBytes    = 256 << 20 // buffers of uploads by organizers
	DownloadBytes      = 512 << 20 // buffers of downloads

	// Caches. An evicted value is computed again on its next use.

	CompiledHuntBytes = 128 << 20
	SummaryBytes      = 16 << 20  // what lists show of hunts
	VisibilityBytes   = 4 << 20   // whether strangers may see hunts that are not compiled
	LeaderboardBytes  = 128 << 20 // each of: the rows of partitions, merged leaderboards, and their copies
	ClueValueBytes    = 32 << 20  // the last known values of dynamically scored clues
	NoticeBytes       = 16 << 20  // notices of hunts without a stream
	AggregateBytes    = 16 << 20  // the last results that were computed for all nodes
	PackContentBytes  = 128 << 20 // the contents of offline packs
	PackKeyBytes      = 16 << 20  // the keys of their codes
	PackIndexBytes    = 16 << 20  // the indexes of their files
	ThumbnailBytes    = 32 << 20
	IconBytes         = 16 << 20
)

// ConnectionBytes is the memory of a phone's connection with its socket. A node accepts no more connections than fit
// into its memory.
const ConnectionBytes = 96 << 10

// Scale returns the value on this node of a limit that is declared for BaseMemory. For example, a cache of 128 MiB has
// 512 MiB on a node of 8 GiB, and 32 MiB on a node of 512 MiB or less.
func (m Memory) Scale(limit int) int {
	const mib = 20
	memory := max(cmp.Or(int64(m), BaseMemory), minMemory)
	return int(min(int64(limit)*(memory>>mib)/(BaseMemory>>mib), math.MaxInt))
}
