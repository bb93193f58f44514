package backup

import (
	"cmp"
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"cairn/fsm/controller/table"
	format "cairn/store/backup"
	"cairn/store/backup/repository"
)

// StoredName returns the name of a scheduled backup in its destination: that of its manifest, or of its archive.
func StoredName(b table.Backup) string {
	if b.Sequence == 0 {
		return archiveName(b.Branch, b.ID, b.Encrypted)
	}
	return repository.Name{Branch: b.Branch, ID: b.ID, Sequence: b.Sequence, Encrypted: b.Encrypted}.String()
}

func archiveName(branch, id string, encrypted bool) string {
	name := archivePrefix + branch + "-" + id + ".backup"
	if encrypted {
		name += ".age"
	}
	return name
}

const archivePrefix = "cairn-"

// archivePattern matches an archiveName, and captures its arguments.
var archivePattern = regexp.MustCompile(`^` + archivePrefix + `(\w+)-(\d{8}T\d{6}Z-[a-z2-7]{6})\.backup(\.age)?$`)

// Stored is a scheduled backup in a destination, as its name describes it.
type Stored struct {
	Name      string    `json:"name"`
	Cluster   string    `json:"cluster"`
	ID        string    `json:"id"`
	Started   time.Time `json:"started"` // in whole seconds
	Encrypted bool      `json:"encrypted"`
}

func newStored(name, branch, id string, encrypted bool) Stored {
	return Stored{Name: name, Cluster: repository.ClusterOf(branch), ID: id, Started: startOf(id), Encrypted: encrypted}
}

// startOf returns the time in a backup's id, or the zero time if its file was renamed.
func startOf(id string) time.Time {
	stamp, _, _ := strings.Cut(id, "-")
	started, _ := time.Parse(idLayout, stamp)
	return started
}

// listArchives returns the complete archives of each branch, the oldest first. Only their dates give an order. A clock
// that was ahead leaves archives that are dated after now, which count as the oldest.
func listArchives(ctx context.Context, d Destination, now time.Time) (map[string][]Stored, error) {
	byBranch := map[string][]Stored{}
	for name, err := range d.List(ctx, archivePrefix) {
		if err != nil {
			return nil, err
		}
		if m := archivePattern.FindStringSubmatch(name); m != nil {
			byBranch[m[1]] = append(byBranch[m[1]], newStored(name, m[1], m[2], m[3] != ""))
		}
	}

	for branch, all := range byBranch {
		slices.SortFunc(all, func(a, b Stored) int { return strings.Compare(a.ID, b.ID) })
		if future := slices.IndexFunc(all, func(a Stored) bool { return a.Started.After(now) }); future > 0 {
			byBranch[branch] = slices.Concat(all[future:], all[:future])
		}
	}
	return byBranch, ctx.Err()
}

// A Lineage is one history of a cluster, preceded by the backups of the clusters that it has replaced by a restore. The
// backup with the latest data is the last. It is never empty.
type Lineage []Stored

// Newest returns the backup with the latest data.
func (l Lineage) Newest() Stored { return l[len(l)-1] }

// Before returns the backups that are known to have begun before a time. A date is not believed if it is after now, or
// before that of an earlier backup.
func (l Lineage) Before(at, now time.Time) (before []Stored) {
	var latest time.Time
	for i, b := range l {
		if b.Started.After(now) || b.Started.Before(latest) {
			continue
		}
		latest = b.Started

		// A name has the start in whole seconds. A backup from that very second may have what the caller avoids.
		if b.Started.Before(at.Truncate(time.Second)) {
			before = l[:i+1]
		}
	}
	return before
}

// listSkew allows for a machine that lists the backups with its clock in the wrong time zone.
const listSkew = 24 * time.Hour

// Listing is the scheduled backups in a destination.
type Listing struct {
	// Lineages has several elements if unrelated clusters, a clone or an old disk image have written to the
	// destination.
	Lineages []Lineage
	// Dismissed are the histories against which an admin has decided, by accepting or by restoring another history.
	// So is the history of a cluster that has never had a hunt, if the destination has other backups.
	Dismissed []Lineage
	// HasTooOld means that there are also backups in an earlier format. They are in no lineage, so that they do not
	// get in the way of a restore.
	HasTooOld bool
}

// After returns the backups that follow a backup in its history. If the history has forked since, and no admin has
// chosen a side, they end at the fork.
func (l Listing) After(m format.Manifest) (later Lineage, forked bool) {
	var tails []Lineage
	for _, lineages := range [][]Lineage{l.Lineages, l.Dismissed} {
		for _, lineage := range lineages {
			if i := slices.IndexFunc(lineage, func(b Stored) bool { return b.ID == m.ID }); i >= 0 {
				tails = append(tails, lineage[i+1:])
			}
		}
		if len(tails) > 0 {
			return commonPrefix(tails), len(tails) > 1
		}
	}

	// Only its date gives a download a place among the scheduled backups.
	began := m.Started.Truncate(time.Second)
	for _, lineage := range l.Lineages {
		i := slices.IndexFunc(lineage, func(b Stored) bool { return !b.Started.Before(began) })
		if i >= 0 && slices.ContainsFunc(lineage, func(b Stored) bool { return b.Cluster == m.Cluster }) {
			tails = append(tails, lineage[i:])
		}
	}
	return commonPrefix(tails), len(tails) > 1
}

func commonPrefix(all []Lineage) (prefix Lineage) {
	for i, lineage := range all {
		if i == 0 {
			prefix = lineage
		}
		n := 0
		for n < min(len(prefix), len(lineage)) && prefix[n] == lineage[n] {
			n++
		}
		prefix = prefix[:n]
	}
	return prefix
}

// List returns the scheduled backups in a destination.
func List(ctx context.Context, d Destination, now time.Time) (Listing, error) {
	now = now.Add(listSkew)
	archives, err := listArchives(ctx, d, now)
	if err != nil {
		return Listing{}, err
	}
	histories, err := repository.List(ctx, d)
	if err != nil {
		return Listing{}, err
	}

	// A cluster may have only archives.
	for branch, stored := range archives {
		hasManifests := slices.ContainsFunc(histories, func(h repository.History) bool {
			return repository.ClusterOf(h.Branch) == stored[0].Cluster
		})
		if !hasManifests {
			histories = append(histories, repository.History{Branch: branch})
		}
	}

	// If a cluster was restored from an empty cluster, the two belong together.
	hidesOthers := func(h repository.History) bool {
		cluster := repository.ClusterOf(h.Branch)
		continues := func(other repository.History) bool { return other.Origin.Cluster == cluster }
		inUse := func(other repository.History) bool { return !other.Empty && !other.TooOld && !h.Dismisses(other) }
		return h.Empty && slices.ContainsFunc(histories, inUse) && !slices.ContainsFunc(histories, continues)
	}

	var listing Listing
	candidates := map[string][]Lineage{} // by cluster
	origins := map[string]repository.Origin{}
	for _, h := range histories {
		var backups Lineage
		for _, name := range h.Backups {
			backups = append(backups, newStored(name.String(), name.Branch, name.ID, name.Encrypted))
		}
		backups = insertArchives(backups, archives[h.Branch], now)

		cluster := repository.ClusterOf(h.Branch)
		origins[cluster] = cmp.Or(h.Origin, origins[cluster])
		preferred := func(other repository.History) bool { return other.Dismisses(h) && !h.Dismisses(other) }
		switch {
		case h.TooOld:
			listing.HasTooOld = true
		case slices.ContainsFunc(histories, preferred), hidesOthers(h):
			listing.Dismissed = append(listing.Dismissed, backups)
		default:
			candidates[cluster] = append(candidates[cluster], backups)
		}
	}
	listing.arrange(candidates, origins)
	return listing, nil
}

// arrange adds the histories of each cluster to the listing, and joins those that a restore connects.
func (l *Listing) arrange(candidates map[string][]Lineage, origins map[string]repository.Origin) {
	// Of a forked cluster, only one history is joined with the clusters before and after it: the restored history, if
	// there is one.
	restoredIDs := map[string]bool{}
	for cluster := range candidates {
		restoredIDs[origins[cluster].Backup] = true
	}
	wasRestored := func(h Lineage) bool {
		return slices.ContainsFunc(h, func(b Stored) bool { return restoredIDs[b.ID] })
	}
	joined := map[string][]Stored{}
	var rest []Lineage
	for _, cluster := range slices.Sorted(maps.Keys(candidates)) {
		histories := candidates[cluster]
		i := max(0, slices.IndexFunc(histories, wasRestored))
		joined[cluster] = histories[i]
		rest = slices.Concat(rest, histories[:i], histories[i+1:])
	}
	all := append(lineages(joined, origins), rest...)

	// A restore from among several histories has required a choice. That holds against the related histories which have
	// not continued since.
	for _, lineage := range all {
		newest := lineage.Newest()
		restoredLater := func(other Lineage) bool {
			cluster := other.Newest().Cluster
			related := firstAncestor(origins, cluster) == firstAncestor(origins, newest.Cluster)
			restored := origins[cluster].Restored
			return related && restored.After(origins[newest.Cluster].Restored) && !newest.Started.After(restored)
		}
		if slices.ContainsFunc(all, restoredLater) {
			l.Dismissed = append(l.Dismissed, lineage)
		} else {
			l.Lineages = append(l.Lineages, lineage)
		}
	}
}

// firstAncestor follows the origins of a cluster back as far as they are known.
func firstAncestor(origins map[string]repository.Origin, cluster string) string {
	for range origins { // bounded, because forged origins could form a cycle
		cluster = cmp.Or(origins[cluster].Cluster, cluster)
	}
	return cluster
}

// insertArchives adds the archives from before upgrades to a cluster's incremental backups. An archive has no sequence
// number, so it goes before the first backup that is not dated earlier. As in listArchives, an archive that is dated
// after now counts as the oldest.
func insertArchives(backups, archives []Stored, now time.Time) []Stored {
	for _, archive := range slices.Backward(archives) {
		at := slices.IndexFunc(backups, func(b Stored) bool { return !b.Started.Before(archive.Started) })
		if archive.Started.After(now) {
			at = 0
		} else if at < 0 {
			at = len(backups)
		}
		backups = slices.Insert(backups, at, archive)
	}
	return backups
}

// lineages appends each restored cluster to the lineage from which it was restored, in the order of the restores. So a
// second attempt, from an earlier point in time, replaces the first attempt. But if that lineage has a backup from
// after the restore, both clusters are in use, as in a rehearsal, and neither has replaced the other.
func lineages(byCluster map[string][]Stored, origins map[string]repository.Origin) (all []Lineage) {
	clusters := slices.Sorted(maps.Keys(byCluster))
	slices.SortStableFunc(clusters, func(a, b string) int { return origins[a].Restored.Compare(origins[b].Restored) })

	lineageOf := map[string]int{} // also of a cluster whose own backups have been deleted
	for _, cluster := range clusters {
		// If the origin has been dismissed, the cluster follows the origin's own origin.
		origin := origins[cluster]
		for range origins {
			if len(byCluster[origin.Cluster]) == 0 {
				origin.Cluster = cmp.Or(origins[origin.Cluster].Cluster, origin.Cluster)
			}
		}

		i, related := lineageOf[origin.Cluster]
		if !related || all[i].Newest().Started.After(origin.Restored) {
			i = len(all)
			all = append(all, nil)
		}

		all[i] = append(all[i], byCluster[cluster]...)
		lineageOf[cluster] = i
		if !related && origin.Cluster != "" {
			lineageOf[origin.Cluster] = i
		}
	}
	return all
}
