package compiled

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/internal/cache"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// Hunt is one version of a hunt: its catalog entry and its compiled document.
// It is shared between requests and must not be modified.
type Hunt struct {
	catalog.Hunt
	JSON     []byte // the stored document, including its answers
	Document *document.Document

	Summary *Summary
	Media   func() map[string]MediaUse // by id; computed on first use
	Matcher *match.Matcher
	Rules   []byte // encoded rules.Rules
	memory  int    // see compiledMemory

	variants *variants[*Hunt]          // shared by all of them; nil unless the hunt has several languages
	replies  map[document.Reply]string // nil in the default language
}

// Ref identifies the hunt's incarnation.
func (h *Hunt) Ref() fsm.HuntRef { return fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation} }

// Memory returns the size of h in bytes.
func (h *Hunt) Memory() int { return h.memory }

// RanksFinalAt returns when teams without a finish lose their ranks by the passage of time, or fsm.Never.
func (h *Hunt) RanksFinalAt() fsm.Time {
	if d := h.Document; d.FinishRequired() && d.EndsAt != 0 {
		return h.Pauses.Add(d.EndsAt, d.Grace())
	}
	return fsm.Never
}

// Match compares a submission with the answers of h, and writes the outcome into it. It also sets its Version,
// which tells the partition's leader that the answer need not be matched again. It returns s.Reply as a message.
func (c *Cache) Match(h *Hunt, s *game.Submit) message.Message {
	reply := h.Matcher.Match(s)
	h.dropUnusedAddress(s)

	// A position that the clue does not use must stay out of the log. But the leader's version of the hunt may use it,
	// so this node cannot drop it. Without a Version, the submission goes through MatchOnLeader.
	if !h.Matcher.IgnoresPosition(s) {
		s.Version = h.Version
	}
	return reply
}

// MatchOnLeader is Match on the partition's leader. It always sets the Version, and drops a position that the clue does
// not use. It takes a turn of the hunt's tenant, and is Unavailable if ctx ends first.
func (c *Cache) MatchOnLeader(ctx context.Context, h *Hunt, s *game.Submit) error {
	team := admission.Party{
		Holder: admission.Holder{Tenant: h.Tenant(), Hunt: h.ID, Principal: string(s.Team)},
		Kind:   admission.Team,
	}
	noTurn := c.engine.Turns().Do(ctx, team, nil, func(context.Context) error {
		h.Matcher.Match(s)
		return nil
	})
	if noTurn != nil {
		return errNotMatched
	}

	s.Version = h.Version
	if h.Matcher.IgnoresPosition(s) {
		s.Position = view.Position{}
	}
	h.dropUnusedAddress(s)
	return nil
}

// errNotMatched is Unavailable, so that the node which has forwarded the guess sends it again.
var errNotMatched = &fsm.Error{
	Kind:  fsm.Unavailable,
	After: time.Second,
	Msg:   "this organizer's answers take too long to check; the request was not applied",
}

// dropUnusedAddress keeps the hash of the sender's address out of the log, unless a prize limits addresses.
func (h *Hunt) dropUnusedAddress(s *game.Submit) {
	if s.Address != 0 && !h.Document.LimitsAddresses() {
		s.Address = 0
	}
}

// Public is IsPublic for a compiled hunt.
func (h *Hunt) Public() bool { return IsPublic(&h.Hunt, h.Summary) }

// IsPublic reports whether anyone may read a hunt. A draft is never public, because its organizer
// enters the teams before checking the settings.
func IsPublic(entry *catalog.Hunt, sum *Summary) bool { return sum.Public && mayBePublic(entry) }

func mayBePublic(entry *catalog.Hunt) bool {
	return !IsDraft(entry) && !entry.Restoring && !entry.InTrash()
}

// IsDraft reports whether a hunt is a draft.
func IsDraft(entry *catalog.Hunt) bool {
	state, _ := document.ParseState(entry.State)
	return state == rules.Draft
}

// Started reports whether play has begun. A hunt that was paused or closed before
// its start time begins when it is opened, unless the team in question has played.
func Started(h *catalog.Hunt, startsAt, now fsm.Time, played bool) bool {
	state, _ := document.ParseState(h.State)
	return state != rules.Draft && startsAt <= now &&
		(state == rules.Open || played || h.Transitioned > max(startsAt, h.Created))
}

// compile derives what requests and partitions need of a stored document. If doc is nil, it parses raw.
func compile(entry catalog.Hunt, raw []byte, doc *document.Document) (_ *Hunt, err error) {
	if doc == nil {
		if doc, err = document.ParseStored(raw); err != nil {
			return nil, err
		}
	}
	doc.Series = entry.Run.Series

	state, ok := document.ParseState(entry.State)
	if !ok {
		return nil, fmt.Errorf("unknown state %q", entry.State)
	}
	rules := doc.Compile(state)

	h := &Hunt{
		Hunt:     entry,
		JSON:     raw,
		Document: doc,
		Summary:  summarizeAll(doc),
		Media:    sync.OnceValue(func() map[string]MediaUse { return indexMedia(doc) }),
		Matcher:  document.NewMatcher(doc),
		Rules:    CompleteRules(*rules, &entry, len(raw)).Encode(),
	}
	h.memory = compiledMemory(h)
	h.variants = newVariants(doc.Languages, h, h.translate)
	return h, nil
}

// CompleteRules returns the rules of a document with what the controller has recorded about the hunt since.
func CompleteRules(r rules.Hunt, entry *catalog.Hunt, documentSize int) *rules.Hunt {
	r.State, _ = document.ParseState(entry.State)
	r.Pauses = entry.Pauses
	r.Opened = entry.Opened
	r.Rewind = entry.Rewind
	r.Recovered = entry.Recovered
	r.Closed = entry.Closed
	if r.Retain != 0 && !entry.GraceEnded {
		r.Returned = entry.Returned
	}
	r.Budget = PartitionsBudget(entry, ReservedBytes(documentSize, &r))
	if entry.Restoring { // all data must fit, and background work must not write to the journals
		r.Budget = 0
		r.Retain = 0
		r.Prizes = nil
	}
	return &r
}

// compiledMemory returns the bytes that h holds, and an allowance for the indexes and translations that it derives on
// first use. h must not be shared yet.
func compiledMemory(h *Hunt) int {
	const perHunt, perIndexEntry = 2048, 256
	doc := h.Document
	entries := len(doc.Clues) + len(doc.Stations)
	for i := range doc.Clues {
		entries += len(doc.Clues[i].Files)
	}

	derived := perIndexEntry*entries + variantsMemory(doc) + doc.DerivedMemory()
	return perHunt + cache.HeapSize(h.JSON, doc, h.Matcher, h.Rules) + h.Summary.memory + derived
}
