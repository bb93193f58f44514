package operator

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

const undoFlag = "undo-deletions"

// deletionChoice decides whether a restore undoes the deletions and resets that have followed its backup.
type deletionChoice func([]restore.Removal) (undo bool, _ error)

// askAboutDeletions declares --undo-deletions. Only the user knows whether a deletion is the mistake that the restore
// is to undo, so the choice has no default.
func (in *backupInput) askAboutDeletions() deletionChoice {
	given := in.cmd.Flags().Bool(undoFlag, false,
		"undo the deletions and resets that followed the backup; =false repeats them (default: ask)")

	return func(deletions []restore.Removal) (bool, error) {
		if len(deletions) == 0 || in.cmd.Flags().Changed(undoFlag) {
			return *given && len(deletions) > 0, nil
		}

		in.line().Clear()
		p := term.NewPage(term.NewScreen(in.app.Stderr, in.app.Getenv))
		removalsText(p, "These deletions and resets followed the backup:", deletions)
		fmt.Fprintln(in.app.Stderr, p.String())

		answer := in.app.Choose("Undo them, which brings that data back, or repeat them?", "undo", "repeat")
		if answer == "" {
			return false, command.Usagef("add --undo-deletions to bring that data back, or --undo-deletions=false " +
				"to repeat those acts. Erasures and revocations are repeated in either case")
		}
		return answer == "undo", nil
	}
}

// teamDeletions returns the resets and the deletions of a hunt's teams since a time, the oldest first.
func teamDeletions(
	ctx context.Context, c *client.Client, hunt fsm.HuntID, since time.Time,
) (all []restore.Removal, _ error) {
	for _, action := range []string{"hunt.reset", "team.reset", "team.delete"} {
		params := rest.AuditParams{Hunt: hunt, Action: action, Since: since}
		for page, err := range client.Pages(ctx, c, rest.ListAuditRecords, params) {
			if fsm.KindOf(err) == fsm.Invalid { // the backup is from another cluster, and this one never had the hunt
				return nil, nil
			} else if err != nil {
				return nil, err
			}
			for _, r := range page.Records {
				all = append(all, restore.Removal{At: r.At.Std().UTC(), Action: action, Hunt: hunt, Target: r.Target})
			}
		}
	}
	slices.SortFunc(all, func(a, b restore.Removal) int { return a.At.Compare(b.At) })
	return all, nil
}
