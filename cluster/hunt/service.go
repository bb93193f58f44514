package hunt

import (
	"log/slog"
	"net/netip"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/archive"
	"cairn/cluster/hunt/changes"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/leader"
	"cairn/cluster/hunt/live"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/notices"
	"cairn/cluster/hunt/offline"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/prizes"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/cluster/hunt/timeline"
	"cairn/cluster/hunt/webhook"
	"cairn/cluster/worker"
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
	// Memory is the bytes that the node may use, from which the sizes of its caches follow. Zero means unknown.
	Memory int64
	// WorkerProcesses is worker.Config.Processes. Only tests leave it unset.
	WorkerProcesses bool
	// SpreadHunts spreads the hunts that this node creates from their first team; see fsm.Layout. It lets
	// tests cross partitions with few teams.
	SpreadHunts bool
}

// Service holds the game's services on one node. Each depends only on those above it. It is safe for concurrent use.
type Service struct {
	Turns      *admission.Turns
	Workers    *worker.Pool
	Cache      *compiled.Cache // authorizes nothing, so adapters use Hunts
	Editor     *editor.Editor  // likewise
	Access     *access.Authorizer
	Standings  *standings.Service
	Hunts      *hunts.Service
	Prizes     *prizes.Service
	Teams      *teams.Service
	Play       *play.Service
	Notices    *notices.Service
	Live       *live.Hub
	Media      *media.Service
	Pages      *media.Pages
	Highlights *media.Highlights
	Offline    *offline.Service
	Inbox      *organize.Inbox
	Privacy    *organize.Privacy
	Guesses    *organize.Guesses
	Changes    *changes.Service
	Archives   *archive.Service
	Timeline   *timeline.Service
	Webhooks   *webhook.Service

	meta       engine.Metadata
	log        *slog.Logger
	installer  *leader.Installer
	storage    *leader.StorageMeter
	periods    *leader.Periods
	aggregates *aggregate.Server
	snapshots  *standings.Snapshots
	values     *standings.ValueCache
	notices    *notices.Store

	evicted time.Time // see evictObsolete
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

	s := &Service{Turns: e.Turns(), meta: e.Metadata(), log: conf.Logger}
	s.Workers = worker.NewPool(worker.Config{
		Processes: conf.WorkerProcesses,
		Memory:    conf.Memory,
		Logger:    conf.Logger,
		Rejected:  conf.Rejected,
	})
	s.Cache = compiled.NewCache(e, conf.Logger, admission.Memory(conf.Memory))
	s.Editor = editor.New(e, s.Cache, s.Workers, organize.Keys{Engine: e}, conf.SpreadHunts)
	s.installer = leader.NewInstaller(e, s.Cache, conf.Logger)
	s.periods = leader.NewPeriods(s.meta, conf.Logger)
	s.Access = access.New(e, s.Cache)

	s.aggregates = aggregate.NewServer(e, s.Cache, conf.Rejected)
	s.storage = leader.NewStorageMeter(e, s.Cache, s.aggregates, conf.Logger)
	s.snapshots = standings.NewSnapshots(e, s.Cache, s.aggregates, conf.Rejected)
	s.values = standings.NewValueCache(e, s.snapshots)
	s.Standings = standings.New(e, s.Cache, s.aggregates, s.snapshots, s.values)

	s.Hunts = hunts.New(e, s.Cache, s.Editor, s.Workers, conf.Logger)
	s.Prizes = prizes.New(e, s.Cache, s.Editor, s.aggregates, conf.Logger)
	s.Teams = teams.New(e, s.Cache, s.Access, s.values, s.Hunts, s.aggregates, conf.Logger)
	s.Play = play.New(e, s.Cache, s.values, s.Teams, s.Prizes)
	s.notices = notices.NewStore(e, s.Cache.Memory())
	s.Notices = notices.New(e, s.notices, s.Teams)
	s.Live = live.NewHub(e, s.Cache, s.Access, s.values, s.Standings, s.Teams, s.Hunts, s.notices, conf.Logger)

	s.Media = media.New(e, s.Cache, s.Workers, s.Play, s.Notices, s.aggregates, conf.Logger, conf.PhotoQuota,
		conf.Rejected)
	s.Pages = media.NewPages(e, s.Teams, s.Media)
	s.Highlights = media.NewHighlights(e, s.Teams, s.notices, s.aggregates)
	s.Offline = offline.New(e, s.Cache, s.values, s.Teams, s.aggregates)

	s.Inbox = organize.NewInbox(e, s.Teams, s.Prizes)
	s.Privacy = organize.NewPrivacy(e, s.Cache, s.Editor, s.Access, s.Teams, conf.Logger)
	s.Guesses = organize.NewGuesses(e, s.Cache, s.Editor, s.Standings, conf.Rejected)
	s.Changes = &changes.Service{
		Hunts:   s.Hunts,
		Teams:   s.Teams,
		Notices: s.Notices,
		Inbox:   s.Inbox,
		Privacy: s.Privacy,
		Guesses: s.Guesses,
	}
	s.Archives = archive.New(e, s.Editor, s.Workers, s.Hunts, s.Media, s.Highlights, s.notices)
	s.Timeline = timeline.New(e, s.Cache, s.values)
	s.Webhooks = webhook.New(e, s.Timeline, conf.Logger, conf.WebhookNetworks)
	return s
}

// Metadata returns the controller's state, for the settings of the cluster that belong to no hunt. It authorizes
// nothing.
func (s *Service) Metadata() engine.Metadata { return s.meta }
