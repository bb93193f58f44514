// Package apitest provides a backend for tests of the HTTP API and its clients:
// the real game service on an in-memory engine, with stubs for stored tokens and
// for the operator's view of the cluster.
package apitest

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"

	"cairn/cluster/engine"
	"cairn/cluster/hunt"
	"cairn/cluster/hunt/hunttest"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
)

// Cluster implements httpapi.Operator. The engine's Fault and Calls also cover the
// stubs, by method name.
type Cluster struct {
	*hunttest.Engine
	// Failing is the detail of a failed readiness check. Empty means ready.
	Failing string

	leader   atomic.Value // a string; see SetLeader
	game     *hunt.Service
	mu       sync.Mutex
	tokens   map[string]catalog.Token // by secret
	sessions map[string]session       // by secret
	creators int                      // the tokens that CreateCreator has made
}

// Start is the time at which the default clock starts.
var Start = hunttest.Start

// The tokens that every Cluster starts with: an admin, an organizer of all
// hunts, and an organizer of the hunt "maze".
const (
	Admin     = "cairn_a_admin"
	Organizer = "cairn_o_all"
	OfMaze    = "cairn_o_maze"
)

// Confirmed returns the URL of a request with the confirmation that it may alter results.
func Confirmed(url string) string {
	if strings.Contains(url, "?") {
		return url + "&confirm=true"
	}
	return url + "?confirm=true"
}

// New returns a cluster without hunts.
func New() *Cluster { return NewWith(hunt.Config{}) }

// NewWith is New with a configuration of the game service.
func NewWith(conf hunt.Config) *Cluster { return NewAt(feature.Latest, conf) }

// NewAt is NewWith with a feature level; see hunttest.NewEngineAt.
func NewAt(level feature.Level, conf hunt.Config) *Cluster {
	c := &Cluster{sessions: map[string]session{}, tokens: map[string]catalog.Token{
		Admin:     {ID: "tk-admin", Role: "admin", Created: Start},
		Organizer: {ID: "tk-org", Role: "organizer", Created: Start},
		OfMaze:    {ID: "tk-maze", Role: "organizer", Hunt: "maze", Created: Start},
	}}
	c.Engine = hunttest.NewEngineAt(level, func(e engine.Engine) engine.Hooks {
		c.game = hunt.New(e, conf)
		return c.game.Hooks()
	})
	for _, t := range c.tokens {
		c.register(t)
	}
	return c
}

// Game implements httpapi.Cluster.
func (c *Cluster) Game() *hunt.Service { return c.game }

// Serving implements httpapi.Health. It fails if Fault does.
func (c *Cluster) Serving() error { return c.Begin(context.Background(), "Serving") }

// Record adds an act to the audit log, as the service that a stub stands for would.
func (c *Cluster) Record(ctx context.Context, act audit.Act, action string) error {
	_, err := c.Metadata().Propose(ctx, &controller.Audited{Act: act.Describe(action, "", "")})
	return err
}
