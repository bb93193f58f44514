package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// timedEvent is an event that holds a log time besides that of its record. Times that a client or
// an organizer has chosen, such as a team's assigned start, are not log times.
type timedEvent interface {
	// retime replaces each such time t by move(t). at is the record's time before it is moved.
	retime(at fsm.Time, move func(fsm.Time) fsm.Time)
}

func (e *registered) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) {
	e.opened = move(e.opened)
	e.imported = move(e.imported)
}

func (e *reset) retime(_ fsm.Time, move func(fsm.Time) fsm.Time) { e.opened = move(e.opened) }

func (e *solved) retime(at fsm.Time, move func(fsm.Time) fsm.Time) { e.age = move(at) - move(at-e.age) }

// LastRewind implements partition.Hunt.
func (h *hunt) LastRewind() fsm.Rewind {
	if h.rules == nil {
		return fsm.Rewind{}
	}
	return h.rules.Rewind
}

// RetimeRecord implements partition.Hunt.
func (*hunt) RetimeRecord(stored partition.Record, move func(fsm.Time) fsm.Time) []byte {
	rec := mustDecode(stored)
	for _, e := range rec.events {
		if e, ok := e.(timedEvent); ok {
			e.retime(rec.at, move)
		}
	}
	rec.at = move(rec.at)
	return marshal(rec)
}

// RetimeState implements partition.Hunt.
func (h *hunt) RetimeState(move func(fsm.Time) fsm.Time) []byte {
	durable := h.durable
	durable.Opened = move(durable.Opened)
	durable.Closed = move(durable.Closed)
	durable.Revisions = slices.Clone(durable.Revisions)
	for i := range durable.Revisions {
		durable.Revisions[i].Until = move(durable.Revisions[i].Until)
	}
	moved := hunt{encoded: wire.Marshal(&durable), claims: slices.Clone(h.claims)}
	for i := range moved.claims {
		c := &moved.claims[i]
		c.Expires = move(c.Expires-micros(rules.ClaimTTL)) + micros(rules.ClaimTTL)
	}
	return moved.State()
}

func (r Reader) SurveyTimes(q view.SurveyTimes) (view.TimeSurvey, error) {
	h := r.hunt
	if h == nil {
		return view.TimeSurvey{}, nil
	}
	s := view.TimeSurvey{Log: r.logTime()}
	r.m.VisitTimes(r.scope.Hunt, func(t fsm.Time) { s.AddRecorded(t, q.Horizon) })
	s.Future = fsm.Breakpoints(s.Future)
	for _, t := range []fsm.Time{h.scoring.Starts, h.scoring.Ends, h.scoring.GraceEnds} {
		s.AddScheduled(t, q.Horizon)
	}
	for t := range h.allTeams() {
		s.AddScheduled(t.startsAt, q.Horizon)
	}
	return s, nil
}
