package game

import (
	"errors"

	"cairn/fsm"
	"cairn/fsm/game/field"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/wire"
)

// A phone without a signal queues its guesses, hints and skips, and sends each action later with a claimed time. This
// file turns that claim into a state.Timing, which has the action's played and counted time, and says whether the
// action meets a deadline. fsm/game/DESIGN.md explains these times with an example.
//
// In the code, "queued" means an action that came with a Contact, or whose claim staff have accepted; see state.Queued.
// An action that is received after the grace period is rejected, and kept for staff to accept; see rule_late.go.

// Contact is a time at which a phone was connected before it queued an action. The node that proposes the command has
// verified the time, so the action cannot have been made earlier.
type Contact struct {
	At    fsm.Time `cbor:"1,keyasint,omitempty"`
	Phone uint32   `cbor:"2,keyasint,omitempty"` // distinguishes the team's phones; 0 if there is no contact
}

// ReceiptPhone is the Contact.Phone of an action that a restore has lost, and that its phone sends again. Contact.At is
// then the time at which the action was first received, which the proposing node has verified by the action's receipt.
// The action counts at that time in any hunt, and needs no grace period.
const ReceiptPhone = state.UnknownPhone - 1

func codeContact(c *wire.Codec, contact *Contact) {
	wire.Signed(c, &contact.At)
	wire.Unsigned(c, &contact.Phone)
}

// timeClaim is what a command says about the time of its action.
type timeClaim struct {
	at      fsm.Time // the claimed time; 0 if the command claims no time
	contact Contact
	// accepted means that the action is late play, whose time staff vouch for. key is then the idempotency key of its
	// RecordLate.
	accepted bool
	key      string
}

func (c timeClaim) hasContact() bool { return c.at > 0 && c.contact.Phone != 0 }

// namesPhone reports whether the claim has a contact that identifies a particular phone. ReceiptPhone and
// state.UnknownPhone do not, because they stand for any phone.
func (c timeClaim) namesPhone() bool {
	return c.hasContact() && c.contact.Phone != ReceiptPhone && c.contact.Phone != state.UnknownPhone
}

// earliest returns the claimed time, moved forward to the contact.
func (c timeClaim) earliest() fsm.Time { return min(max(c.at, c.contact.At), rules.MaxTime) }

// timing returns the times of an action of t on a clue, and whether its claim meets a deadline. at is the time of the
// action's record, which equals now except for imported play.
func (c timeClaim) timing(h *hunt, t *state.Team, clue fsm.ClueID, at, now fsm.Time) state.Timing {
	timing := state.Timing{Received: at}
	if c.accepted && c.hasContact() { // it needs no grace period
		return c.acceptedTiming(h, t, clue, now)
	}

	// A hunt that is not played offline has no contacts, but staff can accept its claims too. The claim then counts as
	// if it had a contact, unless the action is imported and so has a time of its own.
	if h.Rules.ClaimsAccepted && !c.hasContact() && at == now {
		c.contact = Contact{Phone: state.UnknownPhone}
	}

	claimed := c.at
	if c.hasContact() {
		timing.Contact = c.contact.At
		if timing.Proven = c.contact.Phone == ReceiptPhone; timing.Proven {
			timing.Queued = h.ProvenTime(t, clue, ReceiptPhone, c.earliest(), now)
		} else {
			timing.Queued = h.BoundTimeClaim(t, clue, c.contact.Phone, c.earliest(), now)
		}
		claimed = timing.Queued.PlayedAt
	}

	timing.GraceClaim = h.GraceClaim(t, clue, claimed, timing.DeadlineTime(), now)

	// After a team's finish there is a grace period for teammates, who could not know of the finish. The phone that
	// finished gets no grace period: with a signal it could not have played on, so it must not gain further solves
	// without a signal.
	playedOn := c.namesPhone() && h.FinishedOnPhone(t, c.contact.Phone, c.earliest())
	timing.AfterFinish = !playedOn && h.InFinishGrace(t, clue, claimed, at, now)
	return timing
}

// acceptedTiming returns the times of late play that staff have accepted: an action that was first received after the
// grace period, and is applied now.
func (c timeClaim) acceptedTiming(h *hunt, t *state.Team, clue fsm.ClueID, now fsm.Time) state.Timing {
	timing := state.Timing{Received: now, Contact: c.contact.At, Accepted: true}
	timing.Queued = h.AcceptTimeClaim(t, clue, c.contact.Phone, c.earliest(), now)

	// If the other teams count at their received times, so must this team, or it would gain by reporting late.
	if !h.Rules.CountsClaims() {
		timing.Queued = timing.Queued.CountAtReceivedTime(lateReceivedTime(t, c.key, now))
		timing.AfterFinish = h.FinishedPlay(t) && timing.Played() < h.FinishDeadline(t)
	}
	return timing
}

// unbelieved returns the claimed time of a hint or a skip, moved forward to the contact, if the action's played time is
// later than that. Otherwise it returns 0. The event records the result, because staff may yet accept the claim; see
// AcceptClaims.
func (c timeClaim) unbelieved(timing state.Timing) fsm.Time {
	if !c.hasContact() || c.earliest() >= timing.Played() {
		return 0
	}
	return c.earliest()
}

// timingOnceAvailable is timing for a hint or a skip, which a team may have to wait for. If the clue is unlocked, the
// claim is first moved forward to when the hint or the skip became available. availableAt returns that time, given the
// clue's index in the rules. Without a contact the claim is ignored, and the action is played now.
func (c timeClaim) timingOnceAvailable(
	h *hunt, t *state.Team, clue fsm.ClueID, now fsm.Time, availableAt func(i int, timing state.Timing) fsm.Time,
) state.Timing {
	if !c.hasContact() {
		return state.Timing{Received: now}
	}
	if i, exists := h.Index[clue]; exists && h.UnlockedAt(t, i) <= now {
		c.at = max(c.at, availableAt(i, c.timing(h, t, clue, now, now)))
	}
	return c.timing(h, t, clue, now, now)
}

// checkReset returns Conflict for an action that claims to precede the team's last reset, and so belongs to the play
// that the reset has discarded.
func (c timeClaim) checkReset(t *state.Team) *fsm.Error {
	// Phones also queue guesses in a hunt without offline play, and have no contact for them. Such a guess that is left
	// over from a trial must not count in the real hunt.
	claimsTime := c.hasContact() || c.at > 0
	if claimsTime && c.earliest() < t.ResetAt {
		return fsm.Errorf(fsm.Conflict, "this was played before the team was reset at %v", t.ResetAt)
	}
	return nil
}

// checkTimedUnlock handles a clue that unlocks by a timer which has run out on the phone, but not yet on the server,
// because the phone's clock is ahead or the phone has missed a pause. It returns ClueLocked with the time at which to
// retry, and nil in any other case. The error reveals that the clue exists, so only phones that hold all clues get it.
func (c timeClaim) checkTimedUnlock(u *state.Unlocks, clue fsm.ClueID, now fsm.Time) *fsm.Error {
	h := u.H
	if !c.hasContact() || !h.Rules.OfflineAll {
		return nil
	}
	i, exists := h.Index[clue]
	if !exists {
		return nil
	}

	// The phone's timer has also run during the pauses since its contact.
	since := min(max(c.contact.At, 0), now)
	paused := now - since - h.Rules.Pauses.Between(since, now)
	if at := u.At(i); now < at && at <= c.earliest()+paused {
		return state.WaitUntil(fsm.ClueLocked, "the clue is locked", at, now)
	}
	return nil
}

// playable returns the index in the rules of a clue that t has unlocked. Otherwise it returns ClueLocked, with a time
// at which to retry if checkTimedUnlock applies. generation is that of the team's token, or 0 for an organizer. Only an
// organizer gets NotFound for a clue that does not exist. The caller must still check that the hunt and the clue are
// open.
func (c timeClaim) playable(
	h *hunt, t *state.Team, clue fsm.ClueID, generation uint32, now fsm.Time,
) (int, *fsm.Error) {
	if err := c.checkTimedUnlock(&state.Unlocks{H: &h.Ruleset, T: t}, clue, now); err != nil {
		return 0, err
	}
	return h.Playable(t, clue, generation, now)
}

// queued is a state.Queued as a field of an event.
type queued struct{ state.Queued }

// codeQueued encodes or decodes q without ArrivedAt. That field was added later, so each event codes it at its own end.
func codeQueued(c *wire.Codec, q *queued) {
	wire.Unsigned(c, &q.Phone)
	wire.Signed(c, &q.PlayedAt)
	wire.Bool(c, &q.Counts)
}

func (q *queued) fields(f *field.Walker) {
	f.Count("phone", &q.Phone)
	f.Time("played_at", &q.PlayedAt)
	f.Visit("counts_as_played", &q.Counts)
	f.Time("arrived_at", &q.ArrivedAt)
}

func (q *queued) retime(move func(fsm.Time) fsm.Time) {
	retimeOptional(&q.PlayedAt, move)
	retimeOptional(&q.ArrivedAt, move)
}

// fold adds the team's last record, which has time at, to the team's list of queued actions. It does nothing if the
// action was not queued, and returns an error if the times contradict each other. struckAt is when the cooldown of a
// wrong answer begins, or 0.
func (q *queued) fold(t *state.Team, struckAt, at fsm.Time) error {
	if *q == (queued{}) && struckAt == 0 {
		return nil
	}
	if q.Phone == 0 || q.PlayedAt <= 0 || max(q.PlayedAt, struckAt) > at {
		return errors.New("a queued action needs a phone, and a played time that does not follow its record")
	}
	if q.ArrivedAt != 0 && (q.Counts || q.ArrivedAt < q.PlayedAt || q.ArrivedAt > at) {
		return errors.New("the received time of late play must lie between its played time and its record")
	}

	last := state.QueuedRecord{Queued: q.Queued, Seq: uint32(t.Journal.Len()), StruckAt: struckAt}
	t.SetQueued(append(t.Queued(), last))
	return nil
}

// describe sets the times of a hint or a skip in its timeline entry. The entry has the API's names, in which ClaimedAt
// is the played time, and PlayedAt is the counted time, or 0 if the action counts at the time of its record.
func (q *queued) describe(entry *view.Entry) {
	entry.ClaimedAt = q.PlayedAt
	entry.PlayedAt = q.CountedTime(0)
	entry.InGrace = q.ArrivedAt != 0
}

// retimeOptional replaces *t by move(*t), unless it is 0 or Never.
func retimeOptional(t *fsm.Time, move func(fsm.Time) fsm.Time) {
	if *t != 0 && *t != fsm.Never {
		*t = move(*t)
	}
}
