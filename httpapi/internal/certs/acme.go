package certs

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"slices"
	"time"

	"golang.org/x/crypto/acme"

	"cairn/cluster/delay"
	"cairn/fsm"
)

// LetsEncrypt is the directory URL of the default certificate authority.
const LetsEncrypt = "https://acme-v02.api.letsencrypt.org/directory"

// ACMEConfig selects a certificate and its authority. All nodes should have the same.
type ACMEConfig struct {
	// Domains are the certificate's DNS names, in lower case, and its IP addresses, in canonical form.
	Domains []string
	// Email is the account's contact address. It is optional.
	Email string
	// Directory is the URL of the authority's directory.
	Directory string
	// CACert is a PEM file with the roots that verify Directory. Empty means the system's.
	CACert string
}

// Cluster is what ACME needs from its node.
type Cluster interface {
	ID() fsm.NodeID
	// DeriveKey returns 16 bytes that are the same on every member, and change with a rotation of its keys.
	DeriveKey(purpose string) []byte
	// Share replaces the value that other members read with Shared.
	Share(value []byte)
	// Shared returns the values of the other members that respond.
	Shared(ctx context.Context) map[fsm.NodeID][]byte
}

// Disk stores small files atomically. ReadFile returns fs.ErrNotExist for a missing one.
type Disk interface {
	ReadFile(name string) ([]byte, error)
	WriteFile(name string, data []byte) error
}

const (
	stateFile = "acme"

	// peerInterval is how often a node asks for the certificate that another is to order.
	peerInterval = time.Second
	// peerTimeout is how long it does so before it orders one itself, in case the other node is stuck.
	peerTimeout = 10 * time.Minute
	// The delay after a failed order grows fourfold from minRetry to steadyRetry, and then doubles up to maxRetry.
	// Let's Encrypt allows an account five failed validations of a name at once and another every 12 minutes, pauses
	// the name after 1,152 in a row, and asks for retries that slow to one a day ("Rate Limits", "Integration Guide").
	minRetry    = 15 * time.Second
	steadyRetry = 16 * time.Minute
	maxRetry    = 24 * time.Hour
	// maxSleep bounds a wait for the renewal time, because timers stop while a laptop sleeps.
	maxSleep = time.Minute
	// A certificate is renewed after two thirds of its lifetime, or after half if that is below shortLifetime, as
	// Let's Encrypt's integration guide recommends.
	shortLifetime = 10 * 24 * time.Hour
)

// ACME obtains and renews one certificate for a whole cluster (RFC 8555).
//
// Any node can respond to a challenge, because all derive the same account key; see
// ServeChallenge. Authorities limit the certificates per set of names, so a node that needs one
// first asks the other members for theirs. If none has a current one, the responding member with
// the lowest id orders it. The members share their account's limits, so after a failure they also share the time of
// the next attempt. This needs no quorum: if nodes disagree, the cost is a second order.
type ACME struct {
	conf    ACMEConfig
	store   *Store
	cluster Cluster
	disk    Disk
	http    *http.Client

	state state // used only by Run
}

// state is what a node stores and shares with the other members.
type state struct {
	Directory string   `json:"directory"`
	Domains   []string `json:"domains"`
	PEM       string   `json:"pem,omitempty"` // the key and the chain
	Ordering  bool     `json:"ordering,omitempty"`
	// Attempts counts the cluster's orders since its certificate was last current. RetryAt is the time of the next.
	Attempts int       `json:"attempts,omitempty"`
	RetryAt  time.Time `json:"retry_at,omitzero"`
}

// OpenACME loads the certificate of an earlier run into store, if there is one for conf. It orders
// nothing; see Run.
func OpenACME(conf ACMEConfig, store *Store, cluster Cluster, disk Disk) (*ACME, error) {
	client, err := httpClient(conf.CACert)
	if err != nil {
		return nil, err
	}

	// Members and earlier runs are matched by their lists of domains, so the order of the flags must not matter.
	conf.Domains = slices.Compact(slices.Sorted(slices.Values(conf.Domains)))
	a := &ACME{
		conf:    conf,
		store:   store,
		cluster: cluster,
		disk:    disk,
		http:    client,
		state:   state{Directory: conf.Directory, Domains: conf.Domains},
	}

	// A certificate can always be obtained again, so an unreadable file does not stop the node.
	data, err := disk.ReadFile(stateFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		store.log.Warn("ignoring the stored TLS certificate", "err", err)
	}
	if stored, ok := a.decode(data); ok {
		a.adopt(stored.PEM, "data directory")
		a.state.Attempts, a.state.RetryAt = stored.Attempts, stored.RetryAt
	}

	a.share(false)
	return a, nil
}

// Run obtains a certificate and renews it in time, until ctx ends.
func (a *ACME) Run(ctx context.Context) {
	defer a.http.CloseIdleConnections()

	var dueSince time.Time // when the renewal became due; zero while the certificate is current

	// An operator who has repaired the cause of failures restarts any node, and need not wait for the next attempt.
	restarted := a.state.Attempts > 0
	for wait := time.Duration(0); delay.Sleep(ctx, wait); restarted = false {
		wait = min(a.untilRenewal(), maxSleep)
		if wait > 0 {
			dueSince = time.Time{}
			if a.state.Attempts > 0 {
				a.state.Attempts, a.state.RetryAt = 0, time.Time{}
				a.save()
			}
			continue
		}

		// The certificate is missing or due for renewal. Another member may already have a newer one.
		wait = peerInterval
		if dueSince.IsZero() {
			dueSince = time.Now()
		}
		ownTurn, peerOrders := a.askPeers(ctx)
		if a.untilRenewal() > 0 {
			continue
		}

		mayOrder := restarted || (ownTurn && time.Since(a.state.RetryAt) >= 0)
		peerIsLate := min(time.Since(dueSince), time.Since(a.state.RetryAt)) >= peerTimeout
		if (mayOrder && !peerOrders) || peerIsLate {
			a.attempt(ctx)
		}
	}
}

// attempt orders a certificate, and sets the time of the cluster's next attempt. Meanwhile the other members see this
// node as ordering, so that they do not order one too.
func (a *ACME) attempt(ctx context.Context) {
	a.share(true)
	err := a.renew(ctx)
	if err != nil && ctx.Err() != nil {
		a.share(false)
		return
	}

	// The delay also follows a success, so that a wrong clock cannot cause a flood of orders.
	retry := retryDelay(a.state.Attempts, err)
	a.state.Attempts++
	a.state.RetryAt = time.Now().Add(retry).Round(0) // by the wall clock, which runs while a laptop sleeps
	a.save()

	if err != nil {
		a.store.fail("cannot obtain a TLS certificate; check that each name or address leads to this cluster "+
			"and that its port 80 is open, then restart a node to try again at once",
			"names", a.conf.Domains, "err", err, "retry_in", retry)
	}
}

// retryDelay returns the delay after an attempt that ended with err, and that followed so many earlier attempts.
func retryDelay(earlier int, err error) time.Duration {
	retry := minRetry
	for ; earlier > 0 && retry < maxRetry; earlier-- {
		if retry < steadyRetry {
			retry *= 4
		} else {
			retry *= 2
		}
	}

	if rejection, ok := errors.AsType[*acme.Error](err); ok {
		requested, _ := acme.RateLimit(rejection)
		retry = max(retry, requested)
	}
	return min(retry, maxRetry)
}

// untilRenewal returns the time until the certificate is due for renewal. It is not positive if that time
// has come, or if there is no certificate.
func (a *ACME) untilRenewal() time.Duration {
	c := a.store.current.Load()
	if c == nil {
		return 0
	}
	if lifetime(c) < shortLifetime {
		return time.Until(c.Leaf.NotAfter) - lifetime(c)/2
	}
	return time.Until(c.Leaf.NotAfter) - lifetime(c)/3
}

// askPeers adopts the newest certificate of the other members, and their attempts to replace it. It reports whether
// the next attempt is this node's, and whether another member is ordering now.
func (a *ACME) askPeers(ctx context.Context) (ownTurn, peerOrders bool) {
	members := []fsm.NodeID{a.cluster.ID()}
	for id, data := range a.cluster.Shared(ctx) {
		peer, ok := a.decode(data)
		if !ok {
			continue
		}
		members = append(members, id)
		peerOrders = peerOrders || peer.Ordering

		if a.adopt(peer.PEM, "member "+string(id)) {
			a.save()
		}
		if peer.PEM == a.state.PEM && peer.Attempts > a.state.Attempts {
			a.state.Attempts = peer.Attempts
			a.state.RetryAt = time.Now().Add(min(time.Until(peer.RetryAt), maxRetry)).Round(0)
			a.save()
		}
	}

	// The members take turns, because some may be unable to reach the authority.
	slices.Sort(members)
	return members[a.state.Attempts%len(members)] == a.cluster.ID(), peerOrders
}

// renew orders a certificate and puts it to use.
func (a *ACME) renew(ctx context.Context) error {
	pem, err := a.order(ctx)
	if err != nil {
		return err
	}
	if !a.adopt(pem, a.conf.Directory) {
		return errors.New("the authority's certificate is not valid, or not newer than the current one")
	}
	return nil
}

// decode reads a state. ok is false if it is malformed or belongs to another configuration.
func (a *ACME) decode(data []byte) (s state, ok bool) {
	ok = json.Unmarshal(data, &s) == nil && s.Attempts >= 0
	return s, ok && s.Directory == a.conf.Directory && slices.Equal(s.Domains, a.conf.Domains)
}

// adopt uses a certificate if it expires later than the current one.
func (a *ACME) adopt(pem, source string) bool {
	c, err := parse([]byte(pem), []byte(pem))
	if err != nil || !newer(c, a.store.current.Load()) {
		return false
	}
	a.state.PEM = pem
	a.store.set(c, source)
	return true
}

func newer(c, than *tls.Certificate) bool {
	return than == nil || c.Leaf.NotAfter.After(than.Leaf.NotAfter)
}

// share publishes the state to the other members, and returns it as encoded.
func (a *ACME) share(ordering bool) (encoded []byte) {
	a.state.Ordering = ordering
	encoded, _ = json.Marshal(a.state) // its fields always encode
	a.cluster.Share(encoded)
	return encoded
}

func (a *ACME) save() {
	if err := a.disk.WriteFile(stateFile, a.share(false)); err != nil {
		a.store.fail("cannot store the TLS certificate; it must be obtained again after a restart", "err", err)
	}
}
