package partition

import (
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/wire"
)

// The audit log records a command of staff only if it has changed something, and outlives its hunt. A backlog can
// leave the partition without being applied, because its hunt is deleted or moves to the child of a split. This replica
// then never learns the outcome of those commands, although another may have recorded it. Their acts are unsettled
// until a log entry gives all replicas the same record, which assumes that the commands have succeeded.

// maxActFrame limits an unsettled act in a snapshot. The act has been part of an entry.
const maxActFrame = MaxEntry

// abandon notes the acts of a backlog that this partition will not apply.
func (m *Machine) abandon(q *quarantine) {
	m.unsettled = slices.Clone(m.unsettled) // a snapshot may be reading it
	index := map[audit.Key]int{}
	for _, entry := range q.backlog {
		c := commandOf(entry).Command
		if c.Act == nil || !c.NeedsHunt() {
			continue
		}
		if _, known := index[c.Act.Key]; !known {
			index[c.Act.Key] = len(m.unsettled)
			m.unsettled = append(m.unsettled, audit.Record{Act: *c.Act})
		}
		m.unsettled[index[c.Act.Key]].Count++
	}
}

// SettleAct returns the command for the first unsettled act, or nil if there is none. Any replica may propose it.
func (m *Machine) SettleAct() *Command {
	if len(m.unsettled) == 0 {
		return nil
	}
	rec := m.unsettled[0]
	rec.Count += m.audit.Count(rec.Act) // the act may have begun before the backlog
	return &Command{Kind: KindSettleAct, Body: wire.Marshal(rec)}
}

// RecordAct returns the command that records an act which changes nothing, such as an export. It is idempotent.
// The act's hunt only selects the partition, and need not be installed.
func RecordAct(act audit.Act) *Command {
	return &Command{
		Kind:     KindSettleAct,
		Envelope: Envelope{Hunt: act.Hunt.ID, Incarnation: act.Hunt.Incarnation},
		Body:     wire.Marshal(audit.Record{Act: act, Count: 1}),
	}
}

func (m *Machine) settleAct(rec audit.Record) Result {
	if rec.Count == 0 {
		return Result{Err: fsm.Errorf(fsm.Internal, "malformed command")}
	}
	m.audit.Set(rec.Act, rec.Count, m.stamp)
	m.unsettled = slices.DeleteFunc(slices.Clone(m.unsettled), func(r audit.Record) bool { return r.Key == rec.Key })
	return Result{}
}

func (s *snapshotReader) unsettledActs() error {
	for i := range s.unsettled {
		r, err := s.frame(maxActFrame)
		if err == nil {
			var rec audit.Record
			r.Tagged(&rec)
			s.m.unsettled = append(s.m.unsettled, rec)
			err = r.Done()
		}
		if err != nil {
			return fmt.Errorf("unsettled act %d of %d: %w", i+1, s.unsettled, err)
		}
		s.m.quarantineChanges++
	}
	return nil
}
