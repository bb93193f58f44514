package httpapi

import (
	"cairn/cluster/engine"
	"cairn/cluster/hunt"
)

// Cluster is the node that the handlers serve. Only New uses it as a whole: each of its interfaces is declared beside
// the handlers that need it, and they reach it through a field of api.
//
// Every method honors its context's deadline, and every error is an *fsm.Error or wraps one. A method that takes an
// act describes it, and records it in the audit log together with its change.
type Cluster interface {
	// Game returns the game service.
	Game() *hunt.Service
	Authenticator
	Sessions
	Tokens
	Leaders
	GuessCounter
	Health
	Operator
	KeyRotator
	Backups
	LostFiles
}

// Consistency is the guarantee that a read asks for.
type Consistency = engine.Consistency

// The values of Consistency.
const (
	Default = engine.Default
	Strong  = engine.Strong
	Stale   = engine.Stale
)
