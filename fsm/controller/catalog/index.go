package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// A cluster keeps its hunts and tokens for years, so neither a command nor a request may visit them all. They find
// their rows through the indexes below. An index is derived: it is not part of a snapshot.

// huntIndex identifies an element of Catalog.huntIndexes.
type huntIndex int

const (
	huntsByExpectedPlay huntIndex = iota
	huntsByTenant
	publicHunts // the admin's
	publicByOwner
	recentHunts
	huntsByCodeHash
	laterRunsBySeries
	laterRunsClosedLast
	trashByID
	trashByTime
	huntsByOwner
	huntsByRequestedID
	huntsByLatestTime
	huntsByOwnerAndTime
	huntsWithSuspendedPeriods
	huntIndexCount
)

// huntKeys gives the key of a hunt in each index, or "" if the index omits it.
var huntKeys = [huntIndexCount]func(*Hunt) string{
	huntsByExpectedPlay: expectedPlayKey,
	huntsByTenant:       tenantKey,
	publicHunts:         func(h *Hunt) string { return keyIf(h.Listing.Public && h.Owner == "", string(h.ID)) },
	publicByOwner:       func(h *Hunt) string { return keyIf(h.Listing.Public, sorted.GroupKey(h.Owner, h.ID)) },
	recentHunts:         recentKey,
	huntsByCodeHash:     codeHashKey,

	laterRunsBySeries: laterRunKey,
	trashByID:         trashIDKey,
	trashByTime:       trashTimeKey,
	huntsByOwner:      func(h *Hunt) string { return sorted.GroupKey(h.Owner, h.ID) },
	huntsByRequestedID: func(h *Hunt) string {
		if h.RequestedID == "" {
			return ""
		}
		return sorted.GroupKey(h.Owner, h.RequestedID)
	},

	laterRunsClosedLast:       closedLastKey,
	huntsByLatestTime:         latestTimeKey,
	huntsByOwnerAndTime:       func(h *Hunt) string { return sorted.GroupKey(h.Owner, latestTimeKey(h)) },
	huntsWithSuspendedPeriods: func(h *Hunt) string { return keyIf(h.PeriodsSuspended, string(h.ID)) },
}

// tokenIndex identifies an element of Catalog.tokenIndexes.
type tokenIndex int

const (
	tokensByHash tokenIndex = iota
	tokensByHunt
	tokensByCreator
	tokensByOwner
	signInsByOwner
	invitationsByAccount
	accountTokens
	permanentAdmins
	tokenIndexCount
)

// tokenKeys gives the key of a token in each index, or "" if the index omits it.
var tokenKeys = [tokenIndexCount]func(*Token) string{
	tokensByHash:    func(k *Token) string { return string(k.Hash[:]) },
	tokensByHunt:    func(k *Token) string { return sorted.GroupKey(k.Hunt, k.ID) },
	tokensByCreator: func(k *Token) string { return sorted.GroupKey(k.Creator, k.ID) },
	tokensByOwner:   func(k *Token) string { return sorted.GroupKey(k.Owner, k.ID) },
	signInsByOwner:  func(k *Token) string { return keyIf(k.Role == RoleCreator, sorted.GroupKey(k.Owner, k.ID)) },

	invitationsByAccount: func(k *Token) string { return keyIf(k.Invited(), sorted.GroupKey(k.Account, k.ID)) },
	accountTokens:        func(k *Token) string { return keyIf(k.countsAsAccount(), k.ID) },
	permanentAdmins:      func(k *Token) string { return keyIf(k.PermanentAdmin(), k.ID) },
}

// keyIf returns key if a row belongs in an index, and otherwise "", which leaves the row out.
func keyIf(indexed bool, key string) string {
	if !indexed {
		return ""
	}
	return key
}

func incarnationOf(h *Hunt) fsm.Incarnation { return h.Incarnation }

// buildIndexes computes all indexes from their rows.
func (cat *Catalog) buildIndexes() {
	cat.byIncarnation = sorted.By(cat.hunts, incarnationOf)
	for i, key := range huntKeys {
		cat.huntIndexes[i] = sorted.By(cat.hunts, key)
	}
	for i, key := range tokenKeys {
		cat.tokenIndexes[i] = sorted.By(cat.tokens, key)
	}
	cat.ownersByAccount = sorted.By(cat.owners, accountOf)
	cat.listedOwners = sorted.By(cat.owners, listedKey)
	cat.buildWebhookIndexes()
}

// setHunt replaces the catalog's entry for an id, or removes it if h is nil. It also updates the indexes, the owner's
// use and the catalog's version, so every change of a hunt must go through it.
func (t *Tx) setHunt(id fsm.HuntID, h *Hunt) {
	old := sorted.Get(t.hunts, id)
	t.countHunt(old, -1)
	t.countHunt(h, 1)
	t.countCreated(old, -1)
	t.countCreated(h, 1)
	t.notePublic(old, h)
	t.hunts = sorted.Reindex(t.hunts, func(h *Hunt) fsm.HuntID { return h.ID }, old, h)
	t.byIncarnation = sorted.Reindex(t.byIncarnation, incarnationOf, old, h)
	for i, key := range huntKeys {
		t.huntIndexes[i] = sorted.Reindex(t.huntIndexes[i], key, old, h)
	}
	t.meta.CatalogVersion = t.table.Version()

	if h != nil && (old == nil || old.closed() != h.closed()) {
		for _, w := range t.WebhooksOf(h) {
			t.classifyWebhook(w.ID)
		}
	}
}

// setToken replaces the token with an id, or removes it if k is nil. It also updates the indexes and the owner's use,
// so every change of a token must go through it.
func (t *Tx) setToken(id string, k *Token) {
	old := sorted.Get(t.tokens, id)
	t.countToken(old, -1)
	t.countToken(k, 1)
	t.tokens = sorted.Reindex(t.tokens, func(k *Token) string { return k.ID }, old, k)
	for i, key := range tokenKeys {
		t.tokenIndexes[i] = sorted.Reindex(t.tokenIndexes[i], key, old, k)
	}
}

// checkIndexes verifies invariant 11.
func (cat *Catalog) checkIndexes() error {
	for i, key := range huntKeys {
		if !isIndex(cat.huntIndexes[i], cat.hunts, key) {
			return violation(11, "index %d differs from the catalog", i)
		}
	}
	for i, key := range tokenKeys {
		if !isIndex(cat.tokenIndexes[i], cat.tokens, key) {
			return violation(11, "index %d differs from the tokens", i)
		}
	}
	return nil
}

// isIndex reports whether index has exactly the rows that have a key, each under that key.
func isIndex[K ~string, V any](index sorted.Map[string, V], rows sorted.Map[K, V], key func(*V) string) bool {
	indexed := 0
	for _, v := range sorted.All(rows) {
		if k := key(v); k != "" {
			if sorted.Get(index, k) != v {
				return false
			}
			indexed++
		}
	}
	return indexed == sorted.Len(index)
}
