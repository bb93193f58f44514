package webhook

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"log/slog"
	"math"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"cairn/cluster/admission"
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

	cipher        *atrest.Cipher
	sender        *Sender
	ownerRequests *admission.TenantLimit

	watching   atomic.Bool // watch is running
	overlooked sync.Map    // the set of hunts for which Unreported has returned true, until watch takes them
	warnings   atomic.Pointer[[]engine.FailingWebhook]

	mu      sync.Mutex
	running map[string]chan struct{} // signals the dispatcher of a webhook, by its ID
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
		ownerRequests: admission.NewTenantLimit(admission.PoolConfig{
			Name: "requests of webhooks", Size: catalog.MaxOwnerWebhooks * maxParallel, Wait: math.MaxInt64,
		}),
		running: map[string]chan struct{}{},
	}
}

// Subscription describes a new webhook.
type Subscription struct {
	URL     string
	Types   []string // nil for DefaultTypes
	AllRuns bool     // it covers all runs of the hunt's series, also future runs
}

// Add subscribes a URL to the events of the session's hunt, once per idempotency key.
func (s *Service) Add(
	ctx context.Context, session *access.Session, key string, sub Subscription,
) (w *Webhook, created bool, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, false, err
	}
	if sub.AllRuns && !organizesAllRuns(session) {
		return nil, false, fsm.Errorf(fsm.Forbidden,
			"a webhook for all runs needs a token that organizes every run, and this token organizes only one")
	}

	url, types := sub.URL, sub.Types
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
		AllRuns: sub.AllRuns,
		Key:     make([]byte, 32),
		Created: s.meta.Now(),
		Creator: session.Who().Token,
	}
	rand.Read(w.Key)
	detail := audit.Details(types...)
	if w.AllRuns {
		detail = audit.Details(append([]string{"all_runs"}, types...)...)
	}
	res, err := session.Commit(ctx, "webhook.create", "webhook/"+w.ID, detail, &catalog.AddWebhook{
		Webhook: w.Stored(s.cipher, session.Hunt().Hunt),
	})
	if err != nil {
		return nil, false, err
	}

	// After a retry, the stored webhook is that of the first attempt, with another signing key than w.
	if w, err = s.get(session, w.ID); err != nil {
		return nil, false, err
	}
	if w.URL != url || !slices.Equal(w.Types, types) || w.AllRuns != sub.AllRuns {
		return nil, false, fsm.Errorf(fsm.KeyReused,
			"the Idempotency-Key was used for a different webhook; choose a new one")
	}
	return w, res.Created, nil
}

// organizesAllRuns reports whether an organizer of the session's hunt also organizes all its present and future runs.
// Only a token that is tied to one run does not, and such a token cannot create hunts.
func organizesAllRuns(session *access.Session) bool { return session.Who().CreatesHunts() }

// List returns the hunt's webhooks, oldest first. It omits the webhooks for all runs unless the caller organizes all
// runs, because a URL may hold a secret.
func (s *Service) List(session *access.Session) (list []Webhook, err error) {
	if err := session.Require(permission.Organize); err != nil {
		return nil, err
	}

	st := s.meta.State()
	for _, stored := range st.WebhooksOf(&session.Hunt().Hunt) {
		if stored.Series != "" && !organizesAllRuns(session) {
			continue
		}
		w, err := Decode(s.cipher, stored)
		if err != nil {
			return nil, err
		}

		s.noteExpiry(st, w.Creator, &w.Progress)
		if w.RetryAt <= s.meta.Now() {
			w.RetryAt = 0
		}
		list = append(list, *w)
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

// TakeOver ties a webhook to the caller's token, and resumes it if its receiver has stopped it.
func (s *Service) TakeOver(ctx context.Context, session *access.Session, id string) (*Webhook, error) {
	if _, err := s.get(session, id); err != nil {
		return nil, err
	}
	cmd := &catalog.TakeOverWebhook{ID: id, Creator: session.Who().Token}
	if _, err := session.Commit(ctx, "webhook.take_over", "webhook/"+id, "", cmd); err != nil {
		return nil, err
	}
	return s.get(session, id)
}

// Remove ends a subscription. A request that is under way may still arrive.
func (s *Service) Remove(ctx context.Context, session *access.Session, id string) error {
	if _, err := s.get(session, id); err != nil {
		return err
	}
	_, err := session.Commit(ctx, "webhook.delete", "webhook/"+id, "", &catalog.RemoveWebhook{ID: id})
	return err
}

// CountCreatedBy counts the webhooks of all hunts that end with a token.
func (s *Service) CountCreatedBy(token string) (n int) {
	for range s.meta.State().WebhooksCreatedBy(token) {
		n++
	}
	return n
}
