package catalog

import (
	"bytes"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// Limits of notices. Exceeding one is TooLarge.
const (
	MaxNotices     = 1000      // per hunt
	MaxNotice      = 16 << 10  // bytes of one notice's key and body
	MaxNoticeBytes = 256 << 20 // of all hunts
)

// Notice is a message to a hunt's players. Its body is opaque.
type Notice struct {
	At   fsm.Time `cbor:"1,keyasint,omitempty"`
	Key  string   `cbor:"2,keyasint,omitempty"` // idempotency key
	Body []byte   `cbor:"3,keyasint,omitempty"`
}

func (n *Notice) size() int { return len(n.Key) + len(n.Body) }

// noticeList holds the notices of one hunt, oldest first.
type noticeList struct {
	Hunt    fsm.Incarnation `cbor:"1,keyasint,omitempty"`
	Notices []Notice        `cbor:"2,keyasint,omitempty"`
	size    int             `cbor:"-"` // derived: the sum of the notices' sizes
}

// Notices returns a hunt's notices, oldest first. The slice must not be modified.
func (cat *Catalog) Notices(hunt fsm.Incarnation) []Notice {
	if l := sorted.Get(cat.notices, hunt); l != nil {
		return l.Notices
	}
	return nil
}

// dropNotices removes the notices of a hunt.
func (t *Tx) dropNotices(hunt fsm.Incarnation) {
	if l := sorted.Get(t.notices, hunt); l != nil {
		t.noticeBytes -= l.size
		t.notices = sorted.Without(t.notices, hunt)
	}
}

// AddNotice appends a notice to a hunt, without changing the hunt's version. The notices are
// removed with the hunt. If the hunt has a notice with the key, the command is a no-op, or
// KeyReused if the body differs.
type AddNotice struct {
	Hunt   fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	Notice Notice      `cbor:"2,keyasint,omitempty"`
}

// Kind allows a retry, because the key identifies the notice.
func (*AddNotice) Kind() command.Kind { return command.Kind{Number: 25, RetrySafe: true} }

func (c *AddNotice) apply(t *Tx) Result {
	n := c.Notice
	h := sorted.Get(t.hunts, c.Hunt.ID)
	switch {
	case n.At <= 0:
		return rejected(valid.ErrNoTime)
	case n.Key == "":
		return reject(fsm.Invalid, "a notice needs an idempotency key")
	case n.size() > MaxNotice:
		return reject(fsm.TooLarge, "the notice has %d bytes; the limit is %d", n.size(), MaxNotice)
	case h == nil || h.Incarnation != c.Hunt.Incarnation:
		return rejected(errNoHunt(c.Hunt.ID))
	}

	list := noticeList{Hunt: c.Hunt.Incarnation}
	if old := sorted.Get(t.notices, list.Hunt); old != nil {
		list = *old
	}
	switch i := slices.IndexFunc(list.Notices, func(old Notice) bool { return old.Key == n.Key }); {
	case i >= 0 && bytes.Equal(list.Notices[i].Body, n.Body):
		return Result{} // a retry
	case i >= 0:
		return reject(fsm.KeyReused, "the Idempotency-Key was used for a different notice; choose a new one")
	case len(list.Notices) >= MaxNotices:
		return reject(fsm.TooLarge, "the hunt has reached the limit of %d notices", MaxNotices)
	case int64(list.size+n.size()) > h.NoticeBudget() && !h.Restoring:
		return reject(fsm.BudgetExceeded,
			"the notices have used their part of the hunt's storage budget; an admin can raise it")
	case h.Owner == "" && t.sharedUse().NoticeBytes+n.size() > t.capacity(MaxNoticeBytes, h.Creator == ""):
		return reject(fsm.TooLarge, "the notices of all hunts have reached the limit of %d MiB: delete a hunt first",
			MaxNoticeBytes>>20)
	}

	// The time comes from the proposer's clock, and clocks differ. The list must still be in the order of time.
	if len(list.Notices) > 0 {
		n.At = max(n.At, list.Notices[len(list.Notices)-1].At)
	}

	// Clip makes append copy, because older States share the array.
	list.Notices = append(slices.Clip(list.Notices), n)
	list.size += n.size()
	t.noticeBytes += n.size()
	t.addUse(h.Owner, 1, OwnerUse{NoticeBytes: n.size()})
	t.notices = sorted.With(t.notices, list.Hunt, &list)
	if err := t.checkDocumentQuota(h.Owner, 0); err != nil && !h.Restoring {
		return rejected(err)
	}
	return Result{Created: true, Changed: true}
}

func (cat *Catalog) checkNotices() error {
	size := 0
	for hunt, l := range sorted.All(cat.notices) {
		if sorted.Get(cat.byIncarnation, hunt) == nil || len(l.Notices) == 0 || len(l.Notices) > MaxNotices {
			return violation(6, "incarnation %d has %d notices", hunt, len(l.Notices))
		}
		size += l.size
	}
	if size != cat.noticeBytes {
		return violation(6, "%d bytes of notices are held, %d counted", size, cat.noticeBytes)
	}
	return nil
}
