package keygraph

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"

	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Sealer makes the packs of one version of a hunt in one language. Its results are the same on every node. It is
// immutable and safe for concurrent use.
//
// Its methods take a result of game.GetTeam for the same version, from which the route has not been removed.
type Sealer struct {
	graph    *Graph
	salt     []byte
	secret   seal.Key
	sections map[seal.Node][]byte
}

// Sealer returns a sealer of the texts that the nodes reveal. It retains them.
func (g *Graph) Sealer(huntSecret seal.Key, sections map[seal.Node][]byte) *Sealer {
	// Every key depends on all texts and conditions. No key therefore encrypts two texts, and none opens anything
	// in a later version.
	digest := sha256.New()
	for _, n := range slices.Sorted(maps.Keys(sections)) {
		fmt.Fprintln(digest, n, len(sections[n]))
		digest.Write(sections[n])
	}
	for _, e := range g.buildUndivided(g.listedRoute()).edges {
		fmt.Fprintln(digest, e.output, e.first, e.second, e.code)
	}
	for _, d := range g.rules.Divisions {
		fmt.Fprintln(digest, d.ID, g.includedClues(d.ID))
	}

	return &Sealer{
		graph:    g,
		salt:     seal.Salt(huntSecret),
		secret:   huntSecret.Derive("version", digest.Sum(nil)),
		sections: sections,
	}
}

func (s *Sealer) packSecret(t *view.Team) seal.Key {
	return s.secret.Derive("team", fmt.Appendf(nil, "%q %q %q", t.ID, t.Division, t.Route))
}

// ID returns 32 hex digits that change whenever the team's pack does.
func (s *Sealer) ID(t *view.Team) string {
	id := s.packSecret(t).Derive("id", nil)
	return hex.EncodeToString(id[:16])
}

// Pack returns a team's pack. codeKeys must have the key of each of Graph.Codes.
func (s *Sealer) Pack(t *view.Team, codeKeys map[string]seal.Key) (*seal.Pack, error) {
	secret := s.packSecret(t)
	p := &seal.Pack{Salt: s.salt, Sections: make(map[seal.Node][]byte, len(s.sections))}
	for _, e := range s.graph.build(s.graph.includedClues(t.Division), t.Route).edges {
		code, ok := codeKeys[e.code]
		if e.second == 0 && !ok {
			return nil, errors.New("the key of a code is missing")
		}
		l := seal.Lock{Output: e.output, First: e.first, Second: e.second}
		l.Wrap(secret, code)
		p.Locks = append(p.Locks, l)
	}

	for n, text := range s.sections {
		p.Sections[n] = seal.EncryptSection(n.Key(secret), text)
	}
	return p, nil
}

// Earned returns the keys of what is true of a team on the server. found is game.Checkpoint.Parts.
func (s *Sealer) Earned(t *view.Team, found map[fsm.ClueID][]uint32) map[seal.Node]seal.Key {
	secret := s.packSecret(t)
	keys := map[seal.Node]seal.Key{}
	release := func(n seal.Node, earned bool) {
		if earned {
			keys[n] = n.Key(secret)
		}
	}

	clock := cmp.Or(t.Clock, &view.Clock{})
	release(seal.Start, len(t.Clues) > 0 || clock.State == view.ClockRunning)
	release(seal.Intro, len(t.Clues) > 0 || clock.State == view.ClockReady)
	release(seal.Ending, t.Complete)

	for _, c := range t.Clues {
		i, ok := s.graph.index[c.ID]
		if !ok {
			continue
		}
		release(seal.Unlocked(i), true)
		release(seal.Task(i), !c.Away)
		release(seal.Solved(i), c.SolvedAt != 0)
		release(seal.Done(i), c.Skipped || c.Spent)
		release(seal.Passed(i), c.Pending || c.Closed)
		for p, id := range s.graph.rules.Clues[i].Parts.IDs {
			release(seal.Part(i, p), !c.Away && slices.Contains(found[c.ID], id))
		}
	}

	// For an unlocked clue, the key of its task has been released instead.
	for id := range found {
		if i, ok := s.graph.index[id]; ok {
			_, unlocked := keys[seal.Unlocked(i)]
			release(seal.Visited(i), !unlocked)
		}
	}
	return keys
}
