package repository

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	"cairn/store"
	"cairn/store/backup"
)

const (
	// Format is the version of the layout of manifests and objects.
	Format = 2
	// Extension ends the name of every manifest.
	Extension = ".manifest"

	namePrefix = "cairn-"
	// maxGaps is the number of gaps that a manifest keeps; see manifest.Gaps. A late manifest is thus still recognized
	// after that many changes of leader.
	maxGaps = 100
	// maxEarlier is the number of names in manifest.Earlier. Beyond it, the oldest are omitted.
	maxEarlier = 1000
)

// Name identifies a backup in a store.
type Name struct {
	Branch, ID string
	// Sequence orders the backups of a branch by their data, whatever the clocks have shown.
	Sequence  uint64
	Encrypted bool
}

// String returns the name of the manifest, such as cairn-BRANCH-20260501T180000Z-abcdef-200000007.age.manifest.
func (n Name) String() string {
	name := fmt.Sprintf("%s%s-%s-%x", namePrefix, n.Branch, n.ID, n.Sequence)
	if n.Encrypted {
		name += ".age"
	}
	return name + Extension
}

var namePattern = regexp.MustCompile(`^` + namePrefix + `(\w+)-([\w-]+)-([0-9a-f]{1,16})(\.age)?\` + Extension + `$`)

// ParseName is the inverse of Name.String.
func ParseName(text string) (n Name, ok bool) {
	m := namePattern.FindStringSubmatch(text)
	if m == nil {
		return n, false
	}
	sequence, _ := strconv.ParseUint(m[3], 16, 64) // the pattern has checked it
	n = Name{Branch: m[1], ID: m[2], Sequence: sequence, Encrypted: m[4] != ""}
	return n, n.String() == text
}

// Description is what a manifest says about its backup. It is never encrypted.
type Description struct {
	backup.Manifest
	Origin Origin `json:"origin,omitzero"`
	// LostFiles is the number of files that the backup lacks, because the cluster had no copy.
	LostFiles int `json:"lost_files,omitempty"`
	// Empty means that the cluster has no hunts and was not restored. It is stored only if it also holds for all
	// earlier backups. Such a cluster forms by itself if a server starts without its disk.
	Empty bool `json:"empty,omitempty"`
	// Dismissed has the other histories over which an admin has chosen this history: for each branch, the sequence
	// number that it had reached.
	Dismissed map[string]uint64 `json:"dismissed,omitempty"`
}

// Origin says from which cluster and backup a cluster was restored. It is zero for a cluster that was not restored.
type Origin struct {
	Cluster  string    `json:"cluster"`
	Backup   string    `json:"backup"` // the id of the backup that was restored
	Restored time.Time `json:"restored"`
}

// manifest is the file that makes a backup exist. It is stored last, and leads to the objects that hold the backup's
// content. Only the controller's leader takes backups, and each new leader skips ahead in the sequence numbers.
type manifest struct {
	name Name

	Description
	Format int `json:"format"`
	// Writer is Config.Writer.
	Writer string `json:"writer"`
	// Size is the number of bytes in all sections, whether or not other backups share them.
	Size int64 `json:"size"`
	// Parent is the sequence number of the newest backup at the start of this backup, or 0.
	Parent uint64 `json:"parent"`
	// Gaps has a pair of sequence numbers for this backup and each of its ancestors whose number did not directly
	// follow its parent's: the parent's number, and its own. See supersedes.
	Gaps [][2]uint64 `json:"gaps"`
	// Earlier names the manifests of the branch that existed when this manifest was written; see confirmListing.
	Earlier []string `json:"earlier,omitempty"`

	// Lists and Index are concatenated names of objects. The objects of Lists, read in order, hold the names of the
	// objects of all sections. The objects of Index hold the index, which describes each section and says how many
	// objects it has.
	Lists []byte `json:"lists"`
	Index []byte `json:"index"`
	// Probe names the object with the cluster's secrets, which every check reads. It is small, and as old as any
	// object. So it disappears with the directory of objects, and is among the first that a lifecycle rule deletes.
	Probe []byte `json:"probe"`
}

// supersedes reports whether the manifest other appeared only after a later backup, m or an ancestor of m, had begun.
// The objects of other may have been pruned before it appeared, so it does not count as a backup.
//
// For example, a leader is paused just before it stores manifest 5. The next leader takes backup 9 with the parent 4,
// which records the gap (4, 9). If manifest 5 then arrives, 9 and its successors supersede it.
func (m *manifest) supersedes(other Name) bool {
	inGap := func(gap [2]uint64) bool { return gap[0] < other.Sequence && other.Sequence < gap[1] }
	return slices.ContainsFunc(m.Gaps, inGap)
}

// follow records parent as the backup that precedes m. m inherits the parent's gaps, and adds a gap if the two sequence
// numbers are not consecutive.
func (m *manifest) follow(parent *manifest) {
	m.Parent = parent.name.Sequence
	m.Gaps = slices.Clone(parent.Gaps)
	if m.name.Sequence != m.Parent+1 {
		m.Gaps = append(m.Gaps, [2]uint64{m.Parent, m.name.Sequence})
	}
	m.Gaps = m.Gaps[max(0, len(m.Gaps)-maxGaps):]
}

// readManifest reads and decodes the manifest of a backup. It returns backup.ErrCorrupt if the manifest is missing or
// damaged, and store.ErrIncompatible for another format or a feature level above level.
func readManifest(ctx context.Context, s Store, name Name, level uint32) (*manifest, error) {
	payload, err := get(ctx, s, name.String())
	if err != nil {
		return nil, err
	}
	m := &manifest{name: name}
	if err := json.Unmarshal(payload, m); err != nil {
		return nil, fmt.Errorf("decode %s: %w", name, err)
	}
	stamp := store.Stamp{Format: m.Format, Level: m.Level, Version: m.Version}
	return m, stamp.Check("the backup", Format, level)
}

// anyLevel is for callers of readManifest that do not read the backup's states.
const anyLevel = 1<<32 - 1
