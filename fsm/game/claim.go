package game

import (
	"slices"
	"strings"

	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func codeJudge(c *wire.Codec, j *view.Judge) {
	wire.String(c, &j.Token)
	wire.String(c, &j.Name)
	wire.Bool(c, &j.Organizer)
}

func validateJudge(j *view.Judge) *fsm.Error {
	return checkLengths(field{"token", j.Token, fsm.MaxID}, field{"judge", j.Name, rules.MaxName})
}

// claim is a lease on an open item. Claims are replicated, and are part of snapshots, but not of
// journals: judges may take and renew any number of them without using up a team's history.
type claim struct {
	Team fsm.TeamID   `cbor:"1,keyasint,omitempty"`
	Item view.ItemRef `cbor:"2,keyasint,omitempty"`
	// Decisions: of the item when it was claimed; any later decision ends the claim.
	Decisions uint8      `cbor:"3,keyasint,omitempty"`
	Judge     view.Judge `cbor:"4,keyasint,omitempty"`
	Expires   fsm.Time   `cbor:"5,keyasint,omitempty"`
}

type claims []claim

// inEffect reports whether the claim has neither expired nor lost its item.
func (h *hunt) inEffect(c *claim, now fsm.Time) bool {
	t, ok := h.teams.Get(c.Team)
	if !ok || c.Expires <= now {
		return false
	}
	it := t.item(c.Item.Seq)
	return it != nil && c.Item.Epoch == t.epoch && it.decisions == c.Decisions && t.itemState(it) == view.ItemOpen
}

// claimOn returns the claim in effect on an item, or nil.
func (h *hunt) claimOn(t *team, it *item, now fsm.Time) *claim {
	for i := range h.claims {
		if c := &h.claims[i]; c.Item.Seq == it.seq && c.Team == t.id && h.inEffect(c, now) {
			return c
		}
	}
	return nil
}

// checkAvailable returns Conflict unless the item is open and no other judge has claimed it.
func (h *hunt) checkAvailable(t *team, it *item, judge view.Judge, takeOver bool, now fsm.Time) *fsm.Error {
	switch state := t.itemState(it); state {
	case view.ItemOpen:
	case view.ItemObsolete:
		return fsm.Errorf(fsm.Conflict, "this %s no longer needs a decision", it.kind)
	default:
		return fsm.Errorf(fsm.Conflict, "%s has already %s this %s",
			find[*decided](t.record(it.decision)).judge.Name, state, it.kind)
	}
	if c := h.claimOn(t, it, now); c != nil && c.Judge.Token != judge.Token && !takeOver {
		return fsm.Errorf(fsm.Conflict, "%s has claimed this %s until %v", c.Judge.Name, it.kind, c.Expires)
	}
	return nil
}

// Claim reserves an open item for a judge for ClaimTTL, or renews the reservation; its result is
// the Item. It fails with Conflict if the item is closed or another judge holds it. Releasing an
// item that the judge does not hold has no effect.
type Claim struct {
	partition.Envelope `cbor:"-"`
	Item               view.ItemRef `cbor:"1,keyasint,omitempty"`
	Judge              view.Judge   `cbor:"2,keyasint,omitempty"`
	Release            bool         `cbor:"3,keyasint,omitempty"`
	TakeOver           bool         `cbor:"4,keyasint,omitempty"` // ignore another judge's claim; for organizers only
}

func (cmd *Claim) validate() *fsm.Error {
	if cmd.TakeOver && !cmd.Judge.Organizer {
		return fsm.Errorf(fsm.Forbidden, "only an organizer can take over another judge's claim")
	}
	return validateJudge(&cmd.Judge)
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
		if c := &h.claims[i]; (c.Item != cmd.Item || c.Team != t.id) && h.inEffect(c, now) {
			all++
			if c.Judge.Token == cmd.Judge.Token {
				own++
			}
		}
	}
	if all >= rules.MaxClaims || own >= rules.MaxJudgeClaims {
		return record{}, fsm.Errorf(fsm.TooLarge, "too many items are claimed; decide or release some first")
	}
	return newRecord(now), nil
}

// apply implements unjournaled. A renewal is not reported.
func (cmd *Claim) apply(h *hunt, t *team, now fsm.Time) partition.Tags {
	it := t.item(cmd.Item.Seq)
	old := h.claimOn(t, it, now)
	own := old != nil && old.Judge.Token == cmd.Judge.Token
	if cmd.Release && !own && (old == nil || !cmd.TakeOver) {
		return 0
	}
	h.claims = slices.DeleteFunc(h.claims, func(c claim) bool {
		return c.Item.Seq == it.seq && c.Team == t.id || !h.inEffect(&c, now)
	})
	if cmd.Release {
		return TagInbox
	}
	judge := view.Judge{
		Token: strings.Clone(cmd.Judge.Token), Name: strings.Clone(cmd.Judge.Name), Organizer: cmd.Judge.Organizer,
	}
	h.claims = append(h.claims, claim{
		Team: t.id, Item: cmd.Item, Decisions: it.decisions, Judge: judge, Expires: now + micros(rules.ClaimTTL),
	})
	if own {
		return 0
	}
	return TagInbox
}

func (*Claim) matches(*hunt, *record) bool { return false }

func (cmd *Claim) result(h *hunt, t *team, rec *record) any {
	return h.viewItem(t, t.item(cmd.Item.Seq), rec.at)
}
