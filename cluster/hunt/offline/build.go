package offline

// This file and buildsections.go build the packs and checkpoints of a hunt. They decide what each section contains;
// package keygraph decides which keys open it. They do no I/O and no slow key derivation.

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/offline/keygraph"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// packCodes returns the answer.CodeKey of each code that seals something.
func packCodes(d *document.Document) []string { return keygraph.New(d).Codes() }

// packConfig holds the inputs of preparePack that are not in the document.
type packConfig struct {
	// Secret is the same for all versions of the hunt.
	Secret seal.Key
	// MediaTypes has the content type of each upload by its id. Other uploads are left out of packs.
	MediaTypes map[string]string
}

// preparedPack is what the packs of all teams share. It is immutable and safe for concurrent use.
//
// Its methods take a team as its partition has returned it, with its route.
type preparedPack struct {
	sealer *keygraph.Sealer
	level  feature.Level
	public []byte
	media  map[seal.Node][]string
	size   int
}

// preparePack encodes the sections of a valid document in its language. It returns TooLarge if they exceed 16 MiB.
func preparePack(d *document.Document, config packConfig) (*preparedPack, error) {
	b := newSectionBuilder(d, config)
	public, err := b.build()
	if err != nil {
		return nil, fmt.Errorf("encode the sections of a pack: %w", err)
	}

	c := &preparedPack{
		sealer: b.graph.Sealer(config.Secret, b.sections),
		level:  feature.Oldest,
		public: public,
		media:  b.media,
	}

	// A phone with an older release can play a hunt that uses no later feature, so the pack states the lowest level.
	for feature.Check(d, c.level) != nil {
		c.level++
	}

	for _, section := range b.sections {
		const overhead = 256                // the entries of maps, and a share of the rules
		c.size += 2*len(section) + overhead // the sealer retains the document too
	}
	return c, nil
}

// Size estimates the memory of c in bytes.
func (c *preparedPack) Size() int { return c.size }

// ID identifies the result of Pack, and is much cheaper.
func (c *preparedPack) ID(t *view.Team) string {
	sum := sha256.Sum256(fmt.Appendln(nil, payload.Format, c.level, c.sealer.ID(t), string(c.public)))
	return hex.EncodeToString(sum[:16])
}

func (c *preparedPack) header(t *view.Team) payload.Header {
	return payload.Header{Format: payload.Format, Level: c.level, Pack: c.ID(t)}
}

// Pack returns a team's encoded payload.Pack, and the media ids of its files, which must not reach the team.
// codeKeys has the result of seal.DeriveCode for each of packCodes.
func (c *preparedPack) Pack(t *view.Team, codeKeys map[string]seal.Key) (data []byte, media []string, err error) {
	sealed, err := c.sealer.Pack(t, codeKeys)
	if err != nil {
		return nil, nil, err
	}
	for node := range sealed.Sections {
		media = append(media, c.media[node]...)
	}
	slices.Sort(media)
	data = wire.Marshal(&payload.Pack{Header: c.header(t), Public: c.public, Sealed: sealed})
	return data, slices.Compact(media), nil
}

// checkpointState is a team's state under the version of the hunt that was prepared.
type checkpointState struct {
	Game   *game.Checkpoint
	Shown  *show.State // what the team sees online
	Closed bool        // see show.Hunt
}

// Checkpoint returns a team's encoded payload.Checkpoint.
func (c *preparedPack) Checkpoint(t *view.Team, s checkpointState) []byte {
	// Before the start, a partition also lists clues that the service hides. They must not earn keys.
	visible := *t
	if len(s.Shown.Clues) == 0 {
		visible.Clues = nil
		visible.Complete = false
	}

	out := payload.Checkpoint{
		Header: c.header(t),
		State:  s.Game.State,
		Keys:   c.sealer.Earned(&visible, s.Game.Parts),
		Closed: s.Closed,
		Clues:  map[fsm.ClueID]payload.Shown{},
	}
	if s.Closed {
		out.Ending = s.Shown.Ending
	}

	for i := range s.Shown.Clues {
		clue := &s.Shown.Clues[i]
		hints := map[string]string{}
		for _, hint := range clue.Hints {
			if hint.Taken {
				hints[hint.ID] = hint.Text
			}
		}
		out.Clues[clue.ID] = payload.Shown{
			Value:    clue.Value,
			Solved:   clue.Solved,
			Bonus:    clue.Bonus,
			Solution: clue.Solution,
			Hints:    hints,
		}
	}
	return wire.Marshal(&out)
}
