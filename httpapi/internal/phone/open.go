package phone

import (
	"bytes"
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
	salt   []byte
	codes  []string // those that the opener has
	err    error    // of decoding a section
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

// open reuses the last hunt only if the input has all of its codes, so that results do not depend on earlier calls.
func (e *Engine) open(in *Input) (*hunt, error) {
	same := e.hunt != nil && bytes.Equal(e.pack, in.Pack) && bytes.Equal(e.checkpoint, in.Checkpoint)
	if !same || !hasPrefix(e.hunt.codesOf(in.Actions), e.hunt.codes) {
		h, err := newHunt(in)
		if err != nil {
			return nil, err
		}
		*e = Engine{in.Pack, in.Checkpoint, h}
	}

	if err := e.hunt.addCodes(in); err != nil {
		return nil, err
	}
	e.hunt.readStory()
	e.hunt.readClues()
	return e.hunt, e.hunt.err
}

func hasPrefix(list, prefix []string) bool {
	return len(list) >= len(prefix) && slices.Equal(list[:len(prefix)], prefix)
}

func newHunt(in *Input) (*hunt, error) {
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
	h.salt = pack.Sealed.Salt
	return h, nil
}

func (h *hunt) readStory() {
	if intro := readSection[string](h, seal.Intro); intro != nil {
		h.story.Intro = *intro
	}
	h.story.Ending = h.checkpoint.Ending
	if ending := readSection[string](h, seal.Ending); ending != nil {
		h.story.Ending = *ending
	}
}

// codesOf returns the guesses that may be generated codes.
func (h *hunt) codesOf(actions []Action) (codes []string) {
	for _, a := range actions {
		if a.Guess == nil {
			continue
		}
		if code := h.codeKey(a.Guess.Answer); seal.MayBeCode(code) {
			codes = append(codes, code)
		}
	}
	return codes
}

// addCodes gives the opener the keys of the codes that follow h.codes.
func (h *hunt) addCodes(in *Input) error {
	for _, code := range h.codesOf(in.Actions)[len(h.codes):] {
		const length = len(seal.Key{})
		key, err := hex.DecodeString(in.CodeKeys[code])
		if err != nil || len(key) != length {
			return &MissingKeyError{
				Password:    code,
				Salt:        h.salt,
				Iterations:  seal.Passes,
				MemoryKiB:   seal.MemoryKiB,
				Parallelism: 1,
				Length:      uint32(length),
			}
		}
		h.opener.AddCode(seal.Key(key))
		h.codes = append(h.codes, code)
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
