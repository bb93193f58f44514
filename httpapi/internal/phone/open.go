package phone

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"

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
		if !seal.MayBeCode(code) {
			continue
		}
		const length = len(seal.Key{})
		key, err := hex.DecodeString(in.CodeKeys[code])
		if err != nil || len(key) != length {
			return &MissingKeyError{code, salt, seal.Passes, seal.MemoryKiB, 1, uint32(length)}
		}
		h.opener.AddCode(seal.Key(key))
	}
	return nil
}

// codeKey returns "" for a guess that cannot be a code of this hunt.
func (h *hunt) codeKey(guess string) string {
	code, _, err := answer.ReadCode(h.public.Hunt.ID, h.public.Hunt.Series, guess)
	if err != nil {
		return ""
	}
	return answer.CodeKey(code)
}

func (h *hunt) readClues() {
	for i := range h.clues {
		c := &h.clues[i]
		c.heading = readSection[payload.Heading](h, seal.Unlocked(i))
		if c.heading == nil {
			continue
		}
		h.byID[c.heading.ID] = c
		c.task = readSection[payload.Task](h, seal.Task(i))
		if c.task == nil {
			continue
		}
		c.arrival = readSection[payload.Code](h, seal.Arrival(i))
		c.solved = readSection[payload.Solved](h, seal.Solved(i))
		for j := range c.task.Match.Clue.Answers {
			c.answers = append(c.answers, readSection[payload.Code](h, seal.Answer(i, j)))
		}
	}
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
