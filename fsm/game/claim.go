package game

import (
	"slices"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/fsm/partition"
)

const (
	// ClaimTTL is how long a claim lasts unless it is renewed.
	ClaimTTL = 120 * time.Second
	// MaxClaims limits the claims of one hunt in one partition, and MaxJudgeClaims those of one judge.
	MaxClaims      = 1_024
	MaxJudgeClaims = 64
)

// Judge identifies the member of staff who claims or decides an item. The service derives it from
// the request's token.
type Judge struct {
	Token     string // the token's id
	Name      string
	Organizer bool
}

func (j *Judge) code(c *codec) {
	text(c, &j.Token)
	text(c, &j.Name)
	boolean(c, &j.Organizer)
}

func (j *Judge) validate() *fsm.Error {
	return checkLengths(field{"token", j.Token, fsm.MaxID}, field{"judge", j.Name, MaxName})
}

// claim is a lease on an open item. Claims are replicated, and are part of snapshots, but not of
// journals: judges may take and renew any number of them without using up a team's history.
type claim struct {
	team      fsm.TeamID
	item      ItemRef
	decisions uint8 // of the item when it was claimed; any later decision ends the claim
	judge     Judge
	expires   fsm.Time
}

type claims []claim

func (l *claims) code(c *codec) {
	list(c, (*[]claim)(l), MaxClaims, func(c *codec, v *claim) {
		text(c, &v.team)
		v.item.code(c)
		unsigned(c, &v.decisions)
		v.judge.code(c)
		signed(c, &v.expires)
	})
}

// inEffect reports whether the claim has neither expired nor lost its item.
func (h *hunt) inEffect(c *claim, now fsm.Time) bool {
	t, ok := h.teams.Get(c.team)
	if !ok || c.expires <= now {
		return false
	}
	it := t.item(c.item.Seq)
	return it != nil && c.item.Epoch == t.epoch && it.decisions == c.decisions && t.itemState(it) == ItemOpen
}

// claimOn returns the claim in effect on an item, or nil.
func (h *hunt) claimOn(t *team, it *item, now fsm.Time) *claim {
	for i := range h.claims {
		if c := &h.claims[i]; c.item.Seq == it.seq && c.team == t.id && h.inEffect(c, now) {
			return c
		}
	}
	return nil
}

// checkAvailable returns Conflict unless the item is open and no other judge has claimed it.
func (h *hunt) checkAvailable(t *team, it *item, judge Judge, takeOver bool, now fsm.Time) *fsm.Error {
	switch state := t.itemState(it); state {
	case ItemOpen:
	case ItemObsolete:
		return fsm.Errorf(fsm.Conflict, "this %s no longer needs a decision", it.kind)
	default:
		return fsm.Errorf(fsm.Conflict, "%s has already %s this %s",
			find[*decided](t.record(it.decision)).judge.Name, state, it.kind)
	}
	if c := h.claimOn(t, it, now); c != nil && c.judge.Token != judge.Token && !takeOver {
		return fsm.Errorf(fsm.Conflict, "%s has claimed this %s until %v", c.judge.Name, it.kind, c.expires)
	}
	return nil
}

// Claim reserves an open item for a judge for ClaimTTL, or renews the reservation; its result is
// the Item. It fails with Conflict if the item is closed or another judge holds it. Releasing an
// item that the judge does not hold has no effect.
type Claim struct {
	partition.Envelope
	Item     ItemRef
	Judge    Judge
	Release  bool
	TakeOver bool // ignore another judge's claim; for organizers only
}

func (cmd *Claim) code(c *codec) {
	cmd.Item.code(c)
	cmd.Judge.code(c)
	boolean(c, &cmd.Release)
	boolean(c, &cmd.TakeOver)
}

func (cmd *Claim) validate() *fsm.Error {
	if cmd.TakeOver && !cmd.Judge.Organizer {
		return fsm.Errorf(fsm.Forbidden, "only an organizer can take over another judge's claim")
	}
	return cmd.Judge.validate()
}

func (cmd *Claim) decide(h *hunt, t *team, now fsm.Time) (record, *fsm.Error) {
	it, err := t.findItem(cmd.Item)
	if err != nil || cmd.Release {
		return newRecord(now), err
	}
	if err := h.checkAvailable(t, it, cmd.Judge, cmd.TakeOver, now); err != nil {
		return record{}, err
	}
	all := 0
	own := 0
	for i := range h.claims {
		if c := &h.claims[i]; (c.item != cmd.Item || c.team != t.id) && h.inEffect(c, now) {
			all++
			if c.judge.Token == cmd.Judge.Token {
				own++
			}
		}
	}
	if all >= MaxClaims || own >= MaxJudgeClaims {
		return record{}, fsm.Errorf(fsm.TooLarge, "too many items are claimed; decide or release some first")
	}
	return newRecord(now), nil
}

// apply implements unjournaled. A renewal is not reported.
func (cmd *Claim) apply(h *hunt, t *team, now fsm.Time) partition.Tags {
	it := t.item(cmd.Item.Seq)
	old := h.claimOn(t, it, now)
	own := old != nil && old.judge.Token == cmd.Judge.Token
	if cmd.Release && !own && (old == nil || !cmd.TakeOver) {
		return 0
	}
	h.claims = slices.DeleteFunc(h.claims, func(c claim) bool {
		return c.item.Seq == it.seq && c.team == t.id || !h.inEffect(&c, now)
	})
	if cmd.Release {
		return TagInbox
	}
	judge := Judge{strings.Clone(cmd.Judge.Token), strings.Clone(cmd.Judge.Name), cmd.Judge.Organizer}
	h.claims = append(h.claims, claim{
		team: t.id, item: cmd.Item, decisions: it.decisions, judge: judge, expires: now + micros(ClaimTTL),
	})
	if own {
		return 0
	}
	return TagInbox
}

func (*Claim) matches(*hunt, *record) bool { return false }

func (cmd *Claim) result(h *hunt, t *team, rec *record) Value {
	return h.viewItem(t, t.item(cmd.Item.Seq), rec.at)
}
