package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"cairn/cluster/rpc"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
	format "cairn/store/backup"
)

// maxTransfers is how often the transfer of one partition may begin.
const maxTransfers = 5

// partitionRequest starts a stream to a partition's leader. The response has three parts: a
// controller.BackupPartition, a sequence of references, and the snapshot.
type partitionRequest struct {
	Slots fsm.Range // that the caller expects the partition to own
}

// addPartition starts again with the current leader if a transfer breaks.
func (j *job) addPartition(ctx context.Context, row controller.Partition) (err error) {
	for range maxTransfers {
		if err = j.transferPartition(ctx, row); !errors.Is(err, errBroken) || ctx.Err() != nil {
			break
		}
		j.conf.Log.Warn("the transfer of a partition broke", "backup", j.entry.ID, "partition", row.ID, "err", err)
	}
	if err != nil {
		return fmt.Errorf("back up partition %d: %w", row.ID, err)
	}
	return nil
}

func (j *job) transferPartition(ctx context.Context, row controller.Partition) error {
	var position controller.BackupPartition
	in, err := j.openStream(ctx, rpc.IDBackupPartition, rpc.GroupOf(row.ID), partitionRequest{row.Range}, &position)
	if err != nil {
		return err
	}
	defer in.close()
	var refs []reference
	err = in.receiveWith(func(r io.Reader) error {
		for decoder := json.NewDecoder(r); ; {
			var ref reference
			if err := decoder.Decode(&ref); err == io.EOF {
				return nil
			} else if err != nil {
				return err
			}
			refs = append(refs, ref)
		}
	})
	if err != nil {
		return err
	}
	section := format.Section{Kind: format.Partition, Partition: uint16(row.ID), FirstSlot: uint16(row.Range.First), LastSlot: uint16(row.Range.Last)}
	err = j.archive.Add(section, func(w io.Writer) error {
		return in.receiveWith(func(r io.Reader) error {
			_, err := io.Copy(w, r)
			return err
		})
	})
	if err != nil {
		return err
	}
	for _, ref := range refs {
		j.files[ref.Hash] = append(j.files[ref.Hash], ref)
	}
	j.entry.Partitions = append(j.entry.Partitions, position)
	return nil
}

func (s *Service) servePartition(ctx context.Context, out *sender, group uint32, req partitionRequest) error {
	r, err := s.conf.Replicas.ServingGroup(group)
	if err != nil {
		return err
	}
	position := controller.BackupPartition{ID: r.ID(), Term: r.Raft().Term()}
	barrier, cancel := context.WithTimeout(ctx, rpc.AttemptTimeout)
	defer cancel()
	if err := r.Queue().Read(barrier); err != nil {
		if fsm.KindOf(err) != fsm.NotLeader { // such as a full queue, which must not end the backup
			err = fsm.Errorf(fsm.Unavailable, "%v", err)
		}
		return err
	}
	if position.Index = r.Raft().Applied(); r.Raft().Term() != position.Term {
		return r.Raft().NotLeader()
	}
	state := r.Machine().Frozen()
	if slots := state.Info().Range; slots != req.Slots {
		return fsm.Errorf(fsm.Unavailable, "the partition owns slots %d to %d, which differs from the table", slots.First, slots.Last)
	}
	if err := out.sendJSON(position); err != nil {
		return err
	}
	if err := out.sendWith(func(w io.Writer) error { return writeReferences(w, state) }); err != nil {
		return err
	}
	return out.sendWith(func(w io.Writer) error {
		_, err := state.WriteTo(w)
		return err
	})
}

func writeReferences(w io.Writer, state *partition.Frozen) error {
	encoder := json.NewEncoder(w)
	for hunt, b := range state.Blobs() {
		if err := encoder.Encode(reference{hunt, b}); err != nil {
			return err
		}
	}
	return nil
}
