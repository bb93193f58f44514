package game

import (
	"time"

	"cairn/fsm"
)

// Entry is one record of a team's journal, as the team may see it.
type Entry struct {
	Seq uint32 // position in the timeline, from 1
	At  fsm.Time
	// Type is registered, updated, started, token_rotated, join_code_replaced, reset, erased, expired, submission,
	// hint, skip, adjustment, undo or rejudged.
	Type       string
	Detail     string // the verdict, the hint's id or the adjustment's kind
	Clue       fsm.ClueID
	Text       string // the abbreviated answer, or the organizer's reason
	Player     string // abbreviated
	Media      string // the id of a submitted photo
	Adjustment uint32 // id of the adjustment that was made or undone
	Value      int64  // of that adjustment
	Points     int64  // change of the score
	Score      int64  // afterwards
	// Penalty is the change of the team's time penalty.
	Penalty time.Duration
	// LatePoints is the change of the late penalty, which Points includes.
	LatePoints int64
	ClaimedAt  fsm.Time // see Submission
	// Item is the id of the inbox item that a question or a submission created, or that a decision
	// concerns. The Type of a decision is question_answered, question_dismissed, question_reopened,
	// photo_accepted, photo_rejected or photo_reopened, and its Value is the bonus.
	Item string

	// Of a rejudge, whose Detail is the clue's new state and whose Text is the decisive guess.
	Before    string
	GuessedAt fsm.Time
}

func (e *Entry) code(c *codec) {
	unsigned(c, &e.Seq)
	signed(c, &e.At)
	text(c, &e.Type)
	text(c, &e.Detail)
	text(c, &e.Clue)
	text(c, &e.Text)
	text(c, &e.Player)
	text(c, &e.Media)
	unsigned(c, &e.Adjustment)
	signed(c, &e.Value)
	signed(c, &e.Points)
	signed(c, &e.Score)
	signed(c, &e.Penalty)
	signed(c, &e.LatePoints)
	signed(c, &e.ClaimedAt)
	text(c, &e.Item)
	text(c, &e.Before)
	signed(c, &e.GuessedAt)
}

// Timeline returns the entries that follow position after, in the order in which
// they were recorded. It returns fewer than limit only at the end.
func (q Reader) Timeline(
	hunt fsm.HuntID, inc fsm.Incarnation, id fsm.TeamID, after uint32, limit int,
) ([]Entry, error) {
	h, t, err := q.lookup(hunt, inc, id, 0)
	if err != nil {
		return nil, err
	}
	var out []Entry
	l := newLedger(h, t, q.valuer(h))
	l.seek(after)
	for i := after; i < uint32(t.journal.Len()) && len(out) < limit; i++ {
		rec := mustDecode(t.journal.At(int(i)))
		entry := Entry{Seq: i + 1, At: rec.at}
		for _, e := range rec.events {
			e.describe(h, t, &entry)
		}
		l.post(rec, &entry)
		out = append(out, entry)
	}
	return out, nil
}

// abbreviate shortens a player's text, so that players cannot make a page of the
// timeline large. Submissions returns the full text.
func abbreviate(s string) string { return abbreviateTo(s, 64) }

// abbreviateTo keeps at most limit bytes of s.
func abbreviateTo(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	end := limit
	for end > 0 && s[end]&0xc0 == 0x80 { // a UTF-8 continuation byte
		end--
	}
	return s[:end] + "…"
}
