package game

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"reflect"
	"testing"

	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// machine is a partition that runs the game, with its queries.
type machine struct {
	*partition.Machine
	reader
}

func newMachine() *machine {
	m := partition.New(NewHunt)
	return &machine{m, reader{m: m}}
}

func restore(r io.Reader) (*machine, error) {
	m, err := partition.Restore(NewHunt, r)
	return &machine{m, reader{m: m}}, err
}

// operation is a Command or one of the partition's own commands.
type operation interface{ Header() *partition.Envelope }

func encode(op operation) *partition.Command {
	if cmd, ok := op.(Command); ok {
		return Encode(cmd)
	}
	return op.(*partition.Command)
}

func decode(c *partition.Command) operation {
	if !c.ForTeam() {
		return c
	}
	cmd, err := Decode(c)
	if err != nil {
		panic(err)
	}
	return cmd
}

// uncompressed is Encode for small rules without compression, whose setup would take most of a random test's time.
func uncompressed(r *rules.Hunt) []byte {
	flat := wire.Marshal(r)
	n := uint16(len(flat))
	const lastBlock = 1 // RFC 1951, section 3.2.4
	return append([]byte{lastBlock, byte(n), byte(n >> 8), ^byte(n), ^byte(n >> 8)}, flat...)
}

// batch is a partition.Batch of operations.
type batch struct {
	partition.Batch
	level feature.Level // 0 means the latest
}

func (b *batch) Add(now fsm.Time, op operation) bool {
	cmd := *encode(op)
	cmd.Level = cmp.Or(b.level, feature.Latest)
	return b.Batch.Add(now, &cmd)
}

// outcome is a decoded partition.Result.
type outcome struct {
	Err              *fsm.Error
	Submission       *view.Submission
	Team             *view.Team
	Hint             *view.HintResult
	Skip             *view.SkipResult
	Move             any // the result of any other Move, as a pointer
	Adjustment       *view.Adjustment
	Item             *view.Item
	Change           *view.ClueChange
	Shifted          *bool
	Stored           *bool // of a RecordLate
	Created          bool
	ConsistencyCheck bool
}

// run applies an entry and decodes the results.
func (m *machine) run(entry []byte) ([]outcome, error) {
	results, err := m.Apply(entry)
	if err != nil {
		return nil, err
	}
	cmds, _ := partition.Decode(entry)
	out := make([]outcome, len(results))
	for i, res := range results {
		o := &out[i]
		o.Err, o.ConsistencyCheck = res.Err, res.ConsistencyCheck
		if res.Err != nil || !cmds[i].Command.ForTeam() {
			continue
		}
		switch op := decode(&cmds[i].Command); op.(type) {
		case *Submit:
			if o.Submission, err = DecodeResult[view.Submission](res.Body); err == nil {
				o.Submission.Delta = "" // no model has it; see TestDeltas
			}
		case *TakeHint:
			o.Hint, err = DecodeResult[view.HintResult](res.Body)
		case *SkipClue:
			o.Skip, err = DecodeResult[view.SkipResult](res.Body)
		case *Ask, *Claim, *Decide, *HidePhoto:
			o.Item, err = DecodeResult[view.Item](res.Body)
		case *Rejudge:
			o.Change, err = DecodeResult[view.ClueChange](res.Body)
		case *RecordLate:
			o.Stored, err = DecodeResult[bool](res.Body)
		case *ShiftStart:
			o.Shifted, err = DecodeResult[bool](res.Body)
		case *Tick, *DeleteTeam, *ResetTeam, *Erase, *Expire, *ImportTeam, *ImportVisits, *SetPageState, *RestoreTeam:
		case *RecordPrize, *ClaimPrize, *AckWinners, *MarkWinner, *FencePrize, *ReconcilePrize, *ResumePrize:
		case *AwardPrize, *ForgetAddresses, *AcceptClaims, *WithdrawPhoto, *ExpireVoided:
		case *Adjust, *Undo:
			o.Adjustment, err = DecodeResult[view.Adjustment](res.Body)
		default:
			if move, ok := op.(Move); ok && ResultType(move) != reflect.TypeFor[view.Team]() {
				o.Move = reflect.New(ResultType(move)).Interface()
				err = DecodeResultInto(res.Body, o.Move)
				break
			}
			_, creates := op.(*CreateTeam)
			o.Created = creates && !res.Replayed
			o.Team, err = DecodeResult[view.Team](res.Body)
		}
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// apply applies a batch whose commands must all succeed.
func apply(t testing.TB, m *machine, b *batch) []partition.Result {
	t.Helper()
	results, err := m.Apply(b.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range results {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	return results
}

func applyAt(t testing.TB, m *machine, now fsm.Time, op operation) outcome {
	t.Helper()
	var b batch
	if !b.Add(now, op) {
		t.Fatalf("%T does not fit in an entry", op)
	}
	results, err := m.run(b.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return results[0]
}

func applyOne(t testing.TB, m *machine, op operation) outcome {
	t.Helper()
	return applyAt(t, m, epoch, op)
}

func snapshot(t testing.TB, f *partition.Frozen) []byte {
	t.Helper()
	var buf bytes.Buffer
	n, err := f.WriteTo(&buf)
	if err != nil || n != int64(buf.Len()) {
		t.Fatalf("WriteTo reported %d bytes of %d, %v", n, buf.Len(), err)
	}
	return buf.Bytes()
}

// restored returns a machine restored from m's snapshot, which must have m's hash.
func restored(t testing.TB, m *machine) *machine {
	t.Helper()
	out, err := restore(bytes.NewReader(snapshot(t, m.Freeze())))
	if err != nil {
		t.Fatal(err)
	}
	if out.Hash() != m.Hash() {
		t.Fatal("the restored machine has a different hash")
	}
	return out
}

// to addresses a team of the hunt that populated creates.
func to(team fsm.TeamID, key string) partition.Envelope {
	return partition.Envelope{Hunt: "h", Incarnation: 1, Team: team, Key: key}
}

// populated returns a machine with hunt h, which has ten clues, and teams that
// have each made some submissions.
func populated(t testing.TB, teams, submissions int) *machine {
	t.Helper()
	m := newMachine()
	var b batch
	add := func(op operation) {
		if !b.Add(epoch, op) {
			apply(t, m, &b)
			b.Reset()
			b.Add(epoch, op)
		}
	}
	add(partition.Init(0, fsm.Range{Last: fsm.Slots - 1}, 0))
	add(partition.InstallHunt("h", 1, 1, fsm.Layout{}, tenClues().Encode()))
	for i := range teams {
		add(&CreateTeam{Envelope: to(benchTeam(i), "k"), Name: "A team of some name"})
	}
	for n := range submissions {
		for i := range teams {
			add(benchSubmit(i, n))
		}
	}
	apply(t, m, &b)
	return m
}

func tenClues() *rules.Hunt {
	r := &rules.Hunt{Ranking: []rules.Criterion{rules.ByPoints, rules.ByLastSolve}}
	for i := range 10 {
		r.Clues = append(r.Clues, rules.Clue{
			ID:           fsm.ClueID(fmt.Sprintf("clue-%d", i)),
			ClueSettings: rules.ClueSettings{Points: 10, Skip: &rules.Skip{Cost: 1}},
			Hints:        []rules.Hint{{ID: "h", Cost: 1}},
		})
	}
	return r
}

func benchTeam(i int) fsm.TeamID { return fsm.TeamID(fmt.Sprintf("team-%06d", i)) }

// benchSubmit returns answer n of team i. Each clue gets three wrong answers and
// then the right one.
func benchSubmit(i, n int) *Submit {
	answer := fmt.Sprintf("an answer %d", n)
	c := &Submit{
		Envelope: to(benchTeam(i), fmt.Sprintf("%08d-%08d-0123456789", i, n)),
		Clue:     fsm.ClueID(fmt.Sprintf("clue-%d", n/4%10)), Answer: answer, Digest: digest(answer),
	}
	c.Version, c.Generation = 1, 1
	if n%4 == 3 {
		c.Match = Correct
	}
	return c
}
