package hunt

import (
	"context"
	"net/url"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Privacy is what a player is told before joining a hunt.
type Privacy struct {
	Notice   string // Markdown; may be empty
	Retain   string // see document.Retention.String
	Public   bool   // the document's setting, which a draft does not apply yet
	TileHost string // from which phones load the map; may be empty
}

func privacyOf(d *document.Document) Privacy {
	p := Privacy{Notice: d.Privacy.Notice, Retain: d.Privacy.Retain.String(), Public: d.Public}
	if d.Map != nil {
		if tiles, err := url.Parse(d.Map.Tiles); err == nil {
			p.TileHost = tiles.Hostname()
		}
	}
	return p
}

// Expiries returns when the personal data of the hunt's teams expires. It needs AccessOrganize.
func (s Hunts) Expiries(ctx context.Context) (total view.Expiries, _ error) {
	if err := s.require(AccessOrganize); err != nil {
		return total, err
	}
	parts, _, err := query.All(ctx, s.store.engine, view.Scope{Hunt: s.ref}, engine.Default,
		view.GetExpiries{Restored: s.service.meta.State().Backups().Origin.Restored})
	for _, part := range parts {
		total.Add(part)
	}
	return total, err
}

// codesLapsed reports whether a hunt without a retention period has been over for so long that its
// join codes are rejected. Otherwise a discarded team card would open the team's photos forever.
func (h *Hunt) codesLapsed(now fsm.Time) bool {
	doc := h.Document
	if doc.Privacy.Retain.Period != 0 {
		return false
	}
	over := h.Transitioned
	if state, _ := document.ParseState(h.State); state != rules.Closed {
		if state == rules.Draft || doc.EndsAt == 0 || doc.UnrankedAfterEnd {
			return false
		}
		over = max(over, doc.EndsAt)
	}
	return now.Std().Sub(over.Std()) > document.SuggestedRetain
}

// A hunt's teams are scanned scansPerPeriod times per confirmation period, which is once a minute for
// a retention period of an hour or more.
const scansPerPeriod = 60

// expirer applies privacy.retain to the partitions that this node leads. It reads only local replicas,
// and sends nothing while no team is due. All dates derive from replicated state, so a new leader or
// the leader of a new partition continues where another has stopped.
type expirer struct {
	service *Service

	mu      sync.Mutex
	clock   confirmedClock
	scanned map[expiryScope]time.Time // when the last scan found no more due teams
}

type expiryScope struct {
	partition fsm.PartitionID
	hunt      fsm.HuntRef
}

// maintain expires at most eraseStep teams of each hunt and partition. The next call retries what fails.
func (x *expirer) maintain(ctx context.Context) {
	x.mu.Lock()
	defer x.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, maintainTimeout)
	defer cancel()
	x.clock.observe(x.service.meta.Now())
	hunts := x.service.meta.State().Hunts()
	scanned := map[expiryScope]time.Time{}
	for _, r := range x.service.Store.engine.Replicas() {
		if !r.Leads() {
			continue
		}
		for _, entry := range hunts {
			scope := expiryScope{r.ID(), fsm.HuntRef{ID: entry.ID, Incarnation: entry.Incarnation}}
			var period time.Duration
			r.View(func(m *partition.Machine) { period = min(game.NewReader(m, scope.hunt).Retain(), maxConfirmation) })
			if period == 0 {
				continue
			}
			scanned[scope] = x.scanned[scope]
			if ctx.Err() != nil || time.Since(scanned[scope]) < period/scansPerPeriod {
				continue
			}
			more, err := x.service.expire(ctx, r, scope.hunt, x.clock.now(period))
			if err != nil {
				x.service.log.Warn("failed to erase expired personal data; will retry", "hunt", entry.ID, "err", err)
			}
			if !more {
				scanned[scope] = time.Now()
			}
		}
	}
	x.scanned = scanned
}

// expire expires the first teams of a replica that are due at now, and reports whether more may be.
func (s *Service) expire(ctx context.Context, r engine.Replica, ref fsm.HuntRef, now fsm.Time) (more bool, _ error) {
	restored := s.meta.State().Backups().Origin.Restored
	var due []fsm.TeamID
	r.View(func(m *partition.Machine) { due = game.NewReader(m, ref).DueTeams(now, restored, eraseStep) })
	if len(due) == 0 {
		return false, nil
	}
	// An edit that the partition lacks may have extended the period. Prepare then installs it first.
	h, err := s.Store.FreshHunt(ctx, ref.ID)
	if err != nil {
		return false, ignoreNotFound(err)
	}
	act := &audit.Act{
		Key: audit.Key{At: now, ID: ulid.Make().String()}, Actor: audit.Actor{Role: audit.RoleNode},
		Hunt: ref, Action: "hunt.expire", Detail: "retain " + h.Document.Privacy.Retain.String(),
	}
	typed := cluesWithPositions(h.Document)
	var cmds []game.Command
	for _, team := range due {
		cmds = append(cmds, &game.Expire{
			Envelope: partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: team, Act: act},
			Now:      now, Restored: restored, Typed: typed, MinGeneration: s.minGeneration(),
		})
	}
	total, err := s.Store.rewriteAll(ctx, cmds)
	s.purge(ctx, ref, total.Files)
	return len(due) == eraseStep, err
}
