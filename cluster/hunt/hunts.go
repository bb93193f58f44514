package hunt

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/singleflight"

	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Hunt is one version of a hunt: its catalog entry and its compiled document.
// It is shared between requests and must not be modified.
type Hunt struct {
	controller.Hunt
	JSON     []byte // the stored document, including its answers
	Document *document.Document

	summary *summary
	media   func() map[string]mediaUse // by id; computed on first use
	matcher *document.Matcher
	rules   []byte // encoded game.Rules
	memory  int    // see compiledMemory
}

// Ref identifies the hunt's incarnation.
func (h *Hunt) Ref() fsm.HuntRef { return fsm.HuntRef{ID: h.ID, Incarnation: h.Incarnation} }

// match compares a submission with this version's answers. It leaves that to the partition's leader if
// h is nil, or if the position would be dropped, because the leader's version may use it.
func (h *Hunt) match(s *game.Submit) {
	if h == nil {
		return
	}
	h.matcher.Match(s)
	if !h.ignoresPosition(s) {
		s.Version = h.Version
	}
}

// matchOnLeader always matches, and keeps a position that the clue does not use out of the log.
func (h *Hunt) matchOnLeader(s *game.Submit) {
	h.matcher.Match(s)
	s.Version = h.Version
	if h.ignoresPosition(s) {
		s.Position = view.Position{}
	}
}

// ignoresPosition reports whether a matched submission has a position that its clue does not use.
func (h *Hunt) ignoresPosition(s *game.Submit) bool {
	if !s.Position.Valid {
		return false
	}
	clue := h.Document.Clue(cmp.Or(s.Clue, s.Target))
	return clue == nil || !clue.UsesPosition()
}

func (h *Hunt) installCommand() *partition.Command {
	return partition.InstallHunt(h.ID, h.Incarnation, h.Version, h.rules)
}

// Limits of the hunt cache. An evicted hunt is compiled again on its next use.
const (
	maxCachedHunts     = 256
	maxCachedHuntBytes = 128 << 20
)

// huntCache holds the newest compiled version of recently used hunts. Every
// submission needs one, and compiling takes milliseconds.
type huntCache struct {
	cipher    *atrest.Cipher
	lru       *sizedLRU[fsm.Incarnation, *Hunt]
	compiling singleflight.Group // after an edit, all players need the new version at once

	// Listing the catalog needs only summaries. They are cached separately, so that
	// a list does not evict the hunts that are being played.
	summaries *sizedLRU[[32]byte, *summary] // by document hash
	parsing   chan struct{}                 // semaphore: documents are large, so lists parse one at a time
}

func newHuntCache(cipher *atrest.Cipher) *huntCache {
	size := func(h *Hunt) int { return h.memory }
	return &huntCache{
		cipher:    cipher,
		lru:       newSizedLRU[fsm.Incarnation](maxCachedHunts, maxCachedHuntBytes, size),
		summaries: newSizedLRU[[32]byte](maxSummaries, maxSummaryBytes, (*summary).size),
		parsing:   make(chan struct{}, 1),
	}
}

// get returns the compiled hunt for an entry of st.
func (c *huntCache) get(st *controller.State, entry controller.Hunt) (*Hunt, error) {
	return c.compile(entry, func() ([]byte, error) { return c.document(st, entry) })
}

// compile returns the compiled hunt for an entry, and calls document only on a cache miss.
func (c *huntCache) compile(entry controller.Hunt, document func() ([]byte, error)) (*Hunt, error) {
	if h := c.cached(entry); h != nil {
		return h, nil
	}
	v, err, _ := c.compiling.Do(fmt.Sprint(entry.Incarnation, " ", entry.Version), func() (any, error) {
		if h := c.cached(entry); h != nil {
			return h, nil
		}
		raw, err := document()
		if err != nil {
			return nil, err
		}
		h, err := compile(entry, raw)
		if err == nil {
			c.put(h)
		}
		return h, err
	})
	if err != nil {
		// Not %w: a stored document that fails to parse is this node's fault, not the client's.
		return nil, fmt.Errorf("this node cannot read version %d of hunt %s: %v", entry.Version, entry.ID, err)
	}
	return v.(*Hunt), nil
}

func (c *huntCache) cached(entry controller.Hunt) *Hunt {
	if h, ok := c.lru.get(entry.Incarnation); ok && h.Version == entry.Version {
		return h
	}
	return nil
}

func (c *huntCache) put(h *Hunt) {
	c.lru.put(h.Incarnation, h, func(old *Hunt) bool { return old.Version > h.Version })
}

// dropDeleted evicts the hunts that st does not have.
func (c *huntCache) dropDeleted(st *controller.State) {
	c.lru.removeFunc(func(inc fsm.Incarnation) bool {
		_, exists := st.HuntByIncarnation(inc)
		return !exists
	})
}

// summary returns a hunt's summary without compiling it.
func (c *huntCache) summary(ctx context.Context, st *controller.State, entry controller.Hunt) (*summary, error) {
	if s, ok := c.summaries.get(entry.Hash); ok {
		return s, nil
	}
	select {
	case c.parsing <- struct{}{}:
		defer func() { <-c.parsing }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if s, ok := c.summaries.get(entry.Hash); ok {
		return s, nil
	}
	raw, err := c.document(st, entry)
	if err != nil {
		return nil, err
	}
	doc, err := document.ParseStored(raw)
	if err != nil {
		return nil, err
	}
	s := summarize(doc)
	c.summaries.put(entry.Hash, s, func(*summary) bool { return true })
	return s, nil
}

// document returns a hunt's JSON without compiling it.
func (c *huntCache) document(st *controller.State, entry controller.Hunt) ([]byte, error) {
	if h, ok := c.lru.get(entry.Incarnation); ok && h.Hash == entry.Hash {
		return h.JSON, nil
	}
	stored, ok := st.Document(entry.Hash)
	if !ok {
		return nil, errors.New("the document is not in the catalog")
	}
	return OpenDocument(c.cipher, stored)
}

func compile(entry controller.Hunt, raw []byte) (*Hunt, error) {
	doc, err := document.ParseStored(raw)
	if err != nil {
		return nil, err
	}
	state, ok := document.ParseState(entry.State)
	if !ok {
		return nil, fmt.Errorf("unknown state %q", entry.State)
	}
	rules, err := doc.Rules(state)
	if err != nil {
		return nil, err
	}
	rules.Pauses = entry.Pauses
	rules.Rewind = entry.Rewind
	rules.Budget = partitionsBudget(&entry, raw)
	media := sync.OnceValue(func() map[string]mediaUse { return indexMedia(doc) })
	return &Hunt{
		Hunt: entry, JSON: raw, Document: doc, summary: summarize(doc), media: media,
		matcher: document.NewMatcher(doc), rules: rules.Encode(), memory: compiledMemory(doc, raw),
	}, nil
}

// compiledMemory estimates the bytes of a compiled hunt. Short answers and patterns take far more than their text.
func compiledMemory(doc *document.Document, raw []byte) int {
	const perValue, perClue, perAnswer, perInstruction = 64, 1024, 320, 200
	values := min(bytes.Count(raw, []byte(",")), document.MaxValues)
	n := 3*len(raw) + perValue*values + perClue*len(doc.Clues)
	for i := range doc.Clues {
		for _, a := range slices.Concat(doc.Clues[i].Answers, doc.Clues[i].Nudges) {
			n += perAnswer + perInstruction*a.RegexSize()
		}
	}
	return n
}
