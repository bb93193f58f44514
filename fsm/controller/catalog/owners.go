package catalog

import (
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// RoleCreator is the role of the tokens with which an owner signs in.
const RoleCreator = "creator"

// MaxOwners limits the owners that sign-ins through an identity provider create. Admins have a reserve.
const MaxOwners = 100_000

// Owner is a person or group that has hunts of its own, and a quota for them. It outlives its tokens. Hunts and
// tokens without an owner belong to the admin.
type Owner struct {
	ID   string `cbor:"1,keyasint,omitempty"`
	Name string `cbor:"2,keyasint,omitempty"`
	// Account is the person at an identity provider who signs in as this owner, if any. See Token.Account.
	Account   string   `cbor:"3,keyasint,omitempty"`
	Created   fsm.Time `cbor:"4,keyasint,omitempty"`
	Suspended fsm.Time `cbor:"5,keyasint,omitempty"` // since when; zero if it is not
	Quota     Quota    `cbor:"6,keyasint,omitempty"` // overrides the defaults; see Catalog.Quota
}

func (o *Owner) valid() bool {
	validAccount := o.Account == "" || valid.Name(o.Account)
	validName := o.Name != "" && valid.Text(o.Name, MaxTokenName)
	return valid.Name(o.ID) && validName && validAccount && o.Quota.check() == nil
}

// OwnerTenant returns the Hunt.Tenant of an owner's hunts. No hunt's id contains a slash.
func OwnerTenant(owner string) string { return "owner/" + owner }

func errNoOwner(id string) *fsm.Error { return fsm.Errorf(fsm.NotFound, "there is no owner %.80q", id) }

var (
	errSuspended = fsm.Errorf(fsm.Forbidden, "an admin has suspended this owner")
	errOwnerName = fsm.Errorf(fsm.Invalid, "an owner needs a name of one line, with at most %d bytes", MaxTokenName)
)

// Owner returns an owner by ID.
func (cat *Catalog) Owner(id string) (Owner, bool) { return sorted.Lookup(cat.owners, id) }

// HasOwners reports whether the cluster has any owner.
func (cat *Catalog) HasOwners() bool { return sorted.Len(cat.owners) > 0 }

// OwnerByAccount returns the owner as which a person at an identity provider signs in.
func (cat *Catalog) OwnerByAccount(account string) (Owner, bool) {
	return sorted.Lookup(cat.ownersByAccount, account)
}

// OwnersAfter yields the owners with ids greater than after, in order.
func (cat *Catalog) OwnersAfter(after string) iter.Seq[Owner] {
	return func(yield func(Owner) bool) {
		for id, o := range sorted.From(cat.owners, after) {
			if id != after && !yield(*o) {
				return
			}
		}
	}
}

// Suspended reports whether an owner is suspended. The admin, whose id is empty, never is.
func (cat *Catalog) Suspended(owner string) bool {
	if owner == "" {
		return false
	}
	o := sorted.Get(cat.owners, owner)
	return o != nil && o.Suspended != 0
}

// HuntSuspended reports whether a hunt exists and has a suspended owner. Every guess on a socket calls it, so it does
// not copy the hunt's entry.
func (cat *Catalog) HuntSuspended(id fsm.HuntID) bool {
	h := sorted.Get(cat.hunts, id)
	return h != nil && cat.Suspended(h.Owner)
}

// AuditOwner returns the owner whose share of the audit log an act counts toward, or "". The log is bounded, and when
// it is full, large shares lose records first. The result is the owner of the actor's token if the token is stored, and
// otherwise the owner of the act's hunt. An admin's act has no owner, so that an owner's acts cannot displace its
// record.
func (cat *Catalog) AuditOwner(act *audit.Act) string {
	if act.Actor.Role == "admin" {
		return ""
	}
	if k := sorted.Get(cat.tokens, act.Actor.Token); k != nil {
		return k.Owner
	}
	if h := sorted.Get(cat.hunts, act.Hunt.ID); h != nil {
		return h.Owner
	}
	return ""
}

// HuntsOwnedBy yields the hunts of an owner with ids greater than after, in order.
func (cat *Catalog) HuntsOwnedBy(owner string, after fsm.HuntID) iter.Seq[Hunt] {
	return groupCopies(sorted.Group(cat.huntIndexes[huntsByOwner], owner, after))
}

// TokensOwnedBy yields the tokens of an owner and of its hunts, in order of ID.
func (cat *Catalog) TokensOwnedBy(owner string) iter.Seq[Token] {
	return groupCopies(sorted.Group(cat.tokenIndexes[tokensByOwner], owner, ""))
}

// LastActive returns when an owner last accepted an invitation or renewed a session, or a hunt of the owner was last
// created, opened, stopped or moved to the trash. It returns 0 if the catalog has no such time. It visits the owner's
// sign-ins and a single hunt.
func (cat *Catalog) LastActive(owner string) (last fsm.Time) {
	for h := range sorted.Group(cat.huntIndexes[huntsByOwnerAndTime], owner, "") {
		last = h.latestTime()
		break
	}

	for k := range sorted.Group(cat.tokenIndexes[signInsByOwner], owner, "") {
		last = max(last, k.Accepted)
		if l := sorted.Get(cat.sessions, k.ID); l != nil {
			last = max(last, l.Sessions[len(l.Sessions)-1].Renewed)
		}
	}
	return last
}

// HuntTokens yields the tokens whose scope is one hunt, in order of ID.
func (cat *Catalog) HuntTokens(hunt fsm.HuntID) iter.Seq[Token] {
	return groupCopies(cat.tokensOf(hunt))
}

func groupCopies[V any](rows iter.Seq[*V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for v := range rows {
			if !yield(*v) {
				return
			}
		}
	}
}

// RequestedHunt returns the owner's hunt that has this id, or else the hunt for which the owner has requested this id;
// see Hunt.RequestedID. It returns false if the owner has neither.
func (cat *Catalog) RequestedHunt(owner string, id fsm.HuntID) (Hunt, bool) {
	if h := sorted.Get(cat.hunts, id); h != nil && h.Owner == owner {
		return *h, true
	}
	return sorted.Lookup(cat.huntIndexes[huntsByRequestedID], sorted.GroupKey(owner, id))
}

func accountOf(o *Owner) string { return o.Account }

func listedKey(o *Owner) string { return keyIf(o.Quota.Listed == On, o.ID) }

// setOwner replaces the owner with an id, or removes it if o is nil. It also updates the indexes, so every change of an
// owner must go through it.
func (t *Tx) setOwner(id string, o *Owner) {
	old := sorted.Get(t.owners, id)
	t.owners = sorted.Reindex(t.owners, func(o *Owner) string { return o.ID }, old, o)
	t.ownersByAccount = sorted.Reindex(t.ownersByAccount, accountOf, old, o)
	t.listedOwners = sorted.Reindex(t.listedOwners, listedKey, old, o)
}

// addOwner stores a new owner.
func (t *Tx) addOwner(o *Owner) *fsm.Error {
	switch {
	case !o.valid():
		return errOwnerName
	case sorted.Get(t.owners, o.ID) != nil:
		return fsm.Errorf(fsm.Conflict, "the owner id %s is in use", o.ID)
	case sorted.Len(t.owners) >= capacity(MaxOwners, o.Account == ""):
		return fsm.Errorf(fsm.TooLarge, "the cluster has reached the limit of %d owners: an admin must delete one",
			MaxOwners)
	}
	t.setOwner(o.ID, o)
	return nil
}

// bindAccount makes account, the person who accepts an invitation for the owner id, the person who signs in as that
// owner. It returns Conflict if the account already signs in as another owner.
func (t *Tx) bindAccount(id, account string) *fsm.Error {
	if other, ok := t.OwnerByAccount(account); ok && other.ID != id {
		return fsm.Errorf(fsm.Conflict, "you already have hunts of your own here; ask an admin to transfer the others")
	}

	// An admin invites a successor in this way, so the predecessor's sign-in ends.
	for k := range t.TokensOwnedBy(id) {
		if k.Role == RoleCreator && k.Account != "" && k.Account != account {
			t.dropToken(&k)
		}
	}

	o, _ := t.Owner(id)
	o.Account = account
	t.setOwner(id, &o)
	return nil
}

// UpdateOwner changes an owner. A field that is zero changes nothing.
type UpdateOwner struct {
	Now        fsm.Time `cbor:"1,keyasint,omitempty"`
	ID         string   `cbor:"2,keyasint,omitempty"`
	Name       string   `cbor:"3,keyasint,omitempty"`
	Suspended  Switch   `cbor:"4,keyasint,omitempty"`
	Quota      Quota    `cbor:"5,keyasint,omitempty"`
	ResetQuota bool     `cbor:"6,keyasint,omitempty"` // drop the earlier overrides first
}

// Kind implements Command.
func (*UpdateOwner) Kind() command.Kind { return command.Kind{Number: 150} }

func (c *UpdateOwner) apply(t *Tx) Result {
	old, exists := t.Owner(c.ID)
	switch {
	case c.Now <= 0:
		return rejected(valid.ErrNoTime)
	case !exists:
		return rejected(errNoOwner(c.ID))
	case c.Quota.check() != nil:
		return rejected(c.Quota.check())
	}

	o := old
	if c.Name != "" {
		o.Name = c.Name
	}
	if c.Suspended == Off {
		o.Suspended = 0
	} else if c.Suspended == On && o.Suspended == 0 {
		o.Suspended = c.Now
	}
	if c.ResetQuota {
		o.Quota = Quota{}
	}
	o.Quota = c.Quota.or(o.Quota)

	if !o.valid() {
		return rejected(errOwnerName)
	}
	if o == old {
		return Result{}
	}
	t.setOwner(o.ID, &o)
	t.publicVersion = t.table.Version() // it may have changed which hunts are listed
	if o.Suspended != old.Suspended {
		t.pauseForSuspension(o.ID, old.Suspended, c.Now)
	}
	return Result{Changed: true}
}

// pauseForSuspension pauses an owner's open hunts when the owner's suspension begins, so that the time counts on no
// team's clock. When the suspension ends, it resumes the hunts that were paused during the suspension, unless they are
// in the trash. since is 0 when the suspension begins, and the time of its beginning when it ends.
func (t *Tx) pauseForSuspension(owner string, since, now fsm.Time) {
	for _, h := range slices.Collect(t.HuntsOwnedBy(owner, "")) {
		switch {
		case since == 0 && h.State == "open":
			t.transition(&h, "paused", now)
		case since != 0 && h.State == "paused" && h.Transitioned >= since && !h.InTrash():
			t.transition(&h, "open", now)
		default:
			continue
		}

		// A hunt that has used up its pauses is left as it is. Rejecting the command instead would let an owner prevent
		// its own suspension.
		if h.Pauses.Valid() {
			h.Version++
			t.storeHunt(&h)
		}
	}
}

// DeleteOwner removes an owner with its tokens and the invitations that it has accepted. It is Conflict while the
// owner has hunts, and a no-op if there is no such owner.
type DeleteOwner struct {
	ID string `cbor:"1,keyasint,omitempty"`
}

// Kind implements Command.
func (*DeleteOwner) Kind() command.Kind { return command.Kind{Number: 151} }

func (c *DeleteOwner) apply(t *Tx) Result {
	if sorted.Get(t.owners, c.ID) == nil {
		return Result{}
	}
	if t.OwnerUse(c.ID).Hunts > 0 {
		return reject(fsm.Conflict, "the owner still has hunts: delete or transfer them first")
	}

	for k := range t.TokensOwnedBy(c.ID) {
		t.dropToken(&k)
	}
	for _, k := range t.Invitations(c.ID) {
		t.dropToken(&k)
	}
	t.setOwner(c.ID, nil)
	return Result{Changed: true}
}

// TransferHunt gives a hunt to an owner, or to the admin if Owner is empty. A hunt that was run again forms a series
// with its other runs. They all move with it, because they share their printed links. The runs' tokens and webhooks are
// removed, because the previous owner may know the secrets, and their versions are incremented. The command is a no-op
// if the hunt has that owner. It returns Conflict if a run is open and the new owner is suspended.
type TransferHunt struct {
	Hunt  fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Owner string      `cbor:"2,keyasint,omitempty"`
}

// Kind implements Command.
func (*TransferHunt) Kind() command.Kind { return command.Kind{Number: 152} }

func (c *TransferHunt) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	case c.Owner != "" && sorted.Get(t.owners, c.Owner) == nil:
		return rejected(errNoOwner(c.Owner))
	case old.Owner == c.Owner:
		return huntResult(old, false)
	case t.Suspended(c.Owner) && slices.ContainsFunc(t.Runs(old.ID), func(h Hunt) bool { return h.State == "open" }):
		return reject(fsm.Conflict, "that organizer is suspended, so teams could not play while their time runs; "+
			"lift the suspension, or pause the hunt first")
	}

	for _, h := range t.Runs(old.ID) {
		t.dropHuntTokens(h.ID)
		for _, w := range t.WebhooksOf(&h) {
			t.dropWebhook(w.ID)
		}

		// A hunt of the admin may be larger than a quota allows, so it keeps its budget.
		h.BudgetSet = h.BudgetSet || h.Owner == ""
		if c.Owner == "" {
			h.Storage = Storage{}
		}
		h.Owner = c.Owner
		h.Creator = ""
		h.RequestedID = ""
		h.Version++
		t.storeHunt(&h)
	}

	switch {
	case c.Owner != "" && t.OwnerUse(c.Owner).Hunts > t.Quota(c.Owner).Hunts:
		return rejected(fsm.OverLimit(fsm.ReasonQuota, "the new owner's quota allows %d hunts: raise it first",
			t.Quota(c.Owner).Hunts))
	case !t.withinSharedLimits():
		return reject(fsm.TooLarge, "the admin's hunts would exceed a limit of the cluster: delete one first")
	}
	return huntResult(sorted.Get(t.hunts, old.ID), true)
}

// restoredOwner returns the owner that a hunt from a backup gets now. Since the backup, the hunt's series may have been
// transferred, or its owner deleted. So if the catalog still has a run of the series, the hunt gets that run's owner.
// Otherwise it keeps its owner, or goes to the admin ("") if that owner no longer exists.
func (cat *Catalog) restoredOwner(h *Hunt) string {
	if newest, exists := cat.NewestRun(h.Series()); exists {
		return newest.Owner
	}
	o, _ := cat.Owner(h.Owner)
	return o.ID
}

// checkOwners verifies invariant 12.
func (cat *Catalog) checkOwners() error {
	for id, o := range sorted.All(cat.owners) {
		if !o.valid() {
			return violation(12, "owner %.64q is not valid", id)
		}
	}
	indexed := isIndex(cat.ownersByAccount, cat.owners, accountOf) && isIndex(cat.listedOwners, cat.owners, listedKey)
	if cat.meta.Quota.check() != nil || !indexed {
		return violation(12, "the default quota is not valid, or an index differs from the owners")
	}

	exists := func(owner string) bool { return owner == "" || sorted.Get(cat.owners, owner) != nil }
	for id, h := range sorted.All(cat.hunts) {
		if !exists(h.Owner) {
			return violation(12, "hunt %s has the owner %.64q", id, h.Owner)
		}
	}
	for id, k := range sorted.All(cat.tokens) {
		h := sorted.Get(cat.hunts, k.Hunt)
		huntOfOtherOwner := h != nil && h.Owner != k.Owner
		if !exists(k.Owner) || huntOfOtherOwner {
			return violation(12, "token %s has the owner %.64q", id, k.Owner)
		}
	}

	counted := *cat
	counted.countUses()
	if counted.owned != cat.owned || sorted.Len(counted.uses) != sorted.Len(cat.uses) {
		return violation(12, "the owners use %+v, but %+v is counted", counted.owned, cat.owned)
	}
	for id, use := range sorted.All(counted.uses) {
		if *use != cat.OwnerUse(id) {
			return violation(12, "owner %.64q uses %+v, but %+v is counted", id, *use, cat.OwnerUse(id))
		}
	}
	return nil
}
