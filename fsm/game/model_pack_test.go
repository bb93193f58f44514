package game

import (
	"cairn/fsm"
	"cairn/fsm/game/view"
)

func (h *modelHunt) confirmPack(now fsm.Time, c *ConfirmPack) outcome {
	t := h.teams[c.Team]
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if c.PackVersion > t.PackVersion {
		t.PackVersion = c.PackVersion
		t.record(view.Entry{At: now, Type: "pack_stored"})
	}
	return outcome{Team: new(h.viewAt(t, now))}
}

func (h *modelHunt) recordJoin(now fsm.Time, c *RecordJoin) outcome {
	t := h.teams[c.Team]
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if t.JoinedAt == 0 {
		t.JoinedAt = now
		t.record(view.Entry{At: now, Type: "joined"})
	}
	return outcome{Team: new(h.viewAt(t, now))}
}
