// Package hunt is the game service: the one place through which REST handlers,
// imports and tests play and organize hunts. It runs on every node, on top of an
// [engine.Engine], and keeps no durable state of its own.
//
// The work is divided as follows. Rules that depend on a team's state are
// evaluated by the replicated state machine. Work that need not be deterministic,
// but concerns a partition, such as installing a hunt, runs on its leader, in the
// service's [engine.Hooks]. Everything else runs on the node that received the request:
// authorization, validation, matching, visibility, and merging the responses of all
// partitions. The leader matches an answer only if that node has not used the
// leader's version of the hunt.
//
// An adapter calls [Service.Authorize] and then the methods of the resulting
// [Session]. A session returns only what its caller may see, so an adapter decodes
// and encodes, but holds no rules. Sessions reach the engine through [Store].
//
// Invariants:
//  1. A partition's leader installs the catalog's version of a hunt before it
//     proposes a command for that hunt, and an answer is recorded only under the
//     version that it was matched with.
//  2. A change of a hunt returns successfully only after every partition has
//     applied it. An interrupted change is finished by Hooks.Maintain.
//  3. A caller that may not see a hunt cannot tell whether it exists.
//  4. Only organizers can cause a read of all partitions at will. Everyone else
//     shares a bounded number of such reads per hunt and second.
//  5. Every cache is bounded.
//
// All errors are, or wrap, an *fsm.Error.
package hunt

import (
	"log/slog"
	"net/netip"
	"sync/atomic"

	lru "github.com/hashicorp/golang-lru/v2"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/guesses"
	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// Config configures a Service. The zero value is valid.
type Config struct {
	// Logger receives failures of background work. Nil discards them.
	Logger *slog.Logger
	// Rejected is called for each request that a cache sheds under overload. It may be nil.
	Rejected func(reason string)
	// PhotoQuota is the bytes that all teams of one hunt may upload. Zero means DefaultPhotoQuota.
	PhotoQuota int64
	// WebhookNetworks are those that webhooks may be sent to although they are not public.
	WebhookNetworks []netip.Prefix
}

// Service is the game service of one node. It is safe for concurrent use.
type Service struct {
	// Store gives unauthorized access to the game's state, for trusted callers such as tests.
	Store *Store

	meta       engine.Metadata
	keys       engine.Keyring
	log        *slog.Logger
	hooks      *hooks
	boards     *recent[boardKey, *Leaderboard]
	teamCounts *recent[fsm.Incarnation, *atomic.Int64]
	histories  *recent[historyKey, *History]
	values     *valueCache
	files      *recent[huntFile, []partition.Blob]
	uploads    *uploads
	hub        *hub
	clueReads  *admission.Pool

	wrongCodes   *admission.RateLimiter // see maxWrongCodes
	bulk         bulkActs
	wrongAnswers *guesses.Counts
	computations atomic.Uint64 // see BoardComputations
}

// New returns a service on an engine. It sends no requests, so it may run while
// the node is starting.
func New(e engine.Engine, conf Config) *Service {
	if conf.Logger == nil {
		conf.Logger = slog.New(slog.DiscardHandler)
	}
	if conf.Rejected == nil {
		conf.Rejected = func(string) {}
	}
	cipher := e.Keyring().Cipher()
	catalog := &Catalog{engine: e, meta: e.Metadata(), cipher: cipher, cache: newHuntCache(cipher)}
	s := &Service{
		Store: &Store{Catalog: catalog}, meta: catalog.meta, keys: e.Keyring(), log: conf.Logger,
		hooks:      &hooks{catalog: catalog, log: conf.Logger},
		boards:     newRecent[boardKey, *Leaderboard](conf.Rejected),
		teamCounts: newRecent[fsm.Incarnation, *atomic.Int64](conf.Rejected),
		histories:  newRecent[historyKey, *History](conf.Rejected),
		files:      newRecent[huntFile, []partition.Blob](conf.Rejected),
		uploads:    newUploads(conf),
		clueReads:  admission.NewPool(admission.PoolConfig{Name: "clue reads", Size: maxClueReads, Wait: fetchTimeout}),

		wrongCodes:   admission.NewRateLimiter(maxWrongCodes, wrongCodeWindow),
		wrongAnswers: guesses.NewCounts(conf.Rejected),
	}
	s.hooks.lowBudgets, _ = lru.New[lowBudget, struct{}](controller.MaxHunts) // the size is valid
	s.hooks.webhooks = &webhook.Dispatcher{
		Meta: s.meta, Cipher: cipher, Source: s.Store.milestones,
		Sender: webhook.NewSender(conf.WebhookNetworks), Log: s.log,
	}
	s.hooks.expirer.service = s
	s.values = newValueCache(s.Store, conf)
	s.hub = &hub{service: s, hunts: map[fsm.HuntRef]*watchedHunt{}}
	return s
}

// Hooks returns the hooks that the engine must be given.
func (s *Service) Hooks() engine.Hooks { return s.hooks }
