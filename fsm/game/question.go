package game

import (
	"errors"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Ask sends a question to the staff; its result is the Item. It is accepted in every state of
// the hunt, because a team may need help before the start and during a pause. The command fails
// with Conflict if MaxOpenQuestions are unanswered, and with AttemptsExhausted after MaxQuestions.
type Ask struct {
	partition.Envelope `cbor:"-"`
	Clue               fsm.ClueID `cbor:"1,keyasint,omitempty"` // optional; the team must have unlocked it
	Text               string     `cbor:"2,keyasint,omitempty"`
	Player             string     `cbor:"3,keyasint,omitempty"`
}

func blank(s string) bool { return strings.Trim(s, " \t\r\n") == "" }

func (cmd *Ask) validate() *fsm.Error {
	if blank(cmd.Text) {
		return fsm.Errorf(fsm.Invalid, "a question requires a text")
	}
	return checkLengths(field{"text", cmd.Text, rules.MaxMessage}, field{"player", cmd.Player, rules.MaxName})
}

func (cmd *Ask) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if t.status == view.Disqualified {
		return record{}, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; contact the organizers", t.id)
	}
	e := &asked{clue: noClue, text: cmd.Text, player: cmd.Player, seq: uint32(t.journal.Len() + 1)}
	if cmd.Clue != "" {
		i, err := h.playable(t, cmd.Clue, cmd.Generation, now)
		if err != nil {
			return record{}, err
		}
		e.clue = h.numbers[i]
	}
	switch all, open := t.countQuestions(); {
	case all >= rules.MaxQuestions:
		return record{}, fsm.Errorf(fsm.AttemptsExhausted, "a team can ask at most %d questions", rules.MaxQuestions)
	case open >= rules.MaxOpenQuestions:
		return record{}, fsm.Errorf(fsm.Conflict, "the team has %d unanswered questions; wait for an answer", open)
	}
	return newRecord(now, e), t.checkQuota(cmd.Generation)
}

func (t *team) countQuestions() (all, open int) {
	for i := range t.items {
		if it := &t.items[i]; it.kind == view.KindQuestion {
			all++
			if it.outcome == view.ItemOpen {
				open++
			}
		}
	}
	return all, open
}

func (cmd *Ask) matches(h *hunt, rec *record) bool {
	e := find[*asked](rec)
	return h.clueID(e.clue) == cmd.Clue && (e.text == "" || e.text == cmd.Text)
}

// result is the question as it is now, so a retry may find it answered.
func (cmd *Ask) result(h *hunt, t *team, rec *record) any {
	return h.viewItem(t, t.item(find[*asked](rec).seq), rec.at)
}

// asked is the event of a question.
type asked struct {
	seq    uint32 // the record's position in the journal
	clue   uint32 // or noClue
	text   string // empty once it is erased
	player string
}

func (e *asked) code(c *wire.Codec) {
	wire.Unsigned(c, &e.seq)
	wire.Unsigned(c, &e.clue)
	wire.String(c, &e.text)
	wire.String(c, &e.player)
}

func (*asked) points() int64 { return 0 }

func (e *asked) fold(h *hunt, t *team, at fsm.Time) error {
	if int(e.seq) != t.journal.Len() || t.item(e.seq) != nil {
		return errors.New("the question's number is not its position in the journal")
	}
	t.items = append(t.items, item{seq: e.seq, clue: e.clue, at: at, kind: view.KindQuestion})
	if e.clue == noClue {
		return nil
	}
	return h.checkClues(e.clue)
}

func (e *asked) describe(h *hunt, t *team, entry *view.Entry) {
	entry.Type = "question"
	entry.Item = t.itemID(e.seq)
	entry.Clue = h.clueID(e.clue)
	entry.Text = e.text
	entry.Player = abbreviate(e.player)
}
