package controller

import (
	"slices"
	"time"

	"cairn/fsm"
)

func (t *tx) createHunt(c *CreateHunt) Result {
	switch {
	case c.Now <= 0:
		return rejected(errNoTime)
	case !fsm.ValidID(string(c.Hunt)):
		return reject(fsm.Invalid,
			"hunt id %.80q must be 1 to %d of a-z, 0-9, '.', '_', '-' and begin with a letter or digit",
			c.Hunt, fsm.MaxID)
	case !validHuntState(c.State):
		return rejected(errHuntState(c.State))
	}
	if old := t.hunts.get(c.Hunt); old != nil {
		if old.Hash == c.Hash {
			return huntResult(old, false)
		}
		return reject(fsm.Conflict, "hunt %s already exists with a different document: update it or choose another id",
			c.Hunt)
	}
	if t.hunts.len() >= MaxHunts {
		return reject(fsm.TooLarge, "the catalog has reached the limit of %d hunts: delete one first", MaxHunts)
	}
	if err := checkCreator(&t.State, c.Creator); err != nil {
		return rejected(err)
	}
	if err := t.retain(c.Hash); err != nil {
		return rejected(err)
	}
	h := &Hunt{
		ID: c.Hunt, Incarnation: t.nextHunt, Version: 1, Document: 1, Creator: c.Creator,
		State: c.State, Hash: c.Hash, Salt: c.Salt, Created: c.Now, Transitioned: c.Now,
		Budget: DefaultBudget,
	}
	t.transition(h, c.State, c.Now)
	t.nextHunt++
	t.storeHunt(h)
	res := huntResult(h, true)
	res.Created = true
	return res
}

func (t *tx) putHunt(c *PutHunt) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old := t.hunts.get(c.Hunt)
	if old == nil {
		return rejected(errNoHunt(c.Hunt))
	}
	if c.IfVersion > 0 && c.IfVersion+1 == old.Document && c.Hash == old.Hash {
		return huntResult(old, false)
	}
	if old.Version != c.IfVersion {
		return reject(fsm.PreconditionFailed, "hunt %s is at version %d, not %d: read it again and repeat your change",
			c.Hunt, old.Version, c.IfVersion)
	}
	if err := t.retain(c.Hash); err != nil {
		return rejected(err)
	}
	t.release(old.Hash)
	h := *old
	h.Hash = c.Hash
	h.Version++
	h.Document = h.Version
	t.storeHunt(&h)
	return huntResult(&h, true)
}

func (t *tx) setHuntState(c *SetHuntState) Result {
	switch {
	case c.Now <= 0:
		return rejected(errNoTime)
	case !validHuntState(c.State):
		return rejected(errHuntState(c.State))
	case !validText(c.Reason, MaxReason):
		return reject(fsm.Invalid, "the reason must be text of at most %d bytes without control characters", MaxReason)
	case !c.Pauses.Valid():
		return reject(fsm.Invalid, "the pauses must be in order, and at most %d", fsm.MaxPauses)
	}
	old := t.hunts.get(c.Hunt)
	if old == nil {
		return rejected(errNoHunt(c.Hunt))
	}
	h := *old
	if len(c.Pauses) > 0 {
		h.Pauses = slices.Clone(c.Pauses)
	}
	t.transition(&h, c.State, c.Now)
	if !h.Pauses.Valid() {
		return reject(fsm.Conflict, "a hunt can be paused at most %d times: close it to stop play", fsm.MaxPauses)
	}
	if old.State == c.State && (c.Reason == "" || c.Reason == old.Reason) && slices.Equal(h.Pauses, old.Pauses) {
		return huntResult(old, false)
	}
	h.Reason = c.Reason
	h.Version++
	t.storeHunt(&h)
	return huntResult(&h, true)
}

// transition sets a hunt's state, which may equal its current one.
func (t *tx) transition(h *Hunt, state string, now fsm.Time) {
	const open = "open"
	if (h.State == open) != (state == open) {
		h.Transitioned = now
	}
	h.State = state
	switch state {
	case "paused":
		h.Pauses = h.Pauses.Begin(now)
	case open:
		h.Pauses = h.Pauses.End(now)
	}
}

func (t *tx) deleteHunt(c *DeleteHunt) Result {
	if c.Now <= 0 {
		return rejected(errNoTime)
	}
	old := t.hunts.get(c.Hunt)
	if gone := c.Incarnation; gone != 0 && gone < t.nextHunt && (old == nil || gone != old.Incarnation) {
		return Result{Hunt: copyOf(t.deleted.get(gone))}
	}
	if old == nil || c.Incarnation != 0 && c.Incarnation != old.Incarnation {
		return rejected(errNoHunt(c.Hunt))
	}
	if t.deleted.len() >= MaxDeleted {
		return rejected(&fsm.Error{
			Kind: fsm.Overloaded, After: time.Minute,
			Msg: "too many hunt deletions are unconfirmed: check that all partitions are available, then retry",
		})
	}
	t.release(old.Hash)
	t.hunts = t.hunts.without(old.ID)
	t.byIncarnation = t.byIncarnation.without(old.Incarnation)
	t.notices = t.notices.without(old.Incarnation)
	for id, w := range t.webhooks.all() {
		if w.Hunt == old.Incarnation {
			t.webhooks = t.webhooks.without(id)
		}
	}
	gone := *old
	gone.Transitioned = c.Now
	t.deleted = t.deleted.with(gone.Incarnation, &gone)
	t.dropTokens(old.ID) // they must not grant access to a later hunt with this ID
	t.catalogVersion = t.version
	return huntResult(old, true)
}

func (t *tx) forgetDeleted(c *ForgetDeleted) Result {
	if t.deleted.get(c.Incarnation) == nil {
		return Result{}
	}
	t.deleted = t.deleted.without(c.Incarnation)
	t.catalogVersion = t.version
	return Result{Changed: true}
}

func (t *tx) storeHunt(h *Hunt) {
	t.hunts = t.hunts.with(h.ID, h)
	t.byIncarnation = t.byIncarnation.with(h.Incarnation, h)
	t.catalogVersion = t.version
}

// huntResult returns a result with a copy of h that the caller owns.
func huntResult(h *Hunt, changed bool) Result {
	return Result{Hunt: copyOf(h), Changed: changed}
}

func copyOf(h *Hunt) *Hunt {
	if h == nil {
		return nil
	}
	out := *h
	out.Pauses = slices.Clone(h.Pauses)
	out.Rewind.Moves = slices.Clone(h.Rewind.Moves)
	return &out
}

func errNoHunt(id fsm.HuntID) *fsm.Error {
	return fsm.Errorf(fsm.NotFound, "there is no hunt %.80q", id)
}

func errHuntState(state string) *fsm.Error {
	return fsm.Errorf(fsm.Invalid, "the hunt state must be draft, open, paused or closed, not %.80q", state)
}
