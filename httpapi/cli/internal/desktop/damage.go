package desktop

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"cairn/cluster/auth"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/httpapi"
	"cairn/httpapi/server"
	"cairn/store/blob"
)

// rollbackError stops a running node, because the user has chosen to return to a backup.
type rollbackError struct{ to *candidate }

func (*rollbackError) Error() string {
	return "a hunt is lost, and the return to a backup did not begin"
}

// watchDamage repairs the hunt files and states that a running node loses, until ctx ends. It returns an error if the
// whole data directory must be replaced.
func (s *session) watchDamage(ctx context.Context, node httpapi.Node) error {
	givenUp := map[blob.Hash]fsm.HuntID{}
	for wait(ctx, watchInterval) {
		if node.HasLostReplica() {
			return errLacksData
		}
		// On Unix, a node whose directory was deleted would go on writing to files that no start can find.
		if server.Empty(s.data()) {
			return errDeleted
		}

		files, _, _ := node.LostFiles(ctx, blob.Hash{}) // after an error, the next round asks again
		lost := map[blob.Hash]fsm.HuntID{}
		for _, f := range files {
			if givenUp[f.Hash] == "" {
				lost[f.Hash] = f.Hunt.ID
			}
		}
		if len(lost) == 0 {
			continue
		}

		if err := s.repairFiles(ctx, node, lost); err != nil {
			slog.Warn("cannot put a lost file back; will retry", "err", err)
			wait(ctx, repairRetry)
			continue
		}
		if len(lost) > 0 {
			maps.Copy(givenUp, lost)
			if chosen := s.offerRollback(ctx, slices.Compact(slices.Sorted(maps.Values(lost)))); chosen != nil {
				return &rollbackError{chosen}
			}
		}
	}
	return nil
}

// repairRetry is the delay after the node has failed to store a repaired file, as on a full disk.
const repairRetry = 10 * time.Second

// repairFiles puts lost files back from any backup, and removes them from lost. It needs no consent, because the node
// accepts only the exact content that it has lost.
func (s *session) repairFiles(ctx context.Context, node httpapi.Node, lost map[blob.Hash]fsm.HuntID) (failure error) {
	putBack := func(hash blob.Hash, content []byte) error {
		act := auth.NewAct(fsm.TimeOf(time.Now()), audit.Actor{Role: audit.RoleNode, Node: node.ID()})
		if failure = node.RepairFile(ctx, act, lost[hash], content); failure == nil {
			fmt.Fprintf(s.out, "\nA file of the hunt %q was damaged. Cairn has repaired it from a backup, "+
				"and nothing is lost.\n", lost[hash])
		}
		return failure
	}

	for _, path := range slices.Concat(histories(ctx, s.dirs(backupsPrefix)...)...) {
		// If this backup cannot be read, an earlier backup may have the same files.
		_ = readBackup(ctx, path, func(source restore.Source) error {
			return restore.FindFiles(ctx, source, lost, putBack)
		})
		if failure != nil || len(lost) == 0 {
			return failure
		}
	}
	return ctx.Err()
}

// offerRollback reports hunts that have changed since their last backup, and are lost. It returns the backup to which
// the user wants to return, or nil. The other hunts are served meanwhile.
func (s *session) offerRollback(ctx context.Context, lost []fsm.HuntID) *candidate {
	for _, id := range lost {
		fmt.Fprintf(s.out, "\nThe hunt %q is damaged, and no backup has its latest changes.\n", id)
	}

	candidates := findCandidates(ctx, []string{s.backups}, func(backup *restore.Summary) bool {
		return slices.ContainsFunc(backup.Hunts, func(h restore.Hunt) bool {
			return slices.Contains(lost, h.ID) && !slices.Contains(backup.LostHunts, h.ID)
		})
	})
	if len(candidates) == 0 {
		fmt.Fprintf(s.out, "If you have a copy of your own, see %s/docs/operate/runbooks.md#cairnhuntdatalost\n",
			s.signIn.console)
		return nil
	}

	fmt.Fprintln(s.out, "Going back to a backup undoes the later changes of ALL hunts. The present files are kept.")
	chosen, _ := s.choose(ctx, candidates, "Go on without a repair") // as it does without an answer
	return chosen
}
