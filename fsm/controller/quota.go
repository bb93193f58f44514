package controller

import (
	"cmp"
	"slices"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/feature"
)

// What owners create counts toward their quotas, and not toward the limits that the admin's hunts and tokens share.
// No owner can therefore use up what another owner or an admin needs.

// AccountLevel introduced Quota.Rate, Quota.DocumentBytes, PutChunk.Inflated and audit.Act.Owner. The two limits do
// not apply below it, because an admin could not raise them.
const AccountLevel feature.Level = 4

// Switch is a setting that may be left as it is. Values are persisted: append only.
type Switch uint8

const (
	Unset Switch = iota
	Off
	On
)

// Quota limits an owner. A field that is zero leaves the value to the defaults. A quota that is lowered below the
// use deletes nothing.
type Quota struct {
	Hunts  int `cbor:"1,keyasint,omitempty"`
	Tokens int `cbor:"2,keyasint,omitempty"` // including those of its hunts
	// StateBytes limits the memory of all of its hunts in the partitions; see State.BudgetFor and huntBytes.
	StateBytes int64 `cbor:"3,keyasint,omitempty"`
	// FileBytes limits the files and photos of all of its hunts; see State.FileLimits.
	FileBytes int64 `cbor:"4,keyasint,omitempty"`

	Listed      Switch `cbor:"5,keyasint,omitempty"` // its public hunts are on the home page
	Interactive Switch `cbor:"6,keyasint,omitempty"` // its clues may have pages, which run scripts
	Webhooks    Switch `cbor:"7,keyasint,omitempty"`

	// Rate limits the requests per second of all of its tokens together, on each node.
	Rate int `cbor:"8,keyasint,omitempty" level:"4"`
	// DocumentBytes limits the document of one hunt, before it is deflated.
	DocumentBytes int64 `cbor:"9,keyasint,omitempty" level:"4"`
}

// DefaultQuota suits a teacher with several classes: a hunt a week for some years, a few with about 250 teams.
// Apply depends on it, so a change needs a feature level.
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
	// MaxOwnerWebhooks limits the webhooks of all hunts of one owner.
	MaxOwnerWebhooks = 10
	// MaxOwnedWebhooks limits those of all owners together, because the controller's leader delivers them all.
	MaxOwnedWebhooks = 200
	// reservedOwnerTokens lets an owner get a new sign-in even if it has used up the largest quota.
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

// huntBytes returns a quarter of the state. It is the largest Budget of one hunt, so that strangers who fill one with
// teams leave room for the others. It also limits the documents and notices of all hunts, which every node holds.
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
func (s *State) DefaultQuota() Quota { return s.meta.Quota.or(DefaultQuota) }

// Quota returns the quota that applies to an owner. No field is zero.
func (s *State) Quota(owner string) Quota {
	o, _ := s.Owner(owner)
	return o.Quota.or(s.DefaultQuota())
}

// OwnerRate returns the owner that pays for the requests of a token, and its Quota.Rate. The owner is empty if there
// is no such limit.
func (s *State) OwnerRate(token string) (owner string, rate int) {
	k := sorted.Get(s.tokens, token)
	if k == nil || k.Owner == "" || s.meta.Level < AccountLevel {
		return "", 0
	}
	return k.Owner, s.Quota(k.Owner).Rate
}

// MayList reports whether a public hunt of an owner is on the home page. The admin's id is empty.
func (s *State) MayList(owner string) bool {
	return owner == "" || s.Quota(owner).Listed == On && !s.Suspended(owner)
}

// MayRunPages reports whether the interactive pages of an owner's hunts are served.
func (s *State) MayRunPages(owner string) bool {
	return owner == "" || s.Quota(owner).Interactive == On && !s.Suspended(owner)
}

// MaySendWebhooks reports whether the webhooks of an owner's hunts are delivered.
func (s *State) MaySendWebhooks(owner string) bool {
	return owner == "" || s.Quota(owner).Webhooks == On && !s.Suspended(owner)
}

// SetDefaultQuota changes the fields of State.DefaultQuota that are not zero in Quota.
type SetDefaultQuota struct {
	Quota Quota `cbor:"1,keyasint,omitempty"`
	Reset bool  `cbor:"2,keyasint,omitempty"` // return to DefaultQuota first
}

// FeatureLevel returns the level that introduced the command.
func (*SetDefaultQuota) FeatureLevel() feature.Level { return 3 }

func (c *SetDefaultQuota) apply(t *tx) Result {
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
	t.publicVersion = t.meta.Version // it may have changed which hunts are listed
	return Result{Changed: true}
}

// OwnerUse is what an owner has in the controller's state.
type OwnerUse struct {
	Hunts, Tokens int
	DocumentBytes int // deflated
	InflatedBytes int // of the same documents; see State.inflatedSize
	NoticeBytes   int
	Deleting      int // deleted hunts that not every partition has confirmed

	StateBytes, FileBytes int64 // as recorded in Hunt.Storage
}

// textBytes returns the size of the documents and notices.
func (u OwnerUse) textBytes() int { return u.InflatedBytes + u.NoticeBytes }

func (u OwnerUse) plus(n int, v OwnerUse) OwnerUse {
	return OwnerUse{
		Hunts:         u.Hunts + n*v.Hunts,
		Tokens:        u.Tokens + n*v.Tokens,
		DocumentBytes: u.DocumentBytes + n*v.DocumentBytes,
		InflatedBytes: u.InflatedBytes + n*v.InflatedBytes,
		NoticeBytes:   u.NoticeBytes + n*v.NoticeBytes,
		Deleting:      u.Deleting + n*v.Deleting,
		StateBytes:    u.StateBytes + int64(n)*v.StateBytes,
		FileBytes:     u.FileBytes + int64(n)*v.FileBytes,
	}
}

// OwnerUse returns the use of an owner's quota.
func (s *State) OwnerUse(owner string) OwnerUse {
	use, _ := value(sorted.Get(s.uses, owner))
	return use
}

// addUse adds n times change to the use of an owner. n is 1 or -1.
func (s *State) addUse(owner string, n int, change OwnerUse) {
	if owner == "" {
		return
	}
	s.owned = s.owned.plus(n, change)
	if use := s.OwnerUse(owner).plus(n, change); use != (OwnerUse{}) {
		s.uses = sorted.With(s.uses, owner, &use)
	} else {
		s.uses = sorted.Without(s.uses, owner)
	}
}

// countHunt adds a hunt, which may be nil, n times to the use of its owner. Its notices and its document must still
// be stored. A document that was released by the same command is, because the newest is never evicted.
func (s *State) countHunt(h *Hunt, n int) {
	if h != nil && h.Owner != "" {
		notices, _ := value(sorted.Get(s.notices, h.Incarnation))
		s.addUse(h.Owner, n, OwnerUse{
			Hunts:         1,
			DocumentBytes: s.DocumentSize(h.Hash),
			InflatedBytes: s.inflatedSize(h.Hash),
			NoticeBytes:   notices.size,
			StateBytes:    h.stateBytes(),
			FileBytes:     h.fileBytes(),
		})
	}
}

// countToken is countHunt for a token.
func (s *State) countToken(k *Token, n int) {
	if k != nil {
		s.addUse(k.Owner, n, OwnerUse{Tokens: 1})
	}
}

// countUses computes the uses from the tables.
func (s *State) countUses() {
	s.uses = sorted.Map[string, OwnerUse]{}
	s.owned = OwnerUse{}
	for _, h := range sorted.All(s.hunts) {
		s.countHunt(h, 1)
	}
	for _, h := range sorted.All(s.deleted) {
		s.addUse(h.Owner, 1, OwnerUse{Deleting: 1})
	}
	for _, k := range sorted.All(s.tokens) {
		s.countToken(k, 1)
	}
}

// sharedUse returns what counts toward the limits of the cluster, which is everything that has no owner.
func (s *State) sharedUse() OwnerUse {
	all := OwnerUse{
		Hunts:         sorted.Len(s.hunts),
		Tokens:        sorted.Len(s.tokens),
		DocumentBytes: s.documentBytes,
		InflatedBytes: s.owned.InflatedBytes, // no shared limit counts them
		NoticeBytes:   s.noticeBytes,
		Deleting:      sorted.Len(s.deleted),
	}
	return all.plus(-1, s.owned)
}

// withinSharedLimits reports whether the admin's hunts fit the limits of the cluster and their reserve.
func (s *State) withinSharedLimits() bool {
	use := s.sharedUse()
	return use.Hunts <= s.capacity(s.huntLimit(), true) && use.DocumentBytes <= s.capacity(MaxDocuments, true)
}

// checkNewHunt returns why the owner of a new hunt cannot have it, or nil.
func (c *CreateHunt) checkNewHunt(s *State) *fsm.Error {
	if source := sorted.Get(s.byIncarnation, c.RunOf); source != nil && source.Owner != c.Owner {
		return fsm.Errorf(fsm.Conflict, "the hunt has just been transferred to another owner")
	}
	if c.Owner == "" {
		return nil
	}

	use := s.OwnerUse(c.Owner)
	quota := s.Quota(c.Owner)
	taken := sorted.Get(s.huntIndexes[huntsByRequestedID], sorted.GroupKey(c.Owner, c.RequestedID))
	switch {
	case sorted.Get(s.owners, c.Owner) == nil:
		return errNoOwner(c.Owner)
	case s.Suspended(c.Owner):
		return errSuspended
	case taken != nil: // by a concurrent attempt, which has drawn another suffix
		return ErrHuntExists(taken.ID)
	case use.Hunts >= quota.Hunts:
		return fsm.Errorf(fsm.BudgetExceeded, "your quota allows %d hunts; delete one, or ask an admin to raise it",
			quota.Hunts)
	case use.Deleting >= quota.Hunts: // an owner could otherwise fill the list of deleted hunts without limit
		return &fsm.Error{
			Kind:  fsm.Overloaded,
			After: time.Minute,
			Msg:   "too many of your deleted hunts are still being removed; try again later",
		}
	}
	return nil
}

// checkDocumentQuota returns BudgetExceeded if an owner's documents and notices, which had before bytes, have grown
// beyond its quota. An edit that does not grow them is always possible.
func (s *State) checkDocumentQuota(owner string, before int) *fsm.Error {
	used := s.OwnerUse(owner).textBytes()
	if limit := s.Quota(owner).huntBytes(); used > before && int64(used) > limit {
		return fsm.Errorf(fsm.BudgetExceeded,
			"your quota allows %d MiB for the texts of all your hunts; delete one, or ask an admin to raise it",
			limit>>20)
	}
	return nil
}

// evictUpload evicts an unreferenced document if there are more than MaxUploads. It is the oldest of an owner that has
// more than its share, so that one owner's edits cannot evict the uploads of others, and otherwise the oldest of all.
func (t *tx) evictUpload() {
	const ownerShare = MaxUploads / 4
	if sorted.Len(t.idleDocuments) <= MaxUploads {
		return
	}

	idle := sorted.Values(t.idleDocuments)
	held := map[string]int{}
	for _, d := range idle {
		held[d.Owner]++
	}
	excess := slices.IndexFunc(idle, func(d document) bool { return d.Owner != "" && held[d.Owner] > ownerShare })
	t.setDocument(idle[max(excess, 0)].Hash, nil)
}

// checkTokenLimit returns why there is no room for a new token, or nil.
func (s *State) checkTokenLimit(k *Token) *fsm.Error {
	if k.Owner == "" {
		if s.sharedUse().Tokens >= s.capacity(MaxTokens, k.createdByAdmin()) {
			return fsm.Errorf(fsm.TooLarge, "the cluster has reached the limit of %d tokens: revoke one first",
				MaxTokens)
		}
		return nil
	}

	limit := s.Quota(k.Owner).Tokens
	if !k.Dependent() {
		limit = MaxQuota + reservedOwnerTokens
	}
	if s.OwnerUse(k.Owner).Tokens >= limit {
		return fsm.Errorf(fsm.TooLarge, "the quota allows %d sign-ins, colleagues and screens in all hunts; "+
			"revoke one, or ask an admin to raise it", limit)
	}
	return nil
}

// countWebhooks returns the number of webhooks of one owner, and of all owners.
func (s *State) countWebhooks(owner string) (own, owned int) {
	for _, w := range sorted.All(s.webhooks) {
		if h := sorted.Get(s.byIncarnation, w.Hunt); h != nil && h.Owner != "" {
			owned++
			if h.Owner == owner {
				own++
			}
		}
	}
	return own, owned
}

// checkWebhookLimit returns why a hunt of an owner, or of the admin, cannot have another webhook, or nil.
func (s *State) checkWebhookLimit(owner string, byAdmin bool) *fsm.Error {
	errLimit := func(limit int) *fsm.Error {
		return fsm.Errorf(fsm.TooLarge, "all hunts together can have %d webhooks: delete one first", limit)
	}

	own, owned := s.countWebhooks(owner)
	switch {
	case owner == "" && sorted.Len(s.webhooks)-owned >= s.capacity(MaxWebhooks, byAdmin):
		return errLimit(MaxWebhooks)
	case owner == "":
		return nil
	case !s.MaySendWebhooks(owner):
		return fsm.Errorf(fsm.Forbidden, "webhooks are turned off for your hunts; an admin can allow them")
	case own >= MaxOwnerWebhooks:
		return errLimit(MaxOwnerWebhooks)
	case owned >= MaxOwnedWebhooks:
		return errLimit(MaxOwnedWebhooks)
	}
	return nil
}
