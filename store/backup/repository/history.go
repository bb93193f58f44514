package repository

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cairn/store"
)

// NewBranch returns the id of a further branch of a cluster. A branch is a series of backups with its own objects. A
// cluster's first branch has the id of the cluster itself, and the cluster begins a further branch when it finds that
// another server, such as a clone, has written to its branch. suffix must consist of random letters and digits.
func NewBranch(cluster, suffix string) string { return cluster + "_" + suffix }

// ClusterOf returns the id of the cluster that a branch belongs to.
func ClusterOf(branch string) string {
	cluster, _, _ := strings.Cut(branch, "_")
	return cluster
}

// Fork says why a branch has begun. It is stored before the branch's first backup, which can take hours.
type Fork struct {
	// Parent is the manifest of the server's last backup on an earlier branch. It is empty if there is no such backup.
	Parent string `json:"parent"`
	// Rival is the manifest that another server had written to the branch that was left.
	Rival string `json:"rival"`
}

const forkSuffix = "-fork"

func forkName(branch string) string { return namePrefix + branch + forkSuffix }

var forkPattern = regexp.MustCompile(`^` + forkName(`(\w+)`) + `$`)

// readFork reads the Fork of a branch. If the stored record is missing or damaged, it returns the zero value and no
// error. The branch is then a history without earlier backups.
func readFork(ctx context.Context, s Store, branch string) (f Fork, _ error) {
	payload, err := get(ctx, s, forkName(branch))
	if isCorrupt(err) {
		return f, nil
	} else if err != nil {
		return f, err
	}
	return f, json.Unmarshal(payload, &f)
}

// branch is what the names in a store say about a branch.
type branch struct {
	names   []Name // of its manifests, the oldest first
	hasFork bool
}

// sequence returns the sequence number of the branch's newest backup, or 0 if the branch has no backup.
func (b branch) sequence() uint64 {
	if len(b.names) == 0 {
		return 0
	}
	return b.names[len(b.names)-1].Sequence
}

// listBranches returns the branches of all clusters in a store, by id.
func listBranches(ctx context.Context, s Store) (map[string]branch, error) {
	all := map[string]branch{}
	for text, err := range s.List(ctx, namePrefix) {
		if err != nil {
			return nil, fmt.Errorf("list the manifests: %w", err)
		}
		if name, ok := ParseName(text); ok {
			b := all[name.Branch]
			b.names = append(b.names, name)
			all[name.Branch] = b
		} else if m := forkPattern.FindStringSubmatch(text); m != nil {
			all[m[1]] = branch{names: all[m[1]].names, hasFork: true}
		}
	}

	for _, b := range all {
		slices.SortFunc(b.names, func(a, b Name) int {
			return cmp.Or(cmp.Compare(a.Sequence, b.Sequence), cmp.Compare(a.ID, b.ID))
		})
	}
	return all, nil
}

// newestIntact returns the newest manifest that is not damaged, among names that are sorted oldest first. If there is
// no such manifest, it returns an empty manifest and no error.
func newestIntact(ctx context.Context, s Store, names []Name) (*manifest, error) {
	for _, name := range slices.Backward(names) {
		if m, err := readManifest(ctx, s, name, anyLevel); !isCorrupt(err) {
			return m, err
		}
	}
	return new(manifest), nil
}

// History is a backup that has no successor, with its predecessors. A cluster has several histories if a clone or an
// old disk image of it has written to the store. These histories share the backups from before that write.
type History struct {
	// Branch and Sequence identify the newest backup. If the history's own branch has no backup yet, they are that
	// branch and 0.
	Branch   string
	Sequence uint64

	Backups []Name // the oldest first
	Origin  Origin
	TooOld  bool // its format is not read any longer, and Backups is empty
	Empty   bool // no backup has a hunt; see Description.Empty

	dismissed map[string]uint64
}

// Dismisses reports whether an admin has chosen h over the history other, and other has had no further backup since.
func (h History) Dismisses(other History) bool {
	known, ok := h.dismissed[other.Branch]
	return ok && other.Sequence <= known
}

// List returns the histories in a store, in the order of their branches. It includes a backup whose manifest is
// damaged, so that an older backup is never taken for the newest without notice.
func List(ctx context.Context, s Store) (all []History, _ error) {
	branches, err := listBranches(ctx, s)
	if err != nil {
		return nil, err
	}
	l := listing{store: s, branches: branches, forks: map[string]Fork{}}
	for id, b := range branches {
		if !b.hasFork {
			continue
		}
		if l.forks[id], err = readFork(ctx, s, id); err != nil {
			return nil, err
		}
	}

	ends := l.ends()
	var candidates []History
	for _, end := range ends {
		h, err := l.historyUntil(ctx, end, len(branches))
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, h)
	}

	// The last backup of a branch may have a successor on another branch.
	for i, h := range candidates {
		continues := func(other History) bool {
			isOther := other.Branch != h.Branch || other.Sequence != h.Sequence
			return isOther && slices.Contains(other.Backups, ends[i])
		}
		if (h.TooOld || len(h.Backups) > 0) && !slices.ContainsFunc(candidates, continues) {
			all = append(all, h)
		}
	}
	return all, nil
}

// listing is what List knows of a store before it reads any manifest.
type listing struct {
	store    Store
	branches map[string]branch
	forks    map[string]Fork // by the branch that each has begun
}

// ends returns the backups with which a history may end: each branch's backups with the highest sequence number, and
// each backup that a fork names as its Rival. For a branch without a backup, it returns a Name with only Branch set.
func (l listing) ends() (ends []Name) {
	// If two servers have written to a branch at the same moment, their backups may have the same number. If the
	// numbers differ, the backup with the lower number looks like a late backup of a deposed leader. Only a fork that
	// names it as Rival shows that another server wrote it.
	rivals := map[string]bool{}
	for _, f := range l.forks {
		rivals[f.Rival] = true
	}

	for _, id := range slices.Sorted(maps.Keys(l.branches)) {
		b := l.branches[id]
		if len(b.names) == 0 {
			ends = append(ends, Name{Branch: id})
		}
		for _, name := range b.names {
			if name.Sequence == b.sequence() || rivals[name.String()] {
				ends = append(ends, name)
			}
		}
	}
	return ends
}

// historyUntil returns the history that ends with the backup end: that backup, the earlier backups of its branch that
// were not superseded, and the history from which the branch has forked. It follows at most maxForks forks, in case
// forged records form a cycle.
func (l listing) historyUntil(ctx context.Context, end Name, maxForks int) (History, error) {
	later := func(name Name) bool { return name.Sequence >= end.Sequence && name != end }
	names := slices.DeleteFunc(slices.Clone(l.branches[end.Branch].names), later)
	newest, err := newestIntact(ctx, l.store, names)
	if errors.Is(err, store.ErrTooOld) {
		return History{Branch: end.Branch, TooOld: true}, nil
	} else if err != nil {
		return History{}, err
	}

	var earlier History
	if parent, ok := ParseName(l.forks[end.Branch].Parent); ok && maxForks > 0 {
		if earlier, err = l.historyUntil(ctx, parent, maxForks-1); err != nil {
			return History{}, err
		}
	}

	return History{
		Branch:    end.Branch,
		Sequence:  end.Sequence,
		Backups:   append(earlier.Backups, slices.DeleteFunc(names, newest.supersedes)...),
		Origin:    cmp.Or(newest.Origin, earlier.Origin),
		Empty:     newest.Empty && newest.name == end,
		dismissed: newest.Dismissed,
	}, nil
}
