package replica

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/raftgroup"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	"cairn/store"
)

// A damaged replica, whose data is corrupt or gone, never rejoins its group, because it may have forgotten votes and
// entries. If the partition has a leader, that leader fills a new incarnation of the replica. Otherwise the damaged
// data may be the last copy, so it is kept, and an operator can recover the partition from what is readable.

// quarantineAll quarantines the shared log when its structure is corrupt, which damages every replica.
func (s *Set) quarantineAll(cause error) error {
	groups, err := s.conf.Dir.QuarantineLogs()
	if err != nil {
		return errors.Join(cause, err)
	}
	for _, info := range groups {
		name, err := fsm.ParseReplica(info.Replica)
		if err != nil {
			return err
		}
		s.markDamaged(rpc.PartitionOf(info.Group), name, cause)
	}
	return nil
}

func (s *Set) markDamaged(p fsm.PartitionID, name fsm.Replica, cause error) {
	s.log.Error("replica data is damaged; it will be restored from other replicas, if there are any", "partition", p,
		"replica", name, "err", cause)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.damaged[p] = name
	s.recovering[p] = true
	delete(s.salvageable, p) // only scanDamaged adds entries
}

func (s *Set) clearDamaged(p fsm.PartitionID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.damaged, p)
	delete(s.salvageable, p)
}

// scanDamaged records how much of each damaged replica is readable. It runs once, at startup. The node's heartbeats
// report the result, from which an unsafe recovery can choose the best copy.
func (s *Set) scanDamaged() error {
	for p, name := range s.Damaged() {
		data, err := s.conf.Dir.Salvage(rpc.GroupOf(p))
		if err != nil {
			return err
		}
		last, covered, contiguous, err := raftgroup.SalvageExtent(data)
		if err = errors.Join(err, data.Close()); err != nil {
			return fmt.Errorf("scan the damaged replica of partition %d: %w", p, err)
		}

		if last.Index > 0 {
			s.mu.Lock()
			s.salvageable[p] = heartbeat.Replica{
				Partition: p,
				Replica:   name,
				Last:      last.Index,
				LastTerm:  last.Term,
				Applied:   contiguous,
				Covered:   covered,
			}
			s.mu.Unlock()
		}
	}
	return nil
}

// salvage carries out an operator's unsafe recovery whose chosen replica, row.Adopt, is damaged. The partition starts a
// new history from whatever is readable, with row.Adopter() as its only voter, and the corrupt files go to quarantine/.
// After a crash before the new log exists, salvage starts over, from the new snapshot if that was written.
func (s *Set) salvage(row table.Partition) error {
	began := time.Now()
	p := row.ID
	as := row.Adopter()
	dir := s.conf.Dir

	logs, err := dir.Logs()
	if err == nil {
		err = logs.Quarantine(rpc.GroupOf(p)) // needed if the corruption was found after startup
	}
	if err != nil {
		return err
	}
	data, err := dir.Salvage(rpc.GroupOf(p))
	if err != nil {
		return err
	}
	defer data.Close()

	// Reapply what is readable into memory.
	m := &salvageMachine{
		Machine:  s.newMachine(p),
		rules:    s.hooks.Rules,
		metadata: s.conf.Meta.State(),

		unreadable: map[[sha256.Size]byte]bool{},
		readState: func(stub *partition.Stub) ([]byte, error) {
			ctx, cancel := context.WithTimeout(s.ctx, unloadTimeout)
			defer cancel()
			return s.hooks.Files.ReadState(ctx, stub.Hunt, stub.File)
		},
	}
	conf := raftgroup.Config{Name: Name(p), Replica: row.Adopt, Machine: m}
	have, missing, err := raftgroup.Salvage(conf, data, initEntry(row))
	if err == nil && have.Index == 0 {
		err = fmt.Errorf("nothing of %s can be read: %w", row.Adopt, store.ErrCorrupt)
		s.markDamaged(p, as, err)
	}
	if err != nil {
		return err
	}

	// A hunt's document may be on a node that does not respond now. This state then lacks that hunt's play.
	if m.rulesErr != nil {
		return fmt.Errorf("read the rules of a hunt: %w", m.rulesErr)
	}

	// Write that state as the first snapshot of the new history, and then create its empty log.
	if err := data.QuarantineCorruptSnapshots(); err != nil {
		return err
	}
	conf.Snapshots = data.Snapshots
	if err := raftgroup.WriteSingleVoterSnapshot(conf, have, as); err != nil {
		return err
	}
	if err := s.incarnations.record(p, as); err != nil {
		return err
	}
	if _, err := logs.Create(rpc.GroupOf(p), as.String()); err != nil {
		return err
	}
	if err := data.Release(); err != nil {
		return err
	}

	s.clearDamaged(p)
	s.log.Warn("partition salvaged from a damaged replica", "partition", p, "from", row.Adopt, "as", as,
		"last", have.Index, "missing", missing, "rejected", m.rejected, "took", time.Since(began))
	return s.start(p, as, false)
}

// salvageMachine reapplies a log with gaps, and makes up for missing entries that all later commands of a hunt would
// depend on. Two of the cases concern an idle hunt that was unloaded to a state file, and has left only a stub that
// names the file:
//
//   - If the entry that installed a hunt is missing, it installs the hunt's current rules.
//   - If a command finds its hunt unloaded, it loads the hunt from its state file.
//   - If the stub of an unloaded hunt names an outdated state file, it lets the stub adopt a later file.
type salvageMachine struct {
	*Machine
	rules    func(fsm.HuntRef) ([]byte, error)
	metadata *controller.State // for the layouts, and the feature level that the rules may need
	rejected int               // commands that were stale nevertheless
	rulesErr error             // the first error of rules

	readState  func(*partition.Stub) ([]byte, error)
	unreadable map[[sha256.Size]byte]bool // the files for which readState has failed
	skipped    bool                       // an entry was unreadable
}

// SkipEntry records that an entry was unreadable. raftgroup.Salvage calls it.
func (m *salvageMachine) SkipEntry() { m.skipped = true }

func (m *salvageMachine) Apply(_ uint64, entry []byte) (any, error) {
	commands, err := partition.Decode(entry)
	if err != nil {
		return nil, err
	}

	// The commands are applied one by one, so that an installation can be inserted between two commands.
	for _, c := range commands {
		if m.skipped {
			m.adoptStateFile(&c.Command)
		}
		res, err := m.applyOne(c.Now, &c.Command)
		if res.Err == partition.ErrUnloaded {
			if !m.skipped {
				continue // as in the original history, where the leader has loaded the hunt and repeated the command
			}
			res, err = m.loadAndRetry(c.Now, &c.Command, res)
		}
		if isStale(res) && c.Command.NeedsHunt() {
			res, err = m.installAndRetry(c.Now, &c.Command, res)
		}
		if err != nil {
			return nil, err
		}
		if isStale(res) {
			m.rejected++
		}
	}
	return nil, nil
}

// adoptStateFile points the stub of an unloaded hunt to the state file that c names, if c is an Unload or a Load.
//
// Suppose that the entry which loaded the hunt is unreadable, and that the hunt's file was deleted after that load. The
// stub would refer to the deleted file forever, although a later Unload names a newer file, and a later Load even has
// its content.
func (m *salvageMachine) adoptStateFile(c *partition.Command) {
	stub := m.m.Stub(c.Ref())
	if stub == nil {
		return
	}

	// A new leader that has yet to apply its log can propose a Load of an older file, which must not replace a readable
	// file.
	if c.Kind == partition.KindUnload || (c.Kind == partition.KindLoad && m.content(stub) == nil) {
		m.m.AdoptStateFile(c)
	}
}

// content returns the content of a stub's file, or nil if it cannot be read.
func (m *salvageMachine) content(stub *partition.Stub) []byte {
	if m.unreadable[stub.File.Hash] {
		return nil
	}
	content, err := m.readState(stub)
	if err != nil {
		m.unreadable[stub.File.Hash] = true
		return nil
	}
	return content
}

// loadAndRetry loads the hunt of a command that was rejected as unloaded, and applies the command again. If the state
// file cannot be read, it returns the original rejection, stale.
//
// The command may have been rejected in the original history too, and then repeated after a load. Without an
// idempotency key it would then take effect twice. So Apply calls loadAndRetry only after an unreadable entry, which
// may have been a load.
func (m *salvageMachine) loadAndRetry(
	now fsm.Time, c *partition.Command, stale partition.Result,
) (partition.Result, error) {
	stub := m.m.Stub(c.Ref())
	content := m.content(stub)
	if content == nil {
		return stale, nil
	}

	for _, load := range stub.Load(content) {
		if _, err := m.applyOne(now, load); err != nil {
			return stale, err
		}
	}
	return m.applyOne(now, c)
}

// installAndRetry installs the current rules of a command's hunt, and applies the command again. If the hunt no longer
// exists or its rules cannot be read, it returns the original rejection, stale.
func (m *salvageMachine) installAndRetry(
	now fsm.Time, c *partition.Command, stale partition.Result,
) (partition.Result, error) {
	var rules []byte
	if m.rulesErr == nil {
		rules, m.rulesErr = m.rules(c.Ref())
	}
	if rules == nil {
		return stale, nil
	}
	install := partition.InstallHunt(c.Hunt, c.Incarnation, max(c.Version, 1), m.metadata.Layout(c.Ref()), rules)
	install.Level = m.metadata.Level()
	if _, err := m.applyOne(now, install); err != nil {
		return stale, err
	}
	return m.applyOne(now, c)
}

func (m *salvageMachine) applyOne(now fsm.Time, c *partition.Command) (partition.Result, error) {
	var b partition.Batch
	b.Add(now, c)
	results, err := m.m.Apply(b.Bytes())
	if err != nil {
		return partition.Result{}, err
	}
	return results[0], nil
}
