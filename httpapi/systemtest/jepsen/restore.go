package jepsen

import (
	"context"
	"fmt"
	"slices"

	"cairn/fsm"
)

// AuditRestored audits a cluster that was restored from a backup, through its node 0. ops is the history of the
// original cluster, and backup is the operation that took the backup, with the fields Backup, Call and Return. The
// audit also retries each team's last submission from before the backup, which the restored cluster must replay.
func (w Workload) AuditRestored(ctx context.Context, cluster *Client, log *Log, backup Op, ops []Op) {
	backup.Kind = Restore
	backup.Outcome = OK
	log.Add(backup)

	c := newWorker(w, &knownVersion{}, cluster, log, mediaClient(w)+1)
	c.joinAll(ctx, cluster, Op{Kind: RestoredLate, Backup: backup.Backup})

	last := map[fsm.TeamID]*Op{} // each team's last submission that the backup must contain
	for i := range ops {
		switch op := &ops[i]; {
		case !acknowledgedBefore(op, &backup):
		case op.Kind == Submit:
			last[op.Team] = op
		case op.Kind == Upload:
			file := Op{Kind: RestoredFile, Backup: backup.Backup, Team: op.Team, Key: op.Key}
			c.callUntilOK(ctx, file, download(cluster))
		}
	}

	for team := range w.Teams() {
		c.callUntilOK(ctx, Op{Kind: RestoredTeam, Backup: backup.Backup, Team: TeamID(team)},
			func(ctx context.Context, op *Op) (err error) {
				if op.Results, err = cluster.History(ctx, 0, op.Team); err == nil {
					op.Timeline, err = cluster.Timeline(ctx, 0, op.Team)
				}
				if sent := last[op.Team]; err == nil && sent != nil {
					op.Result = new(Result)
					*op.Result, err = cluster.Submit(ctx, 0, op.Team, sentClue(sent), sent.Answer, sent.Key)
				}
				return err
			})
	}

	c.callUntilOK(ctx, Op{Kind: RestoredHunt, Backup: backup.Backup}, func(ctx context.Context, op *Op) (err error) {
		op.Version, op.Number, err = cluster.Hunt(ctx, 0)
		return err
	})
}

// acknowledgedBefore reports whether a backup must contain the effect of op.
func acknowledgedBefore(op, backup *Op) bool { return op.Outcome == OK && op.Return < backup.Call }

// checkRestores compares each restored cluster with the history of the original cluster.
func checkRestores(h *history) (findings []string) {
	backups := map[string]*Op{}
	for i := range h.ops { // a backup precedes its audit
		op := &h.ops[i]
		var found []string
		switch backup := backups[op.Backup]; {
		case op.Kind == Restore:
			backups[op.Backup] = op
		case backup == nil: // an operation on the original cluster
		case op.Outcome != OK:
			found = []string{fmt.Sprintf("%s %s %s cannot be read: %s", op.Kind, op.Team, op.Key, op.Text)}
		case op.Kind == RestoredFile && op.Answer != op.Key:
			found = []string{fmt.Sprintf("file %s has other content", op.Key)}
		case op.Kind == RestoredLate:
			first := h.registered[op.Team]
			if first != nil && acknowledgedBefore(first, backup) && op.Created != first.Created {
				found = []string{fmt.Sprintf("%s was registered before the backup and is lost", op.Team)}
			}
		case op.Kind == RestoredTeam:
			found = h.checkRestoredTeam(backup, op)
		case op.Kind == RestoredHunt:
			found = h.checkRestoredHunt(backup, op)
		}

		for _, f := range found {
			findings = append(findings, fmt.Sprintf("backup %s: %s", op.Backup, f))
		}
	}
	return findings
}

// checkRestoredTeam requires a prefix of the team's final history, with everything that was
// acknowledged before the backup. The durable checker has verified that final history.
func (h *history) checkRestoredTeam(backup, read *Op) (findings []string) {
	report := func(format string, args ...any) {
		findings = append(findings, fmt.Sprintf("%s: ", read.Team)+fmt.Sprintf(format, args...))
	}

	final, _ := h.recorded(read.Team)
	if !isPrefix(read.Results, final) || !isPrefix(read.Timeline, h.timeline(read.Team)) {
		report("the restored history is not a prefix of the final one")
	}

	restored := byKey(read.Results)
	for key, attempts := range h.attempts[read.Team] {
		_, ok := restored[key]
		if !ok && slices.ContainsFunc(attempts, func(op *Op) bool { return acknowledgedBefore(op, backup) }) {
			report("%s was acknowledged before the backup and is lost", key)
		}
	}

	required := func(op *Op) bool { return confirmed(op) && acknowledgedBefore(op, backup) }
	for identity, attempts := range h.changes[read.Team] {
		found := slices.ContainsFunc(read.Timeline, func(entry Entry) bool { return entry.identity() == identity })
		if !found && slices.ContainsFunc(attempts, required) {
			report("%s was acknowledged before the backup and is lost", identity)
		}
	}

	if r := read.Result; r != nil && (!r.Replayed || !r.same(restored[r.Key])) {
		report("the retry of %s was not replayed: %+v", r.Key, *r)
	}

	slices.Sort(findings) // they were found in map order
	return findings
}

func isPrefix[E comparable](prefix, all []E) bool {
	return len(prefix) <= len(all) && slices.Equal(prefix, all[:len(prefix)])
}

// checkRestoredHunt requires that the restored hunt has the document of the last edit before the backup, or of a later
// edit. Its version must be higher than any version of the original cluster, so that no old ETag matches it.
func (h *history) checkRestoredHunt(backup, read *Op) (findings []string) {
	var least, most uint64 // the newest version before the backup, and the newest of all
	for _, edit := range h.edits {
		most = max(most, edit.Version)
		if acknowledgedBefore(edit, backup) {
			least = max(least, edit.Version)
		}
	}

	if read.Version <= most {
		findings = append(findings, fmt.Sprintf("the hunt has version %d, but the old cluster reached %d",
			read.Version, most))
	}

	// An edit with an unknown outcome has no known version, so its document may be recent enough.
	recentEnough := func(op Op) bool {
		hasVersion := op.Outcome == OK && op.Version >= least
		return op.Kind == Edit && op.Number == read.Number && (op.Outcome == Unknown || hasVersion)
	}
	if least > 0 && !slices.ContainsFunc(h.ops, recentEnough) {
		findings = append(findings, fmt.Sprintf("the hunt has document %d, which is older than version %d",
			read.Number, least))
	}
	return findings
}
