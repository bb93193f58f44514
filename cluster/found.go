package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/identity"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// establish returns who this node is: as the directory says, or as a new member
// of the cluster it is to join, or as the founder of its own.
func (n *Node) establish(ctx context.Context) (*identity.Identity, error) {
	id, err := identity.Load(n.conf.Dir)
	if errors.Is(err, identity.ErrNotFound) {
		n.conf.Name = cmp.Or(n.conf.Name, hostName())
		switch {
		case n.conf.ExpectCluster != "":
			return nil, fmt.Errorf("%w, and cluster %s is expected: is this the right directory?", err, n.conf.ExpectCluster)
		case len(n.conf.Join) > 0:
			return n.join(ctx, id)
		case id != nil:
			return nil, errors.New("this data directory asked to join a cluster and had no answer: start the node with a member's address and a join token, or use an empty directory")
		case n.conf.JoinToken != "":
			return nil, fmt.Errorf("%w, and a join token is set: name a member with --join, or unset the token to start a new cluster", err)
		}
		return n.newFounder()
	}
	if err != nil {
		return nil, err
	}
	if n.conf.ExpectCluster != "" && id.Cluster != n.conf.ExpectCluster {
		return nil, fmt.Errorf("this data directory belongs to cluster %s, and %s is expected", id.Cluster, n.conf.ExpectCluster)
	}
	if err := n.sameCluster(ctx, id); err != nil {
		return nil, err
	}
	return id, n.keepName(id)
}

// keepName gives a node that was started without a name or a zone those it had, and
// remembers others.
func (n *Node) keepName(id *identity.Identity) error {
	n.conf.Name = cmp.Or(n.conf.Name, id.Name, hostName())
	n.conf.Zone = cmp.Or(n.conf.Zone, id.Zone)
	if id.Name == n.conf.Name && id.Zone == n.conf.Zone {
		return nil
	}
	id.Name, id.Zone = n.conf.Name, n.conf.Zone
	return id.Save(n.conf.Dir)
}

func hostName() string {
	name, _ := os.Hostname()
	return cmp.Or(name, "node")
}

// recognizeTimeout bounds how long a member is asked which cluster it is of.
const recognizeTimeout = time.Second

// sameCluster refuses to run a directory of one cluster where another was to be joined:
// the token is of that one, or who answers at the addresses is. Nobody has to answer, for
// this node may be the first that starts again.
func (n *Node) sameCluster(ctx context.Context, id *identity.Identity) error {
	own, err := transport.Fingerprint(id.CA)
	if err != nil {
		return err
	}
	if n.conf.JoinToken != "" && len(n.conf.Join) > 0 {
		_, fingerprint, err := transport.ParseJoinToken(n.conf.JoinToken)
		if err != nil {
			return err
		}
		if own != fingerprint {
			return fmt.Errorf("this data directory belongs to cluster %s, and the token to another: use an empty directory to join that one", id.Cluster)
		}
		return nil
	}
	if foreign := n.foreign(ctx, own); len(foreign) > 0 {
		return fmt.Errorf("this data directory belongs to cluster %s, and who answers at %s to another: use an empty directory, and a join token, to join that one",
			id.Cluster, strings.Join(foreign, ", "))
	}
	return nil
}

// foreign asks at all addresses to join through, at once, and returns those that belong to
// another cluster; none if one belongs to this one.
func (n *Node) foreign(ctx context.Context, fingerprint string) (addrs []string) {
	ctx, cancel := context.WithTimeout(ctx, recognizeTimeout)
	defer cancel()
	errs := make([]error, len(n.conf.Join))
	var all sync.WaitGroup
	for i, addr := range n.conf.Join {
		if addr == n.conf.Advertise { // nobody accepts there yet
			errs[i] = transport.ErrUnsent
			continue
		}
		all.Go(func() {
			if _, errs[i] = transport.Identify(ctx, n.conf.Dial, addr, fingerprint); errs[i] == nil {
				cancel()
			}
		})
	}
	all.Wait()
	for i, err := range errs {
		if err == nil {
			return nil
		}
		if fsm.KindOf(err) == fsm.Forbidden {
			addrs = append(addrs, n.conf.Join[i])
		}
	}
	return addrs
}

// newFounder makes a new cluster's identity. Nothing is founded yet: a crash
// after the identity is written goes on from there.
func (n *Node) newFounder() (*identity.Identity, error) {
	node, key, pub, err := newNode()
	if err != nil {
		return nil, err
	}
	id := &identity.Identity{
		Cluster: ulid.Make().String(), Node: node, Incarnation: 1,
		Name: n.conf.Name, Zone: n.conf.Zone, Bootstrapping: true,
	}
	rand.Read(id.ClusterKey[:])
	ca, err := transport.NewAuthority(id.Cluster)
	if err != nil {
		return nil, err
	}
	id.CA, id.Key = ca.CertPEM(), key
	if id.Cert, err = ca.Issue(pub, id.Cluster, id.Node); err != nil {
		return nil, err
	}
	box, err := identity.NewSecrets(ca).Seal(id.ClusterKey, id.Cluster)
	if err != nil {
		return nil, err
	}
	// The sealed secrets must survive a crash before Found is committed.
	if err := n.conf.Dir.WriteFile(foundingFile, box); err != nil {
		return nil, err
	}
	return id, id.Save(n.conf.Dir)
}

// foundingFile holds the sealed secrets between the writing of the identity and
// the commit of Found.
const foundingFile = "founding"

// found commits the cluster's first entry, starts the partitions' groups, and
// tells the tokens. Every step may be repeated after a crash.
func (n *Node) found(ctx context.Context, tell func(Founded) error) error {
	fresh, err := n.newTokens()
	if err != nil {
		return err
	}
	if err := n.commitFound(ctx, fresh); err != nil {
		return fmt.Errorf("found the cluster: %w", err)
	}
	if err := n.foundPartitions(ctx); err != nil {
		return fmt.Errorf("found the partitions: %w", err)
	}
	n.reports.once() // the last one may be of a moment when some were not there, which reads as lost
	if err := tell(Founded{Cluster: n.id.Cluster, AdminToken: fresh.admin, JoinToken: fresh.join}); err != nil {
		return err
	}
	n.id.Bootstrapping = false
	return n.id.Save(n.conf.Dir)
}

// foundingTokens are the first tokens of a cluster, told once.
type foundingTokens struct {
	admin, join string
	stored      []controller.Token
}

// joinTTL is how long the founding's join token is valid.
const joinTTL = 24 * time.Hour

func (n *Node) newTokens() (*foundingTokens, error) {
	t := &foundingTokens{}
	now := n.clock.Now()
	admin, secret := newToken("admin", "", now, 0)
	join, joinSecret, err := n.newJoinToken(now, joinTTL, 0)
	if err != nil {
		return nil, err
	}
	t.admin, t.join, t.stored = secret, joinSecret, []controller.Token{admin, join}
	return t, nil
}

func (n *Node) commitFound(ctx context.Context, t *foundingTokens) error {
	if err := n.waitState(ctx); err != nil {
		return err
	}
	if n.meta.State().Bootstrapped() { // a crash came between the commit and the telling
		for _, token := range t.stored {
			if _, err := n.meta.Propose(ctx, &controller.CreateToken{Now: n.clock.Time(), Token: token}); err != nil {
				return err
			}
		}
		return nil
	}
	box, err := n.conf.Dir.ReadFile(foundingFile)
	if err != nil {
		return err
	}
	_, err = n.meta.Propose(ctx, &controller.Bootstrap{
		Cluster: n.id.Cluster, Now: n.clock.Time(), Member: n.self(),
		Partitions: cmp.Or(n.conf.Partitions, DefaultPartitions),
		Settings: controller.Settings{
			NodeTimeout:   cmp.Or(n.conf.NodeTimeout, DefaultNodeTimeout).Microseconds(),
			ReassignAfter: cmp.Or(n.conf.ReassignAfter, DefaultReassignAfter).Microseconds(),
		},
		CA: n.id.CA, Secrets: box, Tokens: t.stored,
	})
	return err
}

// self describes this node as a member.
func (n *Node) self() controller.Member {
	return controller.Member{
		ID: n.id.Node, Name: n.conf.Name, Address: n.conf.Advertise, HTTP: n.conf.HTTP,
		Zone: n.conf.Zone, Version: n.conf.Version, Level: controller.FeatureLevel,
	}
}

// waitState returns when this node's copy of the controller's state is known to
// be current: after a start it is whatever the snapshot says until the leader
// tells what is committed.
func (n *Node) waitState(ctx context.Context) error { return n.meta.ReadIndex(ctx) }

// foundPartitions bootstraps every partition's group, gives it its range and
// records that, so that nobody ever bootstraps it again.
func (n *Node) foundPartitions(ctx context.Context) error {
	var founded []fsm.PartitionID
	for _, row := range n.meta.State().Partitions() {
		if row.Bootstrapped {
			continue
		}
		r, err := n.replicas.Create(row.ID, row.Target[0].Replica)
		if err != nil {
			return err
		}
		if err := r.Raft().Bootstrap(); err != nil {
			return err
		}
		founded = append(founded, row.ID)
	}
	for _, id := range founded {
		row, _ := n.meta.State().Partition(id)
		if err := n.replicas.Get(id).Initialize(ctx, row); err != nil {
			return err
		}
	}
	if len(founded) == 0 {
		return nil
	}
	_, err := n.meta.Propose(ctx, &controller.MarkBootstrapped{Partitions: founded})
	return err
}
