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
	// peerTimeout is how long it does so before it orders one itself, in case the other node
	// cannot reach the authority.
	peerTimeout = 10 * time.Minute
	// The delay after a failed order grows fourfold from minRetry to maxRetry. That stays below
	// Let's Encrypt's limit of five failed validations per hour.
	minRetry = 15 * time.Second
	maxRetry = 16 * time.Minute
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
// the lowest id orders it. This needs no quorum: if nodes disagree, the cost is a second order.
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
	}

	a.share(false)
	return a, nil
}

// Run obtains a certificate and renews it in time, until ctx ends.
func (a *ACME) Run(ctx context.Context) {
	defer a.http.CloseIdleConnections()

	var (
		waitingSince time.Time // when the renewal became due; zero while the certificate is current
		retryAt      time.Time // this node places no order before it
		retry        = minRetry
	)
	for wait := time.Duration(0); delay.Sleep(ctx, wait); {
		wait = min(a.untilRenewal(), maxSleep)
		if wait > 0 {
			waitingSince = time.Time{}
			retryAt = time.Time{}
			retry = minRetry
			continue
		}

		// The certificate is missing or due for renewal. Another member may already have a newer one.
		wait = peerInterval
		if waitingSince.IsZero() {
			waitingSince = time.Now()
		}
		ownTurn := a.askPeers(ctx)
		if a.untilRenewal() > 0 || time.Now().Before(retryAt) {
			continue
		}

		// Another member is expected to order it. That member may be unable to reach the authority, so
		// the wait is limited.
		if !ownTurn && time.Since(waitingSince) < peerTimeout {
			continue
		}

		if err := a.renew(ctx); err != nil && ctx.Err() == nil {
			a.store.fail(
				"cannot obtain a TLS certificate; check that each name or address leads to this cluster and that its port 80 is open",
				"names", a.conf.Domains, "err", err, "retry_in", retry,
			)
		}

		// The delay also follows a success, so that a wrong clock cannot cause a flood of orders.
		retryAt = time.Now().Add(retry)
		retry = min(4*retry, maxRetry)
	}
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

// askPeers adopts the newest certificate of the other members. It reports whether it is this node's turn
// to order the next: no responding member has a lower id, or is already ordering.
func (a *ACME) askPeers(ctx context.Context) (ownTurn bool) {
	ownTurn = true
	for id, data := range a.cluster.Shared(ctx) {
		if peer, ok := a.decode(data); ok {
			ownTurn = ownTurn && a.cluster.ID() < id && !peer.Ordering
			if a.adopt(peer.PEM, "member "+string(id)) {
				a.save()
			}
		}
	}
	return ownTurn
}

// renew orders a certificate and puts it to use. Meanwhile the other members see this node as ordering,
// so that they do not order one too.
func (a *ACME) renew(ctx context.Context) error {
	a.share(true)
	defer a.share(false)

	pem, err := a.order(ctx)
	if err != nil {
		return err
	}
	if !a.adopt(pem, a.conf.Directory) {
		return errors.New("the authority's certificate is not valid, or not newer than the current one")
	}
	a.save()
	return nil
}

// decode reads a state. ok is false if it is malformed or belongs to another configuration.
func (a *ACME) decode(data []byte) (s state, ok bool) {
	ok = json.Unmarshal(data, &s) == nil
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
	encoded, _ = json.Marshal(a.state) // strings always encode
	a.cluster.Share(encoded)
	return encoded
}

func (a *ACME) save() {
	if err := a.disk.WriteFile(stateFile, a.share(false)); err != nil {
		a.store.fail("cannot store the TLS certificate; it must be obtained again after a restart", "err", err)
	}
}
