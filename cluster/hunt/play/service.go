// Package play shows a team its clues, and executes its submissions and other moves.
//
// A submission takes these steps on the node that has received it:
//
//  1. [Service.Submit] checks the caller's role and the form of the guess, and builds a game.Submit.
//  2. [Propose] matches the answer: it compares it with the hunt's answers, and writes the outcome into the command,
//     along with the hunt's version. The state machine cannot do that, because it needs Unicode tables and floating
//     point, which may differ between replicas.
//  3. The engine passes the command to the leader of the team's partition. If the answer was not matched against the
//     leader's version of the hunt, the leader matches it again (Hooks.Prepare in package hunt).
//  4. The state machine judges the guess by the team's state, for example whether the clue is unlocked, and records
//     the verdict.
//  5. Submit translates the reply, and settles any prize that the guess may have won.
//
// Every other move goes through [Service.Move], so a new game.Move needs no code here.
package play

import (
	"cairn/cluster/engine"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
)

// Service holds the operations of a team at play. It is safe for concurrent use.
type Service struct {
	engine    engine.Engine
	meta      engine.Metadata
	huntCache *compiled.Cache
	values    *standings.ValueCache
	teams     *teams.Service
	prizes    *prizes.Service
}

// New returns the service of a node.
func New(
	e engine.Engine, huntCache *compiled.Cache, values *standings.ValueCache, teams *teams.Service,
	prizes *prizes.Service,
) *Service {
	return &Service{engine: e, meta: e.Metadata(), huntCache: huntCache, values: values, teams: teams, prizes: prizes}
}
