package organize

import (
	"context"
	"hash/maphash"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
	"cairn/fsm"
	"cairn/fsm/game"
)

// maxJudgedBytes bounds the results that an answerJudge remembers, at groupOverhead plus its answer each. Beyond it,
// the judge starts over, and soon has the common answers again.
const maxJudgedBytes = 4 << 20

// judgedAnswer is what a count needs to know about an answer to a clue; see answer.Result and answer.Comparison.
type judgedAnswer struct {
	digest                           uint64
	correct, wrong, nearMiss, marked bool

	hasKey           bool   // the remaining fields are set
	spelling         uint64 // equal for the answers that share a mark
	oddLetters       int
	isKey, matchCase bool
}

type clueAnswer struct {
	clue fsm.ClueID
	text string
}

// answerJudge matches the answers of one count. Many teams send the same answer, so it remembers its results.
type answerJudge struct {
	matcher   *match.Matcher
	spellings bool // it also compares answers with the key
	seed      maphash.Seed

	known map[clueAnswer]judgedAnswer
	size  int // bytes of known
}

func newAnswerJudge(matcher *match.Matcher, spellings bool) *answerJudge {
	return &answerJudge{
		matcher:   matcher,
		spellings: spellings,
		seed:      maphash.MakeSeed(),
		known:     map[clueAnswer]judgedAnswer{},
	}
}

// judge returns the result of a team's answer. The error is that of admission.Yield.
func (j *answerJudge) judge(ctx context.Context, team fsm.TeamID, clue fsm.ClueID, text string) (judgedAnswer, error) {
	if judged, known := j.known[clueAnswer{clue, text}]; known {
		return judged, nil
	}
	if err := admission.Yield(ctx); err != nil { // a regular expression can take long
		return judgedAnswer{}, err
	}

	r, wrong := j.matcher.WrongAnswer(clue, team, text)
	judged := judgedAnswer{
		digest:   r.Digest,
		correct:  r.Match == game.Correct,
		wrong:    wrong,
		nearMiss: r.NearMiss,
		marked:   r.Marked,
	}
	if j.spellings {
		written := j.matcher.Compare(clue, text, r)
		judged.hasKey = written.Form != ""
		judged.spelling = maphash.Comparable(j.seed, [2]string{written.Form, written.CasedForm})
		judged.oddLetters = written.OddLetters
		judged.isKey, judged.matchCase = written.IsKey, written.CasedForm != ""
	}

	if c := j.matcher.Clue(clue); c != nil && !c.Has(answer.PerTeam) { // that is right for one team only
		j.remember(clueAnswer{fsm.ClueID(c.ID), strings.Clone(text)}, judged) // text is part of a large response
	}
	return judged, nil
}

func (j *answerJudge) remember(key clueAnswer, judged judgedAnswer) {
	if j.size >= maxJudgedBytes {
		clear(j.known)
		j.size = 0
	}
	j.known[key] = judged
	j.size += groupOverhead + len(key.text)
}
