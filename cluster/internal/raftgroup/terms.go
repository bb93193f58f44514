package raftgroup

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/hashicorp/raft"
)

// maxSpans is the number of terms that Terms describes. Older terms are forgotten.
const maxSpans = 32

// Span states that the entries from First to Last of a log have the given term. The term may have further entries on
// either side, for example if a replica has received them in a snapshot.
type Span struct {
	Term  uint64 `cbor:"1,keyasint,omitempty"`
	First uint64 `cbor:"2,keyasint,omitempty"`
	Last  uint64 `cbor:"3,keyasint,omitempty"`
	// Elected is the timestamp of the no-op entry that begins the term, in Unix nanoseconds, or 0 if it is unknown.
	// It distinguishes two leaders of one term, and is compared only for equality.
	Elected int64 `cbor:"4,keyasint,omitempty"`
}

// Terms summarizes a log by its newest terms, in ascending order. The summary outlasts the compaction of the entries. A
// value is never modified.
//
// Replicas compare their summaries to detect that their logs have diverged. Raft rules that out, unless a voter has
// forgotten what it acknowledged, as when its disk was replaced by an older copy.
type Terms []Span

// Conflicts reports whether no single log fits both summaries. For example, entries 1 to 10 in term 2 conflict with
// entries 8 to 12 in term 3. A gap in a summary is never a conflict.
func (t Terms) Conflicts(other Terms) bool {
	for _, a := range t {
		for _, b := range other {
			// Within one log, all entries of a term precede those of any later term.
			aEndsTooLate := a.Term < b.Term && a.Last >= b.First
			bEndsTooLate := b.Term < a.Term && b.Last >= a.First
			if aEndsTooLate || bEndsTooLate {
				return true
			}
		}
	}
	return t.electedTwice(other)
}

// electedTwice reports whether both summaries have the same term with different values of Span.Elected, which means
// that the term had two leaders.
func (t Terms) electedTwice(other Terms) bool {
	for _, a := range t {
		for _, b := range other {
			if a.Term == b.Term && a.Elected != 0 && b.Elected != 0 && a.Elected != b.Elected {
				return true
			}
		}
	}
	return false
}

// newest returns the last span, or the zero value.
func (t Terms) newest() Span {
	if len(t) == 0 {
		return Span{}
	}
	return t[len(t)-1]
}

// with returns the summary with a further span. It ignores a span that does not continue the log.
func (t Terms) with(s Span) Terms {
	switch newest := t.newest(); {
	case s.First <= newest.Last || s.Term < max(newest.Term, 1):
		return t
	case s.Term == newest.Term:
		newest.Last = s.Last
		return slices.Concat(t[:len(t)-1], Terms{newest})
	default:
		return slices.Concat(t[max(0, len(t)+1-maxSpans):], Terms{s})
	}
}

// extend returns the summary t, extended by the newest snapshot and by the log's entries up to the index to.
func (g *Group) extend(t Terms, to uint64) Terms {
	if s := g.LastSnapshot(); s != nil && s.Index > t.newest().Last {
		// A snapshot does not say when its term was elected, which alone distinguishes two leaders of one term. So read
		// the entries that it covers, if the log still has them. They are committed if the log has the snapshot's last.
		if first, err := g.log.FirstIndex(); err == nil && g.log.termOf(s.Index) == s.Term {
			t = g.withEntries(t, max(first, t.newest().Last+1), s.Index)
		}
		t = t.with(Span{Term: s.Term, First: s.Index, Last: s.Index})
	}
	return g.withEntries(t, t.newest().Last+1, to)
}

// withEntries returns the summary t, extended by the log's entries in a range of indexes. It stops early at an entry
// that has been deleted meanwhile.
func (g *Group) withEntries(t Terms, from, to uint64) Terms {
	for next := from; next <= to; {
		var first raft.Log
		if g.log.GetLog(next, &first) != nil {
			break
		}

		span := Span{Term: first.Term, First: next, Last: to}
		if g.log.termOf(to) != first.Term {
			hasOtherTerm := func(i int) bool { return g.log.termOf(next+1+uint64(i)) != first.Term }
			span.Last = next + uint64(sort.Search(int(to-next), hasOtherTerm))
		}
		if first.Type == raft.LogNoop && !first.AppendedAt.IsZero() {
			span.Elected = first.AppendedAt.UnixNano()
		}

		t = t.with(span)
		next = span.Last + 1
	}
	return t
}

// CommittedTerms summarizes the entries that this replica knows to be committed.
func (g *Group) CommittedTerms() Terms {
	g.termsMu.Lock()
	defer g.termsMu.Unlock()
	g.terms = g.extend(g.terms, g.Commit())
	return g.terms
}

// loadTerms recovers, during Open, the summary of the entries that the replica knew to be committed before it stopped.
// Raft itself forgets its commit index in a restart.
func (g *Group) loadTerms() {
	var saved Terms
	if g.conf.SavedTerms != nil {
		saved = g.conf.SavedTerms(g.conf.ID, g.conf.Replica)
	}

	// The summary is not saved atomically with the log, so in a copy of a running node's files it can be newer than the
	// log. A summary that does not fit the log is discarded.
	if saved.newest().Last > g.Last() || saved.Conflicts(g.extend(nil, g.Last())) {
		saved = nil
	}

	g.termsMu.Lock()
	defer g.termsMu.Unlock()
	g.terms = g.extend(saved, g.loggedCommit())
}

// newEntry returns the log entry of a command. Its extension is the leader's commit index as a uvarint, which thereby
// becomes durable on every replica without a write of its own.
func (g *Group) newEntry(command []byte) raft.Log {
	return raft.Log{Data: command, Extensions: binary.AppendUvarint(nil, g.Commit())}
}

// loggedCommit returns the commit index that newEntry stored in the last command of the log, or 0 if the log has no
// command.
func (g *Group) loggedCommit() uint64 {
	var l raft.Log
	for index := g.Last(); g.log.GetLog(index, &l) == nil; index-- {
		if l.Type == raft.LogCommand {
			commit, _ := binary.Uvarint(l.Extensions)
			return min(commit, index)
		}
	}
	return 0
}
