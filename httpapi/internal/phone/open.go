package phone

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// hunt is the part of a pack that the phone's keys open. It may include clues that the rules have not unlocked.
type hunt struct {
	public     payload.Public
	checkpoint payload.Checkpoint
	story      content.Story
	clues      []clue               // in the document's order
	byID       map[fsm.ClueID]*clue // those with a heading
	files      map[string]payload.File

	opener *seal.Opener
	err    error // of decoding a section
}

// clue holds the sections of a clue. Those that are not open are nil.
type clue struct {
	heading *payload.Heading
	task    *payload.Task
	solved  *payload.Solved
	arrival *payload.Code
	answers []*payload.Code // by index; empty without the task
}

// decodeData checks the header first, because the rest may have another format.
func decodeData(data []byte, v any) error {
	var start struct {
		Header payload.Header `cbor:"1,keyasint,omitempty"`
	}
	if err := wire.Unmarshal(data, &start); err != nil {
		return err
	}
	if !start.Header.Supported() {
		return ErrBuild
	}
	return wire.Unmarshal(data, v)
}

func open(in *Input) (*hunt, error) {
	h := &hunt{byID: map[fsm.ClueID]*clue{}, files: map[string]payload.File{}}
	var pack payload.Pack
	if err := decodeData(in.Pack, &pack); err != nil {
		return nil, fmt.Errorf("read the pack: %w", err)
	}
	if err := decodeData(in.Checkpoint, &h.checkpoint); err != nil {
		return nil, fmt.Errorf("read the checkpoint: %w", err)
	}
	if pack.Header != h.checkpoint.Header {
		return nil, ErrMismatch
	}
	if err := json.Unmarshal(pack.Public, &h.public); err != nil {
		return nil, fmt.Errorf("read the pack: %w", err)
	}
	h.clues = make([]clue, h.public.Clues)
	h.opener = seal.NewOpener(pack.Sealed)
	h.opener.AddKeys(h.checkpoint.Keys)
	if err := h.addCodes(in, pack.Sealed.Salt); err != nil {
		return nil, err
	}
	h.readClues()
	if intro := readSection[string](h, seal.Intro); intro != nil {
		h.story.Intro = *intro
	}
	h.story.Ending = h.checkpoint.Ending
	if ending := readSection[string](h, seal.Ending); ending != nil {
		h.story.Ending = *ending
	}
	return h, h.err
}

// addCodes gives the opener the keys of the guesses that may be generated codes.
func (h *hunt) addCodes(in *Input, salt []byte) error {
	for _, a := range in.Actions {
		if a.Guess == nil {
			continue
		}
		code := h.codeKey(a.Guess.Answer)
		if !h.public.Hunt.HasCodes || !seal.MayBeCode(code) {
			continue
		}
		var key seal.Key
		if derived, err := hex.DecodeString(in.CodeKeys[code]); err == nil && len(derived) == len(key) {
			h.opener.AddCode(seal.Key(derived))
		} else if h.mayTakeCode(a.Guess.Clue) {
			return &MissingKeyError{code, salt, seal.Passes, seal.MemoryKiB, 1, uint32(len(key))}
		}
	}
	return nil
}

// mayTakeCode spares the slow derivation for an ordinary answer that happens to have eight letters.
func (h *hunt) mayTakeCode(id fsm.ClueID) bool {
	if id == "" {
		return true
	}
	h.readClues()
	c := h.byID[id]
	return c == nil || c.task == nil || c.task.Match.Clue.Arrival.WithClue ||
		slices.Contains(c.task.Content.Form.Kinds, answer.Code)
}

// codeKey returns "" for a guess that cannot be a code of this hunt.
func (h *hunt) codeKey(guess string) string {
	code, _, err := answer.ReadCode(h.public.Hunt.ID, h.public.Hunt.Series, guess)
	if err != nil {
		return ""
	}
	return answer.CodeKey(code)
}

// readClues decodes the sections that have opened since the last call.
func (h *hunt) readClues() {
	for i := range h.clues {
		c := &h.clues[i]
		if !load(h, seal.Unlocked(i), &c.heading) {
			continue
		}
		h.byID[c.heading.ID] = c
		load(h, seal.Arrival(i), &c.arrival)
		load(h, seal.Solved(i), &c.solved)
		if c.task == nil && load(h, seal.Task(i), &c.task) {
			c.answers = make([]*payload.Code, len(c.task.Match.Clue.Answers))
		}
		for j := range c.answers {
			load(h, seal.Answer(i, j), &c.answers[j])
		}
	}
}

// load reads a section unless it has been read, and reports whether it is open.
func load[T any](h *hunt, node seal.Node, body **T) bool {
	if *body == nil {
		*body = readSection[T](h, node)
	}
	return *body != nil
}

// readSection returns nil if the section is not open.
func readSection[T any](h *hunt, node seal.Node) *T {
	data, isOpen := h.opener.Section(node)
	if !isOpen {
		return nil
	}
	var section payload.Section[T]
	h.err = errors.Join(h.err, json.Unmarshal(data, &section))
	for _, f := range section.Files {
		h.files[f.Media] = f
	}
	return &section.Body
}
