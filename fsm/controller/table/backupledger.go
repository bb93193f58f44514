package table

import (
	"bytes"
	"cmp"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/valid"
	"cairn/fsm/feature"
)

// MaxLedgerRows limits each list of a BackupLedger. Beyond it, the row that was updated longest ago is dropped.
const MaxLedgerRows = 100

// BackupLedger is what the cluster expects to find in the destination of its scheduled backups. An old disk image or a
// clone has the same ids and keys as the original, but its ledger lacks the backups that the original has written
// since. See store/backup/repository/DESIGN.md.
//
// The controller's leader writes the backups, and numbers them in sequence. It first compares the destination with the
// ledger. If another server has written to the cluster's series of backups, its branch, the cluster warns and begins a
// new branch. A writer is the random id under which one leader writes, and a manifest is the file that lists a backup's
// objects.
type BackupLedger struct {
	// Branch is the series of backups that the cluster writes. It is zero while the cluster is on its first branch; see
	// Table.BackupBranch.
	Branch BackupBranch `cbor:"1,keyasint,omitempty"`
	// Writers has the last backup that each leader has announced on that branch, in ascending order.
	Writers      []BackupPosition    `cbor:"2,keyasint,omitempty"`
	Destinations []BackupDestination `cbor:"3,keyasint,omitempty"`
	// Others has the newest backup that the cluster has seen on each branch that another history, such as a clone, has
	// written.
	Others []BackupPosition `cbor:"4,keyasint,omitempty"`
	// Dismissed is the value that Others had when an admin last accepted the destination.
	Dismissed []BackupPosition `cbor:"7,keyasint,omitempty"`

	// Mismatches are the mismatches that no admin has accepted yet, at most one of each kind.
	Mismatches []BackupMismatch `cbor:"5,keyasint,omitempty"`
	// Due means that the next backup must wait neither for a change nor for its interval.
	Due bool `cbor:"6,keyasint,omitempty"`
}

// BackupBranch is a series of backups that only one cluster writes.
type BackupBranch struct {
	ID string `cbor:"1,keyasint,omitempty"`
	// Parent names the cluster's last backup on an earlier branch, and Rival the other server's backup that made the
	// cluster leave its branch; see repository.Fork.
	Parent string `cbor:"2,keyasint,omitempty"`
	Rival  string `cbor:"3,keyasint,omitempty"`
}

// BackupPosition is the sequence number that a writer or a branch has reached.
type BackupPosition struct {
	ID       string `cbor:"1,keyasint,omitempty"`
	Sequence uint64 `cbor:"2,keyasint,omitempty"`
}

// BackupDestination is a bucket or a directory to which backups are written. The same path may be a different directory
// on each node, so a path has a row for each group of nodes that are known to share the directory.
type BackupDestination struct {
	URL   string       `cbor:"1,keyasint,omitempty"`
	Nodes []fsm.NodeID `cbor:"2,keyasint,omitempty"`
	// Last is the sequence number of the newest backup that was completed there, on the current branch.
	Last uint64 `cbor:"3,keyasint,omitempty"`
}

// UsedBy reports whether a node that writes to d.URL is known to reach this destination. Every node reaches the same
// bucket, but a directory is known to be shared only by d.Nodes.
func (d BackupDestination) UsedBy(node fsm.NodeID) bool {
	return d.isBucket() || slices.Contains(d.Nodes, node)
}

func (d BackupDestination) isBucket() bool { return bytes.Contains([]byte(d.URL), []byte("://")) }

// MismatchKind says how a destination differs from the ledger.
type MismatchKind string

// The kinds of mismatch.
const (
	DestinationBehind MismatchKind = "behind" // it has lost the cluster's last backup
	DestinationAhead  MismatchKind = "ahead"  // a new leader has found backups that the cluster did not write
	DestinationForked MismatchKind = "forked" // such backups have appeared while a leader was running
)

// BackupMismatch is a difference between a destination and the ledger.
type BackupMismatch struct {
	Kind        MismatchKind `cbor:"1,keyasint,omitempty"`
	At          fsm.Time     `cbor:"2,keyasint,omitempty"` // when it was first noticed
	Node        fsm.NodeID   `cbor:"3,keyasint,omitempty"` // that has noticed it
	Destination string       `cbor:"4,keyasint,omitempty"`
}

// BackupBranch returns the id of the branch, the series of backups, that the cluster writes. A cluster's first branch
// has the id of the cluster.
func (t *Table) BackupBranch() string { return cmp.Or(t.backups.Ledger.Branch.ID, t.Cluster()) }

// Announced returns the highest sequence number that any leader has announced on the current branch, or 0.
func (l BackupLedger) Announced() uint64 {
	if len(l.Writers) == 0 {
		return 0
	}
	return l.Writers[len(l.Writers)-1].Sequence
}

// Destination returns the row that a URL stands for on a node. If there is no such row, it returns a new row for that
// node alone, which it does not store.
func (l BackupLedger) Destination(url string, node fsm.NodeID) BackupDestination {
	for _, d := range l.Destinations {
		if d.URL == url && d.UsedBy(node) {
			return d
		}
	}
	return BackupDestination{URL: url, Nodes: []fsm.NodeID{node}}
}

// putDestination stores a row. It removes the row's nodes from the other rows with the same URL, and drops any row that
// is left without nodes. From the row of a directory, it also removes the nodes that the member list no longer has.
func (t *Tx) putDestination(row BackupDestination) {
	var rows []BackupDestination
	for _, d := range t.backups.Ledger.Destinations {
		if d.URL == row.URL {
			d.Nodes = slices.DeleteFunc(slices.Clone(d.Nodes), row.UsedBy)
		}
		if len(d.Nodes) > 0 {
			rows = append(rows, d)
		}
	}

	if !row.isBucket() {
		row.Nodes = slices.DeleteFunc(slices.Clone(row.Nodes), func(node fsm.NodeID) bool {
			_, isMember := t.Member(node)
			return !isMember
		})
	}
	if len(row.Nodes) > 0 {
		rows = append(rows, row)
	}
	t.backups.Ledger.Destinations = rows[max(0, len(rows)-MaxLedgerRows):]
}

// withPosition returns a copy of rows that ends with p, and lacks any earlier row with p's id. Beyond MaxLedgerRows,
// the first rows are dropped.
func withPosition(rows []BackupPosition, p BackupPosition) []BackupPosition {
	rows = slices.DeleteFunc(slices.Clone(rows), func(old BackupPosition) bool { return old.ID == p.ID })
	rows = append(rows, p)
	return rows[max(0, len(rows)-MaxLedgerRows):]
}

// expectBackup notes in the ledger that b's destination now has the completed backup b, and clears Due.
func (t *Tx) expectBackup(b Backup) {
	// A deposed leader may record its backup late, when its successor has already recorded a later backup or begun
	// another branch. The ledger then stays as it is.
	row := t.backups.Ledger.Destination(b.Destination, b.Node)
	if b.Branch != t.BackupBranch() || b.Sequence <= row.Last {
		return
	}

	row.Last = b.Sequence
	t.putDestination(row)
	t.backups.Ledger.Due = false
}

// AnnounceBackup records a backup's writer and sequence number before the backup's manifest is stored. The cluster thus
// recognizes the manifest as its own, even if the leader dies before RecordBackup. The error is Conflict if a later
// backup has been announced, or if the cluster has left Branch.
type AnnounceBackup struct {
	Branch string         `cbor:"1,keyasint,omitempty"`
	Writer BackupPosition `cbor:"2,keyasint,omitempty"`
}

// Kind allows a retry, because repeating the last announcement is a no-op.
func (*AnnounceBackup) Kind() command.Kind { return command.Kind{Number: 61, RetrySafe: true} }

func (a *AnnounceBackup) apply(t *Tx) Result {
	l := &t.backups.Ledger
	switch {
	case !a.Writer.valid():
		return reject(fsm.Invalid, "the backup has an invalid writer")
	case a.Branch != t.BackupBranch() || a.Writer.Sequence < l.Announced():
		return reject(fsm.Conflict, "a later leader has taken over the backups")
	case slices.Contains(l.Writers, a.Writer):
		return Result{}
	}

	l.Writers = withPosition(l.Writers, a.Writer)
	return Result{Changed: true}
}

// ShareBackupDirectory records that a node has found another node's backup in its own directory, so the two nodes share
// that directory.
type ShareBackupDirectory struct {
	Path string     `cbor:"1,keyasint,omitempty"`
	Node fsm.NodeID `cbor:"2,keyasint,omitempty"`
	With fsm.NodeID `cbor:"3,keyasint,omitempty"` // the node that has written the backup
}

// Kind implements Command.
func (*ShareBackupDirectory) Kind() command.Kind { return command.Kind{Number: 62} }

func (s *ShareBackupDirectory) apply(t *Tx) Result {
	_, isMember := t.Member(s.Node)
	row := t.backups.Ledger.Destination(s.Path, s.With)
	if !isMember || row.Last == 0 || row.UsedBy(s.Node) {
		return Result{}
	}

	row.Nodes = append(slices.Clone(row.Nodes), s.Node)
	t.putDestination(row)
	return Result{Changed: true}
}

// RecordBackupMismatch raises a warning, and adjusts the ledger to the destination, so that backups can go on.
type RecordBackupMismatch struct {
	Mismatch BackupMismatch `cbor:"1,keyasint,omitempty"`
	// Branch is the branch that was compared with the destination. If the cluster has left that branch since, the
	// command is a no-op.
	Branch string `cbor:"2,keyasint,omitempty"`

	// Found is the sequence number of the newest backup in a destination that is behind, or 0.
	Found uint64 `cbor:"3,keyasint,omitempty"`
	// Others are the branches of other histories that are new or have advanced.
	Others []BackupPosition `cbor:"4,keyasint,omitempty"`
	// Next, if it is set, becomes the cluster's branch, because another server has written to the current branch.
	Next BackupBranch `cbor:"5,keyasint,omitempty"`
}

// Kind implements Command.
func (*RecordBackupMismatch) Kind() command.Kind { return command.Kind{Number: 63} }

func (r *RecordBackupMismatch) apply(t *Tx) Result {
	added := BackupLedger{Branch: r.Next, Others: r.Others, Mismatches: []BackupMismatch{r.Mismatch}}
	if !added.valid() {
		return reject(fsm.Invalid, "the mismatch has an invalid kind, time, node, destination or branch")
	}
	if r.Branch != t.BackupBranch() {
		return Result{}
	}
	before := t.backups

	// An admin may remove the cause of a mismatch and accept the destination before the next check has run. That check
	// must not warn again about the same cause. So until the backup that follows an acceptance, the acceptance also
	// covers the last backup of a known clone that was stopped, and the older backups on a disk that is mounted again.
	l := &t.backups.Ledger
	justAccepted := l.Due && len(l.Mismatches) == 0
	knownClone := len(r.Others) > 0 && !slices.ContainsFunc(r.Others, l.isNewBranch)
	accepted := justAccepted && (knownClone || r.Found > 0)

	// Only a new warning causes a backup. Otherwise two idle servers would answer each other's backups forever.
	warned := slices.ContainsFunc(l.Mismatches, func(m BackupMismatch) bool { return m.Kind == r.Mismatch.Kind })
	if !accepted && !warned {
		l.Mismatches = append(slices.Clone(l.Mismatches), r.Mismatch)
		l.Due = true
	}
	for _, other := range r.Others {
		l.Others = withPosition(l.Others, other)
	}
	if accepted {
		l.Dismissed = l.Others
	}

	switch {
	case r.Next.ID != "":
		l.Branch = r.Next
		l.Writers = nil
		l.Destinations = t.destinationsAfterFork()
		l.Due = true
		t.backups.Verification = BackupVerification{}
	case r.Mismatch.Kind == DestinationBehind:
		t.forgetBackups(r.Mismatch, r.Found)
	}
	sameHistory := len(before.Entries) == len(t.backups.Entries) && before.Verification == t.backups.Verification
	return Result{Changed: !sameHistory || !before.Ledger.equal(*l)}
}

// destinationsAfterFork returns the rows for a new branch, of which no destination has a backup yet. From level 7 on,
// the rows stay, because a former destination still has the backups of the old branch.
func (t *Tx) destinationsAfterFork() (rows []BackupDestination) {
	if t.Level() < 7 {
		return nil
	}
	for _, row := range t.backups.Ledger.Destinations {
		row.Last = 0
		rows = append(rows, row)
	}
	return rows
}

func (l BackupLedger) equal(other BackupLedger) bool {
	sameDestination := func(a, b BackupDestination) bool {
		return a.URL == b.URL && a.Last == b.Last && slices.Equal(a.Nodes, b.Nodes)
	}
	return l.Branch == other.Branch &&
		l.Due == other.Due &&
		slices.Equal(l.Writers, other.Writers) &&
		slices.Equal(l.Others, other.Others) &&
		slices.Equal(l.Dismissed, other.Dismissed) &&
		slices.Equal(l.Mismatches, other.Mismatches) &&
		slices.EqualFunc(l.Destinations, other.Destinations, sameDestination)
}

func (l BackupLedger) isNewBranch(p BackupPosition) bool {
	return !slices.ContainsFunc(l.Others, func(known BackupPosition) bool { return known.ID == p.ID })
}

// forgetBackups handles a destination that has lost the backups after the sequence number found. It removes those
// backups from the history, so that no status names them, resets the verification, and makes a new backup due.
func (t *Tx) forgetBackups(m BackupMismatch, found uint64) {
	b := &t.backups
	row := b.Ledger.Destination(m.Destination, m.Node)
	var kept []Backup
	for _, e := range b.Entries {
		if lost := e.Destination == row.URL && row.UsedBy(e.Node) && e.Sequence > found; !lost {
			kept = append(kept, e)
		}
	}
	b.Entries = kept
	b.Verification = BackupVerification{}
	b.Ledger.Due = true

	// Perhaps only this node has lost a shared mount, so it gets a row of its own.
	t.putDestination(BackupDestination{URL: row.URL, Nodes: []fsm.NodeID{m.Node}, Last: found})
}

// AcceptBackupDestination ends the warnings about all mismatches so far. The next backup records that decision in the
// destination, for a restore.
type AcceptBackupDestination struct{}

// Kind implements Command.
func (*AcceptBackupDestination) Kind() command.Kind { return command.Kind{Number: 64} }

func (*AcceptBackupDestination) apply(t *Tx) Result {
	l := &t.backups.Ledger
	if len(l.Mismatches) == 0 {
		return Result{}
	}
	l.Mismatches = nil
	l.Dismissed = l.Others
	l.Due = true
	return Result{Changed: true}
}

// ForgetBackupDestinations removes the rows of destinations that the cluster no longer uses.
type ForgetBackupDestinations struct {
	URLs []string `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*ForgetBackupDestinations) Kind() command.Kind { return command.Kind{Number: 65} }

// FeatureLevel returns the level that has added the command.
func (*ForgetBackupDestinations) FeatureLevel() feature.Level { return 7 }

func (f *ForgetBackupDestinations) apply(t *Tx) Result {
	var kept []BackupDestination
	for _, row := range t.backups.Ledger.Destinations {
		if !slices.Contains(f.URLs, row.URL) {
			kept = append(kept, row)
		}
	}
	if len(kept) == len(t.backups.Ledger.Destinations) {
		return Result{}
	}
	t.backups.Ledger.Destinations = kept
	return Result{Changed: true}
}

func (p BackupPosition) valid() bool { return valid.Name(p.ID) }

func (m BackupMismatch) valid() bool {
	known := m.Kind == DestinationBehind || m.Kind == DestinationAhead || m.Kind == DestinationForked
	return known && m.At > 0 && valid.Name(string(m.Node)) && ValidBackupText(m.Destination)
}

func (b BackupBranch) valid() bool {
	return b == BackupBranch{} || (valid.Name(b.ID) && ValidBackupText(b.Parent) && ValidBackupText(b.Rival))
}

func (l BackupLedger) valid() bool {
	invalidPosition := func(p BackupPosition) bool { return !p.valid() }
	invalidMismatch := func(m BackupMismatch) bool { return !m.valid() }
	return l.Branch.valid() && l.longestList() <= MaxLedgerRows &&
		!slices.ContainsFunc(slices.Concat(l.Writers, l.Others, l.Dismissed), invalidPosition) &&
		!slices.ContainsFunc(l.Mismatches, invalidMismatch)
}

func (l BackupLedger) empty() bool {
	return l.Branch == BackupBranch{} && l.longestList() == 0 && !l.Due
}

func (l BackupLedger) longestList() int {
	return max(len(l.Writers), len(l.Destinations), len(l.Others), len(l.Dismissed), len(l.Mismatches))
}
