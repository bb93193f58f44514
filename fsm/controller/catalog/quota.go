package catalog

import (
	"cmp"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// A cluster has limits that all of the admin's hunts and tokens share, such as MaxTokens. If owners shared those limits
// too, one owner could use up what another owner or an admin needs. So what an owner creates counts only toward that
// owner's quota. This file has the quota, and counts what the controller stores for each owner. storage.go adds what
// the partitions store. An owner is a person or group with hunts of its own, and an empty owner id stands for the
// admin.

// Switch is a yes-or-no setting that can also be unset, so that a default or the previous value applies. Values are
// persisted: append only.
type Switch uint8

const (
	Unset Switch = iota
	Off
	On
)

// Quota limits what one owner can create and do. A field that is zero takes its value from the cluster's default
// quota, and then from DefaultQuota. Lowering a quota deletes nothing: an owner with 20 hunts and a quota of 10 keeps
// all 20, but cannot create another hunt.
type Quota struct {
	Hunts  int `cbor:"1,keyasint,omitempty"`
	Tokens int `cbor:"2,keyasint,omitempty"` // including the tokens of the owner's hunts
	// StateBytes limits the memory of all the owner's hunts in the partitions; see Catalog.BudgetFor and huntBytes.
	StateBytes int64 `cbor:"3,keyasint,omitempty"`
	// FileBytes limits the files and photos of all the owner's hunts; see Catalog.FileLimits.
	FileBytes int64 `cbor:"4,keyasint,omitempty"`

	Listed      Switch `cbor:"5,keyasint,omitempty"` // the owner's public hunts are on the home page
	Interactive Switch `cbor:"6,keyasint,omitempty"` // the owner's clues may have pages, which run scripts
	Webhooks    Switch `cbor:"7,keyasint,omitempty"`

	// Rate limits the requests per second of all the owner's tokens together, on each node.
	Rate int `cbor:"8,keyasint,omitempty"`
	// DocumentBytes limits the document of one hunt, before it is deflated.
	DocumentBytes int64 `cbor:"9,keyasint,omitempty"`
}

// DefaultQuota suits a teacher with several classes: a hunt a week for some years, and a few hunts with about
// 250 teams. Apply depends on these values, so a change needs a feature level.
var DefaultQuota = Quota{
	Hunts:       100,
	Tokens:      200,
	StateBytes:  64 << 20,
	FileBytes:   1 << 30,
	Listed:      Off,
	Interactive: Off,
	Webhooks:    Off,

	Rate:          1000, // printing the cards of 250 teams counts as about 7,000 requests
	DocumentBytes: 1 << 20,
}

const (
	// MaxQuota is the largest quota of hunts or tokens. It bounds what a request of one owner visits.
	MaxQuota = 10_000
	// MaxRate is the largest Quota.Rate.
	MaxRate = 1_000_000
	// MaxOwnerWebhooks limits the webhooks of all hunts of one owner that are not closed.
	MaxOwnerWebhooks = 10
	// MaxOwnedWebhooks limits the webhooks of all owners together, because one node delivers all webhooks.
	MaxOwnedWebhooks = 200
	// reservedOwnerTokens lets an owner get a new sign-in even if the owner already has MaxQuota tokens.
	reservedOwnerTokens = 20
)

// or fills the fields of q that are zero from defaults.
func (q Quota) or(defaults Quota) Quota {
	return Quota{
		Hunts:       cmp.Or(q.Hunts, defaults.Hunts),
		Tokens:      cmp.Or(q.Tokens, defaults.Tokens),
		StateBytes:  cmp.Or(q.StateBytes, defaults.StateBytes),
		FileBytes:   cmp.Or(q.FileBytes, defaults.FileBytes),
		Listed:      cmp.Or(q.Listed, defaults.Listed),
		Interactive: cmp.Or(q.Interactive, defaults.Interactive),
		Webhooks:    cmp.Or(q.Webhooks, defaults.Webhooks),

		Rate:          cmp.Or(q.Rate, defaults.Rate),
		DocumentBytes: cmp.Or(q.DocumentBytes, defaults.DocumentBytes),
	}
}

// huntBytes returns a quarter of StateBytes, and at least MinBudget. It is the largest Budget of one hunt, so that
// strangers who fill one hunt with teams leave room for the owner's other hunts. The same number limits the sum of the
// owner's documents.
func (q Quota) huntBytes() int64 { return max(q.StateBytes/4, MinBudget) }

func (q Quota) check() *fsm.Error {
	q = q.or(DefaultQuota)
	validCounts := min(q.Hunts, q.Tokens) > 0 && max(q.Hunts, q.Tokens) <= MaxQuota
	validSizes := min(q.StateBytes, q.FileBytes, q.DocumentBytes) >= MinBudget &&
		max(q.StateBytes, q.FileBytes, q.DocumentBytes) <= MaxBudget
	validRate := q.Rate > 0 && q.Rate <= MaxRate
	if !validCounts || !validSizes || !validRate || max(q.Listed, q.Interactive, q.Webhooks) > On {
		return ErrQuota
	}
	return nil
}

// ErrQuota rejects a quota with a value that is out of range.
var ErrQuota = fsm.Errorf(fsm.Invalid,
	"a quota allows 1 to %d hunts or tokens, 1 to %d requests per second, and sizes from %d MiB to %d GiB",
	MaxQuota, MaxRate, MinBudget>>20, MaxBudget>>30)

// DefaultQuota returns the quota of an owner without overrides. No field is zero.
func (cat *Catalog) DefaultQuota() Quota { return cat.meta.Quota.or(DefaultQuota) }

// Quota returns the quota that applies to an owner. No field is zero.
func (cat *Catalog) Quota(owner string) Quota {
	o, _ := cat.Owner(owner)
	return o.Quota.or(cat.DefaultQuota())
}

// OwnerRate returns the owner that pays for the requests of a token, and that owner's Quota.Rate. It returns "" and 0
// if no such limit applies, as for an admin's token.
func (cat *Catalog) OwnerRate(token string) (owner string, rate int) {
	k := sorted.Get(cat.tokens, token)
	if k == nil || k.Owner == "" {
		return "", 0
	}
	return k.Owner, cat.Quota(k.Owner).Rate
}

// MayList reports whether an owner's public hunts are on the home page. An empty owner stands for the admin, whose
// public hunts are always listed.
func (cat *Catalog) MayList(owner string) bool {
	if owner == "" {
		return true
	}
	return cat.Quota(owner).Listed == On && !cat.Suspended(owner)
}

// MayRunPages reports whether the interactive pages of an owner's hunts are served.
func (cat *Catalog) MayRunPages(owner string) bool {
	if owner == "" {
		return true
	}
	return cat.Quota(owner).Interactive == On && !cat.Suspended(owner)
}

// MaySendWebhooks reports whether the webhooks of an owner's hunts are delivered.
func (cat *Catalog) MaySendWebhooks(owner string) bool {
	if owner == "" {
		return true
	}
	return cat.Quota(owner).Webhooks == On && !cat.Suspended(owner)
}

// SetDefaultQuota changes the fields of Catalog.DefaultQuota that are not zero in Quota.
type SetDefaultQuota struct {
	Quota Quota `cbor:"1,keyasint,omitempty"`
	Reset bool  `cbor:"2,keyasint,omitempty"` // return to DefaultQuota first
}

// Kind implements Command.
func (*SetDefaultQuota) Kind() command.Kind { return command.Kind{Number: 153} }

func (c *SetDefaultQuota) apply(t *Tx) Result {
	if err := c.Quota.check(); err != nil {
		return rejected(err)
	}
	q := c.Quota
	if !c.Reset {
		q = q.or(t.meta.Quota)
	}
	if q == t.meta.Quota {
		return Result{}
	}

	t.meta.Quota = q
	t.publicVersion = t.table.Version() // it may have changed which hunts are listed
	return Result{Changed: true}
}

// OwnerUse is how much of each limited resource an owner has. It is derived from the hunts and tokens.
type OwnerUse struct {
	Hunts, Tokens int
	DocumentBytes int // of the owner's documents, deflated
	InflatedBytes int // of the same documents before deflating; see Catalog.inflatedSize
	Deleting      int // deleted hunts that not every partition has confirmed

	StateBytes, FileBytes int64 // as recorded in Hunt.Storage
}

// plus returns u with n times v added.
func (u OwnerUse) plus(n int, v OwnerUse) OwnerUse {
	return OwnerUse{
		Hunts:         u.Hunts + n*v.Hunts,
		Tokens:        u.Tokens + n*v.Tokens,
		DocumentBytes: u.DocumentBytes + n*v.DocumentBytes,
		InflatedBytes: u.InflatedBytes + n*v.InflatedBytes,
		Deleting:      u.Deleting + n*v.Deleting,
		StateBytes:    u.StateBytes + int64(n)*v.StateBytes,
		FileBytes:     u.FileBytes + int64(n)*v.FileBytes,
	}
}

// OwnerUse returns the use of an owner's quota.
func (cat *Catalog) OwnerUse(owner string) OwnerUse {
	use, _ := sorted.Lookup(cat.uses, owner)
	return use
}

// addUse adds change to the use of an owner if n is 1, and subtracts it if n is -1. The admin's use is not stored; see
// sharedUse.
func (cat *Catalog) addUse(owner string, n int, change OwnerUse) {
	if owner == "" {
		return
	}
	cat.owned = cat.owned.plus(n, change)
	if use := cat.OwnerUse(owner).plus(n, change); use != (OwnerUse{}) {
		cat.uses = sorted.With(cat.uses, owner, &use)
	} else {
		cat.uses = sorted.Without(cat.uses, owner)
	}
}

// countHunt adds all that a hunt counts toward its owner's quota to the owner's use if n is 1, and subtracts it if n is
// -1. It does nothing if h is nil or has no owner.
//
// The hunt's document must not have been released yet, because its sizes are looked up.
func (cat *Catalog) countHunt(h *Hunt, n int) {
	if h != nil && h.Owner != "" {
		cat.addUse(h.Owner, n, OwnerUse{
			Hunts:         1,
			DocumentBytes: cat.DocumentSize(h.Hash),
			InflatedBytes: cat.inflatedSize(h.Hash),
			StateBytes:    h.stateBytes(),
			FileBytes:     h.fileBytes(),
		})
	}
}

// countToken adds a token to its owner's use if n is 1, and subtracts it if n is -1. k may be nil.
func (cat *Catalog) countToken(k *Token, n int) {
	if k != nil {
		cat.addUse(k.Owner, n, OwnerUse{Tokens: 1})
	}
}

// countUses computes the use of every owner and creator from the hunts and tokens.
func (cat *Catalog) countUses() {
	cat.uses = sorted.Map[string, OwnerUse]{}
	cat.owned = OwnerUse{}
	cat.created = sorted.Map[string, createdUse]{}
	for _, h := range sorted.All(cat.hunts) {
		cat.countHunt(h, 1)
		cat.countCreated(h, 1)
	}
	for _, h := range sorted.All(cat.deleted) {
		cat.addUse(h.Owner, 1, OwnerUse{Deleting: 1})
	}
	for _, k := range sorted.All(cat.tokens) {
		cat.countToken(k, 1)
	}
}

// sharedUse returns what counts toward the limits of the cluster, which is everything that has no owner.
func (cat *Catalog) sharedUse() OwnerUse {
	all := OwnerUse{
		Hunts:         sorted.Len(cat.hunts),
		Tokens:        sorted.Len(cat.tokens),
		DocumentBytes: cat.documentBytes,
		InflatedBytes: cat.owned.InflatedBytes, // no shared limit counts them
		Deleting:      sorted.Len(cat.deleted),
	}
	return all.plus(-1, cat.owned)
}

// withinSharedLimits reports whether the admin's hunts fit the limits of the cluster and their reserve.
func (cat *Catalog) withinSharedLimits() bool {
	use := cat.sharedUse()
	return use.Hunts <= capacity(MaxHunts, true) && use.DocumentBytes <= capacity(MaxDocuments, true)
}

// checkNewHunt returns why the command's owner cannot have the new hunt, or nil.
func (c *CreateHunt) checkNewHunt(cat *Catalog) *fsm.Error {
	if source := sorted.Get(cat.byIncarnation, c.RunOf); source != nil && source.Owner != c.Owner {
		return fsm.Errorf(fsm.Conflict, "the hunt has just been transferred to another owner")
	}
	if c.Owner == "" {
		return nil
	}

	use := cat.OwnerUse(c.Owner)
	quota := cat.Quota(c.Owner)
	taken := sorted.Get(cat.huntIndexes[huntsByRequestedID], sorted.GroupKey(c.Owner, c.RequestedID))
	switch {
	case sorted.Get(cat.owners, c.Owner) == nil:
		return errNoOwner(c.Owner)
	case cat.Suspended(c.Owner):
		return errSuspended
	case taken != nil:
		// Two attempts of one request draw different suffixes for the id, and the other attempt was applied first.
		return ErrHuntExists(taken.ID)
	case use.Hunts >= quota.Hunts:
		return fsm.OverLimit(fsm.ReasonQuota, "your quota allows %d hunts; delete one, or ask an admin to raise it",
			quota.Hunts)
	case use.Deleting >= quota.Hunts:
		// Creating and deleting hunts in a loop would otherwise grow the list of deleted hunts without limit.
		return &fsm.Error{
			Kind:  fsm.Overloaded,
			After: time.Minute,
			Msg:   "too many of your deleted hunts are still being removed; try again later",
		}
	}
	return nil
}

// checkDocumentQuota is called after a command has stored a document. It returns BudgetExceeded if the command has
// grown the owner's documents beyond the quota. before is their inflated size in bytes before the command. An edit that
// does not grow them is always allowed, so an owner whose quota was lowered can still correct or shorten a hunt.
func (cat *Catalog) checkDocumentQuota(owner string, before int) *fsm.Error {
	used := cat.OwnerUse(owner).InflatedBytes
	if limit := cat.Quota(owner).huntBytes(); used > before && int64(used) > limit {
		return fsm.OverLimit(fsm.ReasonQuota,
			"your quota allows %d MiB for the texts of all your hunts; delete one, or ask an admin to raise it",
			limit>>20)
	}
	return nil
}

// checkTokenLimit returns why there is no room for a new token, or nil.
func (cat *Catalog) checkTokenLimit(k *Token) *fsm.Error {
	if k.Owner == "" {
		if cat.sharedUse().Tokens >= capacity(MaxTokens, k.createdByAdmin()) {
			return fsm.Errorf(fsm.TooLarge, "the cluster has reached the limit of %d tokens: revoke one first",
				MaxTokens)
		}
		return nil
	}

	// An owner who has filled the quota with judges must still be able to sign in and revoke some judges.
	limit := cat.Quota(k.Owner).Tokens
	if !k.Dependent() {
		limit = MaxQuota + reservedOwnerTokens
	}
	if cat.OwnerUse(k.Owner).Tokens >= limit {
		return fsm.Errorf(fsm.TooLarge, "the quota allows %d sign-ins, colleagues and screens in all hunts; "+
			"revoke one, or ask an admin to raise it", limit)
	}
	return nil
}

// countWebhooks returns how many webhooks count toward the limits of one owner, and toward the limit of all owners
// together. The webhooks of closed hunts do not count. Reopening a hunt is never rejected, so it can exceed a limit.
func (cat *Catalog) countWebhooks(owner string) (own, owned int) {
	counted := cat.webhookIndexes.inUse
	if cat.table.Level() < DeliveriesLevel {
		counted = cat.webhooks
	}

	for _, w := range sorted.All(counted) {
		h, _ := cat.WebhookHunt(w)
		if h.Owner != "" {
			owned++
		}
		if h.Owner == owner {
			own++
		}
	}
	return own, owned
}

// checkWebhookLimit returns why a new webhook cannot be added to a hunt of an owner, or of the admin, or nil.
func (cat *Catalog) checkWebhookLimit(w *Webhook, owner string) *fsm.Error {
	errLimit := func(limit int) *fsm.Error {
		return fsm.Errorf(fsm.TooLarge, "all hunts that are not closed can have %d webhooks together: "+
			"delete one, close a hunt, or cover a hunt's runs with one webhook", limit)
	}

	own, owned := cat.countWebhooks(owner)
	switch {
	case !cat.MaySendWebhooks(owner):
		return fsm.Errorf(fsm.Forbidden, "webhooks are turned off for your hunts; an admin can allow them")
	case cat.table.Level() >= DeliveriesLevel && !cat.inUse(w):
		return nil
	case owner == "" && own >= capacity(MaxWebhooks, cat.isAdmin(w.Creator)):
		return errLimit(MaxWebhooks)
	case owner == "":
		return nil
	case own >= MaxOwnerWebhooks:
		return errLimit(MaxOwnerWebhooks)
	case owned >= MaxOwnedWebhooks:
		return errLimit(MaxOwnedWebhooks)
	}
	return nil
}
