package catalog

import (
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// CreateHunt adds a hunt to the catalog, as version 1 of a new incarnation. An incarnation is a number that is never
// reused, and so tells apart hunts that have had the same ID. The hunt's document is not in the command: the leader
// must have stored its file, which Hash and File describe.
//
// If the ID exists with the same hash, the command returns the existing hunt with Created false; with another hash it
// returns Conflict. If File is zero and the catalog lacks the document, it returns Unavailable.
type CreateHunt struct {
	Now   fsm.Time   `cbor:"1,keyasint,omitempty"`
	Hunt  fsm.HuntID `cbor:"2,keyasint,omitempty"`
	Hash  [32]byte   `cbor:"3,keyasint,omitzero"`
	Salt  [32]byte   `cbor:"4,keyasint,omitzero"`  // see Hunt.Salt; ignored by a repeated command
	State string     `cbor:"5,keyasint,omitempty"` // initial state: draft, open, paused or closed

	Creator string `cbor:"6,keyasint,omitempty"` // see Hunt.Creator
	Spread  bool   `cbor:"7,keyasint,omitempty"` // the hunt is never small; see fsm.Layout

	Listing Listing  `cbor:"185,keyasint,omitempty"`
	File    FileSize `cbor:"8,keyasint,omitempty"`

	// RunOf, unless it is 0, makes the hunt the next run of that hunt's series. If a run of the series was already
	// created with RunKey, the command is a retry and returns that run.
	RunOf  fsm.Incarnation `cbor:"50,keyasint,omitempty"`
	RunKey string          `cbor:"51,keyasint,omitempty"`

	HasPrizes bool `cbor:"80,keyasint,omitempty"`

	Owner       string     `cbor:"150,keyasint,omitempty"` // a run must have the owner of its series
	RequestedID fsm.HuntID `cbor:"151,keyasint,omitempty"` // see Hunt.RequestedID

	// Homes lists the partitions that the proposer has chosen by their load, the best first. HomesAt is the
	// Catalog.NextHunt of the state from which it chose. See homePartition.
	Homes   []fsm.PartitionID `cbor:"230,keyasint,omitempty"`
	HomesAt fsm.Incarnation   `cbor:"231,keyasint,omitempty"`
}

// Kind implements Command.
func (*CreateHunt) Kind() command.Kind { return command.Kind{Number: 9} }

func (c *CreateHunt) apply(t *Tx) Result {
	switch {
	case c.Now <= 0:
		return rejected(valid.ErrNoTime)
	case !fsm.ValidID(string(c.Hunt)) || len(c.RequestedID) > fsm.MaxID:
		return reject(fsm.Invalid,
			"hunt id %.80q must be 1 to %d of a-z, 0-9, '.', '_', '-' and begin with a letter or digit",
			c.Hunt, fsm.MaxID)
	case !validHuntState(c.State):
		return rejected(errHuntState(c.State))
	case !c.Listing.valid():
		return rejected(errListing)
	}

	// The command may be a retry, sent because the first response was lost. It then returns the hunt that exists.
	run, earlier, err := c.nextRun(&t.Catalog)
	if err != nil {
		return rejected(err)
	}
	if earlier != nil {
		return huntResult(earlier, false)
	}
	if old := sorted.Get(t.hunts, c.Hunt); old != nil {
		if old.InTrash() {
			return rejected(errInTrash(old.ID))
		}
		sameSeries := c.RunOf == 0 || old.Run.Series == run.Series
		if old.Hash == c.Hash && sameSeries && (c.Owner == "" || c.Owner == old.Owner) {
			return huntResult(old, false)
		}
		return rejected(ErrHuntExists(c.Hunt))
	}

	// The printed sheets of every run link to the ID of the first run. If the first run was deleted, a new hunt with
	// its ID would receive the players of the later runs.
	if _, taken := t.NewestRun(c.Hunt); taken {
		return reject(fsm.Conflict,
			"the id %s is on the printed sheets of later runs: choose another, or delete those runs", c.Hunt)
	}

	byAdmin := c.Creator == ""
	if err := c.checkNewHunt(&t.Catalog); err != nil {
		return rejected(err)
	}
	if c.Owner == "" && t.sharedUse().Hunts >= capacity(MaxHunts, byAdmin) {
		return rejected(errTooManyHunts())
	}
	if err := c.checkCreator(&t.Catalog); err != nil {
		return rejected(err)
	}
	if err := t.retainDocument(c.Hash, c.File, c.Owner, byAdmin); err != nil {
		return rejected(err)
	}

	h := &Hunt{
		ID:           c.Hunt,
		Incarnation:  t.meta.NextHunt,
		Version:      1,
		Document:     1,
		Creator:      c.Creator,
		State:        c.State,
		Hash:         c.Hash,
		Listing:      c.Listing.clone(),
		Salt:         c.Salt,
		Created:      c.Now,
		Transitioned: c.Now,
		Opened:       c.Now,
		Budget:       DefaultBudget,
		Run:          run,
		HasPrizes:    c.HasPrizes,
		Owner:        c.Owner,
		RequestedID:  c.RequestedID,
	}
	h.Budget = t.BudgetFor(h)
	h.Layout = fsm.Layout{Home: t.chooseHome(h, c), Small: !c.Spread}
	h.FirstSlots = t.firstSlots(h)
	t.transition(h, c.State, c.Now)
	t.meta.NextHunt++
	t.storeHunt(h)
	if err := t.checkDocumentQuota(h.Owner, 0); err != nil {
		return rejected(err)
	}

	res := huntResult(h, true)
	res.Created = true
	return res
}

// PutHunt replaces a hunt's document, which must be stored as for CreateHunt.
// IfVersion must equal the hunt's version (PreconditionFailed). The hunt's state is unchanged.
type PutHunt struct {
	Now       fsm.Time   `cbor:"1,keyasint,omitempty"`
	Hunt      fsm.HuntID `cbor:"2,keyasint,omitempty"`
	IfVersion uint64     `cbor:"3,keyasint,omitempty"`
	Hash      [32]byte   `cbor:"4,keyasint,omitzero"`

	Listing Listing  `cbor:"185,keyasint,omitempty"`
	File    FileSize `cbor:"8,keyasint,omitempty"`

	HasPrizes bool `cbor:"80,keyasint,omitempty"`

	// Incarnation, unless it is 0, must be the hunt's (NotFound). A late retry could otherwise replace the document of
	// a new hunt with the same id and version.
	Incarnation fsm.Incarnation `cbor:"10,keyasint,omitempty"`

	// OnlyContent says that the edit changes no setting of the hunt, and removes no file. It has no effect on the
	// state; see controller.Urgent.
	OnlyContent bool `cbor:"9,keyasint,omitempty"`

	// IfOtherRuns, unless it is zero, must equal the digest of Catalog.OtherRunsWithPrizes (Unavailable). The proposer
	// has compared the document's voucher codes with the codes of these runs, and the digest proves that the runs have
	// not changed since. Apply cannot compare the codes itself, because documents are encrypted.
	IfOtherRuns [32]byte `cbor:"130,keyasint,omitzero"`

	// Correction names the clues whose guesses the proposer judges again after this edit, in a form that the catalog
	// does not read. If the proposer is interrupted, a retry of the request finds those clues in the hunt.
	Correction []byte `cbor:"169,keyasint,omitempty" level:"7"`
}

// Kind allows a retry, because IfVersion rejects a late retry.
func (*PutHunt) Kind() command.Kind { return command.Kind{Number: 10, RetrySafe: true} }

func (c *PutHunt) apply(t *Tx) Result {
	if c.Now <= 0 {
		return rejected(valid.ErrNoTime)
	}
	if !c.Listing.valid() {
		return rejected(errListing)
	}
	old := sorted.Get(t.hunts, c.Hunt)
	if old == nil || (c.Incarnation != 0 && c.Incarnation != old.Incarnation) {
		return rejected(errNoHunt(c.Hunt))
	}

	// If the first attempt succeeded, it has incremented the version, and a retry would fail the precondition.
	// The hunt records which version introduced its document, so a retry is recognized and succeeds.
	retried := c.IfVersion > 0 && c.IfVersion+1 == old.Document && c.Hash == old.Hash
	if retried {
		return huntResult(old, false)
	}
	if old.Version != c.IfVersion {
		return reject(fsm.PreconditionFailed, "hunt %s is at version %d, not %d: read it again and repeat your change",
			c.Hunt, old.Version, c.IfVersion)
	}
	if c.IfOtherRuns != [32]byte{} {
		if _, digest := t.OtherRunsWithPrizes(c.Hunt); digest != c.IfOtherRuns {
			return rejected(&fsm.Error{
				Kind:  fsm.Unavailable,
				After: time.Second,
				Msg:   "another run of this hunt was edited at the same time; the request was not applied, retry it",
			})
		}
	}

	// The new document may equal the old document, so it is retained before the old document is released.
	if err := t.retainDocument(c.Hash, c.File, old.Owner, old.Creator == ""); err != nil {
		return rejected(err)
	}

	h := *old
	h.Hash = c.Hash
	h.Listing = c.Listing.clone()
	h.HasPrizes = c.HasPrizes
	h.Correction = append([]byte(nil), c.Correction...)
	h.Version++
	h.Document = h.Version

	before := t.OwnerUse(h.Owner).InflatedBytes
	t.storeHunt(&h) // it needs the old document's size to lower the owner's use
	t.releaseDocument(old.Hash)
	if err := t.checkDocumentQuota(h.Owner, before); err != nil {
		return rejected(err)
	}
	return huntResult(&h, true)
}

// SetHuntState sets a hunt's state and increments its version. It is a no-op if the state is the
// same, and Reason, Pauses and Opened are each empty or the same.
type SetHuntState struct {
	Now    fsm.Time   `cbor:"1,keyasint,omitempty"`
	Hunt   fsm.HuntID `cbor:"2,keyasint,omitempty"`
	State  string     `cbor:"3,keyasint,omitempty"`
	Reason string     `cbor:"4,keyasint,omitempty"`
	Pauses fsm.Pauses `cbor:"5,keyasint,omitempty"` // of an imported hunt; if set, they replace Hunt.Pauses
	Opened fsm.Time   `cbor:"6,keyasint,omitempty"` // of an imported or played hunt; times are measured from it
}

// Kind implements Command.
func (*SetHuntState) Kind() command.Kind { return command.Kind{Number: 11} }

func (c *SetHuntState) apply(t *Tx) Result {
	switch {
	case c.Now <= 0:
		return rejected(valid.ErrNoTime)
	case !validHuntState(c.State):
		return rejected(errHuntState(c.State))
	case !valid.Text(c.Reason, MaxReason):
		return reject(fsm.Invalid, "the reason must be text of at most %d bytes without control characters", MaxReason)
	case !c.Pauses.Valid():
		return reject(fsm.Invalid, "the pauses must be in order, and at most %d", fsm.MaxPauses)
	}
	old := sorted.Get(t.hunts, c.Hunt)
	if old == nil {
		return rejected(errNoHunt(c.Hunt))
	}
	if old.InTrash() {
		return rejected(errInTrash(old.ID))
	}
	if old.Listing.Unconfirmed && IsUnderWay(c.State) {
		return rejected(&fsm.Error{
			Kind: fsm.Conflict, Reason: fsm.ReasonUnconfirmedClues, Msg: "the hunt has clues that an import has marked",
		})
	}

	h := *old
	if len(c.Pauses) > 0 {
		h.Pauses = slices.Clone(c.Pauses)
	}
	t.transition(&h, c.State, c.Now)
	if c.Opened > 0 {
		h.Opened = min(c.Opened, c.Now)
	}
	if !h.Pauses.Valid() {
		return rejected(errTooManyPauses)
	}

	sameReason := c.Reason == "" || c.Reason == old.Reason
	sameTimes := slices.Equal(h.Pauses, old.Pauses) && h.Opened == old.Opened
	if old.State == c.State && sameReason && sameTimes {
		return huntResult(old, false)
	}

	h.Reason = c.Reason
	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}

// IsUnderWay reports whether a hunt in some state is open or paused.
func IsUnderWay(state string) bool { return state != "draft" && state != "closed" }

// EditPauses adds a past interval to a hunt's pauses, or removes it from them. It increments the version unless
// that changes nothing.
type EditPauses struct {
	Now    fsm.Time    `cbor:"1,keyasint,omitempty"`
	Hunt   fsm.HuntRef `cbor:"2,keyasint,omitempty"`
	Pause  fsm.Pause   `cbor:"3,keyasint,omitempty"`
	Remove bool        `cbor:"4,keyasint,omitempty"`
}

// Kind implements Command.
func (*EditPauses) Kind() command.Kind { return command.Kind{Number: 45} }

func (c *EditPauses) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case c.Pause.From <= 0 || c.Pause.Until <= c.Pause.From:
		return reject(fsm.Invalid, "until: must be later than from, which must be after 1970")
	case c.Pause.Until > c.Now:
		return reject(fsm.Invalid,
			"until: is in the future; the current time is %v. To stop play now, pause the hunt", c.Now)
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	}

	h := *old
	h.Pauses = old.Pauses.With(c.Pause)
	if c.Remove {
		h.Pauses = old.Pauses.Without(c.Pause)
	}
	if !h.Pauses.Valid() {
		return reject(fsm.Conflict, "a hunt can have at most %d pauses", fsm.MaxPauses)
	}
	if slices.Equal(h.Pauses, old.Pauses) {
		return huntResult(old, false)
	}

	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}

// transition sets the state of h, which may equal its current state, and updates the times that depend on the state:
// Transitioned, Opened and Pauses. It neither stores h nor changes its version, and the caller must check that the
// pauses are still within their limit. If the hunt enters or leaves the open state under a clock that is behind,
// transition also suspends the periods after which the hunt's data is deleted; see slowclock.go.
func (t *Tx) transition(h *Hunt, state string, now fsm.Time) {
	const open = "open"
	if (h.State == open) != (state == open) {
		if t.ClockBehind(now) {
			h.PeriodsSuspended = true
			h.Transitioned = max(h.Transitioned, now) // its last date may be all that shows the clock to be behind
		} else {
			h.Transitioned = now // the retention period of a closed hunt counts from here
		}
	}
	if h.State == "draft" && state != "draft" {
		h.Opened = now
	}

	if h.State != state {
		h.Closed = 0
	}
	h.State = state
	switch state {
	case "paused":
		h.Pauses = h.Pauses.Begin(now)
	case open:
		h.Pauses = h.Pauses.End(now)
	}
}

// DeleteHunt removes a hunt from the catalog, together with its tokens and webhooks. The incarnation stays in the
// deleted list until every partition has confirmed the deletion. If Incarnation is set and is already deleted, the
// command is a no-op, so a retry cannot delete a later hunt with the same ID.
type DeleteHunt struct {
	Now         fsm.Time        `cbor:"1,keyasint,omitempty"`
	Hunt        fsm.HuntID      `cbor:"2,keyasint,omitempty"`
	Incarnation fsm.Incarnation `cbor:"3,keyasint,omitempty"` // 0 means the current incarnation

	// IfTrashed, unless it is 0, must equal Hunt.Trashed (PreconditionFailed). It protects a hunt that an organizer
	// restores just as its time in the trash ends.
	IfTrashed fsm.Time `cbor:"165,keyasint,omitempty"`
}

// Kind allows a retry, because nodes name the incarnation.
func (*DeleteHunt) Kind() command.Kind { return command.Kind{Number: 12, RetrySafe: true} }

func (c *DeleteHunt) apply(t *Tx) Result {
	if c.Now <= 0 {
		return rejected(valid.ErrNoTime)
	}

	// An incarnation that was allocated and is no longer in the catalog has been deleted. The command is then a
	// retry, and must leave a later hunt with the same ID alone.
	old := sorted.Get(t.hunts, c.Hunt)
	allocated := c.Incarnation != 0 && c.Incarnation < t.meta.NextHunt
	if allocated && (old == nil || c.Incarnation != old.Incarnation) {
		return Result{Hunt: copyOf(sorted.Get(t.deleted, c.Incarnation))}
	}

	if old == nil || (c.Incarnation != 0 && c.Incarnation != old.Incarnation) {
		return rejected(errNoHunt(c.Hunt))
	}
	if c.IfTrashed != 0 && c.IfTrashed != old.Trashed {
		return reject(fsm.PreconditionFailed, "hunt %s has been taken out of the trash", old.ID)
	}
	if old.Owner == "" && t.sharedUse().Deleting >= MaxDeleted {
		return rejected(&fsm.Error{
			Kind:  fsm.Overloaded,
			After: time.Minute,
			Msg:   "too many hunt deletions are unconfirmed: check that all partitions are available, then retry",
		})
	}

	t.setHunt(old.ID, nil) // first, because it needs the document's size to lower the owner's use
	t.releaseDocument(old.Hash)
	t.detachWebhooks(old)

	// The partitions still hold the hunt's teams. The entry stays in the deleted list until they have removed them.
	deleted := *old
	deleted.Transitioned = c.Now
	t.deleted = sorted.With(t.deleted, deleted.Incarnation, &deleted)
	t.addUse(deleted.Owner, 1, OwnerUse{Deleting: 1})

	t.dropHuntTokens(old.ID) // they must not grant access to a later hunt with this ID
	return huntResult(old, true)
}

// ForgetDeleted drops a deleted incarnation that every partition has confirmed. It is idempotent.
type ForgetDeleted struct {
	Incarnation fsm.Incarnation `cbor:"1,keyasint,omitempty"`
}

// Kind allows a retry, because an incarnation is never reused.
func (*ForgetDeleted) Kind() command.Kind { return command.Kind{Number: 13, RetrySafe: true} }

func (c *ForgetDeleted) apply(t *Tx) Result {
	h := sorted.Get(t.deleted, c.Incarnation)
	if h == nil {
		return Result{}
	}
	t.addUse(h.Owner, -1, OwnerUse{Deleting: 1})
	t.deleted = sorted.Without(t.deleted, c.Incarnation)
	t.meta.CatalogVersion = t.table.Version()
	return Result{Changed: true}
}

// storeHunt adds or replaces the entry of a hunt.
func (t *Tx) storeHunt(h *Hunt) { t.setHunt(h.ID, h) }

// huntResult returns a result with a copy of h that the caller owns.
func huntResult(h *Hunt, changed bool) Result {
	return Result{Hunt: copyOf(h), Changed: changed}
}

func copyOf(h *Hunt) *Hunt {
	if h == nil {
		return nil
	}
	out := *h
	out.Listing = h.Listing.clone()
	out.Pauses = slices.Clone(h.Pauses)
	out.Rewind.Moves = slices.Clone(h.Rewind.Moves)
	out.Layout.Pinned = slices.Clone(h.Layout.Pinned)
	return &out
}

func errTooManyHunts() *fsm.Error {
	return fsm.Errorf(fsm.TooLarge, "the catalog has reached the limit of %d hunts: delete one first", MaxHunts)
}

func errNoHunt(id fsm.HuntID) *fsm.Error {
	return fsm.Errorf(fsm.NotFound, "there is no hunt %.80q", id)
}

var errTooManyPauses = fsm.Errorf(fsm.Conflict,
	"a hunt can be paused at most %d times: close it to stop play", fsm.MaxPauses)

func errInTrash(id fsm.HuntID) *fsm.Error {
	return fsm.Errorf(fsm.Conflict, "hunt %s is in the trash: restore it, or delete it from there", id)
}

// ErrHuntExists rejects the creation of a hunt whose id belongs to a hunt with another document.
func ErrHuntExists(id fsm.HuntID) *fsm.Error {
	return fsm.Errorf(fsm.Conflict,
		"hunt %s already exists with a different document: update it or choose another id", id)
}

func errHuntState(state string) *fsm.Error {
	return fsm.Errorf(fsm.Invalid, "the hunt state must be draft, open, paused or closed, not %.80q", state)
}

// Freeze overrides the time at which a hunt's document freezes its leaderboard. The zero
// value overrides nothing.
type Freeze struct {
	Set       bool     `cbor:"1,keyasint,omitempty"`
	At        fsm.Time `cbor:"2,keyasint,omitempty"` // 0 for no freeze
	Replaces  fsm.Time `cbor:"3,keyasint,omitempty"` // the document's freeze time when this was set, or 0
	Immediate bool     `cbor:"4,keyasint,omitempty"` // At was read from a clock, not chosen by an organizer
}

// SetFreeze sets a hunt's Freeze and increments its version. It is PreconditionFailed
// unless the hunt has version IfVersion, so a retry cannot undo a later change. It is a no-op
// if the hunt already has that Freeze.
type SetFreeze struct {
	Hunt      fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	IfVersion uint64      `cbor:"2,keyasint,omitempty"`
	Freeze    Freeze      `cbor:"3,keyasint,omitempty"`
}

// Kind allows a retry, because IfVersion rejects a late retry.
func (*SetFreeze) Kind() command.Kind { return command.Kind{Number: 29, RetrySafe: true} }

func (c *SetFreeze) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	case old.Version != c.IfVersion:
		return reject(fsm.PreconditionFailed, "hunt %s is at version %d, not %d", c.Hunt.ID, old.Version, c.IfVersion)
	case old.Freeze == c.Freeze:
		return huntResult(old, false)
	}

	h := *old
	h.Freeze = c.Freeze
	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}
