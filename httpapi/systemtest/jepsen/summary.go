package jepsen

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"cairn/fsm"
)

// Summary holds the statistics of a run.
type Summary struct {
	Ops        int `json:"operations"` // client calls, excluding table polls, registrations and the audit
	Acked      int `json:"acknowledged"`
	NotApplied int `json:"not_applied"`
	Unknown    int `json:"unknown"`
	Rejected   int `json:"rejected"`
	Replayed   int `json:"replayed"` // acknowledgements of a duplicate key
	Faults     int `json:"faults"`
	AdminTasks int `json:"admin_tasks"`    // organizer tasks with the required result
	Late       int `json:"late"`           // acknowledged submissions of teams that were registered during the run
	Boards     int `json:"default_boards"` // successful reads
	RanOut     int `json:"prizes_ran_out"` // prizes that ran out during a fault
	// Submissions acknowledged before the first fault, during a fault, and at other times, with
	// the corresponding rates per second.
	Before, Under, Between             int
	BeforeRate, UnderRate, BetweenRate float64
}

// Summarize computes the statistics of a history.
func Summarize(ops []Op) (s Summary) {
	faults := spans(ops)
	s.RanOut = countRanOut(ops, faults)

	late := map[fsm.TeamID]bool{}
	for i := range ops {
		if ops[i].Kind == Register {
			late[ops[i].Team] = true
		}
	}

	var last time.Duration // the end of the last call that is counted
	for i := range ops {
		op := &ops[i]
		switch op.Kind {
		case Fault:
			s.Faults++
			continue
		case History, FinalBoard, Hashes, ReadTable, Restore, RestoredTeam, RestoredFile, RestoredHunt:
			continue
		case Register, RestoredLate, FinalPrizes, FinalWinners, FinalStaffPrizes:
			continue
		}
		if op.Backup != "" {
			continue
		}

		s.Ops++
		last = max(last, op.Return)
		switch op.Outcome {
		case NotApplied:
			s.NotApplied++
		case Unknown:
			s.Unknown++
		case Rejected:
			s.Rejected++
		}

		if op.Kind == AdminTask && op.Outcome == OK {
			s.AdminTasks++
		}
		if op.Kind == DefaultBoard && op.Outcome == OK {
			s.Boards++
		}
		if op.Kind == Submit && op.Outcome == OK {
			s.Acked++
			if late[op.Team] {
				s.Late++
			}
			if op.Result != nil && op.Result.Replayed {
				s.Replayed++
			}
			s.countPhase(faults, op)
		}
	}

	first := last // the start of the first fault, or the end of the run
	if len(faults) > 0 {
		first = faults[0].from
	}
	var under time.Duration
	for _, f := range faults {
		under += max(0, min(f.to, last)-f.from)
	}
	s.BeforeRate = rate(s.Before, first)
	s.UnderRate = rate(s.Under, under)
	s.BetweenRate = rate(s.Between, last-first-under)
	return s
}

// Workloads lists the kinds of client calls made during faults.
var Workloads = []Kind{
	Submit, ChangeTeam, ReadTeam, StaleRead, ReadBoard, DefaultBoard, ReadHunt, Edit, AdminTask, Upload, Download,
	Backup, SolvePrize,
}

// Tally counts the outcomes of one kind of call.
type Tally struct {
	Ops     int `json:"operations"`
	Acked   int `json:"acknowledged"`
	Unknown int `json:"unknown"`
}

// Tallies counts a history's outcomes by kind.
func Tallies(ops []Op) map[Kind]Tally {
	by := map[Kind]Tally{}
	for i := range ops {
		op := &ops[i]
		if !slices.Contains(Workloads, op.Kind) || op.Backup != "" {
			continue
		}
		t := by[op.Kind]
		t.Ops++
		switch op.Outcome {
		case OK:
			t.Acked++
		case Unknown:
			t.Unknown++
		}
		by[op.Kind] = t
	}
	return by
}

func rate(n int, d time.Duration) float64 {
	if d <= 0 {
		return 0
	}
	return float64(n) / d.Seconds()
}

// countPhase counts an acknowledgement as before, during or between faults.
func (s *Summary) countPhase(faults []span, op *Op) {
	switch {
	case len(faults) == 0 || op.Return < faults[0].from:
		s.Before++
	case slices.ContainsFunc(faults, func(f span) bool { return f.from <= op.Call && op.Return <= f.to }):
		s.Under++
	default:
		s.Between++
	}
}

// span is an interval of a history, such as that of a fault.
type span struct{ from, to time.Duration }

// spans returns the intervals of all faults, sorted and with overlaps merged.
func spans(ops []Op) (out []span) {
	for i := range ops {
		if ops[i].Kind == Fault {
			out = append(out, span{ops[i].Call, ops[i].Return})
		}
	}

	slices.SortFunc(out, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	merged := out[:0]
	for _, s := range out {
		if n := len(merged); n > 0 && s.from <= merged[n-1].to {
			merged[n-1].to = max(merged[n-1].to, s.to)
		} else {
			merged = append(merged, s)
		}
	}
	return merged
}

// Minimums are the counts that a run must reach to be meaningful.
type Minimums struct {
	Acked    int // submissions
	Since    int // submissions since the first fault
	Under    int // submissions sent and acknowledged during a fault
	Faults   int
	Replayed int // acknowledgements of a duplicate key
	Late     int // submissions of late teams
	Boards   int // default reads
	RanOut   int // prizes, during a fault
}

// Missing describes each minimum that a run did not reach.
func (f Minimums) Missing(s Summary) (out []string) {
	for _, x := range []struct {
		what        string
		least, have int
	}{
		{"submissions acknowledged", f.Acked, s.Acked},
		{"submissions acknowledged since the first fault", f.Since, s.Acked - s.Before},
		{"submissions acknowledged under a fault", f.Under, s.Under},
		{"faults", f.Faults, s.Faults},
		{"replayed keys", f.Replayed, s.Replayed},
		{"submissions acknowledged after the hunt spread", f.Late, s.Late},
		{"default boards", f.Boards, s.Boards},
		{"prizes that ran out during a fault", f.RanOut, s.RanOut},
	} {
		if x.have < x.least {
			out = append(out, fmt.Sprintf("only %d %s, want at least %d for a meaningful run", x.have, x.what, x.least))
		}
	}
	return out
}
