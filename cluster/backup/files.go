package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"golang.org/x/sync/errgroup"

	"cairn/cluster/delay"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/partition"
	format "cairn/store/backup"
)

const (
	// fileWorkers is the number of files that are fetched at a time.
	fileWorkers = 4
	// maxLostLogged is the number of lost files that one backup names in the log.
	maxLostLogged = 100
)

// reference is a hunt's reference to a file.
type reference struct {
	Hunt           fsm.HuntRef `cbor:"1,keyasint,omitempty"`
	partition.Blob `cbor:"2,keyasint,omitzero"`
}

// fileSet holds references by the hash of their content. It takes about 250 bytes per reference.
type fileSet map[[sha256.Size]byte][]reference

func (s fileSet) add(ref reference) { s[ref.Hash] = append(s[ref.Hash], ref) }

// missingFunc handles a file of which there is no copy.
type missingFunc func(context.Context, []reference) error

// addFiles adds the files that the archive does not have yet, and removes the others from the set.
func (j *job) addFiles(parent context.Context, files fileSet, missing missingFunc) error {
	for hash, refs := range files {
		if !j.added[hash] && j.reuse(hash, refs[0].Size) {
			j.entry.Files++
		}
		if j.added[hash] {
			delete(files, hash)
		}
	}

	workers, ctx := errgroup.WithContext(parent)
	workers.SetLimit(fileWorkers)
	for hash, refs := range files {
		if ctx.Err() != nil {
			break
		}
		workers.Go(func() error {
			err := delay.Retry(ctx, whileUnavailable, func() error { return j.addFile(ctx, refs, missing) })
			if err != nil {
				return fmt.Errorf("back up file %x of hunt %s: %w", hash, refs[0].Hunt.ID, err)
			}
			return nil
		})
	}

	if err := workers.Wait(); err != nil {
		return err
	}
	return parent.Err() // a cancellation can end the loop early although no worker has failed
}

// reuse adds a file that the previous backup has stored. The cluster's copy is not read, so if that is lost, all later
// backups still have the file.
func (j *job) reuse(hash [sha256.Size]byte, size int64) bool {
	j.added[hash] = j.out.Reuse(format.Section{Kind: format.File, Hash: hash, Size: size})
	return j.added[hash]
}

// addFile adds the content of references with the same hash, which may name different locations.
func (j *job) addFile(ctx context.Context, refs []reference, missing missingFunc) error {
	// If the destination has failed meanwhile, the file need not be fetched.
	j.mu.Lock()
	skipped := j.reuse(refs[0].Hash, refs[0].Size)
	j.mu.Unlock()
	if skipped {
		return nil
	}

	for _, ref := range refs {
		content, err := j.conf.Blobs.Export(ctx, ref.Hunt, ref.Blob)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return err
		}
		defer content.Close()

		j.mu.Lock()
		defer j.mu.Unlock()
		err = j.out.Add(format.Section{Kind: format.File, Hash: ref.Hash, Size: ref.Size}, func(w io.Writer) error {
			_, err := io.Copy(w, io.NewSectionReader(content, 0, ref.Size))
			return err
		})
		if errors.Is(err, format.ErrAbandoned) {
			// The copy failed while it was read. Unavailable makes the caller retry, and a copy that was found
			// to be corrupt is not opened again.
			return fsm.Errorf(fsm.Unavailable, "%v", err)
		} else if err == nil {
			j.entry.Files++
			j.added[ref.Hash] = true
		}
		return err
	}
	return missing(ctx, refs)
}

// addMissing marks a file as missing. It is lost if it still has a reference, and otherwise was
// deleted after the backup began.
func (j *job) addMissing(ctx context.Context, refs []reference) (err error) {
	ctx, cancel := context.WithTimeout(ctx, retryTimeout)
	defer cancel()

	ref := refs[0]
	lost := false
	for i := 0; i < len(refs) && !lost; i++ {
		ref = refs[i]
		st := j.conf.Meta.State()
		group := rpc.GroupOf(st.PartitionOf(st.SlotOf(ref.Hunt, ref.Team)))
		resp, err := referenceMethod.CallLeader(ctx, j.conf.Router, group, ref)
		if err != nil {
			return fsm.Errorf(fsm.Unavailable, "check whether it was deleted: %v", err)
		}
		lost = resp.Exists
	}

	// An archive can do without a deleted upload. Without this file it would lack a whole hunt that still exists.
	if !lost && ref.Team == partition.StateFileTeam {
		return fsm.Errorf(fsm.Conflict,
			"the hunt was loaded during the backup, and its earlier state has been deleted since; try again")
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	j.added[ref.Hash] = true
	if lost {
		j.entry.Lost++
		if j.entry.Lost <= maxLostLogged {
			j.conf.Log.Error("a file is lost, and the backup lacks it",
				"backup", j.entry.ID, "hunt", ref.Hunt.ID, "team", ref.Team, "hash", hex.EncodeToString(ref.Hash[:]))
		}
	}
	return j.out.Add(format.Section{Kind: format.MissingFile, Hash: ref.Hash, Size: ref.Size}, nil)
}

// referenceMethod reports whether a partition still has a reference. It returns Moved if the team
// belongs to another partition.
var referenceMethod = rpc.Method[reference, referenceResponse]{ID: rpc.IDBackupReference}

type referenceResponse struct {
	Exists bool `cbor:"1,keyasint,omitempty"`
}

func (s *Service) serveReference(
	ctx context.Context, _ fsm.NodeID, group uint32, ref reference,
) (resp referenceResponse, _ error) {
	r, err := s.conf.Replicas.ServingGroup(group)
	if err == nil {
		err = r.Queue().Read(ctx)
	}
	if err == nil {
		r.View(func(m *partition.Machine) {
			_, resp.Exists = m.Blob(ref.Hunt, ref.Team, ref.Hash)
			err = m.CheckTeam(ref.Hunt, ref.Team)
		})
	}
	return resp, err
}

// whileUnavailable is how a backup retries a read from the cluster.
var whileUnavailable = delay.Policy{
	If:  func(err error) bool { return fsm.KindOf(err) == fsm.Unavailable },
	For: retryTimeout,
}
