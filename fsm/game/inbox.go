package game

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/tidwall/btree"

	"cairn/fsm"
	"cairn/fsm/partition"
)

// ItemKind is the type of an inbox item.
type ItemKind uint8

const (
	KindQuestion ItemKind = iota
	KindPhoto
	itemKinds
)

// String returns the kind's name in the API.
func (k ItemKind) String() string { return [...]string{"question", "photo"}[k] }

// ItemState is the state of an inbox item. Values are stored: append only.
type ItemState uint8

const (
	ItemOpen      ItemState = iota
	ItemAnswered            // a question
	ItemDismissed           // a question that was closed without an answer
	ItemAccepted            // a photo
	ItemRejected            // a photo
	// ItemObsolete needs no decision: the photo was replaced or revoked, its clue was solved
	// in another way, or the team is disqualified. It is derived, and can become open again.
	ItemObsolete
)

// String returns the state's name in the API.
func (s ItemState) String() string {
	return [...]string{"open", "answered", "dismissed", "accepted", "rejected", "obsolete"}[s]
}

// item is the folded state of a question or a photo. Its texts stay in the journal.
type item struct {
	seq       uint32 // journal position, from 1, of the question or submission; it identifies the item
	clue      uint32 // or noClue
	at        fsm.Time
	kind      ItemKind
	counted   bool      // a photo that counts before it is reviewed
	decisions uint8     // including reversals
	outcome   ItemState // of the decision in effect; ItemOpen if there is none
	decision  uint32    // journal position of that decision
	decidedAt fsm.Time

	indexed ItemKey // the item's entry in the hunt's inbox; zero if it has none
}

// ItemRef names one of a team's items. A reset or deletion of the team reuses the positions in its
// journal, so the epoch keeps a late decision from being applied to another item.
type ItemRef struct {
	Seq   uint32 // journal position, from 1, of the question or submission
	Epoch uint32 // see Tail
}

func (r *ItemRef) code(c *codec) {
	unsigned(c, &r.Seq)
	unsigned(c, &r.Epoch)
}

// ID returns the item's id in the API: TEAM.SEQ, followed by -EPOCH unless that is 0. It names the
// team, so that it leads to its partition.
func (r ItemRef) ID(team fsm.TeamID) string {
	if r.Epoch == 0 {
		return fmt.Sprintf("%s.%d", team, r.Seq)
	}
	return fmt.Sprintf("%s.%d-%d", team, r.Seq, r.Epoch)
}

func (t *team) itemID(seq uint32) string { return ItemRef{seq, t.epoch}.ID(t.id) }

// findItem returns NotFound unless the team has the item.
func (t *team) findItem(r ItemRef) (*item, *fsm.Error) {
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
	return e.isPhoto() && (e.verdict == VerdictPending || e.verdict == VerdictCorrect || e.verdict == VerdictPartial)
}

func (t *team) itemState(it *item) ItemState {
	countSteps(1)
	if it.outcome != ItemOpen {
		return it.outcome
	}
	open := t.status != Disqualified
	if it.kind == KindPhoto {
		p := t.progress(it.clue)
		open = open && (it.counted && p.hasAccepted(it.seq) || !it.counted && p.pending == it.seq && !p.solved)
	}
	if open {
		return ItemOpen
	}
	return ItemObsolete
}

// inboxTag returns TagInbox if rec, which has the given tags, may change one of t's items.
func (t *team) inboxTag(rec *record, tags partition.Tags) partition.Tags {
	photo := find[*submitted](rec)
	undecided := func(it item) bool { return it.outcome == ItemOpen }
	if photo != nil && photo.needsReview() || find[*asked](rec) != nil || find[*decided](rec) != nil ||
		tags&TagProgress != 0 && slices.ContainsFunc(t.items, undecided) {
		return TagInbox
	}
	return 0
}

// ItemKey is an item's position in a list of the inbox. It is comparable across partitions.
type ItemKey struct {
	Closed bool
	Kind   ItemKind
	Time   fsm.Time // when an open item was sent; when a closed one was decided, negated
	Team   fsm.TeamID
	Seq    uint32
}

func (k *ItemKey) code(c *codec) {
	boolean(c, &k.Closed)
	unsigned(c, &k.Kind)
	c.require(k.Kind < itemKinds, "unknown item kind")
	signed(c, &k.Time)
	text(c, &k.Team)
	unsigned(c, &k.Seq)
}

// Compare orders the items of one list, of whatever kind.
func (k ItemKey) Compare(other ItemKey) int {
	return cmp.Or(cmp.Compare(k.Time, other.Time), cmp.Compare(k.Team, other.Team), cmp.Compare(k.Seq, other.Seq))
}

func (k ItemKey) less(other ItemKey) bool {
	if k.Closed != other.Closed {
		return other.Closed
	}
	return cmp.Or(cmp.Compare(k.Kind, other.Kind), k.Compare(other)) < 0
}

// inbox indexes the items of all teams of a partition, so that a page costs the same with any
// number of teams. It is derived from the teams.
type inbox struct {
	keys *btree.BTreeG[ItemKey]
	open [itemKinds]int
}

func newInbox() inbox {
	return inbox{keys: btree.NewBTreeGOptions(ItemKey.less, btree.Options{NoLocks: true})}
}

// update moves the entries of t's items to where their states put them.
func (x *inbox) update(t *team) {
	for i := range t.items {
		it := &t.items[i]
		key := ItemKey{Kind: it.kind, Time: it.at, Team: t.id, Seq: it.seq}
		if t.itemState(it) != ItemOpen {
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

func (x *inbox) delete(key ItemKey) {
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
			copied.items[i].indexed = ItemKey{}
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
