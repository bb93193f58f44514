package webhook

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/input"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Service manages webhooks, and delivers them while this node leads the controller. Its operations need
// permission.Organize and a fresh session. It is safe for concurrent use.
type Service struct {
	engine engine.Engine
	meta   engine.Metadata
	log    *slog.Logger

	cipher  *atrest.Cipher
	sender  *Sender
	running sync.Map // the set of webhook IDs that have a goroutine
}

// New returns the service of a node. Webhooks may be sent to the allowed networks although they are not
// public.
func New(e engine.Engine, log *slog.Logger, allowed []netip.Prefix) *Service {
	return &Service{
		engine: e,
		meta:   e.Metadata(),
		log:    log,
		cipher: e.Keyring().Cipher(),
		sender: NewSender(allowed),
	}
}

// Add subscribes a URL to the given types of event, or to all of them, once per idempotency key.
func (s *Service) Add(
	ctx context.Context, session *access.Session, key, url string, types []string,
) (w *Webhook, created bool, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, false, err
	}

	if err := s.sender.CheckURL(url); err != nil {
		return nil, false, input.Invalid("url", "%v", err)
	}
	if types == nil {
		types = Types
	}
	types = slices.Compact(slices.Sorted(slices.Values(types)))
	unknown := func(t string) bool { return !slices.Contains(Types, t) }
	if len(types) == 0 || slices.ContainsFunc(types, unknown) {
		return nil, false, input.Invalid("events",
			"must be one or more of %s; omit it for all", strings.Join(Types, ", "))
	}

	// The id derives from the idempotency key, so a retry names the same webhook and adds none.
	id := sha256.Sum256(fmt.Append(nil, session.Ref().Incarnation, " ", key))
	w = &Webhook{
		ID:      hex.EncodeToString(id[:8]),
		URL:     url,
		Types:   types,
		Key:     make([]byte, 32),
		Created: s.meta.Now(),
		Creator: session.Who().Token,
	}
	rand.Read(w.Key)
	res, err := session.Commit(ctx, "webhook.create", "webhook/"+w.ID, audit.Details(types...), &catalog.AddWebhook{
		Webhook: w.Stored(s.cipher, session.Hunt().Hunt),
	})
	if err != nil {
		return nil, false, err
	}

	// After a retry, the stored webhook is that of the first attempt, with another signing key than w.
	if w, err = s.get(session, w.ID); err != nil {
		return nil, false, err
	}
	if w.URL != url || !slices.Equal(w.Types, types) {
		return nil, false, fsm.Errorf(fsm.KeyReused,
			"the Idempotency-Key was used for a different webhook; choose a new one")
	}
	return w, res.Created, nil
}

// List returns the hunt's webhooks, oldest first.
func (s *Service) List(session *access.Session) (list []Webhook, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}

	for _, stored := range s.meta.State().Webhooks() {
		if stored.Hunt == session.Ref().Incarnation {
			w, err := Decode(s.cipher, stored)
			if err != nil {
				return nil, err
			}
			if creator, _ := s.meta.State().Token(w.Creator); creator.Expired(s.meta.Now()) {
				w.Failure = "the token that created this webhook has expired; delete the webhook and add it again"
				w.FailingSince = creator.Expires
			}
			list = append(list, *w)
		}
	}

	slices.SortStableFunc(list, func(a, b Webhook) int { return int(a.Created - b.Created) })
	return list, nil
}

func (s *Service) get(session *access.Session, id string) (*Webhook, error) {
	list, err := s.List(session)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(list, func(w Webhook) bool { return w.ID == id }); i >= 0 {
		return &list[i], nil
	}
	return nil, fsm.Errorf(fsm.NotFound, "the hunt has no webhook %.64q", id)
}

// Remove ends a subscription. A request that is under way may still arrive.
func (s *Service) Remove(ctx context.Context, session *access.Session, id string) error {
	if _, err := s.get(session, id); err != nil {
		return err
	}
	_, err := session.Commit(ctx, "webhook.delete", "webhook/"+id, "", &catalog.RemoveWebhook{ID: id})
	return err
}

// CountByCreator counts the webhooks of all hunts by the id of the token that created them.
func (s *Service) CountByCreator() map[string]int {
	counts := map[string]int{}
	for _, w := range s.meta.State().Webhooks() {
		counts[w.Creator]++
	}
	return counts
}

// readMilestones reads what follows the cursors: one page for each intersection of a cursor's range
// with a partition's. It reads any replica, so that polling an idle hunt adds
// nothing to the logs.
func readMilestones(ctx context.Context, e engine.Engine, h fsm.HuntRef, after Cursors) ([]view.Milestones, error) {
	read := func(c engine.Consistency) ([]view.Milestones, error) {
		pages, _, err := call.ReadAll(ctx, e, view.Scope{Hunt: h}, c,
			view.ListMilestones{Cursors: after, Limit: PageSize})
		return slices.Concat(pages...), err
	}

	pages, err := read(engine.Stale)
	if err != nil {
		return nil, err
	}

	// A partition withholds the milestones at its log time, because a later command could still add one before
	// them. In a quiet hunt no command comes, so a Tick advances the time. Any replica may not have applied that
	// yet, so the second read is not a stale one.
	ticked := false
	for _, p := range pages {
		if p.Waiting != "" {
			tick := &game.Tick{Envelope: partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: p.Waiting}}
			_, _, err := call.Propose[game.Tick](ctx, e, admission.Bulk, tick)
			ticked = ticked || err == nil // otherwise the next poll tries again
		}
	}
	if ticked {
		return read(engine.Default)
	}
	return pages, nil
}
