package jepsen

import (
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
)

// prizeOps parses a history of one prize. Operations are sequential, separated by commas, and of the form
// "VERB [TEAM [STATE [CODE]]]". A verb that ends in "?" has an unknown outcome, and one that ends in "!" was not
// applied. "audit" repeats each team's last state, and "restore" moves on to a cluster from the last "backup".
func prizeOps(prize, text string) (ops []Op) {
	kinds := map[string]Kind{
		"solve": SolvePrize, "read": ReadPrizes, "raise": RaisePrize, "revoke": RevokePrize, "resume": ResumePrize,
		"backup": Restore, "list": FinalWinners, "fault": Fault, "reset": ResetWinner,
	}
	last := map[fsm.TeamID][]Award{}
	backup := ""
	for i, line := range strings.Split(text, ",") {
		words := append(strings.Fields(line), "", "", "")
		verb := strings.TrimRight(words[0], "?!")
		op := Op{
			Kind: kinds[verb], Call: time.Duration(2 * i), Return: time.Duration(2*i + 1), Backup: backup,
			Outcome: map[string]Outcome{"": OK, "?": Unknown, "!": NotApplied}[words[0][len(verb):]],
			Entrant: fsm.TeamID(words[1]), Prize: prize,
		}
		if state := words[2]; state != "" {
			award := Award{Prize: prize, Team: op.Entrant, State: state}
			if state == "revoked" {
				award.State = Missed
				award.Revoked = true
			}
			if words[3] != "" {
				award.Code = "voucher-" + prize + "-" + words[3]
			}
			op.Awards = []Award{award}
		}
		switch verb {
		case "solve", "read":
			last[op.Entrant] = op.Awards
		case "backup":
			op.Backup = "b"
		case "restore":
			backup = "b"
		case "audit":
			ops = append(ops, prizeAudit(op, last)...)
		}
		ops = append(ops, op)
	}
	return ops
}

// prizeAudit returns an audit at the time of op in which the list of winners agrees with the teams.
func prizeAudit(op Op, teams map[fsm.TeamID][]Award) (ops []Op) {
	winners := map[string][]Award{}
	for team, awards := range teams {
		read := op
		read.Kind = FinalPrizes
		read.Entrant = team
		read.Awards = awards
		ops = append(ops, read)
		if len(awards) > 0 && (awards[0].State == Won || awards[0].Revoked) {
			winners[op.Prize] = append(winners[op.Prize], awards[0])
		}
	}
	for _, p := range prizeSpecs {
		op.Kind = FinalWinners
		op.Prize = p.id
		op.Awards = winners[p.id]
		ops = append(ops, op)
	}
	return ops
}

func TestPrizeChecker(t *testing.T) {
	const (
		mugs     = "solve a won, solve b won, solve c won, "
		teas     = "solve a won 1, solve b won 2, solve c won 3, "
		restored = "solve a won 1, backup, solve b won 2, audit, restore, read b, "
	)
	for _, tt := range []struct{ prize, history, want string }{
		{"mug", mugs + "solve d pending, read d missed, solve e missed", ""},
		{"mug", mugs + "solve d won", "its count is 3"},
		{"mug", mugs + "raise?, solve d won", ""},
		{"mug", mugs + "solve d won, raise", "its count is 3"},
		{"mug", mugs + "raise, solve d won, solve e won", "its count is 4"},
		{"mug", mugs + "revoke? a, solve d won, read a revoked", ""},
		{"mug", mugs + "solve d won, revoke a, read a revoked", "its count is 3"},

		{"tea", teas + "solve d missed", ""},
		{"tea", "solve a won 1, solve b won 1", "the same code"},
		{"tea", teas + "revoke a, read a revoked, solve d won 1", "the same code"},
		{"tea", "solve a won 1, read a won 2", "two codes"},
		{"tea", "solve a won", "invalid code"},
		{"tea", "solve a pending 1, read a won 1", "invalid code"},

		{"mug", "solve a won, read a pending, read a won", "had won"},
		{"mug", "solve a won, read a", "had won"},
		{"mug", "solve a won, reset a, read a", "had won"},
		{"mug", mugs + "solve d missed, reset d, read d", ""},
		{"mug", mugs + "read a missed", "both won"},
		{"mug", "solve a won, revoke! a, read a revoked", "without a revocation"},
		{"mug", "solve a won, revoke a", "still holds"},
		{"mug", "solve! a, read a won", "without a solve"},

		{"mug", "solve? a, solve? b, read b won", ""},
		{"mug", "solve a pending", "still pending"},
		{"mug", "solve a pending, read a", "no outcome"},

		{"mug", "solve a won, solve b won, solve? c, solve d missed, solve c won", ""},
		{"mug", "solve a won, solve b won, solve! c, solve d missed, solve c won", "sent after d had missed"},
		{"mug", mugs + "solve d missed, raise, solve e won", ""},
		{"mug", mugs + "raise, solve d missed, solve e won", "sent after d had missed"},
		{"mug", mugs + "solve d missed, revoke a, read a revoked, solve e won", ""},

		{"mug", "solve a won, solve b missed", "only 1 of 3"},
		{"mug", mugs + "raise, solve d missed", "only 3 of 4"},
		{"mug", mugs + "revoke a, read a revoked, solve d missed", "only 3 of 4"},
		{"tea", teas + "revoke a, read a revoked, solve d missed", ""},
		{"mug", "solve a won, solve? b, list b won", "the list of winners"},
		{"mug", "revoke? a", "could not read a"},

		{"tea", restored + "solve c pending, resume, read c won 2", ""},
		{"tea", restored + "solve c won 2, resume", "backup b: tea: c won at"},
		{"tea", restored + "resume, solve c won 1", "backup b: tea: a and c have the same code"},
		{"tea", restored + "read a pending, resume, read a won 1", "backup b: tea: a had won"},
	} {
		findings := CheckPrizes(prizeOps(tt.prize, tt.history+", audit"))
		found := slices.ContainsFunc(findings, func(f string) bool { return strings.Contains(f, tt.want) })
		if found != (tt.want != "") {
			t.Errorf("%s: got %q, want %q", tt.history, findings, tt.want)
		}
	}
}

func TestPrizesThatRanOutUnderFaults(t *testing.T) {
	for history, want := range map[string]int{
		"solve a won, solve b won, solve? c, solve? d, fault, solve d missed": 1,
		"solve a won, solve b won, solve c won, solve d missed, fault":        0,
		"solve a won, fault, solve b won, solve c won, solve d missed":        0,
	} {
		if got := Summarize(prizeOps("mug", history)).RanOut; got != want {
			t.Errorf("%s: got %d, want %d", history, got, want)
		}
	}
}

func TestStaffPrizesChecker(t *testing.T) {
	for _, tt := range []struct {
		after string // the last step that was acknowledged
		award Award
		valid bool
	}{
		{"write ann junk", Award{Prize: "book", Team: "ann", State: Pending}, true},
		{"write ann junk", Award{Prize: "book", Team: "ann", State: Won}, false},
		{"accept sugar", Award{Prize: "book", Team: "cat", State: Won}, false},
		{"reject junk", Award{Prize: "book", Team: "cat", State: Won}, true},
		{"close", Award{Prize: "book", Team: "dan", State: Missed}, false},
		{"give book dan", Award{Prize: "book", Team: "dan", State: Missed}, false},
		{"give book dan", Award{Prize: "book", Team: "dan", State: Won}, true},
		{"give medal cat", Award{Prize: "medal", Team: "eve", State: Won}, false},
	} {
		var ops []Op
		for i, step := range staffScript[:slices.Index(staffScript, tt.after)+1] {
			at := time.Duration(i)
			ops = append(ops, Op{Kind: StaffStep, Key: step, Outcome: OK, Call: at, Return: at})
		}
		ops = append(ops, Op{
			Kind: ReadStaffPrizes, Entrant: tt.award.Team, Awards: []Award{tt.award}, Outcome: OK,
			Call: 100, Return: 101,
		})
		if findings := checkStaffPrizes(ops); (len(findings) == 0) != tt.valid {
			t.Errorf("%+v after %q: got %q", tt.award, tt.after, findings)
		}
	}
}
