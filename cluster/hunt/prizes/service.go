// Package prizes awards prizes exactly once across partitions. DESIGN.md has the protocol.
package prizes

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"golang.org/x/sync/singleflight"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Service holds the operations on prizes. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	huntCache *compiled.Cache
	editor    *editor.Editor
	log       *slog.Logger

	statuses  *aggregate.Shared[string, view.Ledger] // by prize
	callSweep aggregate.Method[string, struct{}]
	sweeps    singleflight.Group

	mu      sync.Mutex
	batches map[batchKey]*batch // the latest batch of each key, until its claim has returned
	stalls  map[stallKey]stall  // of the last run of Maintain
}

// New returns the service of a node.
func New(
	e engine.Engine, hunts *compiled.Cache, editor *editor.Editor, aggregates *aggregate.Server, log *slog.Logger,
) *Service {
	s := &Service{engine: e, huntCache: hunts, editor: editor, log: log, batches: map[batchKey]*batch{}}
	s.callSweep = aggregate.NewMethod(aggregates, aggregate.IDSweepPrize, s.serveSweep)
	s.statuses = aggregate.NewShared(aggregates, aggregate.IDPrizeStatus,
		func(ctx context.Context, h *compiled.Hunt, prize string) (*view.Ledger, error) {
			return s.ledgerOf(h.Ref(), prize).read(ctx, view.GetLedger{})
		})
	return s
}

// ledgerClient sends commands and queries to the ledger of one prize, which decides which teams win.
type ledgerClient struct {
	engine engine.Engine
	hunt   fsm.HuntRef
	prize  string
}

func (s *Service) ledgerOf(hunt fsm.HuntRef, prize string) ledgerClient {
	return ledgerClient{s.engine, hunt, prize}
}

// admissionClass is the class of the protocol's commands. It ranks above players' requests, so that under overload
// the solves that were admitted finish before more are admitted. The commands cannot flood it, because a node sends
// only one claim at a time for each prize.
const admissionClass = admission.Operator

// propose addresses cmd to the ledger, and commits it.
func (ledger ledgerClient) propose(ctx context.Context, cmd game.Command) (*view.Ledger, error) {
	e := cmd.Header()
	e.Hunt = ledger.hunt.ID
	e.Incarnation = ledger.hunt.Incarnation
	e.Team = rules.LedgerID(ledger.prize)
	l, _, err := call.Propose[view.Ledger](ctx, ledger.engine, admissionClass, cmd)
	return l, err
}

func (ledger ledgerClient) read(ctx context.Context, q view.GetLedger) (*view.Ledger, error) {
	q.Prize = ledger.prize
	key := engine.Key{Hunt: ledger.hunt, Team: rules.LedgerID(ledger.prize)}
	l, _, err := call.Read(call.PartitionOf(ctx, ledger.engine, key, engine.Default), view.Scope{Hunt: ledger.hunt}, q)
	return l, err
}

// record copies decisions of the ledger to the teams' journals, and returns a result for each decision. l is the
// response in which the ledger made them.
func (ledger ledgerClient) record(ctx context.Context, l *view.Ledger, decisions []view.Winner) []partition.Result {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	cmds := make([]*partition.Command, len(decisions))
	for i, w := range decisions {
		w.Address = 0 // the team's copy of a win has no address
		cmd := &game.RecordPrize{
			Envelope:     partition.Envelope{Hunt: ledger.hunt.ID, Incarnation: ledger.hunt.Incarnation, Team: w.Team},
			Prize:        ledger.prize,
			DecidedUnder: l.Version,
			Winner:       w,
		}
		if slices.Contains(l.Held, w.Claimant) {
			cmd.HeldAt = l.HeldAt
		}
		cmds[i] = call.Encode(admissionClass, cmd)
	}
	return ledger.engine.ProposeAll(ctx, cmds)
}
