package raftgroup

import (
	"fmt"

	"github.com/hashicorp/raft"

	"cairn/fsm"
)

// Copy is what a stopped replica has on its disk.
type DiskState struct {
	Index, Term   uint64 // of its last entry, committed or not; 0: it is empty
	Configuration Configuration
}

// Of reports whether the copy is one whose only member is r.
func (c DiskState) HasOnly(r fsm.Replica) bool {
	return len(c.Configuration.Servers) == 1 && c.Configuration.Servers[0] == Server{r, true}
}

// Read brings a new machine to the end of what a stopped replica has on its disk:
// everything in its log is applied, whether it is known to be committed or not.
// Machine, Logs (nil: there is none), Snapshots, Replica and Name of c are used.
func Replay(c Config) (DiskState, error) {
	a := c.applier()
	newest, err := restoreNewest(a, c.Snapshots)
	if err != nil {
		return DiskState{}, fmt.Errorf("restore %s of %s: %w", c.Replica, c.Name, err)
	}
	conf, err := configuration(newest.ConfigurationIndex, newest.Configuration)
	if err != nil {
		return DiskState{}, err
	}
	have := DiskState{newest.Index, newest.Term, conf}
	if c.Logs == nil {
		return have, nil
	}
	if err := replay(a, c.Logs, &have); err != nil {
		return DiskState{}, fmt.Errorf("replay the log of %s of %s: %w", c.Replica, c.Name, err)
	}
	return have, nil
}

// Begin writes the machine of c as the beginning of a new history behind have,
// whose only voter is the replica named as. The term is kept, so that the new
// history's entries lie behind the old one's. The log is left as it is.
func WriteSingleVoterSnapshot(c Config, have DiskState, as fsm.Replica) error {
	if have.Index == 0 {
		return fmt.Errorf("replica %s of %s is empty: there is nothing to adopt", c.Replica, c.Name)
	}
	have.Configuration = Configuration{Servers: []Server{{as, true}}, Index: have.Index}
	if err := persist(c, have); err != nil {
		return fmt.Errorf("write the snapshot of %s for %s: %w", c.Name, as, err)
	}
	return nil
}

// Keep writes the machine of c, which Read brought to have, as a snapshot that
// Read finds have in again: what is in a log elsewhere is kept without it.
func SaveSnapshot(c Config, have DiskState) error {
	if err := persist(c, have); err != nil {
		return fmt.Errorf("keep what %s of %s has: %w", c.Replica, c.Name, err)
	}
	return nil
}

// Rewrite writes the state of a stopped replica as a snapshot, from memory: the file of its newest
// one may have rotted since it was read.
func (g *Group) RewriteSnapshot() error {
	at, last := g.Applied(), new(raft.Log)
	if newest := g.LastSnapshot(); newest != nil && newest.Index == at {
		last.Term = newest.Term
	} else if err := g.log.GetLog(at, last); err != nil {
		return fmt.Errorf("the last entry that %s of %s applied: %w", g.conf.Replica, g.conf.Name, err)
	}
	applied := g.fsm.configs.applied()
	conf, err := configuration(applied.index, applied.conf)
	if err != nil {
		return err
	}
	return SaveSnapshot(g.conf, DiskState{at, last.Term, conf})
}

// Adopt is Read, Begin, and removing what the snapshot holds from the log.
//
// A crash leaves either the old configuration or one of which the old name is
// no member; adopting again completes it.
func ForceSingleVoter(c Config, as fsm.Replica) error {
	have, err := Replay(c)
	if err != nil {
		return err
	}
	if !have.HasOnly(as) {
		if err := WriteSingleVoterSnapshot(c, have, as); err != nil {
			return err
		}
	}
	return clearLog(c.Logs)
}

// Left is what is left of a damaged replica.
type DamagedStore interface {
	raft.SnapshotStore             // List offers the newest that is whole
	Entries() (first, last uint64) // 0, 0: none
	GetLog(index uint64, l *raft.Log) error
}

// End is the last entry that is left, in a snapshot or alone; its index is 0 if there is nothing. Covered
// is how many entries there are until then, those that a snapshot has included, and whole the index up to
// which none is missing.
func SalvageExtent(left DamagedStore) (end DiskState, covered, whole uint64, err error) {
	list, err := left.List()
	if err != nil {
		return DiskState{}, 0, 0, err
	}
	if len(list) > 0 {
		end.Index, end.Term = list[0].Index, list[0].Term
	}
	covered, whole = end.Index, end.Index
	_, last := left.Entries()
	for i := end.Index + 1; i <= last; i++ {
		var entry raft.Log
		if left.GetLog(i, &entry) == nil {
			end.Index, end.Term = i, entry.Term
			covered++
			if whole == i-1 {
				whole = i
			}
		}
	}
	return end, covered, whole, nil
}

// Scrape brings a new machine to the end of what is left of a damaged replica, and tells how many
// entries are missing before that. Without a snapshot the machine starts with begin, an entry: the
// first ones may be among them. Machine, Replica and Name of c are used.
func Salvage(c Config, left DamagedStore, begin []byte) (have DiskState, missing uint64, err error) {
	c.Snapshots = left
	a := c.applier()
	newest, err := restoreNewest(a, left)
	if err == nil {
		have.Configuration, err = configuration(newest.ConfigurationIndex, newest.Configuration)
	}
	if err == nil && newest.Index == 0 {
		_, err = c.Machine.Apply(0, begin)
	}
	if err != nil {
		return DiskState{}, 0, fmt.Errorf("restore what is left of %s of %s: %w", c.Replica, c.Name, err)
	}
	have.Index, have.Term = newest.Index, newest.Term
	_, last := left.Entries()
	for i := have.Index + 1; i <= last; i++ {
		var entry raft.Log
		if left.GetLog(i, &entry) != nil || entry.Term < have.Term {
			missing++
			continue
		}
		if entry.Type == raft.LogCommand {
			if _, failed := a.Apply(&entry).(error); failed {
				missing++
			}
		}
		have.Term = entry.Term
	}
	have.Index = max(have.Index, last)
	return have, missing, nil
}

// keepTerm sees to it that a replica is in no earlier term than its newest snapshot: a log that was made
// for what Scrape found is in none.
func keepTerm(c Config) error {
	list, err := c.Snapshots.List()
	if err != nil || len(list) == 0 {
		return err
	}
	key := []byte("CurrentTerm") // raft's
	if term, err := c.Stable.GetUint64(key); err == nil && term >= list[0].Term {
		return nil
	}
	return c.Stable.SetUint64(key, list[0].Term)
}

// applier is for a machine that no Raft runs. An entry that cannot be applied is
// an error of replay, and ends nothing.
func (c Config) applier() *applier {
	return &applier{machine: c.Machine, fatal: func(error) {}, snaps: c.Snapshots}
}

// restoreNewest brings the machine to the newest snapshot; without one it is
// left as it is.
func restoreNewest(a *applier, snaps raft.SnapshotStore) (raft.SnapshotMeta, error) {
	list, err := snaps.List()
	if err != nil || len(list) == 0 {
		return raft.SnapshotMeta{}, err
	}
	meta, content, err := snaps.Open(list[0].ID)
	if err != nil {
		return raft.SnapshotMeta{}, err
	}
	return *meta, a.Restore(content) // closes it
}

// replay applies the entries behind what a copy has so far, unless they are of another
// history: terms never fall.
func replay(a *applier, logs raft.LogStore, have *DiskState) error {
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	for have.Index < last {
		var entry raft.Log
		if err := logs.GetLog(have.Index+1, &entry); err != nil {
			return err
		}
		if entry.Term < have.Term {
			return nil
		}
		switch entry.Type {
		case raft.LogCommand:
			if err, failed := a.Apply(&entry).(error); failed {
				return err
			}
		case raft.LogConfiguration:
			if have.Configuration, err = configuration(entry.Index, raft.DecodeConfiguration(entry.Data)); err != nil {
				return err
			}
		}
		have.Index, have.Term = entry.Index, entry.Term
	}
	return nil
}

// persist writes the machine of c as a snapshot of have.
func persist(c Config, have DiskState) error {
	a := c.applier()
	a.reach(have.Index)
	state, err := a.Snapshot()
	if err != nil {
		return err
	}
	var conf raft.Configuration
	for _, s := range have.Configuration.Servers {
		server := raft.Server{ID: raft.ServerID(s.Replica.String()), Address: raft.ServerAddress(s.Replica.String())}
		if !s.Voter {
			server.Suffrage = raft.Nonvoter
		}
		conf.Servers = append(conf.Servers, server)
	}
	sink, err := c.Snapshots.Create(raft.SnapshotVersionMax, have.Index, have.Term, conf, have.Configuration.Index, &Transport{}) // it encodes names only
	if err != nil {
		return err
	}
	return state.Persist(sink) // closes it
}

func clearLog(logs raft.LogStore) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := logs.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	return logs.DeleteRange(first, last)
}
