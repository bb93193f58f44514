// Package upgrade finalizes an upgrade: it raises the cluster's feature level, after which no node can
// be rolled back. An operator does that, or the controller's leader after table.FinalizeAfter, or a
// single node as soon as it has saved a backup.
//
// Invariants:
//
//  1. Before the level rises, the running process of every member has stamped its data directory with
//     it. The level that a member announced is not enough: it may have been stopped and rolled back
//     since. An older build rejects a stamped directory, so it never starts below the cluster's level.
//  2. No directory is stamped until every member has responded that it supports the level.
//  3. A leader whose stamp is above the cluster's level finalizes without delay. An earlier attempt was
//     interrupted, or an unsafe recovery has lost its entry.
//  4. The wait is a replicated sum of monotonic durations, so no wall clock can shorten it.
package upgrade

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/auth"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/feature"
	"cairn/store"
)

const (
	checkInterval = time.Second
	// recordInterval is how often the leader records the time waited and retries. A leader change
	// delays finalizing by at most this much.
	recordInterval = time.Minute
	attemptTimeout = 15 * time.Second
)

// Controller is this node's replica of the controller; see meta.Group.
type Controller interface {
	State() *controller.State
	ReadIndex(context.Context) error
	Propose(context.Context, controller.Command) (controller.Result, error)
}

// Config configures a Service. All fields are required.
type Config struct {
	Controller Controller
	// Leads reports whether this node leads the controller and has announced its own level.
	Leads func() bool
	// Backup saves a backup and returns its location.
	Backup  func(context.Context) (string, error)
	Dir     *store.Dir
	Clock   *clock.Clock
	Version string // of this build
	Log     *slog.Logger
}

// Service is one node's part in finalizing. It is safe for concurrent use.
type Service struct {
	conf Config
	self fsm.NodeID
	call func(context.Context, fsm.NodeID, levelRequest) error
}

// levelRequest fails unless the member's build supports Level.
type levelRequest struct {
	Level feature.Level `cbor:"1,keyasint,omitempty"`
	Stamp bool          `cbor:"2,keyasint,omitempty"` // also record it in the data directory
}

var levelMethod = rpc.Method[levelRequest, struct{}]{ID: rpc.IDLevel}

// New returns a Service and registers its RPC handler.
func New(router *rpc.Router, conf Config) *Service {
	s := &Service{conf: conf, self: router.Self()}
	s.call = func(ctx context.Context, to fsm.NodeID, req levelRequest) error {
		_, err := levelMethod.CallNode(ctx, router, to, rpc.ControllerGroup, req)
		return err
	}
	levelMethod.Handle(router, s.serveLevel)
	return s
}

func (s *Service) serveLevel(_ context.Context, _ fsm.NodeID, _ uint32, req levelRequest) (none struct{}, _ error) {
	if req.Level > feature.Latest {
		return none, fsm.Errorf(fsm.Conflict, "it has been rolled back to version %s", s.conf.Version)
	}
	if !req.Stamp {
		return none, nil
	}
	return none, s.conf.Dir.RaiseStamp(uint32(req.Level), s.conf.Version)
}

// CheckPeers returns feature.PeerTooOld if a member is running a build that is too old for this build. This node must
// then stop. The controller's state must be current.
//
// A member's recorded level is not enough: after all nodes were stopped for an upgrade, the members that have not
// started yet still have their old records. If such a member starts with its old build, the leader rejects it.
func (s *Service) CheckPeers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()

	var probes errgroup.Group
	for _, m := range currentMembers(s.conf.Controller.State()) {
		if m.Level >= feature.OldestPeer {
			continue
		}
		probes.Go(func() error {
			if err := s.call(ctx, m.ID, levelRequest{Level: feature.OldestPeer}); fsm.KindOf(err) == fsm.Conflict {
				return feature.PeerTooOld(m.Name, m.Version)
			}
			return nil
		})
	}
	return probes.Wait()
}

// Finalize raises the cluster's level to the highest that all members support, and returns the
// cluster's level. It is idempotent. It returns Conflict if only some members have been upgraded, or if
// one does not respond.
func (s *Service) Finalize(ctx context.Context, act audit.Act) (feature.Level, error) {
	if err := s.conf.Controller.ReadIndex(ctx); err != nil {
		return 0, err
	}
	st := s.conf.Controller.State()
	u := st.Upgrade()
	if len(u.Behind) > 0 {
		return 0, fsm.Errorf(fsm.Conflict, "node %s supports only feature level %d: upgrade or remove it first",
			u.Behind[0], st.Level())
	}
	if !u.Ready() {
		return st.Level(), nil
	}
	return u.Level, s.finalize(ctx, st, act, "by an operator")
}

// finalize finalizes the upgrade that is ready in st.
func (s *Service) finalize(ctx context.Context, st *controller.State, act audit.Act, reason string) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	// A stamp prevents a node's rollback, so the first round only checks that every member supports the level
	// (invariant 2). The second round stamps their directories, and only then may the level rise (invariant 1).
	level := st.Upgrade().Level
	if err := s.callMembers(ctx, st, levelRequest{Level: level}); err != nil {
		return fsm.Errorf(fsm.Conflict, "every member must run the new version, or be removed: %v", err)
	}
	if err := s.callMembers(ctx, st, levelRequest{Level: level, Stamp: true}); err != nil {
		return fsm.Errorf(fsm.Conflict, "finalizing was interrupted; roll no node back, and repeat it: %v", err)
	}

	_, err := s.conf.Controller.Propose(ctx, &controller.Audited{
		Act:     act.Describe("upgrade.finalize", "cluster", fmt.Sprintf("feature level %d, %s", level, reason)),
		Command: &table.SetFeatureLevel{Level: level},
	})
	if err != nil {
		return err
	}
	s.conf.Log.Info("finalized the upgrade", "feature_level", level, "reason", reason)
	return nil
}

func (s *Service) callMembers(ctx context.Context, st *controller.State, req levelRequest) error {
	members := currentMembers(st)
	errs := make([]error, len(members))
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() {
			if err := s.call(ctx, m.ID, req); err != nil {
				errs[i] = fmt.Errorf("node %s: %w", m.Name, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func currentMembers(st *controller.State) (members []table.Member) {
	for _, m := range st.Members() {
		if m.State != table.Left {
			members = append(members, m)
		}
	}
	return members
}

// Run finalizes upgrades that are due while this node leads the controller, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var since time.Time // the start of the time that is not recorded yet; zero unless an upgrade is ready
	for s.conf.Clock.AwaitTick(ctx, checkInterval) {
		var err error
		switch st := s.conf.Controller.State(); {
		case !s.conf.Leads() || !st.Upgrade().Ready():
			since = time.Time{}
		case since.IsZero(): // the upgrade has just become ready, or this node has just become the leader
			err = s.finalizeAlone(ctx, st)
			since = time.Now()
		case time.Since(since) >= recordInterval:
			err = s.advance(ctx, st)
			since = time.Now()
		}
		if err != nil && ctx.Err() == nil {
			s.conf.Log.Warn("the upgrade is not finalized yet", "err", err)
		}
	}
}

// finalizeAlone finalizes after a backup if this node is the only member. A failed backup is not
// repeated; the node then waits like any cluster.
func (s *Service) finalizeAlone(ctx context.Context, st *controller.State) error {
	if len(currentMembers(st)) > 1 {
		return nil
	}
	location, err := s.conf.Backup(ctx)
	if err != nil {
		return fmt.Errorf("save a backup for the previous version: %w", err)
	}
	s.conf.Log.Info("saved a backup that the previous version can restore", "location", location)

	st = s.conf.Controller.State()
	if len(currentMembers(st)) > 1 || !st.Upgrade().Ready() {
		return nil // a node has joined, or an operator has finalized
	}
	return s.finalize(ctx, st, s.ownAct(), "after the backup "+location)
}

// advance finalizes if that is due, and otherwise records that recordInterval has passed.
func (s *Service) advance(ctx context.Context, st *controller.State) error {
	u := st.Upgrade()
	switch {
	case s.conf.Dir.Stamp().Level >= uint32(u.Level):
		return s.finalize(ctx, st, s.ownAct(), "completing an earlier attempt")
	case u.Waited >= table.FinalizeAfter:
		return s.finalize(ctx, st, s.ownAct(), "a day after the upgrade")
	}

	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	_, err := s.conf.Controller.Propose(ctx, &table.RecordUpgradeWait{
		From: u.Waited, To: u.Waited + recordInterval,
	})
	return err
}

func (s *Service) ownAct() audit.Act {
	return auth.NewAct(s.conf.Clock.Time(), audit.Actor{Role: audit.RoleNode, Node: s.self})
}
