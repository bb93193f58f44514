package organize

import (
	"fmt"
	"testing"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/match"
)

func newTestJudge(answers ...answer.Answer) *answerJudge {
	clue := &match.Matchable{Guessable: answer.Guessable{ID: "a", Answers: answers, Secret: "secret"}}
	return newAnswerJudge(match.New(match.Hunt{}, []*match.Matchable{clue}), true)
}

func TestRepeatedAnswerIsJudgedOnce(t *testing.T) {
	j := newTestJudge(answer.Answer{Value: "oak"})
	first, err := j.judge(t.Context(), "red", "a", "the old elm")
	if err != nil || !first.wrong || !first.hasKey {
		t.Fatalf("got %+v, %v", first, err)
	}

	j.matcher = nil
	if again, _ := j.judge(t.Context(), "blue", "a", "the old elm"); again != first {
		t.Errorf("got %+v, and then %+v", first, again)
	}
}

func TestAnswerOfOneTeamIsJudgedForEach(t *testing.T) {
	perTeam := answer.Answer{Kind: answer.PerTeam, Template: "flag{%s}"}
	j := newTestJudge(perTeam)
	text := perTeam.ForTeam("secret", "red")

	own, _ := j.judge(t.Context(), "red", "a", text)
	copied, _ := j.judge(t.Context(), "blue", "a", text)
	if !own.correct || copied.correct {
		t.Errorf("its team gets %+v, and another %+v", own, copied)
	}
}

func TestJudgeIsBounded(t *testing.T) {
	j := newTestJudge(answer.Answer{Value: "oak"})
	const limit = maxJudgedBytes / groupOverhead
	for i := range limit + 1 {
		if _, err := j.judge(t.Context(), "red", "a", fmt.Sprint(i)); err != nil || len(j.known) > limit {
			t.Fatalf("%d answers are kept: %v", len(j.known), err)
		}
	}
}
