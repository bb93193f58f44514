package organize

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Expiries returns when the personal data of the hunt's teams expires. For until, see view.GetExpiries. It needs
// permission.Organize.
func (s *Privacy) Expiries(
	ctx context.Context, session *access.Session, until fsm.Time,
) (total view.Expiries, _ error) {
	if err := session.Require(permission.Organize); err != nil {
		return total, err
	}

	st := s.meta.State()
	query := view.GetExpiries{Restored: st.RetentionStart(session.Ref().ID, s.meta.Now()), Until: until}
	parts, _, err := call.ReadAll(ctx, s.engine, session.Scope(), engine.Default, query)
	for _, part := range parts {
		total.Add(part)
	}
	return total, err
}

// EndGrace lets the personal data expire now that an import or a restore has brought back after its date, and returns
// the number of those teams. Maintain erases it. It needs permission.Organize.
func (s *Privacy) EndGrace(ctx context.Context, session *access.Session) (teams int, _ error) {
	expiries, err := s.Expiries(ctx, session, 0)
	if err != nil || expiries.Overdue == 0 {
		return 0, err
	}

	cmd := &catalog.AdvanceHunt{Hunt: session.Ref(), EndGrace: true}
	_, err = s.editor.Change(ctx, session.Act(), session.Ref().ID, cmd)
	return expiries.Overdue, err
}

// A hunt's teams are scanned scansPerPeriod times per confirmation period, which is once a minute for
// a retention period of an hour or more.
const scansPerPeriod = 60

type expiryScope struct {
	partition fsm.PartitionID
	hunt      fsm.HuntRef
}

type expiryScan struct {
	finished time.Time // when a scan last found no more due teams
	overdue  bool
}

// overdueAfter is how late an erasure must be to cause a warning. The console has the same value.
const overdueAfter = fsm.Time(10 * time.Minute / time.Microsecond)

// OverdueHunt implements engine.Hooks.
func (s *Privacy) OverdueHunt() fsm.HuntID {
	teams, _ := s.overdueTeams.Load().(fsm.HuntID)
	trash, _ := s.overdueTrash.Load().(fsm.HuntID)
	return cmp.Or(teams, trash)
}

// Maintain applies privacy.retain and game.VoidedPeriod to the partitions that this node leads. It reads only local
// replicas, and sends nothing while no team is due. All dates derive from replicated state, so a new leader or
// the leader of a new partition continues where another has stopped.
//
// It expires at most eraseStep teams of each hunt and partition. The next call retries what fails.
func (s *Privacy) Maintain(ctx context.Context) {
	var overdue fsm.HuntID
	scanned := map[expiryScope]*atomic.Value{} // a new map, which drops the scopes that this node no longer leads
	for _, r := range s.engine.Replicas() {
		if !r.Leads() {
			continue
		}
		for ref := range compiled.LoadedHunts(r, s.meta.State()) {
			scope := expiryScope{r.ID(), ref}
			var period time.Duration
			r.View(func(m *partition.Machine) {
				hunt := game.NewReader(m, scope.hunt)
				period = min(cmp.Or(hunt.Retain(), hunt.VoidedPeriod()), engine.LongestConfirmation)
			})
			if period == 0 {
				continue
			}

			latest := cmp.Or(s.scanned[scope], new(atomic.Value))
			scanned[scope] = latest
			if last, _ := latest.Load().(expiryScan); time.Since(last.finished) >= period/scansPerPeriod {
				s.engine.Delegate(ctx, ref.ID, scope, func(ctx context.Context) {
					latest.Store(s.scan(ctx, r, ref, period))
				})
			}
			if last, _ := latest.Load().(expiryScan); last.overdue {
				overdue = max(overdue, ref.ID) // the same hunt in every round
			}
		}
	}

	s.scanned = scanned
	s.overdueTeams.Store(overdue)
}

// scan expires some of a hunt's teams in a replica. That cannot be undone, so the clock must have held for a period.
func (s *Privacy) scan(ctx context.Context, r engine.Replica, ref fsm.HuntRef, period time.Duration) (scan expiryScan) {
	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()
	confirmed := s.meta.ConfirmedNow(period)
	late := s.meta.Now() - overdueAfter

	// After a panic, the scan counts as finished, so that it is not repeated at once.
	var more bool
	err := engine.Contain(s.log, ref.ID, func() (err error) {
		more, err = s.expire(ctx, r, ref, confirmed)
		if err != nil || confirmed < late {
			start := s.meta.State().RetentionStart(ref.ID, late)
			r.View(func(m *partition.Machine) {
				scan.overdue = len(game.NewReader(m, ref).DueTeams(late, start, 1)) > 0
			})
		}
		if err == nil && !more {
			more, err = s.expireVoided(ctx, r, ref, confirmed)
		}
		return err
	})
	if err != nil {
		s.log.Warn("failed to erase expired personal data; will retry", "hunt", ref.ID, "err", err)
	}
	if !more {
		scan.finished = time.Now()
	}
	return scan
}

// expire expires the first teams of a replica that are due at now, and reports whether more may be.
func (s *Privacy) expire(ctx context.Context, r engine.Replica, ref fsm.HuntRef, now fsm.Time) (more bool, _ error) {
	restored := s.meta.State().RetentionStart(ref.ID, now)
	var due []fsm.TeamID
	r.View(func(m *partition.Machine) { due = game.NewReader(m, ref).DueTeams(now, restored, eraseStep) })
	if len(due) == 0 {
		return false, nil
	}

	// An edit that the partition lacks may have extended the period. Once this node's catalog has that edit, the
	// Prepare hook installs it before the commands below, which then apply the new period.
	h, err := s.huntCache.Fresh(ctx, ref.ID)
	if err != nil {
		return false, call.IgnoreNotFound(err)
	}
	restored = s.meta.State().RetentionStart(ref.ID, now) // likewise, this node may have missed a suspension

	// On a laptop, now may be weeks ago. With that date, the erasure would seem to precede backups that have the data.
	act := &audit.Act{
		Key:    audit.Key{At: s.meta.Now(), ID: ulid.Make().String()},
		Actor:  audit.Actor{Role: audit.RoleNode},
		Hunt:   ref,
		Action: "hunt.expire",
		Detail: h.Document.Privacy.Retain.AuditDetail(),
	}
	act.Owner = s.meta.State().AuditOwner(act)

	typed := h.Document.CluesWithPositions()
	var cmds []game.Command
	for _, team := range due {
		cmds = append(cmds, &game.Expire{
			Envelope:      partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: team, Act: act},
			Now:           now,
			Restored:      restored,
			Typed:         typed,
			Name:          h.Document.Solo,
			MinGeneration: s.access.MinGeneration(),
		})
	}

	total, err := rewriteAll(ctx, s.engine, cmds)
	s.teams.Purge(ctx, ref, total.Files)
	return len(due) == eraseStep, err
}

// expireVoided is expire for the events that resets and deletions have voided.
func (s *Privacy) expireVoided(
	ctx context.Context, r engine.Replica, ref fsm.HuntRef, now fsm.Time,
) (more bool, _ error) {
	var due []fsm.TeamID
	r.View(func(m *partition.Machine) { due = game.NewReader(m, ref).DueVoided(now, eraseStep) })

	var cmds []game.Command
	for _, team := range due {
		to := partition.Envelope{Hunt: ref.ID, Incarnation: ref.Incarnation, Team: team}
		cmds = append(cmds, &game.ExpireVoided{Envelope: to, Now: now})
	}
	_, err := rewriteAll(ctx, s.engine, cmds)
	return len(due) == eraseStep, err
}
