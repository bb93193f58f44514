package hunt

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
)

// Act starts the audit record of something that the caller is about to do, which the service that
// does it describes. It is zero, and so not recorded, unless the caller is staff.
func (s *Session) Act() audit.Act {
	who := s.req.Who
	if who == nil || who.isTeam() {
		return audit.Act{}
	}
	return audit.Act{
		Key: audit.Key{At: s.service.meta.Now(), ID: ulid.Make().String()}, Actor: who.actor(), Hunt: s.ref,
	}
}

func (p *Principal) actor() audit.Actor {
	return audit.Actor{Role: p.Role, Token: p.Token, Name: p.Name, Node: p.Node}
}

// teamAct returns the act for the envelope of a command, which propose describes. It is nil for a player.
func (s *Session) teamAct() *audit.Act {
	if s.req.Who == nil || s.req.Who.isTeam() {
		return nil
	}
	return new(s.Act())
}

// commit proposes a command to the controller as an act of the caller.
func (s *Session) commit(
	ctx context.Context, action, target, detail string, cmd controller.Command,
) (controller.Result, error) {
	return s.service.meta.Propose(ctx, &controller.Audited{Act: s.Act().Describe(action, target, detail), Command: cmd})
}

// as returns a catalog whose changes are recorded as act. It is good for one change.
func (c Catalog) as(act audit.Act) *Catalog {
	c.act = act
	return &c
}

// commit proposes a change of a hunt.
func (c *Catalog) commit(ctx context.Context, hunt fsm.HuntID, cmd controller.Command) (controller.Result, error) {
	act := c.act
	act.Hunt.ID = hunt
	switch cmd := cmd.(type) {
	case *controller.CreateHunt:
		act.Action = "hunt.create"
		act.Detail = cmd.State
	case *controller.PutHunt:
		act.Action = "hunt.update"
		act.Detail = fmt.Sprintf("version %d", cmd.IfVersion+1)
	case *controller.SetHuntState:
		act.Action = "hunt.set_state"
		act.Detail = cmd.State
	case *controller.SetBudget:
		act.Action = "hunt.set_budget"
		act.Detail = fmt.Sprintf("%d MiB", cmd.Bytes>>20)
	case *controller.DeleteHunt:
		act.Action = "hunt.delete"
	}
	return c.meta.Propose(ctx, &controller.Audited{Act: act, Command: cmd})
}

// describe returns the act of a staff member's command for one team. It uses only ids, numbers and
// names of fields; see audit.Act.
func describe(act audit.Act, cmd game.Command) audit.Act {
	team := cmd.Header().Team
	action := "team.change"
	detail := fmt.Sprintf("%T", cmd) // a command without a case is still recorded
	switch cmd := cmd.(type) {
	case *game.CreateTeam:
		action = "team.create"
		detail = ""
	case *game.PatchTeam:
		action = "team.update"
		detail = describePatch(cmd)
	case *game.RotateToken:
		action = "team.rotate_token"
		detail = ""
	case *game.ReplaceJoinCode:
		action = "team.replace_join_code"
		detail = ""
	case *game.ResetTeam:
		action = "team.reset"
		detail = ""
	case *game.DeleteTeam:
		action = "team.delete"
		detail = ""
	case *game.Adjust:
		action = "team.adjust"
		detail = describeAdjustment(cmd)
	case *game.Undo:
		action = "team.undo"
		detail = fmt.Sprint("adjustment ", cmd.ID)
	case *game.Start:
		action = "team.start"
		detail = ""
	case *game.Submit:
		action = "team.submit"
		detail = labeled("clue", cmd.Clue)
	case *game.TakeHint:
		action = "team.take_hint"
		detail = details(labeled("clue", cmd.Clue), labeled("hint", cmd.Hint))
	case *game.SkipClue:
		action = "team.skip"
		detail = labeled("clue", cmd.Clue)
	case *game.Ask:
		action = "team.ask"
		detail = labeled("clue", cmd.Clue)
	case *game.Decide:
		action = decisions[cmd.Action]
		detail = details("item "+cmd.Item.ID(team), labeled("bonus", cmd.Bonus))
	}
	return act.Describe(action, "team/"+string(team), detail)
}

var decisions = map[game.Action]string{
	game.ActionAnswer: "inbox.answer", game.ActionAccept: "inbox.accept", game.ActionReject: "inbox.reject",
	game.ActionReopen: "inbox.reopen",
}

func describePatch(p *game.PatchTeam) string {
	var kind, status string
	if p.Kind != nil {
		kind = "kind " + p.Kind.Name()
	}
	if p.Status != nil {
		status = "status " + p.Status.Name()
	}
	return details(status, kind, flag(p.Name != nil, "name"), flag(p.Division != nil, "division"),
		flag(p.Meta != nil, "meta"),
		flag(p.StartsAt != nil, "starts_at"), flag(p.TimeLimit != nil, "time_limit"))
}

func describeAdjustment(a *game.Adjust) string {
	change := a.Kind.String()
	switch {
	case a.Kind == view.AdjustTime:
		change += " " + time.Duration(a.Value).String()
	case a.Value != 0:
		change += fmt.Sprintf(" %+d", a.Value)
	}
	return details(change, labeled("clue", a.Clue))
}

// details joins the parts of a detail that are not empty.
func details(parts ...string) (joined string) {
	for _, p := range parts {
		joined += flag(p != "", ", "+p)
	}
	return strings.TrimPrefix(joined, ", ")
}

// labeled returns "label value", or "" if the value is zero.
func labeled[T comparable](label string, value T) string {
	var zero T
	return flag(value != zero, fmt.Sprint(label, " ", value))
}

func flag(set bool, name string) string {
	if set {
		return name
	}
	return ""
}

const (
	// Bulk work becomes a new act after a pause of bulkPause, and at the latest after bulkSpan, so
	// that a late change cannot hide in an old record.
	bulkPause = fsm.Time(time.Minute / time.Microsecond)
	bulkSpan  = 10 * bulkPause
	// maxBulkActs bounds the acts in progress that a node remembers. A forgotten one gets a second record.
	maxBulkActs = 1024
)

// bulkActs lets the commands and requests of one import, erasure or rejudge share an act, and so one record.
type bulkActs struct {
	mu     sync.Mutex
	recent map[audit.Act]bulkAct // by the act without its key
}

type bulkAct struct {
	act  *audit.Act
	used fsm.Time
}

// bulkAct returns the act for commands that are part of work on many teams. It is safe for concurrent use.
func (s *Session) bulkAct(action, detail string) *audit.Act {
	work := audit.Act{Actor: s.req.Who.actor(), Action: action, Hunt: s.ref, Detail: detail}
	now := s.service.meta.Now()
	b := &s.service.bulk
	b.mu.Lock()
	defer b.mu.Unlock()
	entry, ok := b.recent[work]
	if !ok || entry.used-now > bulkPause || now-entry.used > bulkPause || now-entry.act.At > bulkSpan {
		entry.act = new(s.Act().Describe(action, "", detail))
	}
	if b.recent == nil || !ok && len(b.recent) >= maxBulkActs {
		b.recent = map[audit.Act]bulkAct{}
	}
	b.recent[work] = bulkAct{entry.act, now}
	return entry.act
}

// Audit returns a page of the audit log, merged from the controller and all partitions. An organizer
// sees no acts on the cluster, and the organizer of one hunt only those on that hunt. The hunt of
// the query need not exist any more. It needs AccessCreate.
func (s *Session) Audit(ctx context.Context, q audit.Query, c engine.Consistency) (page audit.Page, _ error) {
	if err := s.require(AccessCreate); err != nil {
		return page, err
	}
	who := s.req.Who
	q.HuntsOnly = who.Role != RoleAdmin
	if who.Hunt.ID != "" {
		if q.Hunt.ID != "" && q.Hunt.ID != who.Hunt.ID {
			return page, errForbidden
		}
		q.Hunt = who.Hunt
	}
	meta := s.service.meta
	if c != engine.Stale {
		if err := meta.ReadIndex(ctx); err != nil {
			return page, err
		}
	}
	pages, age, err := query.All(ctx, s.store.engine, view.Scope{Hunt: who.Hunt}, c, view.ListAudit{Query: q})
	if err != nil {
		return page, err
	}
	s.observe(age)
	return audit.Merge(append(pages, controller.Audit(meta.State(), &q)), q.Limit), nil
}
