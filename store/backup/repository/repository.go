package repository

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
	"strings"

	"cairn/store"
	"cairn/store/backup"
)

// Config configures a Repository. All fields but Fork, Recipients and NodeKeys are required.
type Config struct {
	Store  Store
	Branch string
	Fork   Fork // zero for a cluster's first branch
	// Secret keys the names of objects, so that they do not reveal the content. It must never change.
	Secret []byte
	// Recipients are age public keys. Without any, nothing is encrypted. Other keys give other names, so that all
	// content is stored again.
	Recipients []string
	// NodeKeys, if there are any, take the place of Recipients; see backup.NodeKey.
	NodeKeys store.Keys

	// Term is the Raft term of the leader that uses the Repository. The cluster has one Repository for each term and
	// branch.
	Term uint64
	// Writer is a random id, which distinguishes this Repository from that of a clone with the same term.
	Writer string
	// Confirm returns nil only if the cluster has written all of Contents.Backups and, at some time during the call,
	// there was no leader of a later term.
	Confirm func(context.Context, Contents) error
	// Announce durably records that the writer has reached a sequence number. It fails if a higher number is recorded.
	Announce func(_ context.Context, writer string, sequence uint64) error
	// Announced is the highest number that was recorded when the term had begun, or 0.
	Announced uint64
}

// Repository is the backups of one branch, as the cluster's leader in one term maintains them. It is not safe for
// concurrent use, and a Writer counts as a use until it is closed. Its memory grows by about 100 bytes for each object.
//
// A branch is a series of backups that share objects, which are the pieces of their content. Each backup has a manifest
// that leads to its objects.
type Repository struct {
	conf       Config
	recipients []backup.Recipient
	nameKey    []byte

	names      []Name             // of the manifests at the last refresh, the oldest first
	manifests  map[Name]*manifest // the intact manifests; a manifest never changes
	newest     *manifest          // the newest intact manifest, or an empty manifest
	unreadable []Name             // the manifests that are damaged
	others     []Other
	forkStored bool

	// exists has the manifests of which the Repository has heard. A manifest is true until it is known to be gone.
	exists map[Name]bool
	// withheld are the unreadable manifests, and withheldLists the damaged lists, that the store has not returned at
	// all. They may be intact.
	withheld      []Name
	withheldLists map[ObjectName]bool

	begun     uint64 // the highest sequence number of a backup that this Repository has begun
	attempted uint64 // the highest number of a manifest that it has tried to store
	committed uint64 // the highest number of a manifest that it has stored

	// reusable has the objects to which the next backup may refer (invariant 3 in DESIGN.md). It is nil until a backup
	// needs it.
	reusable map[contentID]ObjectName
	// unchecked are objects of unfinished backups, which may not have been read back.
	unchecked map[ObjectName]bool
	// brokenOff are objects whose upload has failed. Some stores remove an object when they notice the failed upload,
	// even if the object has been stored again meanwhile, so these names are not used again.
	brokenOff map[ObjectName]bool
	// damaged are objects that a backup needs, and that are missing or fail their checksum.
	damaged map[ObjectName]bool
	// needsBackup is set from the discovery of damage until the next backup.
	needsBackup bool
	// interrupted is set from the start of a backup until its success.
	interrupted bool
	// relist means that many objects may be gone, so that the next check or backup must list them all.
	relist bool
	// rejections counts the backups since the last success that have failed because the store did not take an object.
	rejections int
}

// New returns a Repository without accessing the store.
func New(conf Config) (*Repository, error) {
	recipients, err := backup.ParseRecipients(conf.Recipients)
	if err != nil {
		return nil, err
	}
	purpose := "cairn backup object names " + strings.Join(slices.Sorted(slices.Values(conf.Recipients)), " ")
	if len(conf.NodeKeys) > 0 {
		recipients = []backup.Recipient{backup.NodeKey(conf.NodeKeys)}
		purpose += conf.NodeKeys.ID()
	}
	nameKey, err := hkdf.Key(sha256.New, conf.Secret, []byte(conf.Branch), purpose, sha256.Size)

	return &Repository{
		conf:       conf,
		recipients: recipients,
		nameKey:    nameKey,
		newest:     new(manifest),
		unchecked:  map[ObjectName]bool{},
		brokenOff:  map[ObjectName]bool{},
		damaged:    map[ObjectName]bool{},

		exists:        map[Name]bool{},
		withheldLists: map[ObjectName]bool{},
	}, err
}

// NeedsBackup reports whether damage has been found since the last backup. The next backup stores the damaged objects
// again under the same names, if the cluster still has their content. That repairs all backups which share them.
func (r *Repository) NeedsBackup() bool { return r.needsBackup }

// Damaged returns the number of manifests and needed objects that are known to be damaged or missing.
func (r *Repository) Damaged() int { return len(r.damaged) + len(r.unreadable) }

// LacksFiles reports whether any backup lacks a file because the cluster had no copy of it; see Description.LostFiles.
// An older backup may then have the file's last copy.
func (r *Repository) LacksFiles() bool {
	return slices.ContainsFunc(r.backups(), func(m *manifest) bool { return m.LostFiles > 0 })
}

func (r *Repository) markDamaged(name ObjectName) {
	r.needsBackup = r.needsBackup || !r.damaged[name]
	r.damaged[name] = true
}

// backups returns the manifests that count as backups, the oldest first: each manifest that is intact and was not
// superseded. A deposed leader's manifest is superseded if it has arrived only after a later backup had begun.
func (r *Repository) backups() (all []*manifest) {
	for _, name := range r.names {
		if m := r.manifests[name]; m != nil && !r.newest.supersedes(name) {
			all = append(all, m)
		}
	}
	return all
}

// objectsOf returns the objects that the given backups need, including their indexes and lists. A list is an object
// that holds the names of other objects. If a list is damaged, objectsOf marks it as damaged and omits the names in it,
// so the result is then incomplete.
func (r *Repository) objectsOf(ctx context.Context, backups ...*manifest) (map[ObjectName]bool, error) {
	objects := map[ObjectName]bool{}
	clear(r.withheldLists)
	for _, m := range backups {
		for _, name := range splitNames(m.Index) {
			objects[name] = true
		}

		for _, list := range splitNames(m.Lists) {
			if objects[list] { // most lists are shared
				continue
			}
			objects[list] = true

			joined, err := get(ctx, r.conf.Store, list.path(r.conf.Branch))
			if isCorrupt(err) {
				r.markDamaged(list)
				r.withheldLists[list] = errors.Is(err, errNoContent)
			} else if err != nil {
				return nil, err
			}
			for _, name := range splitNames(joined) {
				objects[name] = true
			}
		}
	}
	return objects, nil
}

// findReusable lists the store's objects, and sets r.reusable to the objects that the next backup need not store: the
// objects of the newest backup, and the objects that unfinished backups have left since. It marks each object of the
// newest backup that is missing as damaged.
func (r *Repository) findReusable(ctx context.Context) error {
	ofParent, err := r.objectsOf(ctx, r.newest)
	if err != nil {
		return err
	}
	present, err := listObjects(ctx, r.conf.Store, r.conf.Branch)
	if err != nil {
		return err
	}

	// A first backup can take days, so the objects that it has stored before an interruption are not sent again. But an
	// earlier leader may be about to delete such objects, up to the number that it has announced; see
	// Writer.discardUnneeded. Only objects with a higher number are safe to reuse.
	floor := max(r.newest.name.Sequence, r.conf.Announced)
	reusable := map[contentID]ObjectName{}
	for name := range present {
		if name.sequence() <= floor || r.brokenOff[name] {
			continue
		}
		reusable[name.id()] = name
		if r.reusable[name.id()] != name {
			r.unchecked[name] = true
		}
	}

	for name := range ofParent {
		reusable[name.id()] = name
		if !present[name] {
			r.markDamaged(name)
		}
	}
	r.reusable = reusable
	r.relist = false
	return nil
}

// Objects returns the names of all objects that the backups need, in ascending order, for a pass of Verify. It reads
// all manifests again, and so verifies them too.
func (r *Repository) Objects(ctx context.Context) ([]ObjectName, error) {
	r.manifests = nil
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	objects, err := r.objectsOf(ctx, r.backups()...)
	return slices.SortedFunc(maps.Keys(objects), ObjectName.Compare), err
}

// Verify reads an object, checks its checksum, and returns its size. A damaged or missing object is not an error:
// Verify returns 0, and counts the object in Damaged. The object must therefore come from the latest result of Objects
// or Prune, or it might have been pruned and its absence would count as damage.
func (r *Repository) Verify(ctx context.Context, name ObjectName) (size int, _ error) {
	payload, err := get(ctx, r.conf.Store, name.path(r.conf.Branch))
	switch {
	case isCorrupt(err):
		r.markDamaged(name)
	case err != nil:
		return 0, err
	default:
		delete(r.damaged, name)
	}
	return len(payload), nil
}
