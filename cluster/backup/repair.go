package backup

import (
	"context"
	"crypto/sha256"
	"fmt"

	"cairn/cluster/internal/blobs"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller"
	"cairn/fsm/partition"
)

// HuntFile identifies the document or the state file of a hunt.
type HuntFile = blobs.HuntFile

// LostFiles returns a page of the documents and state files of which no live member has an intact copy, as
// [blobs.Service.ListLost] does.
func (s *Service) LostFiles(ctx context.Context, after [sha256.Size]byte) (page []HuntFile, more bool, _ error) {
	return s.conf.Blobs.ListLost(ctx, after)
}

// RepairFile puts the document or the state file of a hunt back on its holders, whether or not they have noticed a
// loss. The hunt must refer to the hash of the content, so a repair cannot change a hunt, or undo an erasure. It can be
// repeated after any error:
//   - NotFound: there is no such hunt.
//   - Conflict: the hunt does not refer to this content.
//   - Unavailable: there is no quorum, or too few holders could store the file.
func (s *Service) RepairFile(ctx context.Context, act audit.Act, hunt fsm.HuntID, content []byte) error {
	file, err := s.identifyFile(ctx, hunt, content)
	if err != nil {
		return err
	}

	// The act is recorded first, so that no file arrives without a record.
	act = act.Describe("backup.repair", fmt.Sprintf("%s/%x", file.Kind(), file.Hash), "")
	act.Hunt = file.Hunt
	if _, err := s.conf.Meta.Propose(ctx, &controller.Audited{Act: act}); err != nil {
		return err
	}

	if err := s.conf.Blobs.PutBack(ctx, file, content); err != nil {
		return fsm.Errorf(fsm.Unavailable, "cannot store the file: %v", err)
	}
	return nil
}

// identifyFile determines whether content is the current document of a hunt, or its current state file.
func (s *Service) identifyFile(ctx context.Context, hunt fsm.HuntID, content []byte) (HuntFile, error) {
	file := HuntFile{Hash: sha256.Sum256(content), Size: int64(len(content))}
	if err := s.conf.Meta.ReadIndex(ctx); err != nil {
		return file, err
	}

	st := s.conf.Meta.State()
	entry, ok := st.Hunt(hunt)
	if !ok {
		return file, fsm.Errorf(fsm.NotFound, "there is no hunt %.64q", hunt)
	}
	file.Hunt = fsm.HuntRef{ID: hunt, Incarnation: entry.Incarnation}
	if entry.Hash == file.Hash {
		file.Document = true
		return file, nil
	}

	ref := reference{Hunt: file.Hunt, Blob: partition.Blob{Hash: file.Hash, Team: partition.StateFileTeam}}
	group := rpc.GroupOf(st.PartitionOf(st.SlotOf(ref.Hunt, ref.Team)))
	resp, err := referenceMethod.CallLeader(ctx, s.conf.Router, group, ref)
	if err != nil {
		return file, fsm.Errorf(fsm.Unavailable, "%v", rpc.ReadError(err))
	}
	if !resp.Exists {
		return file, fsm.Errorf(fsm.Conflict, "this is neither the current hunt file nor the stored state of %s", hunt)
	}
	return file, nil
}
