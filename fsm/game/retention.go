package game

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// retention is what the expiry of a team's personal data depends on.
type retention struct {
	since   fsm.Time // the latest of the team's registration, import, reset, play and use after an expiry
	asked   fsm.Time // of the latest question
	played  bool
	expired bool // the team has no personal data, join code or issued token
}

// update follows the fold of each record.
func (r *retention) update(rec *record) {
	renewed := false
	switch e := rec.events[0].(type) {
	case *registered:
		r.since = max(rec.at, e.imported)
	case *reset:
		r.since = max(r.since, rec.at)
	case *started, *submitted, *hintTaken, *skipped:
		r.played = true
		renewed = true
	case *asked:
		r.played = true
		r.asked = max(r.asked, rec.at)
		renewed = r.expired
	case *adjusted:
		if find[*solved](rec) != nil { // the only way to play a clue that staff judge
			r.played = true
			r.since = max(r.since, rec.at)
		}
	case *joinCodeReplaced, *decided:
		renewed = r.expired
	case *tokenRotated:
		renewed = r.expired && !e.expired
		r.expired = e.expired
	}
	if renewed {
		r.since = max(r.since, rec.at)
		r.expired = false
	}
}

// end returns when the hunt has ended or will end, or 0 if that is not known.
func (h *ruleset) end() fsm.Time {
	if closed := h.durable.Closed; closed != 0 && (h.rules.Ends == 0 || closed < h.rules.Ends) {
		return closed
	}
	return h.rules.Ends
}

// expiresAt returns when t's personal data expires if nothing changes, or Never. restored is when
// the cluster was restored from a backup, or 0.
func (h *ruleset) expiresAt(t *team, restored fsm.Time) fsm.Time {
	if h.rules.Retain == 0 || t.retention.expired {
		return fsm.Never
	}
	if !t.retention.played && (h.end() == 0 || h.rules.State == rules.Draft) {
		return fsm.Never
	}
	// Questions are accepted after the end, where they would let any holder of a card postpone the expiry.
	end := h.end()
	if end == 0 {
		end = t.retention.asked
	}
	since := min(max(end, t.retention.since, restored), maxTime)
	return min(since+fsm.Time(h.rules.Retain.Microseconds()), maxTime)
}

// Expire erases all personal data of a team whose retention period is over, and revokes its tokens
// and join code; its result is a Rewritten. It has no effect on any other team, so it may race with
// play, with edits and with itself.
type Expire struct {
	partition.Envelope `cbor:"-"`
	rewriting          `cbor:"-"`
	// Now is a time that has certainly passed. The log time is not used, because a wrong clock
	// advances it at once.
	Now           fsm.Time     `cbor:"1,keyasint,omitempty"`
	Restored      fsm.Time     `cbor:"2,keyasint,omitempty"` // when the cluster was restored from a backup, or 0
	Typed         []fsm.ClueID `cbor:"3,keyasint,omitempty"` // see Erase
	MinGeneration uint32       `cbor:"4,keyasint,omitempty"` // see CreateTeam
}

func (cmd *Expire) validate() *fsm.Error { return checkClueCount(len(cmd.Typed)) }

func (cmd *Expire) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	if at := h.expiresAt(t, cmd.Restored); at == fsm.Never || cmd.Now < at {
		return record{}, nil
	}
	all := Erase{Photos: true, Positions: true, Nicknames: true, Questions: true, Typed: cmd.Typed}
	w, err := all.rewriteJournal(h, t)
	if err != nil {
		return record{}, err
	}
	rec := newRecord(now, &tokenRotated{generation: max(t.generation+1, cmd.MinGeneration), expired: true})
	w.useReserve = true
	rec.rewrite = w
	return rec, nil
}

func (r Reader) GetExpiries(q view.GetExpiries) (x view.Expiries, _ error) {
	h := r.hunt
	if h == nil {
		return x, nil
	}
	h.teams.Scan(func(_ fsm.TeamID, t *team) bool {
		if t.retention.expired {
			x.Expired++
		} else if at := h.expiresAt(t, q.Restored); at != fsm.Never {
			x.Add(view.Expiries{Scheduled: 1, First: at, Last: at})
		}
		return true
	})
	return x, nil
}

// Retain returns that field of a hunt's rules, or 0 if they are not installed.
func (r Reader) Retain() time.Duration {
	if h := r.hunt; h != nil {
		return h.rules.Retain
	}
	return 0
}

// DueTeams returns up to limit teams on which an Expire with these times would have an effect.
func (r Reader) DueTeams(now, restored fsm.Time, limit int) (due []fsm.TeamID) {
	h := r.hunt
	if h == nil {
		return nil
	}
	h.teams.Scan(func(id fsm.TeamID, t *team) bool {
		if h.expiresAt(t, restored) <= now {
			due = append(due, id)
		}
		return len(due) < limit
	})
	return due
}
