// Package blobs keeps files outside the Raft log, on the replicas of the partition that refers to them or in an object
// store. It implements [engine.Blobs]. DESIGN.md describes the protocol. The files that the controller refers to have
// their own protocol; see [Documents].
//
// A file has two parts. Its reference, a partition.Blob, is replicated state that names the file by its hash. Its
// content is the bytes. The referrer is the hunt or team that has the reference.
//
// Invariants:
//  1. An upload is acknowledged only when its reference is committed, and its content is durable in
//     the object store or on a majority of the partition's voters.
//  2. A replica becomes a voter, and a live voter is removed, only when the new voter or the
//     remaining voters have every file that any live voter has.
//  3. Content is deleted only if it has no reference, according to state that is known to be recent.
//     It must also have been without a reference for gracePeriod, or be purged while no other
//     referrer is uploading it.
//  4. Content that comes from another machine is stored only if it has the expected hash.
package blobs

import (
	"context"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/internal/clock"
	"cairn/cluster/internal/meta"
	"cairn/cluster/internal/replica"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store"
	"cairn/store/blob"
)

// CacheSize bounds the files that a node keeps without being their replica, in bytes.
const CacheSize = 2 << 30

// Config configures a Service. All fields but Objects are required.
type Config struct {
	Dir      *store.Dir
	Cluster  string // the cluster's ID
	Router   *rpc.Router
	Meta     *meta.Group
	Replicas *replica.Set
	Clock    *clock.Clock
	Log      *slog.Logger
	// Objects, if set, holds new files in place of the replicas.
	Objects ObjectStore
}

// Service stores and serves the files of one node. It is safe for concurrent use.
type Service struct {
	// Documents has a store of its own, which the service's methods Run and serveRead cover too.
	Documents *Documents

	conf    Config
	ctx     context.Context
	durable *blob.Store // the files of this node's replicas
	cache   *blob.Store // uploads in progress, and copies for downloads
	fetcher *fetcher
	uploads recentUploads
	purged  sync.Map // blob.Hash to the time.Time of its purge; see purgeAgain

	accounts diskAccounts
	// receiving is held for reading while an upload is in the cache but not yet open, so that dropReceived does not
	// delete it for another upload with the same content.
	receiving sync.RWMutex

	// These are used only with an object store.
	smallPuts, largePuts *putQueue
	uploadLocks          sync.Map // uploadID to a channel that is closed when the upload ends; see lockUpload
	collector            *objectCollector
	health               storeHealth

	configLocks      sync.Map // fsm.PartitionID to a semaphore (chan struct{}) of capacity 1; see Guard
	missing, corrupt atomic.Int64

	// losses increases whenever a referenced file is found to be corrupt or absent; see repairUnloaded.
	losses atomic.Int64
	lost   lostStates

	passes        map[*replica.Replica]repairPass // only repair uses it
	collected     []*replica.Replica              // by the previous round; only collect uses it
	collectedOnce bool                            // a round of collect has known all references
}

// New opens the node's blob stores and registers its methods. Background work ends with ctx.
func New(ctx context.Context, conf Config) (s *Service, err error) {
	s = &Service{conf: conf, ctx: ctx, fetcher: newFetcher(ctx, conf.Router)}
	s.uploads.stored = map[blob.Hash]map[partition.BlobReferrer]time.Time{}
	s.smallPuts = newPutQueue(maxSmallPuts, maxTenantSmallPuts)
	s.largePuts = newPutQueue(maxLargePuts, maxTenantLargePuts)
	s.collector = &objectCollector{service: s, terms: map[*replica.Replica]*leaderTerm{}}
	s.durable, s.cache, err = conf.Dir.OpenBlobs(CacheSize, func(hash blob.Hash, cause error) {
		s.corrupt.Add(1)
		s.losses.Add(1)
		conf.Log.Error("a stored file is corrupt; it will be fetched again",
			"hash", hex.EncodeToString(hash[:]), "err", cause)
	})
	if err != nil {
		return nil, err
	}
	if s.Documents, err = openDocuments(ctx, conf); err != nil {
		return nil, err
	}

	readMethod.Handle(conf.Router, s.serveRead)
	storeMethod.Handle(conf.Router, s.serveStore)
	commitMethod.Handle(conf.Router, s.serveCommit)
	catchUpMethod.Handle(conf.Router, s.serveCatchUp)
	purgeMethod.Handle(conf.Router, s.servePurge)
	lostMethod.Handle(conf.Router, s.serveLost)
	putBackMethod.Handle(conf.Router, s.servePutBack)
	return s, nil
}

// Wait blocks until the context of New has ended and all transfers have returned.
func (s *Service) Wait() {
	s.fetcher.wait()
	s.Documents.fetcher.wait()
}

// Stats describes the files of a node.
type Stats struct {
	Bytes      int64 // held for its replicas
	CacheBytes int64
	Missing    int64 // files that its replicas refer to, and that it failed to fetch, except for LostStates
	Corrupt    int64 // corrupt copies found since the start
	Fetched    int64 // bytes received from peers and the object store since the start

	LostStates, LostDocuments int64 // files that it should hold, and of which no live member has an intact copy
}

// Stats returns the current values.
func (s *Service) Stats() Stats {
	st := Stats{
		Corrupt:       s.corrupt.Load(),
		Fetched:       s.fetcher.fetched.Load(),
		LostStates:    s.lost.count(),
		LostDocuments: s.Documents.inventory.lostCount(),
	}
	st.Missing = max(0, s.missing.Load()-st.LostStates) // a request can find a loss before repair counts it
	_, st.Bytes = s.durable.Usage()
	_, st.CacheBytes = s.cache.Usage()
	return st
}

// Open implements engine.Blobs: it opens the content of the reference b for reading. If this node has no copy, it first
// fetches the whole file into its cache, once for all concurrent readers. The error is Unavailable if that fails, or is
// not finished when ctx ends.
//
// If no source has an intact copy, the error also matches fs.ErrNotExist, and nothing is logged. That is normal after a
// purge, so only a caller that reads the reference again can tell whether the file is lost.
func (s *Service) Open(ctx context.Context, hunt fsm.HuntRef, b partition.Blob) (io.ReadSeekCloser, error) {
	defer admission.Pause(ctx).Resume()

	f := &file{reopen: func(ctx context.Context) (*blob.Reader, error) { return s.open(ctx, hunt, b) }, ctx: s.ctx}
	var err error
	if f.reader, err = f.reopen(ctx); err != nil {
		return nil, err
	}
	return struct {
		io.ReadSeeker
		io.Closer
	}{io.NewSectionReader(f, 0, b.Size), f}, nil
}

func (s *Service) open(ctx context.Context, hunt fsm.HuntRef, b partition.Blob) (*blob.Reader, error) {
	if r, err := s.openLocal(b.Hash, b.Size); err == nil {
		return r, nil
	}

	sources, err := s.sources(b, s.likelyHolders(s.partitionOf(hunt, b)))
	if err != nil {
		return nil, err
	}
	if err = s.fetcher.fetch(ctx, s.transferHolder(hunt.ID, b), s.cache, b, sources); err == nil {
		return s.cache.Open(b.Hash, b.Size)
	}

	if ctx.Err() != nil { // the transfer continues
		return nil, fsm.Errorf(fsm.Unavailable, "this node is still fetching the file; try again")
	}

	failure := fsm.Errorf(fsm.Unavailable, "this node could not get a copy of the file; try again")
	if b.Location != "" {
		failure = fsm.Errorf(fsm.Unavailable, "this node could not get the file from the object store; try again")
	}
	if errors.Is(err, errLost) {
		return nil, noCopyError{failure}
	}
	s.conf.Log.Warn("cannot fetch a file for a download", "hunt", hunt.ID,
		"hash", hex.EncodeToString(b.Hash[:]), "err", err)
	return nil, failure
}

// noCopyError makes an error match fs.ErrNotExist, and keeps its message.
type noCopyError struct{ error }

func (e noCopyError) Unwrap() []error { return []error{e.error, fs.ErrNotExist} }

// sources returns the places from which a file can be fetched: the object store if the reference has a Location, and
// otherwise the given nodes. It fails if the Location is in a store that this node is not configured with.
func (s *Service) sources(b partition.Blob, nodes []fsm.NodeID) ([]source, error) {
	if b.Location == "" {
		return s.fetcher.peers(b, nodes), nil
	}
	key, err := s.objectKey(b.Location)
	if err != nil {
		return nil, err
	}

	return []source{func(ctx context.Context, w io.Writer) error {
		slow := time.AfterFunc(commitTimeout(b.Size), s.health.observeSlow)
		defer slow.Stop()
		return s.health.observe(ctx, opDownload, s.conf.Objects.Get(ctx, key, w))
	}}, nil
}

func (s *Service) openLocal(hash blob.Hash, size int64) (*blob.Reader, error) {
	if r, err := s.durable.Open(hash, size); err == nil {
		return r, nil
	}
	return s.cache.Open(hash, size)
}

// partitionOf returns the partition that has the reference b, which is the partition of its hunt and team, according to
// this node's table and catalog.
func (s *Service) partitionOf(hunt fsm.HuntRef, b partition.Blob) fsm.PartitionID {
	st := s.conf.Meta.State()
	return st.PartitionOf(st.SlotOf(hunt, b.Team))
}

// likelyHolders returns the nodes to ask for a file of partition p, in order: this node, the partition's target
// replicas, and then all other members. Those members may be former replicas, or have the file in their cache.
func (s *Service) likelyHolders(p fsm.PartitionID) []fsm.NodeID {
	st := s.conf.Meta.State()
	nodes := []fsm.NodeID{s.conf.Router.Self()}
	add := func(id fsm.NodeID) {
		if !slices.Contains(nodes, id) {
			nodes = append(nodes, id)
		}
	}

	row, _ := st.Partition(p)
	for _, t := range row.Target {
		add(t.Replica.Node)
	}
	for _, m := range st.Members() {
		if m.State != table.Left {
			add(m.ID)
		}
	}
	return nodes
}

// liveHolders is likelyHolders without the members that are down.
func (s *Service) liveHolders(p fsm.PartitionID) []fsm.NodeID {
	live := s.liveMembers()
	return slices.DeleteFunc(s.likelyHolders(p), func(id fsm.NodeID) bool { return !slices.Contains(live, id) })
}

// liveMembers returns this node, and the other members that are not down.
func (s *Service) liveMembers() []fsm.NodeID {
	self := s.conf.Router.Self()
	nodes := []fsm.NodeID{self}
	for _, m := range s.conf.Meta.State().Members() {
		if m.State == table.Alive && m.ID != self {
			nodes = append(nodes, m.ID)
		}
	}
	return nodes
}

// reopenTimeout bounds how long a download waits for another copy after it has met corruption.
const reopenTimeout = 30 * time.Second

// file is an open blob. If the copy that it reads turns out to be corrupt, it continues with another copy.
type file struct {
	ctx    context.Context
	reopen func(context.Context) (*blob.Reader, error)
	reader *blob.Reader
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	n, err := f.reader.ReadAt(p, off)
	for copies := 0; errors.Is(err, blob.ErrCorrupt) && copies < 2; copies++ { // the durable and the cached copy
		ctx, cancel := context.WithTimeout(f.ctx, reopenTimeout)
		other, openErr := f.reopen(ctx)
		cancel()
		if openErr != nil {
			return n, openErr
		}
		f.reader.Close()
		f.reader = other
		n, err = other.ReadAt(p, off)
	}
	return n, err
}

func (f *file) Close() error { return f.reader.Close() }
