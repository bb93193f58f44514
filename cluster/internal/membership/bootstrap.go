package membership

import (
	"context"
	"fmt"

	"cairn/cluster/auth"
	"cairn/cluster/internal/identity"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
)

// newCluster creates the identity of a cluster's initial node, and the cluster's keys.
func (c *Config) newCluster() (*identity.Identity, error) {
	id, err := identity.NewCluster(c.Dir, identity.NewAppSecrets())
	if err != nil {
		return nil, err
	}
	id.Name = c.Name
	id.Zone = c.Zone
	id.Bootstrapping = true
	return id, id.Save(c.Dir)
}

// InitialTokens are the credentials of a new cluster. They cannot be retrieved later.
type InitialTokens struct {
	Cluster    string
	AdminToken string
	JoinToken  string
	// Restored is set if the cluster was restored from a backup, whose admin tokens also work.
	Restored bool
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
	admin, adminText, err := s.auth.InitialAdmin(s.conf.InitialAdminToken)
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
	restored := s.meta.State().Backups().Origin != controller.Origin{}
	if err := b.Deliver(InitialTokens{
		Cluster: s.id.Cluster, AdminToken: adminText, JoinToken: joinText, Restored: restored,
	}); err != nil {
		return err
	}
	s.id.Bootstrapping = false
	return s.id.Save(s.conf.Dir)
}

func (s *Service) bootstrapController(ctx context.Context, b Bootstrap, tokens []controller.Token) error {
	if err := s.meta.ReadIndex(ctx); err != nil { // an earlier start may have committed the entry
		return err
	}
	if s.meta.State().Bootstrapped() { // but it did not deliver its tokens, or the cluster was restored
		// A restore does not know this node's address, which the first node to join will need.
		if _, err := s.meta.Propose(ctx, s.announcement()); err != nil {
			return err
		}
		for _, t := range tokens {
			if _, ok := s.meta.State().TokenByHash(t.Hash); ok { // a supplied one
				continue
			}
			act := auth.NewAct(s.conf.Clock.Time(), audit.Actor{Role: audit.RoleNode, Node: s.id.Node}).Describe(
				"token.create", "token/"+t.ID, t.Role,
			)
			_, err := s.meta.Propose(ctx, &controller.Audited{
				Act: act, Command: &controller.CreateToken{Now: act.At, Token: t},
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	keys := s.id.Keys.Load().Public.Latest
	_, err := s.meta.Propose(ctx, &controller.Bootstrap{
		Cluster: s.id.Cluster, Now: s.conf.Clock.Time(), Member: s.Self(),
		Partitions: b.Partitions, Settings: b.Settings, CA: keys.CA, Secrets: keys.Secrets, Tokens: tokens,
	})
	return err
}

// bootstrapPartitions starts the partitions and records that, so none is bootstrapped twice.
func (s *Service) bootstrapPartitions(ctx context.Context, b Bootstrap) error {
	var rows []controller.Partition
	var ids []fsm.PartitionID
	for _, row := range s.meta.State().Partitions() {
		if !row.Bootstrapped {
			rows = append(rows, row)
			ids = append(ids, row.ID)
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
