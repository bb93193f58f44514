package hunts

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/editor"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// surveyMargin is how far after the start of a repair a time still counts as right, because play
// continues in the partitions that are not ahead.
const surveyMargin = fsm.Time(2 * time.Second / time.Microsecond)

// Time compares a hunt's log time with the cluster's clock.
//
// Log time is the time that a partition's leader stamps on commands, and it never runs backwards by itself. So after a
// leader's clock was in the future, the hunt's time stands still until real time has caught up, or until a repair.
type Time struct {
	Now fsm.Time
	Log fsm.Time // the latest of any partition; 0 if none has the hunt
	// MovedBack is how far a repair has moved Log.
	MovedBack time.Duration
}

// Ahead reports whether the hunt's time stands still because a clock was, or is, wrong.
func (t Time) Ahead() bool { return t.Log-t.Now > fsm.MaxLead }

// Time returns the hunt's log time. It needs permission.Organize.
func (s *Service) Time(ctx context.Context, session *access.Session) (Time, error) {
	if err := session.Require(permission.Organize); err != nil {
		return Time{}, err
	}
	return timeRepair{service: s, hunt: session.Ref()}.read(ctx)
}

// RepairTime moves a hunt that is ahead back to the present, with its events; see fsm.Rewind. If the
// hunt is not ahead, it only waits for an interrupted repair. It needs permission.Organize.
func (s *Service) RepairTime(ctx context.Context, session *access.Session) (Time, error) {
	if err := session.Require(permission.Organize); err != nil {
		return Time{}, err
	}

	repair := timeRepair{service: s, hunt: session.Ref(), act: session.Act(), moveEvents: true}
	var repaired Time
	err := editor.Replan(ctx, func() (err error) {
		repaired, err = repair.run(ctx)
		return err
	})
	return repaired, err
}

// timeRepair plans and commits a rewind.
type timeRepair struct {
	service    *Service
	hunt       fsm.HuntRef
	act        audit.Act
	moveEvents bool // otherwise a hunt that has recorded a future time is left as it is
}

func (r timeRepair) read(ctx context.Context) (Time, error) {
	times, _, err := call.ReadAll(ctx, r.service.engine, view.Scope{Hunt: r.hunt}, engine.Default, view.GetLogTime{})
	t := Time{Now: r.service.meta.Now()}
	for _, at := range times {
		t.Log = max(t.Log, at)
	}
	return t, err
}

// run repairs the hunt if it is ahead. It returns PreconditionFailed if the hunt is changed concurrently.
func (r timeRepair) run(ctx context.Context) (Time, error) {
	// A version carries only the last rewind, so every partition must have applied the previous one.
	h, err := r.publish(ctx)
	if err != nil {
		return Time{}, err
	}

	t, err := r.read(ctx)
	if err != nil || !t.Ahead() {
		return t, err
	}
	moves, err := r.plan(ctx, h, t.Now)
	if err != nil || len(moves) == 0 {
		return t, err
	}

	last := moves[len(moves)-1]
	_, err = r.service.meta.Propose(ctx, &controller.Audited{
		Act:     r.act.Describe("hunt.repair_time", "", fmt.Sprintf("from %v to %v", last.From, last.To)),
		Command: &catalog.RewindHunt{Hunt: r.hunt, IfVersion: h.Version, Moves: moves},
	})
	if err != nil {
		return Time{}, err
	}

	if _, err := r.publish(ctx); err != nil {
		return Time{}, err
	}
	t, err = r.read(ctx)
	t.MovedBack = last.From.Std().Sub(last.To.Std())
	return t, err
}

// publish returns the hunt's current version once all partitions have installed it.
func (r timeRepair) publish(ctx context.Context) (*compiled.Hunt, error) {
	if err := r.service.meta.ReadIndex(ctx); err != nil {
		return nil, err
	}
	h, err := r.service.huntCache.Load(ctx, r.hunt)
	if err != nil {
		return nil, err
	}
	return r.service.editor.Publish(ctx, h)
}

// plan returns the moves for the times in the catalog and in all partitions, or none.
func (r timeRepair) plan(ctx context.Context, h *compiled.Hunt, now fsm.Time) ([]fsm.Move, error) {
	horizon := now + surveyMargin
	parts, _, err := call.ReadAll(ctx, r.service.engine, view.Scope{Hunt: r.hunt}, engine.Default,
		view.SurveyTimes{Horizon: horizon})
	if err != nil {
		return nil, err
	}

	var all view.TimeSurvey
	all.AddScheduled(h.FreezeInterval().From, horizon)
	for _, at := range r.service.meta.State().Timestamps(h.Hunt) {
		all.AddRecorded(at, horizon)
	}
	for _, part := range parts {
		all.Floor = max(all.Floor, part.Floor)
		all.Future = append(all.Future, part.Future...)
	}

	// So far, Future has only recorded times. The partitions' log times are added after this test, because moving them
	// alone changes no event.
	if len(all.Future) > 0 && !r.moveEvents {
		return nil, nil
	}
	for _, part := range parts {
		if part.Log > horizon {
			all.Future = append(all.Future, part.Log)
		}
	}
	if len(all.Future) == 0 { // a concurrent repair has completed
		return nil, nil
	}
	return fsm.PlanMoves(all.Future, all.Floor, now), nil
}

// Maintain repairs the hunts that are ahead in the partitions that this node leads, if they have recorded no event at a
// future time: then only a read or a rejected request has advanced their time. Events are moved only by RepairTime,
// because it may be the present clock that is wrong.
func (s *Service) Maintain(ctx context.Context) {
	surveyed := map[fsm.HuntRef]*atomic.Bool{}
	for _, r := range s.engine.Replicas() {
		if !r.Leads() {
			continue
		}

		var ahead []fsm.HuntRef
		now := s.meta.Now()
		r.View(func(m *partition.Machine) { ahead = m.HuntsAhead(now) })
		for _, h := range ahead {
			// A hunt that is known to await RepairTime is not surveyed again.
			awaitsRepair := cmp.Or(surveyed[h], s.surveyed[h], new(atomic.Bool))
			surveyed[h] = awaitsRepair
			if !awaitsRepair.Load() {
				s.engine.Delegate(ctx, h.ID, repairJob(h.Incarnation), func(ctx context.Context) {
					awaitsRepair.Store(s.repairUnrecordedTime(ctx, r, h))
				})
			}
		}
	}
	s.surveyed = surveyed
}

// repairJob is the hunt whose time a task repairs.
type repairJob fsm.Incarnation

// repairUnrecordedTime reports whether the hunt has events in the future, and so was left as it is.
func (s *Service) repairUnrecordedTime(ctx context.Context, r engine.Replica, h fsm.HuntRef) bool {
	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()

	// This replica alone may show that the hunt has such events, which saves a survey of all partitions.
	now := s.meta.Now()
	var local view.TimeSurvey
	r.View(func(m *partition.Machine) {
		local, _ = game.NewReader(m, h).SurveyTimes(view.SurveyTimes{Horizon: now + surveyMargin})
	})
	if len(local.Future) > 0 {
		return true
	}

	act := audit.Act{
		Key:   audit.Key{At: now, ID: ulid.Make().String()},
		Actor: audit.Actor{Role: audit.RoleNode},
		Hunt:  h,
	}
	t, err := timeRepair{service: s, hunt: h, act: act}.run(ctx)
	if err != nil {
		s.log.Warn("failed to repair a hunt's time; will retry", "hunt", h.ID, "err", err)
		return false
	}
	if t.MovedBack > 0 {
		s.log.Warn("repaired the time of a hunt that a wrong clock had put ahead; no event was affected",
			"hunt", h.ID, "moved_back", t.MovedBack.Round(time.Second))
	}
	return t.Ahead()
}
