package game

import (
	"errors"
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// A clue with rules.Arrival withholds its task until the team has arrived, by scanning a station or by checking in with
// its position. Until then the team is "away". Scans and check-ins are submissions, because a phone cannot tell what a
// code is for, and queues them like any guess.

func init() {
	registerEvent[arrived](eventKind{number: 25, name: "arrived"})
}

// isArrival reports whether the submission is an attempt to arrive at the clue, rather than a guess at its task. That
// includes a check-in that missed the location, if the clue asks for a check-in and no answer or photo came with it.
func (cmd *Submit) isArrival(rule *rules.Clue) bool {
	switch cmd.Match {
	case Arrived:
		return true
	case PoorFix, NotThere, MaybeThere, OnTheWay:
		return rule.Arrive == rules.ArriveByPosition && cmd.Answer == "" && cmd.Media == ""
	default:
		return false
	}
}

// withArrivals returns rec with an arrived event for the clues whose tasks the submission reveals, or unchanged if
// there are no such clues. One scan serves all open clues of its station, including the clues that the scan has just
// unlocked by solving another clue.
func (cmd *Submit) withArrivals(h *hunt, t *state.Team, rec record, timing state.Timing, now fsm.Time) record {
	var clues []uint32
	unlocks := state.Unlocks{H: &h.Ruleset, T: t}
	for n := range 1 + len(cmd.Others) {
		target := cmd.target(n)
		if target.Match != Arrived {
			continue
		}
		i, exists := h.Index[target.Clue]
		if !exists {
			continue
		}

		// rec is not folded yet, so t does not show what its solve unlocks.
		rule := &h.Rules.Clues[i]
		p := h.EffectiveProgress(t, h.Numbers[i])
		solve := find[*solved](&rec)
		unlockedByGuess := solve != nil && slices.Contains(solve.unlocked, p.Clue)
		unlocked := unlocks.At(i) <= now || unlockedByGuess
		open := h.CheckClueOpen(rule, t, p, timing) == nil
		if unlocked && open && t.Away(rule, &p) && !slices.Contains(clues, p.Clue) {
			clues = append(clues, p.Clue)
		}
	}

	if clues != nil {
		rec.events = append(rec.events, &arrived{clues: clues})
	}
	return rec
}

// arrived is the event that gives a team the tasks of clues. It ends the record of a submission.
type arrived struct {
	clues []uint32
}

func (e *arrived) code(c *wire.Codec) { wire.List(c, &e.clues, rules.MaxClues, wire.Unsigned) }

func (e *arrived) fields(f *field.Walker) { f.Clues("clues", &e.clues) }

func (*arrived) points() int64 { return 0 }

func (e *arrived) fold(h *hunt, t *state.Team, _ fsm.Time) error {
	if err := h.CheckClues(e.clues...); err != nil {
		return err
	}
	for _, clue := range e.clues {
		p := t.Progress(clue)
		if p.Arrival != 0 {
			return errors.New("the team has already arrived at the clue")
		}
		p.Arrival = uint32(t.Journal.Len())
		p.Strikes = 0 // check-ins that missed do not count against the task
		h.SetProgress(t, p)
	}
	return nil
}

func (*arrived) describe(*hunt, *state.Team, *view.Entry) {}
