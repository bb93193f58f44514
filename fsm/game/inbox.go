package game

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// item is the folded state of a question or a photo. Its texts stay in the journal.
type item struct {
	seq       uint32 // journal position, from 1, of the question or submission; it identifies the item
	clue      uint32 // or noClue
	at        fsm.Time
	kind      view.ItemKind
	counted   bool           // a photo that counts before it is reviewed
	decisions uint8          // including reversals
	outcome   view.ItemState // of the decision in effect; ItemOpen if there is none
	decision  uint32         // journal position of that decision
	decidedAt fsm.Time

	indexed view.ItemKey // the item's entry in the hunt's inbox; zero if it has none
}

func (t *team) itemID(seq uint32) string { return view.ItemRef{Seq: seq, Epoch: t.epoch}.ID(t.id) }

// findItem returns NotFound unless the team has the item.
func (t *team) findItem(r view.ItemRef) (*item, *fsm.Error) {
	if it := t.item(r.Seq); it != nil && r.Epoch == t.epoch {
		return it, nil
	}
	return nil, fsm.Errorf(fsm.NotFound, "there is no inbox item %s", r.ID(t.id))
}

// item returns the team's item at a journal position, or nil.
func (t *team) item(seq uint32) *item {
	i, ok := slices.BinarySearchFunc(t.items, seq, func(it item, seq uint32) int { return cmp.Compare(it.seq, seq) })
	if !ok {
		return nil
	}
	return &t.items[i]
}

// record returns the record at a journal position, from 1.
func (t *team) record(seq uint32) *record { return mustDecode(t.journal.At(int(seq - 1))) }

// needsReview reports whether the submission is a photo for the inbox.
func (e *submitted) needsReview() bool {
	return e.isPhoto() &&
		(e.verdict == view.VerdictPending || e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial)
}

func (t *team) itemState(it *item) view.ItemState {
	countSteps(1)
	if it.outcome != view.ItemOpen {
		return it.outcome
	}
	open := t.status != view.Disqualified
	if it.kind == view.KindPhoto {
		p := t.progress(it.clue)
		open = open && (it.counted && p.hasAccepted(it.seq) || !it.counted && p.pending == it.seq && !p.solved)
	}
	if open {
		return view.ItemOpen
	}
	return view.ItemObsolete
}

// inboxTag returns TagInbox if rec, which has the given tags, may change one of t's items.
func (t *team) inboxTag(rec *record, tags partition.Tags) partition.Tags {
	photo := find[*submitted](rec)
	undecided := func(it item) bool { return it.outcome == view.ItemOpen }
	if photo != nil && photo.needsReview() || find[*asked](rec) != nil || find[*decided](rec) != nil ||
		tags&TagProgress != 0 && slices.ContainsFunc(t.items, undecided) {
		return TagInbox
	}
	return 0
}

func itemKeyLess(k, other view.ItemKey) bool {
	if k.Closed != other.Closed {
		return other.Closed
	}
	return cmp.Or(cmp.Compare(k.Kind, other.Kind), k.Compare(other)) < 0
}

// inbox indexes the items of all teams of a partition, so that a page costs the same with any
// number of teams. It is derived from the teams.
type inbox struct {
	keys *btree.BTreeG[view.ItemKey]
	open [view.ItemKinds]int
}

func newInbox() inbox {
	return inbox{keys: btree.NewBTreeGOptions(itemKeyLess, btree.Options{NoLocks: true})}
}

// update moves the entries of t's items to where their states put them.
func (x *inbox) update(t *team) {
	for i := range t.items {
		it := &t.items[i]
		key := view.ItemKey{Kind: it.kind, Time: it.at, Team: t.id, Seq: it.seq}
		if t.itemState(it) != view.ItemOpen {
			key.Closed = true
			key.Time = -max(it.at, it.decidedAt)
		}
		if key == it.indexed {
			continue
		}
		x.delete(it.indexed)
		x.keys.Set(key)
		it.indexed = key
		if !key.Closed {
			x.open[key.Kind]++
		}
	}
}

// remove deletes the entries of t's items.
func (x *inbox) remove(t *team) {
	for i := range t.items {
		x.delete(t.items[i].indexed)
	}
}

func (x *inbox) delete(key view.ItemKey) {
	if _, found := x.keys.Delete(key); found && !key.Closed {
		x.open[key.Kind]--
	}
}

// verifyInbox compares the index with one that is built from the teams, and the claims with
// those of a restored hunt.
func (h *hunt) verifyInbox(restored *hunt) error {
	rebuilt := newInbox()
	for _, t := range h.teams.Values() {
		copied := *t
		copied.items = slices.Clone(t.items)
		for i := range copied.items {
			copied.items[i].indexed = view.ItemKey{}
		}
		rebuilt.update(&copied)
	}
	got := h.inbox.keys.Items()
	want := rebuilt.keys.Items()
	if !slices.Equal(got, want) || h.inbox.open != rebuilt.open {
		return fmt.Errorf("the inbox is %v with %v open, rebuilt %v with %v", got, h.inbox.open, want, rebuilt.open)
	}
	if !slices.Equal(h.claims, restored.claims) {
		return fmt.Errorf("the claims are %v, restored %v", h.claims, restored.claims)
	}
	return nil
}
