package clustertest

import "slices"

// Mutant is a build with one deliberate bug that a test must detect.
//
// All mutants are compiled into one binary through a build overlay, so product code does not
// refer to them. MutantVariable selects the active one at run time.
type Mutant struct {
	Name        string
	Description string
	Changes     []Change
}

// MutantChanges returns the changes of all mutants. Each is guarded by mutant.On(name), and
// Overlay adds the import of MutantPackage where it is needed.
func MutantChanges() []Change {
	changes := []Change{{MutantFile, "", MutantSource}}
	for _, m := range Mutants {
		changes = append(changes, m.Changes...)
	}
	return changes
}

const (
	// MutantVariable is the environment variable that names the active mutant.
	MutantVariable = "CAIRN_MUTANT"
	// MutantPackage exists only in the overlay, as MutantFile.
	MutantPackage = "cairn/fsm/mutant"
	MutantFile    = "fsm/mutant/mutant.go"
	// MutantSource is the source of that package.
	MutantSource = `// Package mutant selects the active mutant.
package mutant

import "os"

var name = os.Getenv("` + MutantVariable + `")

// On reports whether the named mutant is active.
func On(mutant string) bool { return mutant == name }
`
)

// Mutants lists all mutants.
var Mutants = slices.Concat(splitMutants, loadMutants, layoutMutants, stateMutants, teamMutants, prizeMutants, []Mutant{
	{
		"one-copy", "an upload is acknowledged when one replica has stored it",
		[]Change{
			{
				"cluster/internal/blobs/upload.go", "	return holders > voters/2\n",
				"	return holders > voters/2 || holders > 0 && mutant.On(\"one-copy\")\n",
			},
		},
	},
	{
		"slow-clock-no-restart", "periods that began under a slow clock keep their dates when it is corrected",
		[]Change{{
			"fsm/controller/catalog/slowclock.go", "		h.PeriodsRestarted = c.Now\n",
			"		if !mutant.On(\"slow-clock-no-restart\") {\n			h.PeriodsRestarted = c.Now\n		}\n",
		}},
	},
	{
		"no-file-catch-up", "voters change before the replicas have fetched their files",
		[]Change{
			{
				"cluster/internal/blobs/catchup.go", "	if !needed {\n",
				"	if !needed || mutant.On(\"no-file-catch-up\") {\n",
			},
		},
	},
	{
		"unsynced-file", "an uploaded file is stored without fsync",
		[]Change{
			{
				"store/blob/file.go", "	if w.store.isCache() {\n",
				"	if w.store.isCache() || mutant.On(\"unsynced-file\") {\n",
			},
		},
	},
	{
		"no-fsync", "the partitions' log is written without fsync",
		[]Change{
			{
				"store/internal/wal/files.go", "	if !l.o.NoSync {\n		flags |= writeThrough",
				"	if !l.o.NoSync && !mutant.On(\"no-fsync\") {\n		flags |= writeThrough",
			},
		},
	},
	{
		"fast-heartbeats", "heartbeats are handled outside Raft's main loop (hashicorp/raft issue 695)",
		[]Change{
			{
				"cluster/internal/raftgroup/transport.go", "func (t *Transport) SetHeartbeatHandler(func(raft.RPC)) {}",
				`func (t *Transport) SetHeartbeatHandler(f func(raft.RPC)) { setFastPath(t, f) }`,
			},
			{
				"cluster/internal/raftgroup/transport.go", "	resp, err := t.consume(ctx, raft.RPC{Command: q})\n",
				`	resp, err := any(nil), error(nil)
	if f := fastPath(t, q); f != nil {
		resp, err = serveFastPath(ctx, f, q)
	} else {
		resp, err = t.consume(ctx, raft.RPC{Command: q})
	}
`,
			},
			{"cluster/internal/raftgroup/mutantfast.go", "", mutantFast},
		},
	},
	{
		"disk-later", "a leader counts an entry toward the quorum before it is durable locally",
		[]Change{{
			"cluster/internal/raftgroup/transport.go", "	if p.Success && len(q.Entries) > 0 {\n",
			"	if p.Success && len(q.Entries) > 0 && !mutant.On(\"disk-later\") {\n",
		}},
	},
	{
		"rash-removal", "an uncommitted configuration is reported as committed",
		[]Change{
			{
				"cluster/internal/raftgroup/members.go", "	c.Committed = committed\n",
				"	c.Committed = committed || mutant.On(\"rash-removal\")\n",
			},
		},
	},
	{
		"dedup-off", "a duplicate key is recorded again",
		[]Change{{"fsm/partition/machine.go", "c.Key); known {", `c.Key); known && !(j.Len() > 1 && mutant.On("dedup-off")) {`}},
	},
	{
		"stale-as-strong", "a default read is served from any replica's local state",
		[]Change{
			{
				"cluster/internal/replica/client.go", "	if req.Stale {\n",
				"	if req.Stale || mutant.On(\"stale-as-strong\") {\n",
			},
			{
				"cluster/internal/replica/serve.go", "	if req.Stale {\n",
				"	if req.Stale || mutant.On(\"stale-as-strong\") {\n",
			},
		},
	},
	{
		"no-catch-up", "replicas are promoted before they have caught up",
		[]Change{
			{
				"cluster/internal/placement/next.go", "		case w.Voter && m.mayVote():\n			ready",
				"		case w.Voter && (m.mayVote() || mutant.On(\"no-catch-up\")):\n			ready",
			},
		},
	},
	{
		"early-ack", "a command is acknowledged before it is committed",
		[]Change{
			{
				"cluster/internal/raftgroup/group.go",
				"	f := g.raft.ApplyLog(g.newEntry(entry), enqueueTimeout)\n	err = g.await(f)\n",
				`	guess := guessResult(g, entry, "early-ack", "answers-deposed")
	f := g.raft.ApplyLog(g.newEntry(entry), enqueueTimeout)
	if guess != nil && mutant.On("early-ack") {
		go f.Error()
		time.Sleep(time.Millisecond) // or a caller that retries until it sees the effect would stop virtual time
		return 0, guess, nil
	}
	err = g.await(f)
	if guess != nil && errors.Is(err, raft.ErrLeadershipLost) {
		return 0, guess, nil
	}
`,
			},
			{"cluster/internal/raftgroup/mutantguess.go", "", mutantGuess},
			{"cluster/internal/replica/mutantguess.go", "", mutantGuessMachine},
		},
	},
	// Implemented by the changes of early-ack.
	{"answers-deposed", "a deposed leader acknowledges its pending commands", nil},
	{
		"apply-order", "a follower sometimes applies two entries out of order",
		[]Change{
			{
				"cluster/internal/raftgroup/machine.go",
				"		if result, err = a.machine.Apply(l.Index, l.Data); err != nil {",
				"		if result, err = applyLate(a, l.Data, l.Index); err != nil {",
			},
			{"cluster/internal/raftgroup/mutantorder.go", "", mutantOrder},
			{
				"cluster/internal/raftgroup/group.go", "	g.raft = r\n",
				"	g.raft = r\n	leads.Store(g.fsm, g.Leads)\n",
			},
		},
	},
	{
		"snapshot-forgets", "restoring a snapshot loses its idempotency keys",
		[]Change{{
			"fsm/partition/restore.go", "	s.lastTeam = j.team\n",
			`	s.lastTeam = j.team
	for i := 1; i < j.Len() && mutant.On("snapshot-forgets"); i++ {
		j.index[i].record ^= 1
	}
`,
		}},
	},
	{
		"reset-forgets", "a retry is applied again after its team was reset or deleted",
		[]Change{{"fsm/game/core_retired.go", `len(retired) == 0 || e.Key == "" {`, `len(retired) == 0 || e.Key == "" || mutant.On("reset-forgets") {`}},
	},
	{
		"keeps-erased", "snapshots keep a journal that was replaced by a shorter one",
		[]Change{
			{"fsm/partition/journal.go", "	Derived any\n", "	Derived any\n	replaced []byte\n"},
			{"fsm/partition/tx.go", "	tx.hunt.teams[old.team] = tx.journal\n", `	tx.hunt.teams[old.team] = tx.journal
	if mutant.On("keeps-erased") {
		tx.journal.replaced = old.log
	}
`},
			{"fsm/partition/snapshot.go", "			fh.teams = append(fh.teams, frozenTeam{id, j.log, j.cells})\n", `			fh.teams = append(fh.teams, frozenTeam{id, j.log, j.cells})
				if len(j.replaced) >= len(j.log) && mutant.On("keeps-erased") {
					fh.teams[len(fh.teams)-1].log = j.replaced
				}
`},
		},
	},
	{
		"verify-leader", "a default read uses VerifyLeader instead of a read barrier",
		[]Change{{
			"cluster/internal/raftgroup/queue.go", "	f, err := q.Start(ctx, nil)\n",
			`	if mutant.On("verify-leader") {
		if !q.group.Leads() || q.group.await(q.group.raft.VerifyLeader()) != nil {
			return q.group.NotLeader()
		}
		return nil
	}
	f, err := q.Start(ctx, nil)
`,
		}},
	},
	{
		"read-under-way", "a default read uses an entry proposed before it arrived as its barrier",
		[]Change{{
			"cluster/internal/raftgroup/queue.go", "	index, out, err := q.group.Propose(entry)\n",
			`	index, out, err := q.group.Propose(entry)
	if err == nil && mutant.On("read-under-way") {
		q.mu.Lock()
		var rest []*Future
		for _, f := range q.items {
			if len(f.commands) == 0 {
				q.advance(f, 1)
				f.out.Index = index
				f.settle()
			} else {
				rest = append(rest, f)
			}
		}
		q.items = rest
		q.mu.Unlock()
	}
`,
		}},
	},
	{
		"old-image-votes", "a node votes although its disk is behind what a peer knows of it",
		[]Change{{
			"cluster/internal/oldimage/check.go", "	if i < 0 {\n",
			"	if i < 0 || mutant.On(\"old-image-votes\") {\n",
		}},
	},
	{
		"forgets-uptimes", "a node that restarts forgets for how long it has seen its peers run",
		[]Change{{
			"cluster/internal/oldimage/uptime.go", "	if c.record.Peers == nil {\n",
			"	if c.record.Peers == nil || mutant.On(\"forgets-uptimes\") {\n",
		}},
	},
	{
		"votes-unchecked", "a candidate asks for a vote without comparing uptimes first",
		[]Change{{
			"cluster/internal/oldimage/uptime.go", "	if isRecent && c.conf.Meta.Synced() {\n",
			"	if isRecent && c.conf.Meta.Synced() || mutant.On(\"votes-unchecked\") {\n",
		}},
	},
	{
		"follows-diverged", "a follower accepts a leader that lacks its committed entries",
		[]Change{{
			"cluster/internal/raftgroup/divergence.go", "	if !diverged {\n",
			"	if !diverged || mutant.On(\"follows-diverged\") {\n",
		}},
	},
	{
		"name-again", "an empty replica reuses an incarnation",
		[]Change{{
			"cluster/internal/replica/storage.go", "&& !s.conf.Identity.Bootstrapping {",
			`&& !s.conf.Identity.Bootstrapping && !mutant.On("name-again") {`,
		}},
	},
	{
		"nominate-anyone", "a non-voter campaigns (TimeoutNow to a non-voter)",
		[]Change{{"cluster/internal/raftgroup/leadership.go", "!in || !self.Voter || leader", `!in || !self.Voter && !mutant.On("nominate-anyone") || leader`}},
	},
	{
		"time-back", "log time follows the leader's clock and can move backward",
		[]Change{{
			"fsm/partition/time.go", "	h.now = max(h.now, stamp)\n",
			"	h.now = max(h.now, stamp)\n		if mutant.On(\"time-back\") {\n			h.now = stamp\n		}\n",
		}, {
			"fsm/game/internal/state/team.go", "return at < t.LastEvent }",
			`return at < t.LastEvent && !mutant.On("time-back") }`,
		}, {
			"fsm/game/core_fold.go", "case rec.at > now:", `case rec.at > now && !mutant.On("time-back"):`,
		}},
	},
	{
		"first-offset", "a starting node settles its clock on a single comparison",
		[]Change{
			{
				"cluster/internal/clock/clock.go", "c.repeated >= confirmations\n",
				"c.repeated >= confirmations || mutant.On(\"first-offset\")\n",
			},
		},
	},
	{
		"any-version", "a submission matched under one version of the hunt is applied under another",
		[]Change{{"fsm/partition/machine.go", "c.Version != h.version {", `c.Version != h.version && !mutant.On("any-version") {`}},
	},
	{
		"hasty-change", "a change of a hunt returns before the partitions have installed it",
		[]Change{{
			"cluster/hunt/editor/commit.go", "	err := e.engine.Broadcast(ctx, partition.InstallHunt(",
			"	if mutant.On(\"hasty-change\") {\n		return h, nil\n	}\n	err := e.engine.Broadcast(ctx, partition.InstallHunt(",
		}},
	},
	{
		"hasty-revocation", "a revocation returns before every node has applied it",
		[]Change{{
			"cluster/auth/stored.go", "	committed := time.Now()\n",
			"	committed := time.Now()\n	if mutant.On(\"hasty-revocation\") {\n		return nil\n	}\n",
		}},
	},
	{
		"new-key", "a forwarded submission is retried under a new key",
		[]Change{{
			"cluster/internal/replica/propose.go", "			c.forward(ctx, to, group, pending)\n",
			`			c.forward(ctx, to, group, pending)
			for _, p := range pending {
				if p.cmd.Kind == partition.FirstGameKind+3 /* Submit */ && mutant.On("new-key") {
					again := *p.cmd
					again.Key += "+"
					p.cmd = &again
				}
			}
`,
		}},
	},
	{
		"backup-no-barrier", "a backup copies a partition without a read barrier",
		[]Change{{
			"cluster/backup/partition.go", "	if err := r.Queue().Read(barrier); err != nil {\n",
			"	if mutant.On(\"backup-no-barrier\") {\n	} else if err := r.Queue().Read(barrier); err != nil {\n",
		}, {
			"cluster/backup/statefiles.go", "	if err := r.Queue().Read(ctx); ",
			"	if mutant.On(\"backup-no-barrier\") {\n	} else if err := r.Queue().Read(ctx); ",
		}},
	},
	{
		"backup-misses-guess", "a guess is no reason for a scheduled backup",
		[]Change{{
			"cluster/backup/changes.go", "LastCommand() > since.Index\n",
			"LastCommand() > since.Index && !mutant.On(\"backup-misses-guess\")\n",
		}},
	},
	{
		"backup-late-manifest", "a deposed leader's backup is listed after its objects were pruned",
		[]Change{{
			"store/backup/repository/manifest.go", "(m.Gaps, inGap)\n",
			"(m.Gaps, inGap) && !mutant.On(\"backup-late-manifest\")\n",
		}},
	},
	{
		"backup-trusts-ids", "every manifest with the cluster's id counts as the cluster's own",
		[]Change{{
			"cluster/backup/compare.go", "	return writerEvicted || ",
			"	return mutant.On(\"backup-trusts-ids\") || writerEvicted || ",
		}},
	},
	{
		"backup-expects-nothing", "a destination that has lost the last backup causes no warning",
		[]Change{{
			"cluster/backup/compare.go", "	if restorable < s.expected ",
			"	if restorable < s.expected && !mutant.On(\"backup-expects-nothing\") ",
		}},
	},
	{
		"backup-no-files", "a backup omits the uploaded files",
		[]Change{
			{
				"cluster/backup/files.go", "		if ctx.Err() != nil {\n			break\n",
				"		if ctx.Err() != nil || mutant.On(\"backup-no-files\") {\n			break\n",
			},
		},
	},
	{
		"restore-no-skip", "a restored cluster reuses the numbers that the old one issued after the backup",
		[]Change{{
			"fsm/controller/backup.go", "	resume := &table.Resume{",
			"	if mutant.On(\"restore-no-skip\") {\n		c.Skip = 1\n	}\n	resume := &table.Resume{",
		}},
	},
	{
		"no-key-exchange", "a member that missed a rotation does not obtain the new keys from its peers",
		[]Change{
			{
				"cluster/internal/rotation/certificates.go", "	if c.isMember(to) {\n",
				"	if c.isMember(to) && !mutant.On(\"no-key-exchange\") {\n",
			},
		},
	},
	{
		"no-replacement", "a node with an empty disk does not replace the member of its name",
		[]Change{
			{
				"cluster/internal/membership/replace.go", "	if i < 0 {\n",
				"	if i < 0 || mutant.On(\"no-replacement\") {\n",
			},
		},
	},
}, timelineMutants, documentMutants, unloadMutants)

const mutantFast = `package raftgroup

import (
	"context"
	"sync"

	"github.com/hashicorp/raft"

	"cairn/fsm/mutant"
)

var fast sync.Map // func(raft.RPC) by *Transport

func setFastPath(t *Transport, f func(raft.RPC)) {
	if mutant.On("fast-heartbeats") {
		fast.Store(t, f)
	}
}

// fastPath returns the fast-path handler for a command, or nil.
func fastPath(t *Transport, command any) func(raft.RPC) {
	q, ok := command.(*raft.AppendEntriesRequest)
	f, set := fast.Load(t)
	if !ok || !set || q.PrevLogEntry > 0 || len(q.Entries) > 0 {
		return nil
	}
	return f.(func(raft.RPC))
}

func serveFastPath(ctx context.Context, f func(raft.RPC), command any) (any, error) {
	answer := make(chan raft.RPCResponse, 1)
	f(raft.RPC{Command: command, RespChan: answer})
	select {
	case a := <-answer:
		return a.Response, a.Error
	case <-ctx.Done(): // Raft does not respond after shutdown
		return nil, ctx.Err()
	}
}
`

// mutantGuess predicts an entry's result from the current state.
const mutantGuess = `package raftgroup

import (
	"slices"

	"cairn/fsm/mutant"
)

func guessResult(g *Group, entry []byte, on ...string) any {
	m, ok := g.conf.Machine.(interface{ Guess([]byte) any })
	if !ok || len(entry) == 0 || !g.Leads() || !slices.ContainsFunc(on, mutant.On) {
		return nil
	}
	return m.Guess(entry)
}
`

const mutantGuessMachine = `package replica

import (
	"bytes"

	"cairn/fsm/partition"
)

// Guess returns the result that an entry would have now.
func (p *Machine) Guess(entry []byte) any {
	p.mu.Lock()
	frozen := p.m.Freeze()
	p.mu.Unlock()
	var b bytes.Buffer
	if _, err := frozen.WriteTo(&b); err != nil {
		return nil
	}
	m, err := partition.Restore(p.m.Game(), &b)
	if err != nil {
		return nil
	}
	results, err := m.Apply(entry)
	if err != nil {
		return nil
	}
	return results
}
`

const mutantOrder = `package raftgroup

import (
	"sync"

	"cairn/fsm/mutant"
)

var (
	leads sync.Map // func() bool by *applier
	late  sync.Map // []byte, the deferred entry, by *applier
)

func applyLate(a *applier, entry []byte, index uint64) (any, error) {
	lead, ok := leads.Load(a)
	if !ok || !mutant.On("apply-order") {
		return a.machine.Apply(index, entry)
	}
	if index%2 == 0 && !lead.(func() bool)() {
		if _, waits := late.Load(a); !waits {
			late.Store(a, entry)
			return nil, nil
		}
	}
	result, err := a.machine.Apply(index, entry)
	if left, waits := late.LoadAndDelete(a); waits && err == nil {
		_, err = a.machine.Apply(index, left.([]byte))
	}
	return result, err
}
`
