// Package phone is the offline engine of the player app, which httpapi/web/engine compiles to WebAssembly.
//
// It has no rules of its own. It opens what it can of a pack, restores the team from a checkpoint, and passes the
// queued actions through the server's code for matching, rules and presentation. What it adds is the decision
// whether the phone knows enough to judge an action.
package phone

import (
	"errors"
	"fmt"
	"slices"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// Input is all that a result depends on. Times are Unix milliseconds on the server's clock.
type Input struct {
	Pack       []byte            `json:"pack"`
	Checkpoint []byte            `json:"checkpoint"`
	Actions    []Action          `json:"actions"` // in the order in which they are sent
	Now        float64           `json:"now"`
	CodeKeys   map[string]string `json:"codeKeys"` // in hex, by MissingKeyError.Password
}

// Action is a queued request. Exactly one of Guess, Hint and Skip is set.
type Action struct {
	Key    string         `json:"key"` // the idempotency key
	At     float64        `json:"at"`
	Guess  *input.Guess   `json:"guess,omitempty"`
	Upload string         `json:"upload,omitempty"` // photo or video, if Guess has one; it needs no media id
	Hint   *game.TakeHint `json:"hint,omitempty"`
	Skip   *game.SkipClue `json:"skip,omitempty"`
}

// The states of an Outcome.
const (
	Judged    = "judged"
	Rejected  = "rejected"
	Waits     = "waits"     // only the server can judge it
	Contained = "contained" // the checkpoint has its effects
)

// Outcome is the response that the server is expected to give to an action.
type Outcome struct {
	Key        string           `json:"key"`
	State      string           `json:"state"`
	Submission *show.Submission `json:"submission,omitempty"`
	Hint       *view.HintResult `json:"hint,omitempty"`
	Skip       *view.SkipResult `json:"skip,omitempty"`
	Problem    *show.Problem    `json:"problem,omitempty"`
}

// Output is the team's state after all actions that do not wait.
type Output struct {
	Team     show.Team         `json:"team"`
	Clues    *show.Clues       `json:"clues"`
	Timeline []show.Event      `json:"timeline"`
	Outcomes []Outcome         `json:"outcomes"` // one for each action
	Withheld int               `json:"withheld"` // unlocked clues that the phone cannot read
	Files    []payload.File    `json:"files"`    // those that Clues links to
	CodeKeys map[string]string `json:"codeKeys"`
}

// Errors of Evaluate.
var (
	ErrBuild    = errors.New("the offline data needs another version of the app; reload the page")
	ErrMismatch = errors.New("the checkpoint belongs to another pack; download both again")
)

// MissingKeyError asks the caller to add an Argon2id key to Input.CodeKeys and to try again. The caller has a faster
// implementation than this module could have.
type MissingKeyError struct {
	Password    string `json:"password"`
	Salt        []byte `json:"salt"`
	Iterations  uint32 `json:"iterations"`
	MemoryKiB   uint32 `json:"memorySize"`
	Parallelism uint8  `json:"parallelism"`
	Length      uint32 `json:"hashLength"`
}

func (*MissingKeyError) Error() string { return "the key of a code has not been derived" }

// Evaluate applies the actions to the checkpoint. It returns ErrBuild, ErrMismatch or a *MissingKeyError; any
// other error means that the input is damaged.
func Evaluate(in *Input) (*Output, error) { return new(Engine).Evaluate(in) }

// Engine caches the open sections of the last input, so that a scan does not decrypt all earlier clues again. The
// zero value is ready for use. It is not safe for concurrent use.
type Engine struct {
	pack, checkpoint []byte
	hunt             *hunt
}

// Evaluate has the results of the function Evaluate. It retains the pack and the checkpoint.
func (e *Engine) Evaluate(in *Input) (*Output, error) {
	h, err := e.open(in)
	if err != nil {
		return nil, err
	}

	fork, err := game.NewFork(h.checkpoint.State, h.names())
	if errors.Is(err, wire.ErrUnknownField) {
		return nil, ErrBuild
	}
	if err != nil {
		return nil, fmt.Errorf("restore the checkpoint: %w", err)
	}

	ev := evaluation{hunt: h, fork: fork, matcher: h.matcher(fork)}
	out := &Output{Outcomes: show.List(in.Actions, ev.apply), CodeKeys: in.CodeKeys}
	fork.Advance(timeOf(in.Now))

	team := fork.Team()
	hunt := h.shown(fork, team)
	shown := show.Show(hunt, team, show.Player, show.Full, fork.Now())

	out.Team = shown.Team
	out.Clues = shown.ClueList()
	out.Timeline = show.List(fork.Timeline(), show.EventOf)
	out.Files = h.filesOf(shown)
	if hunt.Begun {
		out.Withheld = len(team.Clues) - len(shown.Clues)
	}
	out.omitWithheld()
	return out, nil
}

// omitWithheld removes the clues that cannot be shown from those that actions have unlocked.
func (out *Output) omitWithheld() {
	withheld := func(id fsm.ClueID) bool {
		return !slices.ContainsFunc(out.Clues.Clues, func(c show.Clue) bool { return c.ID == id })
	}
	for _, o := range out.Outcomes {
		if o.Submission != nil {
			o.Submission.Unlocked = slices.DeleteFunc(o.Submission.Unlocked, withheld)
		}
		if o.Skip != nil {
			o.Skip.Unlocked = slices.DeleteFunc(o.Skip.Unlocked, withheld)
		}
	}
}

func timeOf(milliseconds float64) fsm.Time { return fsm.Time(milliseconds) * 1000 }
