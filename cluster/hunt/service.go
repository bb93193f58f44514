// Package hunt assembles the game's services: the one place through which REST handlers,
// imports and tests play and organize hunts. They run on every node, on top of an
// [engine.Engine], and keep no durable state of their own.
//
// The work is divided as follows. Rules that depend on a team's state are
// evaluated by the replicated state machine. Work that need not be deterministic,
// but concerns a partition, such as installing a hunt, runs on its leader, in the
// [engine.Hooks] of this package. Everything else runs on the node that received the request:
// authorization, validation, matching and visibility. What players need of all partitions
// is merged once, on the hunt's aggregator. The leader matches an answer only if that node has not used the
// leader's version of the hunt.
//
// An adapter calls [access.Authorizer.Authorize], and passes the session to the operations of the
// [Service]. An operation checks the session first, and returns only what its caller may see, so an
// adapter decodes and encodes, but holds no rules. Functions that take the engine instead of a
// session check nothing; they are for the services themselves and for tests.
//
// Invariants:
//  1. A partition's leader installs the catalog's version of a hunt before it
//     proposes a command for that hunt, and an answer is recorded only under the
//     version that it was matched with.
//  2. A change of a hunt returns successfully only after each of its partitions has
//     applied it. An interrupted change is finished by Hooks.Maintain.
//  3. A caller that may not see a hunt cannot tell whether it exists.
//  4. Only organizers can cause a read of all partitions at will. Everyone else
//     shares a bounded number of such reads per hunt and second, on all nodes together.
//  5. Every cache is bounded.
//
// An error that does not wrap an *fsm.Error is Internal.
package hunt

import (
	"log/slog"
	"net/netip"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/catalog"
	"cairn/cluster/hunt/guesses"
	"cairn/cluster/hunt/highlights"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/inbox"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/offline"
	"cairn/cluster/hunt/pages"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/privacy"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/hunt/webhook"
)

// Config configures a Service. The zero value is valid.
type Config struct {
	// Logger receives failures of background work. Nil discards them.
	Logger *slog.Logger
	// Rejected is called for each request that a cache sheds under overload. It may be nil.
	Rejected func(reason string)
	// PhotoQuota is the bytes that all teams of one hunt may upload. Zero means media.DefaultPhotoQuota.
	PhotoQuota int64
	// WebhookNetworks are those that webhooks may be sent to although they are not public.
	WebhookNetworks []netip.Prefix
	// SpreadHunts spreads the hunts that this node creates from their first team; see fsm.Layout. It lets
	// tests cross partitions with few teams.
	SpreadHunts bool
}

// Service holds the game's services on one node. Each depends only on those above it.
type Service struct {
	Catalog   *catalog.Catalog // authorizes nothing, so adapters use Hunts
	Access    *access.Authorizer
	Standings *standings.Service
	Hunts     *hunts.Service
	Prizes    *prizes.Service
	Teams     *teams.Service
	Play      *play.Service
	Notices   *notices.Service
	Live      *live.Hub
	Media     *media.Service
	Pages     *pages.Service
	Offline   *offline.Service
	Inbox     *inbox.Service
	Privacy   *privacy.Service
	Guesses   *guesses.Service
	Archives  *archive.Service
	Webhooks  *webhook.Service

	Highlights *highlights.Service

	meta       engine.Metadata
	aggregates *aggregate.Server
	snapshots  *standings.Snapshots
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
	s := &Service{meta: e.Metadata()}
	s.Catalog = catalog.New(e, conf.Logger, conf.SpreadHunts)
	s.Access = access.New(e, s.Catalog)
	s.aggregates = aggregate.NewServer(e, s.Catalog, conf.Rejected)
	s.snapshots = standings.NewSnapshots(e, s.Catalog, s.aggregates, conf.Rejected)
	values := standings.NewValueCache(e, s.snapshots)
	s.Standings = standings.New(e, s.Catalog, s.aggregates, s.snapshots, values)
	s.Hunts = hunts.New(e, s.Catalog, conf.Logger)
	s.Prizes = prizes.New(e, s.Catalog, s.aggregates, conf.Logger)
	s.Teams = teams.New(e, s.Catalog, s.Access, values, s.Hunts, s.aggregates, conf.Logger)
	s.Play = play.New(e, s.Catalog, values, s.Teams, s.Prizes)
	s.Notices = notices.New(e, s.Teams)
	s.Live = live.NewHub(e, s.Catalog, s.Access, values, s.Standings, s.Teams, s.Hunts)
	s.Media = media.New(e, s.Catalog, s.Play, s.Notices, s.aggregates, conf.Logger, conf.PhotoQuota, conf.Rejected)
	s.Pages = pages.New(e, s.Teams, s.Media)
	s.Offline = offline.New(e, s.Catalog, values, s.Teams, s.aggregates, conf.Rejected)
	s.Inbox = inbox.New(e, s.Teams)
	s.Highlights = highlights.New(e, s.Teams, s.aggregates)
	s.Privacy = privacy.New(e, s.Catalog, s.Access, s.Teams, conf.Logger)
	s.Guesses = guesses.New(e, s.Catalog, conf.Rejected)
	s.Archives = archive.New(e, s.Catalog, s.Hunts, s.Media)
	s.Webhooks = webhook.New(e, conf.Logger, conf.WebhookNetworks)
	return s
}
