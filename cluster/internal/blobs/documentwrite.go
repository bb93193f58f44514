package blobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/admission"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
)

// A command that creates or edits a hunt names the hunt's document only by its hash, so the document must be durable
// before the command is proposed. The node that has the request stores it first (Stage). The controller's leader then
// has a majority of the voters copy it (Replicate), and keeps a change of voters from losing it (Guard).
//
// A document's payer is the hunt's tenant, such as its owner. A restore has no payer, and no limit.

const (
	// MaxRecentDocuments limits the bytes of the documents that one organizer stores within chargePeriod. An edit
	// beyond the limit is RateLimited. The limit is needed because a replaced version of a document counts toward no
	// quota, and stays on the disks for that long.
	MaxRecentDocuments = 128 << 20

	// replicateTimeout bounds one attempt of Replicate. It is shorter than rpc.AttemptTimeout, so the proposer learns
	// that its command was not applied, and can repeat it. The transfers continue meanwhile.
	replicateTimeout = 2 * time.Second
)

var (
	errManyEdits = &fsm.Error{
		Kind:  fsm.RateLimited,
		After: time.Minute,
		Msg:   "this organizer has saved large hunts too often; wait a few minutes, and save again",
	}
	errNotStored = fsm.Errorf(fsm.Unavailable,
		"the hunt file could not be stored on enough nodes in time; the request was not applied")
)

// Stage implements engine.Documents. It is the first step of an edit: it makes content, the document that cmd names,
// durable on this node, from which the controller's voters will fetch it. It returns RateLimited beyond
// MaxRecentDocuments, and Unavailable if the file cannot be stored.
func (d *Documents) Stage(ctx context.Context, cmd controller.Command, content []byte) error {
	defer admission.Pause(ctx).Resume()

	file, payer := d.conf.Meta.State().NewFile(cmd)
	if err := d.charge(payer, file); err != nil {
		return err
	}

	if d.store.Verify(file.Hash, file.Size) == nil {
		return nil
	}
	err := d.fetcher.fetch(ctx, admission.Holder{Tenant: payer}, d.store, blobOf(file), []source{fromMemory(content)})
	if err != nil {
		d.conf.Log.Warn("cannot store a document", "err", err)
		return errNotStored
	}
	return nil
}

// charge counts a document toward its payer's MaxRecentDocuments, and returns RateLimited if it would exceed that. Both
// the proposing node and the leader call it, because each writes the file.
func (d *Documents) charge(payer string, file catalog.File) error {
	if payer != "" && !d.accounts.charge(payer, blobOf(file), MaxRecentDocuments) {
		return errManyEdits
	}
	return nil
}

// Replicate implements meta.Hooks.Replicate, and runs on the controller's leader. If cmd names a new document, which
// the node from has staged, Replicate makes the document durable on a majority of the voters before it calls propose.
// For any other command it calls propose at once.
//
// If the document is not stored within replicateTimeout, or the voters or the term change meanwhile, it returns
// Unavailable without proposing.
func (d *Documents) Replicate(
	ctx context.Context, from fsm.NodeID, cmd controller.Command, propose func() error,
) error {
	file, payer := d.conf.Meta.State().NewFile(cmd)
	if file.Size == 0 {
		return propose()
	}

	group := d.conf.Meta.Raft()
	term := group.Term()
	voters, err := votersOf(group)
	if err != nil || !group.LeadsIn(term) {
		return group.NotLeader()
	}
	if err := d.charge(payer, file); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	req := storeDocumentRequest{File: file, Sources: []fsm.NodeID{from, d.conf.Router.Self()}, Payer: payer}
	if err := d.storeOnMajority(ctx, voters, req); err != nil {
		d.conf.Log.Warn("a document is not yet stored on a majority of the controller's voters", "err", err)
		return errNotStored
	}

	// This process may be paused for longer than the grace period before it proposes. An open file is not collected.
	r, err := d.store.Open(file.Hash, file.Size)
	if err != nil {
		return errNotStored
	}
	defer r.Close()

	// Guard takes the same lock. So either a new voter is seen here, or Guard's check includes this command.
	if d.voters.Acquire(ctx, 1) != nil {
		return errNotStored
	}
	defer d.voters.Release(1)
	if now, _ := votersOf(group); !slices.Equal(now, voters) || !group.LeadsIn(term) {
		return errNotStored
	}
	return propose()
}

// storeOnMajority asks all voters to store the file, and returns once a majority has it, including this node.
func (d *Documents) storeOnMajority(ctx context.Context, voters []fsm.NodeID, req storeDocumentRequest) error {
	self := d.conf.Router.Self()
	others := slices.DeleteFunc(slices.Clone(voters), func(id fsm.NodeID) bool { return id == self })
	results := make(chan error, len(others))
	for _, node := range others {
		go func() {
			ctx, cancel := context.WithTimeout(d.ctx, replicateTimeout) // the slower voters continue
			defer cancel()
			_, err := storeDocumentMethod.Send(ctx, d.conf.Router, node, rpc.ControllerGroup, req)
			results <- err
		}()
	}
	if _, err := d.serveStore(ctx, self, rpc.ControllerGroup, req); err != nil {
		return err
	}

	var failures []error
	for stored := len(voters) - len(others); stored <= len(voters)/2; {
		if stored+len(failures) == len(voters) {
			return errors.Join(failures...)
		}
		if err := <-results; err != nil {
			failures = append(failures, err)
		} else {
			stored++
		}
	}
	return nil
}

// storeDocumentRequest asks a node to make a file durable.
type storeDocumentRequest struct {
	File    catalog.File `cbor:"1,keyasint,omitzero"`
	Sources []fsm.NodeID `cbor:"2,keyasint,omitempty"`
	Payer   string       `cbor:"3,keyasint,omitempty"` // whose share of the node's transfers it uses
}

var storeDocumentMethod = rpc.Method[storeDocumentRequest, struct{}]{ID: rpc.IDStoreDocument}

func (d *Documents) serveStore(
	ctx context.Context, _ fsm.NodeID, _ uint32, req storeDocumentRequest,
) (none struct{}, _ error) {
	// An edit that undoes an earlier edit names a file that may be about to be collected. Verifying the file restarts
	// its grace period.
	if d.store.Verify(req.File.Hash, req.File.Size) == nil {
		return none, nil
	}
	if err := d.fetch(ctx, admission.Holder{Tenant: req.Payer}, req.File, req.Sources); err != nil {
		return none, fsm.Errorf(fsm.Unavailable, "cannot store the file: %v", err)
	}
	return none, nil
}

// Guard is the replica.ControllerGuard. The controller's leader calls it to change the controller's voters. Guard has
// each of the holders, which are the new voter or the remaining voters, fetch all documents, and then calls change. If
// a holder is still fetching, it returns replica.ErrNotCaughtUp, and the caller tries again later.
func (d *Documents) Guard(ctx context.Context, holders []fsm.NodeID, change func() error) error {
	// Edits wait for the lock, so do most of the catching up without it.
	if err := d.awaitHolders(ctx, holders); err != nil {
		return err
	}

	if err := d.voters.Acquire(ctx, exclusive); err != nil {
		return err
	}
	defer d.voters.Release(exclusive)

	// A new leader may not yet have applied the entry with the cluster's first file.
	term := d.conf.Meta.Raft().Term()
	if err := d.conf.Meta.ReadIndex(ctx); err != nil {
		return err
	}
	if err := d.awaitHolders(ctx, holders); err != nil {
		return err
	}

	// The lock is local, so another leader may have acknowledged edits since the check.
	if !d.conf.Meta.Raft().LeadsIn(term) {
		return errors.New("the leader changed")
	}
	return change()
}

// awaitHolders asks each of the nodes to fetch all documents. It returns nil if every node has the documents of all
// entries that were committed before the call, and replica.ErrNotCaughtUp otherwise.
func (d *Documents) awaitHolders(ctx context.Context, nodes []fsm.NodeID) error {
	if d.conf.Meta.State().HuntCount() == 0 {
		return nil
	}

	var calls errgroup.Group
	for _, node := range nodes {
		calls.Go(func() error {
			_, err := holdDocumentsMethod.CallNode(ctx, d.conf.Router, node, rpc.ControllerGroup, struct{}{})
			if err != nil {
				return fmt.Errorf("%w: node %s is fetching documents: %v", replica.ErrNotCaughtUp, node, err)
			}
			return nil
		})
	}
	return calls.Wait()
}

// holdDocumentsMethod asks a node to fetch all documents, and succeeds if it has them.
var holdDocumentsMethod = rpc.Method[struct{}, struct{}]{ID: rpc.IDHoldDocuments}

// serveHold makes this node hold all documents for the next nominationPeriod, as a voter must. It fetches a few missing
// documents at once, and returns Unavailable while any are still missing. A lost document is ignored, because it would
// otherwise keep the controller from ever being repaired.
func (d *Documents) serveHold(ctx context.Context, _ fsm.NodeID, _ uint32, _ struct{}) (none struct{}, _ error) {
	d.inventory.nominated.Store(new(time.Now()))
	if err := d.conf.Meta.ReadIndex(ctx); err != nil {
		return none, err
	}

	// Fetching the documents of years takes minutes. That is left to the repair loop, because the caller has other
	// groups to look after.
	missing := d.missing(repairBatch)
	if len(missing) == repairBatch {
		return none, fsm.Errorf(fsm.Unavailable, "many documents are still missing")
	}
	if err := d.fetchAll(ctx, missing); err != nil {
		return none, fsm.Errorf(fsm.Unavailable, "%v", err)
	}
	return none, nil
}
