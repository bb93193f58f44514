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
	// maxGaps is the number of changes of leader after which a late manifest is still recognized.
	maxGaps = 100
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
	// Dismissed has the other histories over which an admin has chosen this history: for each branch, the sequence
	// number that it had reached.
	Dismissed map[string]uint64 `json:"dismissed,omitempty"`
}

// Origin says of which cluster a cluster is the restored successor.
type Origin struct {
	Cluster  string    `json:"cluster"`
	Backup   string    `json:"backup"` // the id of the backup that was restored
	Restored time.Time `json:"restored"`
}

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
	// Gaps has the sequence numbers of a parent and its child wherever those were not consecutive.
	Gaps [][2]uint64 `json:"gaps"`

	// These are joined names of objects. Together, the lists name the objects of all sections, in order. The index
	// describes each section, and says how many of those objects it has.
	Lists []byte `json:"lists"`
	Index []byte `json:"index"`
	// Probe names the object with the cluster's secrets, which every check reads. It is small, and as old as any
	// object. So it disappears with the directory of objects, and is among the first that a lifecycle rule deletes.
	Probe []byte `json:"probe"`
}

// supersedes reports whether a manifest has appeared only after a later backup had begun. Its objects may have been
// pruned before it appeared, so it does not count as a backup.
func (m *manifest) supersedes(other Name) bool {
	inGap := func(gap [2]uint64) bool { return gap[0] < other.Sequence && other.Sequence < gap[1] }
	return slices.ContainsFunc(m.Gaps, inGap)
}

// follow makes m the child of a parent.
func (m *manifest) follow(parent *manifest) {
	m.Parent = parent.name.Sequence
	m.Gaps = slices.Clone(parent.Gaps)
	if m.name.Sequence != m.Parent+1 {
		m.Gaps = append(m.Gaps, [2]uint64{m.Parent, m.name.Sequence})
	}
	m.Gaps = m.Gaps[max(0, len(m.Gaps)-maxGaps):]
}

// readManifest returns backup.ErrCorrupt, or store.ErrIncompatible for another format or a feature level above level.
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
