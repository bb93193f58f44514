package access

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Envelope returns the envelope of a command for the request's team, with an idempotency key. If the caller is staff,
// the command is recorded in the audit log as action, unless that is empty. The detail may hold only ids,
// numbers and names of fields; see audit.Act.
func (s *Session) Envelope(key, action, detail string) partition.Envelope {
	e := partition.Envelope{
		Hunt:        s.ref.ID,
		Incarnation: s.ref.Incarnation,
		Team:        s.req.Team,
		Generation:  s.Generation(),
		Key:         key,
	}
	if s.IsStaff() && action != "" {
		e.Act = new(s.Act().Describe(action, "team/"+string(e.Team), detail))
	}
	return e
}

// IsStaff reports whether the caller's changes are recorded in the audit log.
func (s *Session) IsStaff() bool { return s.req.Who != nil && !s.req.Who.IsTeam() }

// Confirm lets the session's changes alter recorded results. The audit log marks them as confirmed.
func (s *Session) Confirm() { s.confirmed = true }

// Confirmed reports whether Confirm was called.
func (s *Session) Confirmed() bool { return s.confirmed }

// Revoke says that the keys which the session edits were wrong, so that past guesses are judged again.
func (s *Session) Revoke() { s.revokes = true }

// Revokes reports whether Revoke was called.
func (s *Session) Revokes() bool { return s.revokes }

// Act starts the audit record of something that the caller is about to do, which the service that
// does it describes. It is zero, and so not recorded, unless the caller is staff.
func (s *Session) Act() audit.Act {
	if !s.IsStaff() {
		return audit.Act{}
	}
	return s.ActOfAnyRole()
}

// ActOfAnyRole is Act for something that is recorded even if a team does it. The caller must have a token.
func (s *Session) ActOfAnyRole() audit.Act {
	act := audit.Act{
		Key:       audit.Key{At: s.authorizer.meta.Now(), ID: ulid.Make().String()},
		Actor:     s.req.Who.actor(),
		Hunt:      s.ref,
		Confirmed: s.confirmed,
	}
	act.Owner = s.authorizer.meta.State().AuditOwner(&act)
	return act
}

func (p *Principal) actor() audit.Actor {
	if p.IsTeam() { // the act's target names the team, and a player's name is personal data
		return audit.Actor{Role: p.Role}
	}

	// The log takes an organizer with a name for an invited one, and all of those share the room for one hunt's
	// records. An invited colleague must not be able to displace the records of another token.
	actor := audit.Actor{Role: p.Role, Token: p.Token, Name: p.Name, Node: p.Node}
	if p.Role == RoleOrganizer && !p.Invited && !strings.HasPrefix(p.Token, audit.AccountPrefix) {
		actor.Name = ""
	}
	return actor
}

// Commit proposes a command to the controller as an act of the caller.
func (s *Session) Commit(
	ctx context.Context, action, target, detail string, cmd controller.Command,
) (controller.Result, error) {
	return s.authorizer.meta.Propose(ctx, &controller.Audited{
		Act: s.Act().Describe(action, target, detail), Command: cmd,
	})
}

const (
	// Bulk work becomes a new act after a pause of bulkPause, and at the latest after bulkSpan, so
	// that a late change cannot hide in an old record.
	bulkPause = fsm.Time(time.Minute / time.Microsecond)
	bulkSpan  = 10 * bulkPause
	// maxBulkActs bounds the acts in progress that a node remembers. A forgotten one gets a second record.
	maxBulkActs = 1024
)

// bulkActs lets the commands and requests of one import, erasure or rejudge share an act, and so one record.
type bulkActs struct {
	mu     sync.Mutex
	recent map[audit.Act]bulkAct // by the act with a zero Key
}

type bulkAct struct {
	act  *audit.Act
	used fsm.Time
}

// BulkAct returns the act for commands that are part of work on many teams. It is safe for concurrent use.
func (s *Session) BulkAct(action, detail string) *audit.Act {
	work := audit.Act{Actor: s.req.Who.actor(), Action: action, Hunt: s.ref, Detail: detail}
	now := s.authorizer.meta.Now()

	b := &s.authorizer.bulk
	b.mu.Lock()
	defer b.mu.Unlock()

	entry, ok := b.recent[work]
	paused := now-entry.used > bulkPause || entry.used-now > bulkPause // the clock may have been set back
	if !ok || paused || now-entry.act.At > bulkSpan {
		entry.act = new(s.Act().Describe(action, "", detail))
	}

	if b.recent == nil || (!ok && len(b.recent) >= maxBulkActs) {
		b.recent = map[audit.Act]bulkAct{}
	}
	b.recent[work] = bulkAct{entry.act, now}
	return entry.act
}

// AuditLog returns a page of the audit log, merged from the controller and the partitions. An organizer
// sees no acts on the cluster, and the organizer of one hunt only those on that hunt. A creator sees those on the
// hunts that it owns, or on one that it names and organizes. For others, the hunt of the query need not exist any more.
// It needs Create.
func (a *Authorizer) AuditLog(
	ctx context.Context, s *Session, q audit.Query, c engine.Consistency,
) (page audit.Page, _ error) {
	if err := s.Require(permission.Create); err != nil {
		return page, err
	}

	who := s.req.Who
	if who.IsCreator() {
		if err := a.meta.ReadIndex(ctx); err != nil {
			return page, err
		}
		who = a.In(who, q.Hunt.ID)
		if q.Hunt.ID != "" && !who.Can(permission.Organize, q.Hunt.ID, "") {
			return page, errForbidden
		}
	}
	if who.IsCreator() && q.Hunt.ID == "" {
		for h := range a.meta.State().HuntsOwnedBy(who.Owner, "") {
			q.Among = append(q.Among, h.Incarnation)
		}
		if len(q.Among) == 0 {
			return page, nil
		}
		slices.Sort(q.Among)
	}

	q.HuntsOnly = who.Role != RoleAdmin
	if who.Hunt.ID != "" {
		if q.Hunt.ID != "" && q.Hunt.ID != who.Hunt.ID {
			return page, errForbidden
		}
		q.Hunt = who.Hunt
	}

	// The controller's records are taken from this node's copy, which must be current unless the read is stale.
	if c != engine.Stale {
		if err := a.meta.ReadIndex(ctx); err != nil {
			return page, err
		}
	}

	pages, age, err := a.readPartitions(ctx, who.Hunt, q, c)
	if err != nil {
		return page, err
	}
	s.Observe(age)

	pages = append(pages, controller.Audit(a.meta.State(), &q))
	return audit.Merge(pages, q.Limit), nil
}

// readPartitions runs a query on the partitions that can have records of a hunt, or on all if that is zero.
//
// A split leaves the records in the parent partition, which may no longer have the hunt. So the scope has no
// incarnation, and is not routed by the hunt's layout.
func (a *Authorizer) readPartitions(
	ctx context.Context, hunt fsm.HuntRef, q audit.Query, c engine.Consistency,
) ([]audit.Page, engine.Staleness, error) {
	scope := view.Scope{Hunt: fsm.HuntRef{ID: hunt.ID}}
	slot, inOnePartition := a.meta.State().OnlyPartition(hunt.Incarnation)
	if !inOnePartition {
		return call.ReadAll(ctx, a.engine, scope, c, view.ListAudit{Query: q})
	}

	home := call.PartitionOf(ctx, a.engine, engine.Key{Hunt: scope.Hunt, Hash: &slot}, c)
	page, age, err := call.Read(home, scope, view.ListAudit{Query: q})
	return []audit.Page{page}, age, err
}
