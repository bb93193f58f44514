package membership

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/oklog/ulid/v2"

	"cairn/cluster/auth"
	"cairn/cluster/identity"
	"cairn/cluster/transport"
	"cairn/fsm"
	"cairn/fsm/controller"
)

// secretsFile holds the sealed secrets from the creation of the identity until the Bootstrap
// command is committed.
const secretsFile = "bootstrap"

// newCluster creates the identity of a cluster's initial node, and the cluster's keys.
func (c *Config) newCluster() (*identity.Identity, error) {
	node, key, pub, err := NewNodeKey()
	if err != nil {
		return nil, err
	}
	id := &identity.Identity{Cluster: ulid.Make().String(), Node: node, Incarnation: 1, Name: c.Name, Zone: c.Zone, Bootstrapping: true}
	rand.Read(id.ClusterKey[:])
	ca, err := transport.NewAuthority(id.Cluster)
	if err != nil {
		return nil, err
	}
	id.CA, id.Key = ca.CertPEM(), key
	if id.Cert, err = ca.Issue(pub, id.Cluster, id.Node); err != nil {
		return nil, err
	}
	sealed, err := identity.NewSecrets(ca).Seal(id.ClusterKey, id.Cluster)
	if err != nil {
		return nil, err
	}
	if err := c.Dir.WriteFile(secretsFile, sealed); err != nil { // before the identity, which depends on it
		return nil, err
	}
	return id, id.Save(c.Dir)
}

// InitialTokens are the credentials of a new cluster. They cannot be retrieved later.
type InitialTokens struct {
	Cluster    string
	AdminToken string
	JoinToken  string
}

// Bootstrap describes a new cluster.
type Bootstrap struct {
	Partitions int
	Settings   controller.Settings
	// Start creates the first replica of each of the partitions, and initializes it.
	Start func(context.Context, []controller.Partition) error
	// Deliver hands the tokens to the operator. If it fails, or the process ends before it
	// returns, the next start creates new tokens.
	Deliver func(InitialTokens) error
}

// Bootstrap commits the cluster's first entry, starts the partitions and delivers the tokens.
// It must be called at every start while the identity's Bootstrapping is set.
func (s *Service) Bootstrap(ctx context.Context, b Bootstrap) error {
	admin, adminText, err := s.auth.Generate(auth.RoleAdmin, "", 0, 0)
	if err != nil {
		return err
	}
	join, joinText, err := s.auth.Generate(auth.RoleJoin, "", 0, 0)
	if err != nil {
		return err
	}
	if err := s.bootstrapController(ctx, b, []controller.Token{admin, join}); err != nil {
		return fmt.Errorf("bootstrap the cluster: %w", err)
	}
	if err := s.bootstrapPartitions(ctx, b); err != nil {
		return fmt.Errorf("bootstrap the partitions: %w", err)
	}
	if err := b.Deliver(InitialTokens{Cluster: s.id.Cluster, AdminToken: adminText, JoinToken: joinText}); err != nil {
		return err
	}
	s.id.Bootstrapping = false
	return s.id.Save(s.conf.Dir)
}

func (s *Service) bootstrapController(ctx context.Context, b Bootstrap, tokens []controller.Token) error {
	if err := s.meta.ReadIndex(ctx); err != nil { // an earlier start may have committed the entry
		return err
	}
	if s.meta.State().Bootstrapped() { // but it did not deliver its tokens
		for _, t := range tokens {
			if _, err := s.meta.Propose(ctx, &controller.CreateToken{Now: s.conf.Clock.Time(), Token: t}); err != nil {
				return err
			}
		}
		return nil
	}
	sealed, err := s.conf.Dir.ReadFile(secretsFile)
	if err != nil {
		return err
	}
	_, err = s.meta.Propose(ctx, &controller.Bootstrap{
		Cluster: s.id.Cluster, Now: s.conf.Clock.Time(), Member: s.Self(),
		Partitions: b.Partitions, Settings: b.Settings, CA: s.id.CA, Secrets: sealed, Tokens: tokens,
	})
	return err
}

// bootstrapPartitions starts the partitions and records that, so none is bootstrapped twice.
func (s *Service) bootstrapPartitions(ctx context.Context, b Bootstrap) error {
	var rows []controller.Partition
	var ids []fsm.PartitionID
	for _, row := range s.meta.State().Partitions() {
		if !row.Bootstrapped {
			rows, ids = append(rows, row), append(ids, row.ID)
		}
	}
	if len(rows) == 0 {
		return nil
	}
	if err := b.Start(ctx, rows); err != nil {
		return err
	}
	_, err := s.meta.Propose(ctx, &controller.MarkBootstrapped{Partitions: ids})
	return err
}
