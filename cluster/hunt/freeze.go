package hunt

import (
	"context"
	"time"

	"cairn/cluster/delay"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/game/rules"
)

// freezeLead is how long before a freeze its cutoff applies. Until the freeze that changes no
// result, but neither a slow read nor a clock that is behind can then show later play.
const freezeLead = fsm.Time((fetchTimeout + 5*time.Second) / time.Microsecond)

// freeze is the interval in which only organizers see the effect of play. It is zero if there is none.
type freeze struct{ from, until fsm.Time }

// freezeOf combines a hunt's document with its last freeze or reveal. That command applies only as
// long as the document's freeze_at is the one that it overrode, so an edit of anything else keeps it.
func freezeOf(entry *controller.Hunt, doc *summary) freeze {
	f := freeze{doc.freezeAt, fsm.Never}
	if entry.Freeze.Set && entry.Freeze.Replaces == doc.freezeAt {
		f.from = entry.Freeze.At
	}
	state, _ := document.ParseState(entry.State)
	switch {
	case f.from == 0 || doc.revealAtEnd && state == rules.Closed:
		return freeze{}
	case doc.revealAtEnd && doc.EndsAt != 0:
		f.until = doc.EndsAt
		if doc.Clock.Grace != 0 { // answers can still count
			f.until = entry.Pauses.Add(doc.EndsAt, doc.Clock.Grace)
		}
	}
	return f
}

func (h *Hunt) freeze() freeze { return freezeOf(&h.Hunt, h.summary) }

// visibility is the part of a hunt's play that a reader may see. The zero value is all of it.
type visibility struct {
	cutoff fsm.Time // see game.Valuation
	frozen bool
}

// at returns what everyone but organizers may see at a time.
func (f freeze) at(now fsm.Time) visibility {
	if f.from == 0 || now < f.from-freezeLead || now >= f.until {
		return visibility{}
	}
	return visibility{f.from, now >= f.from}
}

// next returns when the hunt is next frozen or revealed by the passage of time, or fsm.Never.
func (f freeze) next(now fsm.Time) fsm.Time {
	switch {
	case now < f.from:
		return f.from
	case now < f.until:
		return f.until
	}
	return fsm.Never
}

// ViewAsPublic subjects the session's reads of scores to the freeze, even if its caller is an organizer.
func (s *Session) ViewAsPublic() { s.public = true }

// exempt reports whether the freeze does not apply to the session.
func (s *Session) exempt() bool { return s.organizes() && !s.public }

// frozen requires that the hunt is loaded.
func (s *Session) frozen() bool { return s.hunt.freeze().at(s.service.meta.Now()).frozen }

// visibility requires that the hunt is loaded.
func (s *Session) visibility() visibility {
	if s.exempt() {
		return visibility{}
	}
	return s.hunt.freeze().at(s.service.meta.Now())
}

// Freeze hides all play from a time on from everyone but organizers. If at is nil that time is
// now, and a hunt that is frozen already remains as it is. It needs AccessOrganize.
func (s Hunts) Freeze(ctx context.Context, at *fsm.Time) (*HuntView, error) {
	if at != nil && *at <= 0 {
		return nil, invalid("at", "must be after 1970-01-01T00:00:00Z")
	}
	return s.setFreeze(ctx, func(current freeze) (fsm.Time, bool) {
		switch now := s.service.meta.Now(); {
		case at != nil:
			return *at, false
		case current.at(now).frozen:
			return current.from, s.hunt.Freeze.Immediate
		default:
			return now, true
		}
	})
}

// Reveal ends the freeze, or cancels one that has not begun. It needs AccessOrganize.
func (s Hunts) Reveal(ctx context.Context) (*HuntView, error) {
	return s.setFreeze(ctx, func(freeze) (fsm.Time, bool) { return 0, false })
}

// setFreeze commits the controller.Freeze whose At and Immediate choose returns.
func (s Hunts) setFreeze(ctx context.Context, choose func(current freeze) (fsm.Time, bool)) (*HuntView, error) {
	if err := s.require(AccessOrganize); err != nil {
		return nil, err
	}
	for attempt := 0; ; attempt++ {
		if err := s.refresh(ctx); err != nil {
			return nil, err
		}
		h := s.hunt
		set := controller.Freeze{Set: true, Replaces: h.Document.FreezeAt}
		set.At, set.Immediate = choose(h.freeze())
		action := "hunt.reveal"
		detail := labeled("at", set.At)
		if set.At != 0 {
			action = "hunt.freeze"
		}
		if set.At == set.Replaces {
			set = controller.Freeze{}
		}
		res, err := s.commit(ctx, action, "", detail, &controller.SetFreeze{
			Hunt: s.ref, IfVersion: h.Version, Freeze: set,
		})
		if err != nil && fsm.KindOf(err) == fsm.PreconditionFailed {
			if delay.Backoff(ctx, attempt) {
				continue
			}
			err = fsm.Errorf(fsm.Unavailable, "the hunt keeps changing; try again")
		}
		if err != nil {
			return nil, err
		}
		if h, err = s.store.cache.compile(*res.Hunt, func() ([]byte, error) { return h.JSON, nil }); err != nil {
			return nil, err
		}
		// A node whose catalog lags learns of the freeze from the version in the partitions' responses.
		if h, err = s.store.publish(ctx, h); err != nil {
			return nil, err
		}
		return s.fullView(h), nil
	}
}
