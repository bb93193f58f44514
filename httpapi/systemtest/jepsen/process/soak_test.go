//go:build full && linux

package process

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
	"cairn/httpapi/systemtest/bench/district"
	"cairn/httpapi/systemtest/jepsen"
)

const (
	// soakSlowdown lengthens the pauses of the workloads and those between faults. At the usual pace, the history of
	// two hours would not fit into memory, and the cluster would never reach a steady state.
	soakSlowdown = 10
	// soakLongLived nodes are paused and cut off, but never restarted, because a restart would hide a leak.
	soakLongLived = 2
)

// soakNemesis is the soak test: one cluster that lives for hours, to show what a short run cannot.
//
// Beside the workloads of every run, it has the district's day of the scale benchmark, a hostile creator and scheduled
// backups. The nodes run the usual program with small limits, on the real file system and without faults of clocks.
// In addition to the usual checks, the last scheduled backup is restored and audited, and no resource may keep growing.
func soakNemesis(list []nemesis) nemesis {
	n := anyOf("soak", list, "kill-one", "kill-leader", "kill-controller", "kill-minority", "kill-majority",
		"rolling-restart", "pause-leader", "pause-controller", "pause-minority", "starve", "halves", "isolate-leader",
		"isolate-controller", "block-outbound", "bridge", "flap", "loss", "delay", "lost-responses", "drain", "replace",
		"rotate-keys")
	n.soak = true
	n.defaults = true
	n.minTime = 4 * time.Minute // until the first lesson has ended
	return n
}

// soakFlags returns the nodes' additional flags. Backups are kept for only an hour, so that they expire during the run.
func soakFlags(dir string) []string {
	return []string{"--backup-to", backupDir(dir), "--backup-keep", "1", "--debug", "127.0.0.1:0"}
}

func backupDir(dir string) string { return filepath.Join(dir, "backups") }

// soak holds what the soak test adds to a run.
type soak struct {
	rig     *rig
	day     *district.Day
	hostile *hostileCreator
	usage   *usage
	stops   []func()

	falseWarnings map[string]string // the first message for each code; written by watchWarnings
}

func (r *rig) startSoak(p *plan) *soak {
	r.longLived = soakLongLived
	day, err := district.Open(r.ctx, district.Config{
		URLs: r.clusterInfo.URLs, AdminToken: r.clusterInfo.Admin, Units: nodes, GuessInterval: 20 * time.Second,
		Dial: r.http.Transport.(*http.Transport).DialContext, Audit: true,
	})
	if err != nil {
		r.t.Fatal(err)
	}

	day.Play()

	s := &soak{rig: r, day: day, usage: &usage{rig: r}, falseWarnings: map[string]string{}}
	r.t.Cleanup(func() { s.stop() })
	s.hostile = r.newHostileCreator(p.seed)
	s.stops = []func(){r.during(s.usage.record), r.during(s.hostile.run), r.during(s.watchWarnings)}
	return s
}

func (s *soak) stop() district.Report {
	for _, stop := range s.stops {
		stop()
	}
	return s.day.Stop()
}

// finish ends the additional workloads and reports their findings. It must precede the audit.
func (s *soak) finish(p *plan, report reportFunc) {
	r := s.rig
	day := s.stop()
	r.logf("the district has done %v; failed attempts: %v", day.Done, day.Failed)
	for _, finding := range day.Findings {
		report("district", "%s", finding)
	}
	for _, what := range []string{"guess", "edit", "audit", "deletion"} {
		r.count.add("district: "+what, int(day.Done[what]))
		if day.Done[what] == 0 {
			report("minimums", "the district has no %s", what)
		}
	}
	if failed := day.Done["deletion"] - day.Done["creation with its joins"]; failed > nodes {
		report("minimums", "%d of the district's hunts did not open, so its load was not level", failed)
	}
	s.hostile.check(report)
	s.checkRetention(report)
	s.checkWarnings(report)

	// The picture is beside the run's directory, which is deleted if the run passes.
	picture := filepath.Join(filepath.Dir(r.dir), "soak.svg")
	r.logf("the use of resources is drawn in %s", picture)
	s.usage.check(report)
	err := os.WriteFile(picture, s.usage.draw(p.duration), 0o644)

	// The teams of the remaining hunts would mislead checkPlacement.
	err = errors.Join(err, r.poll(auditTimeout, s.chooseLastBackup), s.day.DeleteHunts(r.ctx))
	s.hostile.deleteHunts(r.ctx, 0)
	if err != nil {
		report("run", "%v", err)
	}
}

// Warnings that are true in the soak test.
var (
	// lastingWarnings follow from the nodes' settings.
	lastingWarnings = []string{condition.BackupUnencrypted.Code}
	// faultWarnings can follow from nodes that are down, slow or cut off.
	faultWarnings = []string{
		condition.ControllerUnreachable.Code, condition.QuorumLost.Code, condition.NodeDown.Code,
		condition.NoRedundancy.Code, condition.BackupFailed.Code, condition.MediaMissing.Code,
		condition.CopyingDocuments.Code,
	}
)

// warningsExcept returns the status's warnings, without those that have one of the codes.
func (s *soak) warningsExcept(ctx context.Context, codes []string) ([]rest.ClusterWarning, error) {
	admin := s.rig.admin(1, s.rig.wanted()...)
	status, err := client.Call(ctx, admin, rest.GetCluster, rest.Read{Consistency: rest.Stale}, nil)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(status.Warnings, func(w rest.ClusterWarning) bool {
		return slices.Contains(codes, w.Code)
	}), nil
}

// watchWarnings records the warnings that no fault explains, until ctx ends.
func (s *soak) watchWarnings(ctx context.Context) {
	for delay.Sleep(ctx, time.Second) {
		warnings, err := s.warningsExcept(ctx, slices.Concat(lastingWarnings, faultWarnings))
		if err == nil { // a fault may prevent a response
			s.rig.count.add("statuses", 1)
		}
		for _, w := range warnings {
			if s.falseWarnings[w.Code] == "" {
				s.rig.logf("a false warning %s: %s", w.Code, w.Message)
				s.falseWarnings[w.Code] = w.Message
			}
		}
	}
}

// checkWarnings reports the false warnings, and those that outlast the faults. watchWarnings must have ended.
func (s *soak) checkWarnings(report reportFunc) {
	for code, message := range s.falseWarnings {
		report("warnings", "%s is false: %s", code, message)
	}

	err := s.rig.poll(auditTimeout, func() error {
		warnings, err := s.warningsExcept(s.rig.ctx, lastingWarnings)
		if len(warnings) > 0 {
			return fmt.Errorf("the healthy cluster has %v", warnings)
		}
		return err
	})
	if err != nil {
		report("warnings", "%v", err)
	}
}

// checkRetention requires that the backups from before the last hour are gone.
func (s *soak) checkRetention(report reportFunc) {
	manifests, _ := filepath.Glob(filepath.Join(backupDir(s.rig.dir), "*.manifest")) // the pattern is valid
	if len(manifests) == 0 {
		report("retention", "the destination has no manifest")
	}
	for _, path := range manifests {
		if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > time.Hour+maxBackupAge {
			report("retention", "%s has not been deleted", info.Name())
		}
	}
}

// chooseLastBackup makes the audit restore the newest scheduled backup.
func (s *soak) chooseLastBackup() error {
	r := s.rig
	list, err := client.Call(r.ctx, r.admin(1, r.wanted()...), rest.ListBackups, nil, nil)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(list.Backups, func(b rest.Backup) bool { return b.Location != "" })
	if i < 0 {
		return errors.New("there is no scheduled backup")
	}

	last := list.Backups[i]
	age := time.Since(last.Started.Std())
	r.logf("the last scheduled backup began %v ago; %d backups have failed", age.Round(time.Second), list.Failures)
	if age > maxBackupAge {
		return errors.New("the scheduled backups have stopped")
	}
	op := jepsen.Op{Backup: last.ID, Call: r.log.Now() - age, Return: r.log.Now()}
	r.archives.taken = append(r.archives.taken, takenBackup{op, last.Location})
	return nil
}

// maxBackupAge allows for a few of the backups, one of which is due every minute, to have met a fault.
const maxBackupAge = 10 * time.Minute
