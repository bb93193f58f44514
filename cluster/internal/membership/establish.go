package membership

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// identifyTimeout bounds a TLS handshake that only determines which node is at an address.
const identifyTimeout = time.Second

// Establish returns the node's identity, which it loads from the data directory. If the directory has no identity,
// Establish obtains it by joining a cluster, or creates it for a new cluster that is yet to be bootstrapped. A join is
// retried until ctx ends.
func Establish(ctx context.Context, c Config) (*identity.Identity, error) {
	id, err := identity.Load(c.Dir)
	if errors.Is(err, identity.ErrNotFound) {
		return c.newIdentity(ctx, id, err)
	}
	if err != nil {
		return nil, err
	}

	if c.ExpectCluster != "" && id.Cluster != c.ExpectCluster {
		return nil, Permanent(fmt.Errorf("this data directory belongs to cluster %s, but %s is expected",
			id.Cluster, c.ExpectCluster))
	}
	if err := c.checkCluster(ctx, id); err != nil {
		return nil, err
	}
	return id, c.updateName(id)
}

// newIdentity joins or creates a cluster for a data directory that belongs to no cluster yet. pending and notFound are
// the results of identity.Load: the identity of an unfinished join, or nil, and the error.
func (c *Config) newIdentity(
	ctx context.Context, pending *identity.Identity, notFound error,
) (*identity.Identity, error) {
	c.Name = cmp.Or(c.Name, hostName())

	// A cluster that is created by mistake would silently serve alone, so any sign that this node was meant for an
	// existing cluster is an error.
	useSecret := c.Secret != "" && (c.JoinToken == "" || c.BootstrapExpect > 0)
	switch {
	case c.ExpectCluster != "":
		return nil, fmt.Errorf("%w, but cluster %s is expected: check the directory's path", notFound, c.ExpectCluster)
	case len(c.Join) > 0 && useSecret:
		return c.joinOrBootstrap(ctx, pending)
	case len(c.Join) > 0:
		return c.join(ctx, pending)
	case pending != nil:
		return nil, errors.New(
			"this data directory has an unfinished join: start the node with --join and a join token or the secret, or give --data a new directory",
		)
	case c.JoinToken != "":
		return nil, fmt.Errorf(
			"%w, and a join token is set: name a member with --join, or unset the token to start a new cluster",
			notFound,
		)
	}
	return c.newCluster()
}

// updateName persists a changed name or zone.
func (c *Config) updateName(id *identity.Identity) error {
	name := cmp.Or(c.Name, id.Name, hostName()) // a restore leaves no name
	zone := cmp.Or(c.Zone, id.Zone)
	if id.Name == name && id.Zone == zone {
		return nil
	}
	id.Name = name
	id.Zone = zone
	return id.Save(c.Dir)
}

func hostName() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "node")
}

// checkCluster returns an error if a node that has never had a peer has join addresses that belong to another cluster.
// Such a node already has a cluster of its own, and would silently serve alone instead of joining. A node that has had
// peers relies on its stored members, even if no member responds yet, and only warns of another cluster at a join
// address; see ForeignPeers.
func (c *Config) checkCluster(ctx context.Context, id *identity.Identity) error {
	members := c.Book.List() // empty if its file is lost
	alwaysAlone := len(members.Address) == 1 && len(members.Left) == 0
	if !id.Bootstrapping && !alwaysAlone {
		return nil
	}

	// A join token that names this cluster's CA settles the question. A token that names another CA proves nothing,
	// because it may be older than a rotation of the keys.
	if c.JoinToken != "" && len(c.Join) > 0 {
		_, fingerprint, err := transport.ParseJoinToken(c.JoinToken)
		if err != nil || fingerprint == id.Keys.Load().Active().Authority.Fingerprint() {
			return err
		}
	}

	if foreign := c.foreignAddresses(ctx, id.Cluster); len(foreign) > 0 {
		return Permanent(fmt.Errorf("this data directory belongs to cluster %s, and the node at %s to another: "+
			"keep this directory, which is its cluster's only copy. To run that cluster, omit --join, "+
			"or after a restore stop those nodes and start this one first; to join theirs, give --data a new directory",
			id.Cluster, strings.Join(foreign, ", ")))
	}
	return nil
}

// foreignAddresses probes the join addresses concurrently, and returns the addresses at which a node of another cluster
// responds. It returns nil if a node of the given cluster responds at any of them.
func (c *Config) foreignAddresses(ctx context.Context, cluster string) (addrs []string) {
	listed := c.joinAddresses(ctx)
	ctx, cancel := context.WithTimeout(ctx, identifyTimeout)
	defer cancel()

	errs := make([]error, len(listed))
	var wg sync.WaitGroup
	for i, addr := range listed {
		if addr == c.Advertise { // this node does not accept connections yet
			errs[i] = transport.ErrUnsent
			continue
		}
		wg.Go(func() {
			if _, errs[i] = transport.Identify(ctx, c.Dial, addr, cluster, identity.OwnsID); errs[i] == nil {
				cancel() // one node of this cluster decides the result
			}
		})
	}
	wg.Wait()

	for i, err := range errs {
		if err == nil {
			return nil
		}
		if fsm.KindOf(err) == fsm.Forbidden {
			addrs = append(addrs, listed[i])
		}
	}
	return addrs
}
