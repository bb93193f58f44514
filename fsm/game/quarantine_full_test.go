//go:build full

package game

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
	"cairn/fsm/partition/planted"
)

// faultyPair is a healthy replica, and a replica of the same log whose game has a bug.
type faultyPair struct {
	t       *testing.T
	healthy *history
	faulty  *machine
	conf    partition.Config
	bug     planted.Bug
}

// apply requires the healthy replica's result from the faulty replica, or else an unknown outcome without any change.
func (p *faultyPair) apply(now fsm.Time, c *partition.Command) {
	want := p.healthy.applyOne(now, c)
	got := p.faulty.applyOne(now, c)

	postponed := got.Err != nil && got.Err.Kind == fsm.OutcomeUnknown && p.faulty.IsQuarantined(c.Ref())
	if (postponed && len(p.faulty.Changes()) > 0) || (!postponed && !reflect.DeepEqual(got, want)) {
		p.t.Fatalf("a command of kind %d has the result %+v, want %+v", c.Kind, got, want)
	}
}

func (p *faultyPair) restart() {
	m, err := p.conf.Restore(bytes.NewReader(snapshot(p.t, p.faulty.Freeze())))
	if err != nil {
		p.t.Fatal(err)
	}
	p.faulty = &machine{m, reader{m: m}}
}

// correct restarts the faulty replica without its bug, and requires the healthy replica's state.
func (p *faultyPair) correct(now fsm.Time) {
	kept := map[[32]byte]bool{}
	for b := range p.faulty.Blobs() {
		kept[b.Hash] = true
	}
	for b := range p.healthy.Blobs() {
		if !kept[b.Hash] {
			p.t.Fatalf("the file of %+v would have been collected", b)
		}
	}

	p.bug.Set(planted.Nowhere)
	p.restart()
	for c := p.faulty.SettleAct(); c != nil; c = p.faulty.SettleAct() {
		p.apply(now, c)
	}
	if p.faulty.Hash() != p.healthy.Hash() {
		p.t.Fatal("the corrected replica differs from the healthy replica")
	}
}

// TestQuarantineLosesNothing plants panics in random histories with splits, deletions and unloading.
func TestQuarantineLosesNothing(t *testing.T) {
	const maxSeeds = 200
	seeds := uint64(8)
	if *long {
		seeds = maxSeeds
	}
	sites := append([]planted.Site{planted.Install, planted.Split, planted.Unload}, planted.CommandSites...)

	panics := map[planted.Site]int{}
	for seed := range uint64(maxSeeds) {
		// Splits are rare, so further histories are played until each site has had a panic.
		if seed >= seeds && len(panics) == len(sites) {
			break
		}

		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 0))
			var site planted.Site
			p := newFaultyPair(t, seed, func() { panics[site]++ })
			leader := &unloadingMachine{machine: p.healthy.machine, files: map[[32]byte][]byte{}}

			for i := range 600 {
				now, op := p.healthy.nextOfAnyKind()
				c := encode(op)
				if seed%2 == 0 {
					c = asSmall(c)
				}
				if c.ForTeam() && rng.IntN(3) == 0 {
					c.Act = &audit.Act{Key: audit.Key{At: 1, ID: fmt.Sprint(c.Hunt, c.Incarnation, i/8)}}
				}
				p.apply(now, c)

				if unload := leader.prepareUnload(p.healthy.ref); unload != nil && rng.IntN(10) == 0 {
					p.apply(now, unload)
				}
				switch rng.IntN(20) {
				case 0:
					p.restart()
				case 1:
					p.correct(now)
				case 2, 3:
					site = sites[rng.IntN(len(sites))]
					p.bug.Set(site)
				}
				for _, stub := range slices.Collect(leader.Stubs("")) {
					for _, load := range stub.Load(leader.files[stub.File.Hash]) {
						p.apply(now, load)
					}
				}
			}
			p.correct(epoch)
		})
	}

	if len(panics) < len(sites) {
		t.Errorf("precondition failed: the panics were only %v", panics)
	}
}

func newFaultyPair(t *testing.T, seed uint64, panicked func()) *faultyPair {
	p := &faultyPair{t: t, healthy: newHistory(seed), faulty: newMachine()}
	p.healthy.gen.keyed = seed%3 == 0
	p.healthy.gen.lifetime = 2
	p.conf = partition.Config{Game: p.bug.In(NewHunt), OnPanic: func(_ fsm.HuntID, cause any) {
		if cause != planted.Message {
			panic(cause)
		}
		panicked()
	}}
	p.restart()
	return p
}

// TestEveryCommandCanBeUndone panics after each command. It fails for a rule that lacks a call of Tx.SaveState.
func TestEveryCommandCanBeUndone(t *testing.T) {
	for seed := range uint64(4) {
		p := newFaultyPair(t, seed, func() {})
		for i := range 500 {
			now, op := p.healthy.nextOfAnyKind()
			before := p.faulty.Freeze()

			// Applying the command again would hide a change that is idempotent, so the bases are compared.
			var hashes [2][32]byte
			for j, site := range []planted.Site{planted.BeforeCommand, planted.AfterCommand} {
				m := &machine{Machine: must(p.conf.Restore(bytes.NewReader(snapshot(t, before))))}
				p.bug.Set(site)
				m.applyOne(now, op)
				hashes[j] = m.Hash()
			}
			if hashes[0] != hashes[1] {
				t.Fatalf("seed %d, command %d: a %T was not undone", seed, i, op)
			}

			p.bug.Set(planted.Nowhere)
			p.apply(now, encode(op))
		}
	}
}
