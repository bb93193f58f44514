package jepsen

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	"cairn/fsm"
	"cairn/fsm/game"
)

// Kind is the type of an Op.
type Kind string

// The kinds of Op. A comment lists the fields that the kind uses: inputs before the arrow, and results after it.
const (
	Submit     Kind = "submit"     // Team, Clue, Answer, Key -> Result
	ChangeTeam Kind = "change"     // a hint, a skip, an adjustment or an undo: Team, Request -> Effect
	ReadTeam   Kind = "team"       // default read: Team -> State
	StaleRead  Kind = "stale"      // Team -> State, Age
	ReadBoard  Kind = "board"      // strong read: -> Board
	StaleBoard Kind = "staleboard" // -> Board, Age
	Edit       Kind = "edit"       // replaces the hunt's document: Number, BaseVersion -> Version
	ReadHunt   Kind = "hunt"       // -> Version, Number
	AdminTask  Kind = "admin"      // Text -> Code; the outcome is Unexpected if Code is not the required result
	ReadTable  Kind = "table"      // one node's partition table: -> Table
	History    Kind = "history"    // audit of a team: Team -> Results, Timeline
	FinalBoard Kind = "finalboard" // audit of the board: -> Board
	Hashes     Kind = "hashes"     // audit of the replicas' states: -> Hashes
	Upload     Kind = "upload"     // of a photo: Team, Key (its id)
	Download   Kind = "download"   // of an acknowledged photo: Team, Key -> Answer (the id of the content)
	FinalFile  Kind = "finalfile"  // audit of a photo, like Download
	Backup     Kind = "backup"     // -> Holds
	Fault      Kind = "fault"      // an injected fault: Text; Return is its end

	DefaultBoard Kind = "defaultboard" // -> Board, Age (the guaranteed bound)
	Register     Kind = "register"     // of a late team: Team -> Created

	Restore Kind = "restore" // a backup that was restored: Backup; Call and Return are those of taking it
	// RestoredTeam audits a restored team: Backup, Team -> Results, Timeline, Result (of a retry).
	RestoredTeam Kind = "restoredteam"
	RestoredFile Kind = "restoredfile" // audit of a restored photo, like Download
	RestoredHunt Kind = "restoredhunt" // audit of the restored hunt, like ReadHunt
	RestoredLate Kind = "restoredlate" // registers a late team in a restored cluster, like Register

	// The calls of PrizeClaims. On a restored cluster, they also have Backup.
	SolvePrize   Kind = "solveprize"   // Entrant, Prize, Key -> Awards
	ReadPrizes   Kind = "prizes"       // Entrant -> Awards
	ReadWinners  Kind = "winners"      // Prize -> Awards
	RaisePrize   Kind = "raiseprize"   // Prize
	RevokePrize  Kind = "revokeprize"  // Entrant, Prize
	ResetWinner  Kind = "resetwinner"  // Entrant, Key
	ResumePrize  Kind = "resumeprize"  // Prize
	FinalPrizes  Kind = "finalprizes"  // audit of a team, like ReadPrizes
	FinalWinners Kind = "finalwinners" // audit of a prize, like ReadWinners

	// The calls of StaffPrizes. They have StaffPrizesID as their Prize.
	StaffStep        Kind = "staffstep"        // Key (the step's name)
	ReadStaffPrizes  Kind = "staffprizes"      // Entrant -> Awards
	FinalStaffPrizes Kind = "finalstaffprizes" // audit of a team, like ReadStaffPrizes
)

// Outcome is what a client knows after a call.
type Outcome string

const (
	OK         Outcome = "ok"          // succeeded
	Rejected   Outcome = "rejected"    // by a game rule, which reveals state; see Code
	NotApplied Outcome = "not_applied" // failed and definitely had no effect
	Unknown    Outcome = "unknown"     // may have taken effect, or still may
	Unexpected Outcome = "unexpected"  // a response that this workload must never get
)

// Op is one client call or one fault. Times are relative to the start of the run.
type Op struct {
	Client int           `json:"client"`
	Node   int           `json:"node"` // index of the node that was called
	Kind   Kind          `json:"kind"`
	Call   time.Duration `json:"call"`
	Return time.Duration `json:"return"`

	Audit   bool    `json:"audit,omitempty"` // the call was made after the faults, and repeated until it succeeded
	Outcome Outcome `json:"outcome,omitempty"`
	Code    string  `json:"code,omitempty"` // of the error
	Text    string  `json:"text,omitempty"` // error message or description of the fault

	Team        fsm.TeamID `json:"team,omitempty"`
	Clue        fsm.ClueID `json:"clue,omitempty"`
	Answer      string     `json:"answer,omitempty"`
	Key         string     `json:"key,omitempty"`
	Number      int        `json:"number,omitempty"`       // see Document
	BaseVersion uint64     `json:"base_version,omitempty"` // the version that an Edit replaces
	Request     *Request   `json:"request,omitempty"`
	Backup      string     `json:"backup,omitempty"`  // the backup's id
	Entrant     fsm.TeamID `json:"entrant,omitempty"` // a team of PrizeClaims or StaffPrizes
	Prize       string     `json:"prize,omitempty"`

	Effect   *Effect       `json:"effect,omitempty"`
	Timeline []Entry       `json:"timeline,omitempty"` // oldest first
	Result   *Result       `json:"result,omitempty"`
	State    *State        `json:"state,omitempty"`
	Age      time.Duration `json:"age,omitempty"` // staleness bound reported by the node
	Board    []Row         `json:"board,omitempty"`
	Version  uint64        `json:"version,omitempty"`
	Table    *Table        `json:"table,omitempty"`
	Results  []Result      `json:"results,omitempty"` // oldest first
	Hashes   []Hash        `json:"hashes,omitempty"`
	Created  fsm.Time      `json:"created,omitempty"`
	Awards   []Award       `json:"awards,omitempty"`
	Holds    []string      `json:"holds,omitempty"` // keys of submissions and ids of files
}

// Result is a recorded submission, as returned to its team.
type Result struct {
	Number   int        `json:"number"` // position among the team's submissions, from 1
	Key      string     `json:"key"`
	Clue     fsm.ClueID `json:"clue"`
	Answer   string     `json:"answer"` // only in a History
	Verdict  string     `json:"verdict"`
	At       fsm.Time   `json:"at"`
	Version  uint64     `json:"version"` // of the hunt
	Points   int64      `json:"points"`
	Score    int64      `json:"score"`
	Solves   int        `json:"solves"`
	Attempts int        `json:"attempts"`
	Replayed bool       `json:"replayed,omitempty"` // not in a History
}

// same reports whether two results are equal. It ignores Replayed and Answer, which only some responses have.
func (r Result) same(o Result) bool {
	r.Replayed = o.Replayed
	r.Answer = o.Answer
	return r == o
}

// State is the result of reading a team.
type State struct {
	Score  int64       `json:"score"`
	Solves int         `json:"solves"`
	Clues  []ClueState `json:"clues"` // the unlocked ones, in the hunt's order
}

// ClueState is a clue of a State.
type ClueState struct {
	ID       fsm.ClueID `json:"id"`
	Attempts int        `json:"attempts"`
	Solved   bool       `json:"solved"`
}

// Row is a team on a board.
type Row struct {
	Rank      int        `json:"rank"`
	Team      fsm.TeamID `json:"team"`
	Score     int64      `json:"score"`
	Solves    int        `json:"solves"`
	LastSolve fsm.Time   `json:"last_solve"` // zero: none
}

// Table is one node's copy of the partition table. Life changes with each restart of the node. A restarted node
// rebuilds its table from the log, so it may briefly report an older table than before.
type Table struct {
	Life    int      `json:"life"`
	Version uint64   `json:"version"`
	Epochs  []uint64 `json:"epochs,omitempty"` // by partition; empty if not reported
}

// Hash is the hash of one replica's state at the log entry of a consistency check.
type Hash struct {
	Partition int    `json:"partition"`
	Node      string `json:"node"`
	Sum       string `json:"sum"` // empty if the replica did not report it
}

// OutcomeOf classifies the error of a call.
func OutcomeOf(err error) (o Outcome, code string) {
	if err == nil {
		return OK, ""
	}

	kind := fsm.KindOf(err)
	switch kind {
	case fsm.OutcomeUnknown, fsm.Internal:
		o = Unknown
	case fsm.Unavailable, fsm.Overloaded, fsm.RateLimited, fsm.NotLeader:
		o = NotApplied
	case fsm.ClueLocked, fsm.ClueClosed, fsm.NotArrived, game.NotEnoughKeys, fsm.AttemptsExhausted,
		fsm.PreconditionFailed:
		o = Rejected
	default:
		o = Unexpected
	}
	return o, kind.String()
}

// Log records a history. It is safe for concurrent use.
type Log struct {
	begin time.Time

	mu  sync.Mutex
	out *json.Encoder // nil if kept in memory only
	ops []Op
	err error // first write error
}

// NewLog returns a log whose times are relative to begin. If w is not nil, every Op is written to
// it immediately, so that an aborted run leaves its history.
func NewLog(begin time.Time, w io.Writer) *Log {
	l := &Log{begin: begin}
	if w != nil {
		l.out = json.NewEncoder(w)
	}
	return l
}

// Now returns the time since the start of the log.
func (l *Log) Now() time.Duration { return time.Since(l.begin) }

// Add records an operation.
func (l *Log) Add(op Op) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ops = append(l.ops, op)
	if l.out != nil && l.err == nil {
		l.err = l.out.Encode(op)
	}
}

// Fault starts a fault and returns a function that ends and records it.
func (l *Log) Fault(text string) (over func()) {
	from := l.Now()
	return sync.OnceFunc(func() { l.Add(Op{Kind: Fault, Text: text, Call: from, Return: l.Now()}) })
}

// Ops returns the history so far and the first write error.
func (l *Log) Ops() ([]Op, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]Op(nil), l.ops...), l.err
}

// maxLine limits a line of a history, in bytes. One line can hold a whole board.
const maxLine = 64 << 20

// ReadOps parses the output of a Log. It ignores a truncated last line.
func ReadOps(r io.Reader) ([]Op, error) {
	var ops []Op
	s := bufio.NewScanner(r)
	s.Buffer(nil, maxLine)

	// An aborted run may have written half a line. A bad line is thus an error only if another follows it.
	var bad error
	for n := 1; s.Scan(); n++ {
		if bad != nil {
			return nil, bad
		}
		var op Op
		if err := json.Unmarshal(s.Bytes(), &op); err != nil {
			bad = fmt.Errorf("line %d of the history: %w", n, err)
			continue
		}
		ops = append(ops, op)
	}
	return ops, s.Err()
}
