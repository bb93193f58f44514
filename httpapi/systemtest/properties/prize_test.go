//go:build full

package properties

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/httpapi/rest"
)

// TestPrizes checks that no team holds a prize by a solve that a judge has not accepted. To find such solves, the
// judges reject every item that still waits, and the test sees which solves a team loses.
func TestPrizes(t *testing.T) {
	required := []string{"a prize is won by a judged solve", "a solve with a prize is rejected"}
	eachSeed(t, 12, required, func(tr *trial) {
		hunt := tr.Hunt(nil)

		// Few prizes of a generated hunt are on a clue that a judge decides.
		prizes, _ := hunt["prizes"].([]any)
		for i, clue := range hunt["clues"].([]any) {
			answers := randomhunt.Encode(clue.(object)["answers"])
			if slices.ContainsFunc([]string{`"photo"`, `"video"`, `"open"`}, func(kind string) bool {
				return strings.Contains(answers, kind)
			}) {
				prizes = append(prizes, object{"id": fmt.Sprint("judged-", i), "clue": clue.(object)["id"], "count": 2})
			}
		}
		hunt["prizes"] = append(prizes, object{"id": "cup", "count": 1})

		w := tr.newWorld("prizes", hunt)
		w.register(w.drawTeams(3))
		for range 50 {
			w.setTime(w.nextTime())
			w.act(w.drawAction(pick(tr, w.teamIDs()...)))
			if tr.oneIn(5) {
				w.judge(func(rest.InboxItem) string { return pick(tr, "accept", "reject", "") })
				w.checkPrizes()
			}
		}
		w.checkPrizes()

		w.setTime(w.now + 2*3600_000_000)
		w.end()
		w.judge(func(rest.InboxItem) string { return "reject" })
		w.checkPrizes()
		if winners := read[rest.Winners](w, "/prizes/cup/winners").Winners; len(winners) > 0 {
			tr.Fatalf("the cup has no clue, but play has given it to %+v", winners)
		}
	})
}

// checkPrizes requires that each team has solved the clues of the prizes that it has won.
func (w *world) checkPrizes() {
	w.cluster.Game().Prizes.Maintain(w.Context())
	solves := w.result().Solves
	for _, team := range w.teamIDs() {
		for _, prize := range read[rest.Team](w, teamPath(team)).Prizes {
			if _, solved := solves[team][prize.Clue]; prize.State == "won" && prize.Clue != "" && !solved {
				w.Fatalf("%s holds %s without a solve of %s", team, prize.ID, prize.Clue)
			}
			w.count("a prize is won by a judged solve", prize.State == "won" && strings.HasPrefix(prize.ID, "judged"))
		}
	}

	for _, item := range read[rest.Inbox](w, "/inbox?state=closed").Inbox {
		w.count("a solve with a prize is rejected", item.State == "rejected" && item.Review == "after")
	}
}
