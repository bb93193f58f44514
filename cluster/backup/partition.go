package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
	"cairn/fsm/partition"
	format "cairn/store/backup"
)

// maxTransfers is how often the transfer of one partition may begin.
const maxTransfers = 5

// partitionRequest starts a stream to a partition's leader. The response has these parts: a
// partitionHeader, one or more of referencePage, and the snapshot.
type partitionRequest struct {
	First fsm.Slot `cbor:"1,keyasint,omitempty"` // at which the caller expects the partition to begin
	// Exact asks for the state with any outgoing part of a split, and for partitionHeader.Exact.
	Exact bool `cbor:"2,keyasint,omitempty"`
}

type partitionHeader struct {
	Position table.BackupPartition `cbor:"1,keyasint,omitempty"`
	Slots    fsm.Range             `cbor:"2,keyasint,omitempty"`
	// Exact is the index of the snapshot's last entry, of which Position has only a lower bound. It is 0 from a
	// release that does not know partitionRequest.Exact.
	Exact uint64 `cbor:"3,keyasint,omitempty"`
}

// addPartitions adds snapshots that cover every slot once, whatever splits occur meanwhile. A
// partition's first slot never changes, so the slot after a snapshot's last one always begins a
// partition.
func (j *job) addPartitions(ctx context.Context) error {
	for next := 0; next < fsm.Slots; {
		row, err := j.awaitPartition(ctx, fsm.Slot(next))
		if err != nil {
			return err
		}
		slots, err := j.addPartition(ctx, row)
		if err != nil {
			return fmt.Errorf("back up partition %d: %w", row.ID, err)
		}
		if err := j.addFiles(ctx, j.states, j.addMissing); err != nil {
			return err
		}
		clear(j.states)
		next = int(slots.Last) + 1
	}
	return nil
}

// awaitPartition returns the partition that begins at a slot, once its split has been published.
func (j *job) awaitPartition(ctx context.Context, first fsm.Slot) (row table.Partition, _ error) {
	err := delay.Retry(ctx, whileUnavailable, func() error {
		st := j.conf.Meta.State()
		if row, _ = st.Partition(st.PartitionOf(first)); row.Range.First != first {
			return fsm.Errorf(fsm.Unavailable, "partition %d has not finished its split at slot %d", row.ID, first)
		}
		return nil
	})
	return row, err
}

// addPartition returns the slots of the snapshot, which may be fewer than the row's. It starts again
// with the current leader if a transfer breaks.
func (j *job) addPartition(ctx context.Context, row table.Partition) (_ fsm.Range, err error) {
	var header partitionHeader
	for range maxTransfers {
		if err = j.transferPartition(ctx, row, &header); !errors.Is(err, errBroken) || ctx.Err() != nil {
			break
		}
		j.conf.Log.Warn("the transfer of a partition broke", "backup", j.entry.ID, "partition", row.ID, "err", err)
	}
	return header.Slots, err
}

func (j *job) transferPartition(ctx context.Context, row table.Partition, header *partitionHeader) error {
	req := streamRequest{Partition: partitionRequest{First: row.Range.First}, ToStore: j.toStore}
	in, err := j.openStream(ctx, rpc.IDBackupPartition, rpc.GroupOf(row.ID), req, header)
	if err != nil {
		return err
	}
	defer in.close()

	refs, err := receiveReferences(in)
	if err != nil {
		return err
	}

	section := format.Section{
		Kind:      format.Partition,
		Partition: uint16(row.ID),
		FirstSlot: uint16(header.Slots.First),
		LastSlot:  uint16(header.Slots.Last),
	}
	err = j.out.Add(section, func(w io.Writer) error {
		return in.receiveWith(func(r io.Reader) error {
			_, err := io.Copy(w, r)
			return err
		})
	})
	if err != nil {
		return err
	}

	// A transfer that breaks is repeated, so the job records only a complete one.
	for _, ref := range refs {
		j.referenced[ref.Hash] = true
		if ref.Team == partition.StateFileTeam {
			j.states.add(ref)
		} else {
			j.uploads.add(ref)
		}
	}
	j.entry.Partitions = append(j.entry.Partitions, header.Position)
	return nil
}

// FetchState implements replica.FetchFunc, with the stream that a backup uses.
func (s *Service) FetchState(
	ctx context.Context, row table.Partition, read func(io.Reader) error,
) (index uint64, _ error) {
	var header partitionHeader
	req := streamRequest{Partition: partitionRequest{First: row.Range.First, Exact: true}}
	in, err := s.openStream(ctx, rpc.IDBackupPartition, rpc.GroupOf(row.ID), req, &header)
	if err != nil {
		return 0, err
	}
	defer in.close()

	if _, err := receiveReferences(in); err != nil {
		return 0, err
	}
	return header.Exact, in.receiveWith(read)
}

func (s *Service) servePartition(ctx context.Context, out *sender, group uint32, req partitionRequest) error {
	r, err := s.conf.Replicas.ServingGroup(group)
	if err != nil {
		return err
	}

	// After the read barrier, the replica has applied every write that was acknowledged before the backup began.
	position := table.BackupPartition{ID: r.ID(), Term: r.Raft().Term()}
	barrier, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	if err := r.Queue().Read(barrier); err != nil {
		if fsm.KindOf(err) != fsm.NotLeader { // such as a full queue, which must not end the backup
			err = fsm.Errorf(fsm.Unavailable, "%v", err)
		}
		return err
	}
	position.Index = r.Raft().Applied()
	state, lastCommand := r.Machine().FrozenAt()
	if r.Raft().Term() != position.Term {
		return r.Raft().NotLeader()
	}

	// During a split, the parent also holds an outgoing copy of the child's slots. As omits it, because it may lack
	// writes that the child has acknowledged since. Those slots come from the child's own snapshot.
	if !req.Exact {
		state = state.As(r.ID())
	}
	info := state.Info()
	if !info.Initialized || info.Range.First != req.First {
		return fsm.Errorf(fsm.Unavailable, "the partition owns slots %d to %d, which differs from the table",
			info.Range.First, info.Range.Last)
	}

	if err := out.send(partitionHeader{position, info.Range, max(position.Index, lastCommand)}); err != nil {
		return err
	}
	if err := sendReferences(out, state); err != nil {
		return err
	}
	return out.sendWith(func(w io.Writer) error {
		_, err := state.WriteTo(w)
		return err
	})
}

// referencesPerPage keeps a referencePage well below maxMessage.
const referencesPerPage = 256

// referencePage holds some of a partition's references.
type referencePage struct {
	References []reference `cbor:"1,keyasint,omitempty"`
	More       bool        `cbor:"2,keyasint,omitempty"`
}

func sendReferences(out *sender, state *partition.Frozen) error {
	var refs []reference
	for hunt, b := range state.Blobs() {
		if len(refs) == referencesPerPage {
			if err := out.send(referencePage{References: refs, More: true}); err != nil {
				return err
			}
			refs = refs[:0]
		}
		refs = append(refs, reference{hunt, b})
	}
	return out.send(referencePage{References: refs})
}

func receiveReferences(in *receiver) (refs []reference, _ error) {
	for {
		var page referencePage
		if err := in.receive(&page); err != nil {
			return nil, err
		}
		refs = append(refs, page.References...)
		if !page.More {
			return refs, nil
		}
	}
}
