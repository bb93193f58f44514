package game

import (
	"sort"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/view"
)

// The feed lists the submissions of all teams, newest first. Each team's submissions are in the
// order of time already, so a query merges the journals, and Apply maintains no index. The cost
// is one step per team and query.

// maxFeedRecords bounds the submissions that one query examines.
const maxFeedRecords = 2048

func (r Reader) ListFeed(q view.ListFeed) (page view.FeedPage, err error) {
	h := r.hunt
	var heads feedHeads
	if q.Filter.Team != "" {
		_, t, err := r.lookup(q.Filter.Team, 0)
		if err != nil {
			return page, err
		}
		heads.add(t, &q.Filter)
	} else if h != nil {
		h.teams.Scan(func(_ fsm.TeamID, t *team) bool { heads.add(t, &q.Filter); return true })
	}
	for i := len(heads)/2 - 1; i >= 0; i-- {
		heads.sink(i)
	}
	var d guessDecoder
	var last view.FeedPosition
	text := strings.ToLower(q.Answer)
	for examined, size := 0, 0; ; examined++ {
		head, ok := heads.next(&q.Filter)
		if !ok {
			return page, nil
		}
		if examined > 0 && (len(page.Rows) >= q.Limit || size > maxPageText || examined == maxFeedRecords) {
			page.Next = &last
			return page, nil
		}
		last = head.FeedPosition
		e, _ := d.decode(head.t, head.Seq)
		if (q.Filter.Clue == "" || q.Filter.Clue == h.clueID(e.clue)) &&
			(q.Filter.Verdict == nil || *q.Filter.Verdict == e.verdict) &&
			(text == "" || strings.Contains(strings.ToLower(e.answer), text)) {
			stored := head.t.journal.At(int(head.Seq - 1))
			s := h.submission(string(stored.Key), mustDecode(stored))
			page.Rows = append(page.Rows, view.FeedRow{Position: last, TeamName: head.t.name, Submission: s})
			size = size + len(s.Answer) + len(s.Player) + len(s.Reply)
		}
	}
}

// feedHead is the newest submission of a team that a query has yet to examine. While Seq is
// WholeTeam, At is only an upper bound: reading a journal is deferred until the team's turn.
type feedHead struct {
	view.FeedPosition
	t *team
}

// feedHeads is a binary heap with the newest head first.
type feedHeads []feedHead

// add appends a team, unless it cannot have a selected submission.
func (hs *feedHeads) add(t *team, f *view.FeedFilter) {
	if t.submissions() > 0 && t.lastEvent >= f.Since && (f.Verdict == nil || t.verdicts[*f.Verdict] > 0) {
		*hs = append(*hs, feedHead{view.FeedPosition{At: t.lastEvent, Team: t.id, Seq: view.WholeTeam}, t})
	}
}

// next removes and returns the newest submission.
func (hs *feedHeads) next(f *view.FeedFilter) (feedHead, bool) {
	for len(*hs) > 0 {
		head := (*hs)[0]
		t := head.t
		below := head.Seq - 1
		if head.Seq == view.WholeTeam {
			below = t.recordsBefore(f.Before)
		}
		if seq := t.lastSubmission(below); seq != 0 && t.recordTime(seq) >= f.Since {
			(*hs)[0].At = t.recordTime(seq)
			(*hs)[0].Seq = seq
		} else {
			(*hs)[0] = (*hs)[len(*hs)-1]
			*hs = (*hs)[:len(*hs)-1]
		}
		hs.sink(0)
		if head.Seq != view.WholeTeam {
			return head, true
		}
	}
	return feedHead{}, false
}

func (hs feedHeads) sink(i int) {
	for {
		newest := i
		for child := 2*i + 1; child <= 2*i+2 && child < len(hs); child++ {
			if hs[child].Compare(hs[newest].FeedPosition) > 0 {
				newest = child
			}
		}
		if newest == i {
			return
		}
		hs[i], hs[newest] = hs[newest], hs[i]
		i = newest
	}
}

// lastSubmission returns the greatest position up to seq that holds a submission, or 0.
func (t *team) lastSubmission(seq uint32) uint32 {
	for seq > 0 && !t.isSubmission(seq) {
		seq--
	}
	return seq
}

// recordsBefore returns the length of the longest prefix of the journal whose submissions are all
// older than p. Only submissions are compared, because other records may be out of order.
func (t *team) recordsBefore(p *view.FeedPosition) uint32 {
	if p == nil || t.lastEvent < p.At {
		return uint32(t.journal.Len())
	}
	return uint32(sort.Search(t.journal.Len(), func(i int) bool {
		seq := t.lastSubmission(uint32(i + 1))
		return seq != 0 && view.FeedPosition{At: t.recordTime(seq), Team: t.id, Seq: seq}.Compare(*p) >= 0
	}))
}
