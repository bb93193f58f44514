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
	"sync"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/timeline"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
)

// Service manages webhooks, and delivers them while this node leads the controller. Its operations need
// permission.Organize and a fresh session. It is safe for concurrent use.
type Service struct {
	engine engine.Engine
	meta   engine.Metadata
	log    *slog.Logger
	events *timeline.Service

	cipher  *atrest.Cipher
	sender  *Sender
	running sync.Map // the set of webhook IDs that have a goroutine
}

// New returns the service of a node. Webhooks may be sent to the allowed networks although they are not
// public.
func New(e engine.Engine, events *timeline.Service, log *slog.Logger, allowed []netip.Prefix) *Service {
	return &Service{
		engine: e,
		meta:   e.Metadata(),
		log:    log,
		events: events,
		cipher: e.Keyring().Cipher(),
		sender: NewSender(allowed),
	}
}

// Add subscribes a URL to the given types of event, or to the DefaultTypes, once per idempotency key.
func (s *Service) Add(
	ctx context.Context, session *access.Session, key, url string, types []string,
) (w *Webhook, created bool, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, false, err
	}

	if err := s.sender.CheckURL(url); err != nil {
		return nil, false, input.Invalid("url", "%v", err)
	}
	if types, err = s.checkTypes(ctx, types); err != nil {
		return nil, false, err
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
