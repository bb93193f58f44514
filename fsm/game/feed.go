package game

import (
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
)

// The feed lists the submissions of all teams, newest first. Each team's submissions are in the
// order of time already, so a query merges the journals, and Apply maintains no index. The cost
// is one step per team and query.

// maxFeedRecords bounds the submissions that one query examines.
const maxFeedRecords = 2048

func (r Reader) ListFeed(q view.ListFeed) (page view.FeedPage, err error) {
	h := r.hunt
	var heads index.FeedHeads
	if q.Filter.Team != "" {
		_, t, err := r.lookup(q.Filter.Team, 0)
		if err != nil {
			return page, err
		}
		heads.Add(t, &q.Filter)
	} else if h != nil {
		r.countAllTeams(false)
		h.Teams.Scan(func(_ fsm.TeamID, t *state.Team) bool { heads.Add(t, &q.Filter); return true })
	}
	for i := len(heads)/2 - 1; i >= 0; i-- {
		heads.Sink(i)
	}
	var d guessDecoder
	var last view.FeedPosition
	text := strings.ToLower(q.Answer)
	for examined, size := 0, 0; ; examined++ {
		head, ok := heads.Next(&q.Filter)
		if !ok {
			return page, nil
		}
		if examined > 0 && (len(page.Rows) >= q.Limit || size > maxPageText || examined == maxFeedRecords) {
			page.Next = &last
			return page, nil
		}
		last = head.FeedPosition
		e, _ := d.decode(head.T, head.Seq)
		r.count(recordSteps + len(e.answer)/16)
		if (q.Filter.Clue == "" || q.Filter.Clue == h.ClueID(e.clue)) &&
			(q.Filter.Verdict == nil || *q.Filter.Verdict == e.verdict) &&
			(text == "" || strings.Contains(strings.ToLower(e.answer), text)) {
			stored := head.T.Journal.At(int(head.Seq - 1))
			s := h.submission(string(stored.Key), mustDecode(stored))
			page.Rows = append(page.Rows, view.FeedRow{Position: last, TeamName: head.T.Name, Submission: s})
			size += len(s.Answer) + len(s.Player) + len(s.Reply)
		}
	}
}

// maxPageText bounds the bytes of players' text in a page of submissions. JSON
// escaping can expand it sixfold, and a slow client keeps the response in memory.
const maxPageText = 64 << 10

func (r Reader) ListSubmissions(q view.ListSubmissions) ([]view.Submission, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}
	r.count(t.Journal.Len() / marksPerStep)
	var out []view.Submission
	number := uint32(t.Submissions())
	size := 0
	for i := t.Journal.Len() - 1; i >= 0 && len(out) < q.Limit && size <= maxPageText; i-- {
		if t.Mark(i)&state.MarkSubmission == 0 {
			continue
		}
		if q.Below == 0 || number < q.Below {
			stored := t.Journal.At(i)
			s := h.submission(string(stored.Key), mustDecode(stored))
			out = append(out, s)
			size += len(s.Answer) + len(s.Player) + len(s.Reply)
		}
		number--
	}
	return out, nil
}
