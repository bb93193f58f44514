package game

import (
	"slices"

	"cairn/fsm"
	"cairn/fsm/partition"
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
	durable.opened = move(durable.opened)
	durable.closed = move(durable.closed)
	durable.revisions = slices.Clone(durable.revisions)
	for i := range durable.revisions {
		durable.revisions[i].until = move(durable.revisions[i].until)
	}
	moved := hunt{encoded: marshal(&durable), claims: slices.Clone(h.claims)}
	for i := range moved.claims {
		c := &moved.claims[i]
		c.expires = move(c.expires-micros(ClaimTTL)) + micros(ClaimTTL)
	}
	return moved.State()
}

func codeRewind(c *codec, r *fsm.Rewind) {
	unsigned(c, &r.Number)
	list(c, &r.Moves, fsm.MaxMoves, func(c *codec, m *fsm.Move) {
		signed(c, &m.From)
		signed(c, &m.To)
	})
}

// TimeSurvey holds what fsm.PlanMoves needs to know of a hunt in one partition.
type TimeSurvey struct {
	Floor  fsm.Time   // no recorded time, start or end lies between it and the horizon
	Future []fsm.Time // the fsm.Breakpoints of the recorded times after the horizon
	Log    fsm.Time   // the hunt's log time
}

func (s *TimeSurvey) code(c *codec) {
	signed(c, &s.Floor)
	list(c, &s.Future, fsm.MaxMoves, signed)
	signed(c, &s.Log)
}

// AddRecorded accounts for a time that a rewind moves if it is after the horizon.
func (s *TimeSurvey) AddRecorded(t, horizon fsm.Time) {
	if t > horizon && t != never {
		s.Future = append(s.Future, t)
	}
	s.AddScheduled(t, horizon)
}

// AddScheduled accounts for a time that a rewind never moves. If it has passed, no event may be
// moved before it, because that could change whether the event counts.
func (s *TimeSurvey) AddScheduled(t, horizon fsm.Time) {
	if t <= horizon {
		s.Floor = max(s.Floor, t)
	}
}

// SurveyTimes divides a hunt's times at a horizon. It decodes all of the hunt's records.
func (q Reader) SurveyTimes(ref fsm.HuntRef, horizon fsm.Time) TimeSurvey {
	h := q.hunt(ref.ID, ref.Incarnation)
	if h == nil {
		return TimeSurvey{}
	}
	s := TimeSurvey{Log: q.m.HuntTime(ref.ID)}
	q.m.VisitTimes(ref, func(t fsm.Time) { s.AddRecorded(t, horizon) })
	s.Future = fsm.Breakpoints(s.Future)
	for _, t := range []fsm.Time{h.scoring.starts, h.scoring.ends, h.scoring.graceEnds} {
		s.AddScheduled(t, horizon)
	}
	for t := range h.allTeams() {
		s.AddScheduled(t.startsAt, horizon)
	}
	return s
}
