package operator

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"cairn/cluster/hunt/archive"
	"cairn/cluster/restore"
	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/huntfiles"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

func backupRestoreHunt(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore-hunt FILE HUNT",
		Short: "Restore one deleted hunt into the running cluster",
		Long: `Restore one hunt as the backup has it, with its teams, results, files and notices. Team
cards and station sheets work again, but players must join again. The hunt's own staff
tokens and its webhooks are not restored.

Erasures, revocations, disqualifications and judges' decisions that followed the backup are
repeated, if this cluster's audit log has them. The command asks whether to undo the later
resets and deletions of teams, and names what is undone.

An existing hunt is never replaced. If the command is interrupted, the hunt cannot be used
until it has been run again. "cairn backup inspect" lists the hunts of a backup.` + backupSources +
			"\nIf that lacks the hunt, the command finds the last backup that has it.",
		Example: `  cairn backup restore-hunt monday.backup spring
  cairn backup restore-hunt s3://bucket/cairn spring --identity key.txt --at 2h`,
	}

	in := newBackupInput(a, cmd)
	choose := in.askAboutDeletions()
	cmd.RunE = a.WithClient(func(ctx context.Context, c *client.Client, args []string) error {
		return restoreHunt(ctx, a, c, in, args[0], fsm.HuntID(args[1]), choose)
	})
	return cmd
}

// restoreHunt extracts one hunt from the backup at path into a temporary file, and uploads that.
func restoreHunt(
	ctx context.Context, a *command.App, c *client.Client, in *backupInput, path string, id fsm.HuntID,
	choose deletionChoice,
) error {
	// Reading a backup can take long, so a wrong address or token must fail first.
	if _, err := client.Call(ctx, c, rest.ListBackups, nil, nil); err != nil {
		return err
	}

	// The extract is not encrypted. It is removed while it is open, so that not even a crash leaves it behind.
	extract, err := os.CreateTemp("", "cairn-restore-")
	if err != nil {
		return err
	}
	if os.Remove(extract.Name()) != nil { // some systems cannot remove an open file
		defer os.Remove(extract.Name())
	}
	defer extract.Close()

	written := &command.CountingWriter{Writer: extract, Progress: func(int64) {}}
	summary, inTrash, err := in.extractHunt(ctx, c, path, id, choose, written)
	if err != nil {
		return err
	}
	warnMissingFiles(a, summary)

	in.begin("Uploading")
	body := huntfiles.Observed{File: extract, Progress: func(n int64) {
		in.progress(n, written.N)
		if n == written.N {
			in.line().Clear()
			in.line().Printf("The cluster is storing the teams and files.")
		}
	}}
	r, err := client.Call(ctx, c, rest.RestoreHunt, nil, io.NewSectionReader(body, 0, written.N))
	in.line().Clear()
	if err != nil {
		return err
	}
	if err := a.Print(r, func(p *term.Page) { restoredHuntText(p, r, backupTime(summary), inTrash) }); err != nil {
		return err
	}
	return a.OfferErasure(ctx, c, r.Hunt, r.OverdueTeams)
}

// extractHunt writes one hunt of the backup at path to out, and reports whether the backup has it in the trash.
func (in *backupInput) extractHunt(
	ctx context.Context, c *client.Client, path string, id fsm.HuntID, choose deletionChoice, out io.Writer,
) (summary *restore.Summary, inTrash bool, _ error) {
	err := in.search(path, "Verifying", func(source restore.Source) error {
		if !source.Rereadable() {
			return command.Usagef("the backup must be a regular file, because it is read more than once: save it first")
		}
		hunt, s, err := restore.ReadHunt(ctx, source, id)
		if err != nil {
			return err
		}
		summary, inTrash = s, hunt.Entry.InTrash()

		deletions, err := teamDeletions(ctx, c, id, s.Started)
		if err != nil {
			return err
		}
		undo, err := choose(deletions)
		if err != nil {
			return err
		}
		in.begin("Extracting")
		return archive.WriteExtract(out, hunt, undo)
	})
	return summary, inTrash, err
}

func restoredHuntText(p *term.Page, r *rest.RestoredHunt, asOf string, inTrash bool) {
	if r.Restored {
		p.Printf("Restored hunt %s with %s and %s, as of %s. Its state is %s.\n",
			r.Hunt, term.Count(r.Teams, "team"), term.Count(r.Files, "file"), asOf, r.State)
	} else {
		p.Printf("Hunt %s has already been restored from this backup. Nothing was changed.\n", r.Hunt)
	}

	var repeated []string
	for _, removal := range []struct {
		count      int
		noun, what string
	}{
		{r.Removals.ErasedTeams, "team", "erased"},
		{r.Removals.ResetTeams, "team", "reset"},
		{r.Removals.DeletedTeams, "team", "deleted"},
		{r.Removals.DeletedFiles, "file", "deleted"},
		{r.Removals.Decisions, "decision", "of staff"},
	} {
		if removal.count > 0 {
			repeated = append(repeated, term.Count(removal.count, removal.noun)+" "+removal.what)
		}
	}
	if len(repeated) > 0 {
		p.Printf("Repeated from after the backup: %s.\n", strings.Join(repeated, ", "))
	}

	p.Printf("\nAfter a restore:\n")
	if r.Restored && inTrash {
		p.Printf("  - The hunt is IN THE TRASH, as it was in the backup. Run \"cairn hunt untrash %s\".\n", r.Hunt)
	}
	if !r.Removals.Complete {
		p.Printf("  - This cluster's audit log does not cover all the time since the backup. Erased nicknames,\n" +
			"    photos, positions and questions, deleted or reset teams, and revoked team cards MAY BE BACK.\n" +
			"    Disqualifications, judges' decisions and edits may be undone. Repeat those changes.\n")
	}
	if undone := r.Removals.Undone; len(undone) > 0 {
		p.Printf("  - These acts followed the backup, and are UNDONE. Repeat those that still matter.\n"+
			"    \"cairn audit --hunt %s --since %s\" has the details.\n", r.Hunt, asOf)
		for _, action := range slices.Sorted(maps.Keys(undone)) {
			p.Printf("      %s: %d\n", action, undone[action])
		}
	}
	if teams := r.Removals.NewJoinCodes; len(teams) > 0 {
		p.Printf("  - The cards of these teams were revoked after the backup. Print their new ones: %s.\n",
			strings.Trim(fmt.Sprint(teams), "[]"))
	}
	if r.Expires && !r.KeptDates {
		p.Printf("  - privacy.retain has started again. To keep an earlier date, run \"cairn hunt erase\" then.\n")
	}
	p.Printf("  - Phones send lost play again, but a changed app can omit a hint or start again. Check new starts.\n")
	p.Printf("  - Players join again with their team cards. Invite the hunt's staff, and add its webhooks, again.\n")
	if r.HasPrizes {
		p.Printf("  - Prizes are suspended until \"cairn prize resume\". Use --skip for those won since the backup.\n" +
			"    Wins per address are counted from zero.\n")
	}
	if r.SharesCodes {
		p.Printf("  - ANOTHER RUN HAS SOME OF ITS VOUCHER CODES. " +
			"Remove those from one run before you resume a prize.\n")
	}
}
