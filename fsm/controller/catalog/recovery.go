package catalog

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
)

// This file has what the catalog does when acknowledged writes may have been lost: after an unsafe recovery of a
// partition or of the controller, and after a restore from a backup.

// SuspendPrizes stops all hunts from awarding prizes, until their organizers have checked the winners. A lost write
// may have awarded a prize, which would otherwise be awarded a second time.
func (t *Tx) SuspendPrizes() {
	for _, h := range sorted.All(t.hunts) {
		if h.HasPrizes {
			suspend := AdvanceHunt{Hunt: fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation}, Suspend: true}
			suspend.apply(t)
		}
	}
}

// SkipAhead advances the next incarnation and the version of every hunt by skip. Lost entries of the controller's log
// may have allocated those numbers, and partitions and clients may still hold them, so they must not be reused.
func (t *Tx) SkipAhead(skip uint64) {
	t.meta.NextHunt += fsm.Incarnation(skip)
	for _, old := range sorted.All(t.hunts) {
		h := *old
		h.Version += skip
		t.storeHunt(&h)
	}
}

// EndSessions ends every browser session after an unsafe recovery of the controller. Lost entries of its log may have
// been sign-outs, and it is unknown of which sessions.
func (t *Tx) EndSessions() { t.sessions = sorted.Map[string, sessionList]{} }

// AdvanceHunt gives a hunt a new version with the same document. It is a no-op if the hunt's version is already above
// Past, unless Suspend, Returned or EndGrace is set. It is used when partitions must install the hunt again although
// nothing was edited: to suspend its prizes after winners may have been lost, to end its restore, to get past an
// unfinished edit of its prizes, or to change when imported data expires.
type AdvanceHunt struct {
	Hunt     fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Past     uint64      `cbor:"2,keyasint,omitempty"`
	Suspend  bool        `cbor:"3,keyasint,omitempty"` // sets Hunt.Recovered
	Restored bool        `cbor:"4,keyasint,omitempty"` // clears Hunt.Restoring

	// Unless they are zero, these set Hunt.Returned, Hunt.Closed of a closed hunt, and Hunt.GraceEnded.
	Returned fsm.Time `cbor:"170,keyasint,omitempty" level:"7"`
	Closed   fsm.Time `cbor:"171,keyasint,omitempty" level:"7"`
	EndGrace bool     `cbor:"172,keyasint,omitempty" level:"7"`
}

// Kind implements Command.
func (*AdvanceHunt) Kind() command.Kind { return command.Kind{Number: 80} }

func (c *AdvanceHunt) apply(t *Tx) Result {
	old := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case old == nil || old.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	case old.Version > c.Past && !c.Suspend && c.Returned == 0 && !c.EndGrace:
		return huntResult(old, false)
	}
	h := *old
	h.Version++
	h.Restoring = h.Restoring && !c.Restored
	if c.Suspend {
		h.Recovered = h.Version
	}

	if c.Returned != 0 {
		h.Returned, h.GraceEnded = c.Returned, false
	}
	if c.Closed != 0 && h.State == "closed" {
		h.Closed = c.Closed
	}
	h.GraceEnded = h.GraceEnded || c.EndGrace
	t.storeHunt(&h)
	return huntResult(&h, true)
}

// KeepRetentionPeriods sets Hunt.Returned of all hunts, for the restore of a cluster. The caller advances their
// versions.
func (t *Tx) KeepRetentionPeriods(restored fsm.Time) {
	for _, old := range sorted.All(t.hunts) {
		h := *old
		h.Returned, h.GraceEnded = restored, false
		t.storeHunt(&h)
	}
}

// RestoredAt returns when a hunt was last restored from a backup, alone or with the whole cluster, or 0. Writes that
// were acknowledged before that time may be lost.
func (cat *Catalog) RestoredAt(h *Hunt) fsm.Time {
	if cluster := cat.table.Backups().Origin.Restored; h.Created < cluster {
		return max(h.Restored, cluster)
	}
	return h.Restored
}

// ForBackup returns the catalog without its sessions, because a restore must not undo a sign-out.
func ForBackup(cat *Catalog) *Catalog {
	stripped := *cat
	stripped.sessions = sorted.Map[string, sessionList]{}
	return &stripped
}

// DropToken removes a token like RevokeToken, but even if it is the last admin token. It reports whether the token
// existed. It is for a restore that repeats a revocation, because the backup may lack the admin token that was created
// since.
func (t *Tx) DropToken(id string) bool {
	k := sorted.Get(t.tokens, id)
	if k != nil {
		t.dropToken(k)
	}
	return k != nil
}

// LeaveOldCluster removes from a backup's catalog what must not reach the cluster that is restored from it: join
// tokens, pending invitations, the list of deleted hunts, and the webhooks unless keepWebhooks is set. The caller must
// also remove the deleted hunts from the partitions.
func (t *Tx) LeaveOldCluster(keepWebhooks bool) {
	t.RevokeJoinTokens()
	for _, k := range sorted.All(t.tokens) {
		if k.Pending() { // the invitation may have been accepted since the backup
			t.dropToken(k)
		}
	}

	t.deleted = sorted.Map[fsm.Incarnation, Hunt]{}
	t.countUses()

	if !keepWebhooks {
		for id := range sorted.All(t.webhooks) {
			t.dropWebhook(id)
		}
	}
}
