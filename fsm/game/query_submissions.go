package game

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/internal/index"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// The feed lists the submissions of all teams, newest first. Each team's submissions are already in the order of time,
// so a query merges the teams' journals, and Apply needs to maintain no index. The cost is that a query takes one
// step for each team, unless it continues a FeedCursor.

// minFeedHeads is how many heads of its index.Feed a query may examine, besides one for each team. A search thus
// spends no more on visiting the teams than on their submissions, however few of those it selects.
const minFeedHeads = 2048

// FeedCursor speeds up the reading of a feed page by page.
type FeedCursor = index.FeedCursor

func (r Reader) ListFeed(q view.ListFeed) (view.FeedPage, error) { return r.ContinueFeed(nil, q) }

// ContinueFeed is ListFeed with a cursor, which may be nil.
func (r Reader) ContinueFeed(c *FeedCursor, q view.ListFeed) (page view.FeedPage, _ error) {
	h := r.hunt
	var feed *index.Feed
	heads := minFeedHeads
	switch {
	case q.Filter.Team != "":
		_, t, err := r.lookup(q.Filter.Team, 0)
		if err != nil {
			return page, err
		}
		feed = index.NewFeed(1, &q.Filter, h.feedSelector(&q))
		feed.Add(t)
	case h == nil:
		return page, nil
	default:
		feed = h.Feed(c, &q.Filter, h.feedSelector(&q))
		heads += h.Teams.Len()
	}

	var last index.FeedHead
	for examined, size := 0, 0; ; examined++ {
		head, ok := feed.Next()
		if !ok {
			return page, nil
		}
		full := len(page.Rows) >= q.Limit || size > maxPageText || examined == heads
		if examined > 0 && full {
			page.Next = new(last.Position())
			return page, nil
		}

		if last = head; head.Selected {
			stored := head.T.Journal.At(int(head.Seq - 1))
			rec := mustDecode(stored)
			s := h.submission(string(stored.Key), rec)
			row := view.FeedRow{Position: head.Position(), TeamName: head.T.Name, Submission: s}
			row.Accepted, row.Revoked = h.verdictChange(head.T, find[*submitted](rec), head.Seq)
			page.Rows = append(page.Rows, row)
			size += len(s.Answer) + len(s.Player) + len(s.Reply)
		}
	}
}

// feedSelector returns a function that reports whether a submission has the clue, the verdict and the answer that q
// asks for. It returns nil if q asks for none of these.
func (h *hunt) feedSelector(q *view.ListFeed) func(t *state.Team, seq uint32) bool {
	if q.Filter.Clue == "" && q.Filter.Verdict == nil && q.Answer == "" {
		return nil
	}

	var d guessDecoder
	text := strings.ToLower(q.Answer)
	return func(t *state.Team, seq uint32) bool {
		e, _ := d.decode(t, seq)
		return (q.Filter.Clue == "" || q.Filter.Clue == h.ClueID(e.clue)) &&
			(q.Filter.Verdict == nil || *q.Filter.Verdict == e.verdict) &&
			(text == "" || strings.Contains(strings.ToLower(e.answer), text))
	}
}

// verdictChange compares the verdict of the guess at a journal position with what counts now; see view.FeedRow.
func (h *hunt) verdictChange(t *state.Team, e *submitted, seq uint32) (accepted, revoked bool) {
	switch e.verdict {
	case view.VerdictCorrect, view.VerdictPartial:
		p := h.EffectiveProgress(t, e.clue)
		lostSolve := e.verdict == view.VerdictCorrect && !p.Solved
		return false, lostSolve || !p.HasAccepted(seq) || h.Scoring.IsRevoked(e.clue)
	case view.VerdictPending: // the inbox has the judge's decision
		return false, false
	default:
	}

	if !e.implicit {
		return h.EffectiveProgress(t, e.clue).HasAccepted(seq), false
	}

	// A scan names no clue, so any clue that was corrected may have accepted it.
	countsFor := func(c state.Correction) bool { return h.EffectiveProgress(t, uint32(c.Clue)).HasAccepted(seq) }
	return slices.ContainsFunc(t.Corrections(), countsFor), false
}

// maxPageText bounds the bytes of players' text in a page of submissions. JSON
// escaping can expand it sixfold, and a slow client keeps the response in memory.
const maxPageText = 64 << 10

func (r Reader) ListSubmissions(q view.ListSubmissions) ([]view.Submission, error) {
	h, t, err := r.lookup(q.Team, 0)
	if err != nil {
		return nil, err
	}

	var out []view.Submission
	number := uint32(t.Submissions())
	size := 0
	for i := t.Journal.Len() - 1; i >= 0 && len(out) < q.Limit && size <= maxPageText; i-- {
		if t.Mark(i)&state.MarkSubmission == 0 {
			continue
		}
		if q.Below == 0 || number < q.Below {
			stored := t.Journal.At(i)
			rec := mustDecode(stored)
			s := h.submission(string(stored.Key), rec)
			if q.AsTeam && h.WithholdsVerdicts(t, r.now()) {
				s = s.WithoutVerdict()
			} else {
				s.Accepted, s.Revoked = h.verdictChange(t, find[*submitted](rec), uint32(i+1))
			}
			out = append(out, s)
			size += len(s.Answer) + len(s.Player) + len(s.Reply)
		}
		number--
	}
	return out, nil
}

func (r Reader) WasSubmitted(q view.WasSubmitted) (bool, error) {
	_, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return false, err
	}
	_, recorded := t.Journal.Find(kindSubmit, q.Key)
	return recorded || slices.Contains(t.Retired, newRequest(kindSubmit, q.Key, "")), nil
}

// NearQuota reports whether a command's team has used three quarters of its submissions or of its storage. If it has
// not, CheckRepeat would return nil, and need not be called.
func (r Reader) NearQuota(e *partition.Envelope) bool {
	// A leader calls this for every guess, and the partition's map of teams is faster than the hunt's ordered index.
	t, exists := r.m.Derived(r.scope.Hunt, e.Team).(*state.Team)
	return exists && t.NearQuota(e.Generation)
}

// CheckRepeat is called by a leader before it proposes a guess. A faulty client may resend a guess under new
// idempotency keys, and so fill its team's storage. Once the team is NearQuota, CheckRepeat therefore returns
// AttemptsExhausted for a guess that repeats a miss or answers a solved clue, which reserves the remaining room for new
// answers. It returns nil for a retry under a known key, and for a guess that Apply would reject anyway.
//
// The rejection is not recorded and starts no cooldown. It therefore depends only on what the team has sent and was
// told before, and never on c.Match, which would let the team try answers or locations for free.
func (r Reader) CheckRepeat(c *Submit) error {
	h, t, err := r.lookup(c.Team, c.Generation)
	if err != nil || !t.NearQuota(c.Generation) {
		return nil //nolint:nilerr // Apply reports it
	}

	now := r.logTime()
	n, exists := h.Number[c.Clue]
	_, retry := t.Journal.Find(kindOf(c).number, c.Key)
	if !exists || retry || c.Version != h.Version ||
		h.CheckAnswerTime(t, c.Clue, state.Timing{Received: c.time(now), GraceClaim: c.ClaimedAt}, now) != nil {
		return nil //nolint:nilerr // Apply reports it
	}

	if h.EffectiveProgress(t, n).Solved || c.repeatsMiss(t, n) {
		return fsm.Errorf(fsm.AttemptsExhausted, "the team has already sent this answer or solved the clue, "+
			"and is too close to its submission limit for repetitions to be accepted")
	}
	return nil
}

// repeatsMiss reports whether the team has sent exactly this guess before, and it has missed under the same version of
// the hunt. Comparing digests is not enough, because all check-ins at a clue have the same digest. A digest is the hash
// by which equivalent answers are recognized.
func (cmd *Submit) repeatsMiss(t *state.Team, clue uint32) bool {
	for e := range sameAnswers(t, new(guessDecoder), clue, cmd.Digest, cmd.Answer) {
		same := e.answer == cmd.Answer && e.shownPosition() == cmd.Position && e.media == cmd.Media
		advanced := e.verdict == view.VerdictCorrect || e.verdict == view.VerdictPartial ||
			e.verdict == view.VerdictPending || e.verdict == view.VerdictArrived
		if same && e.version == cmd.Version && !advanced && !e.erased {
			return true
		}
	}
	return false
}
