//go:build full

package simulation

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cairn/cluster/clustertest"
)

// trial is a test that should kill a mutant.
type trial struct {
	where string // a package in cluster/internal, or "" for this one
	run   string // pattern for -test.run
	kinds string // NEMESIS for TestFaultSeeds
}

// directed maps each mutant to the test that kills it. seeded maps some to the kinds of fault
// under which random seeds can kill them.
var (
	directed = map[string]trial{
		"no-fsync":          {"", "TestPowerCutOfAll", ""},
		"fast-heartbeats":   {"raftgroup", "TestHeartbeatsDoNotLoseEntries", ""},
		"disk-later":        {"raftgroup", "TestReplicatesDuringLocalWrite", ""},
		"rash-removal":      {"raftgroup", "TestConfigurationCommitted", ""},
		"one-copy":          {"", "TestUploadNeedsAMajority", ""},
		"no-file-catch-up":  {"", "TestPhotosOutliveTheirReplicas", ""},
		"unsynced-file":     {"", "TestPhotoSurvivesPowerCutOfAll", ""},
		"dedup-off":         {"", "TestKeyOutlives", ""},
		"stale-as-strong":   {"", "TestReadBehindEntryUnderWay", ""},
		"no-catch-up":       {"", "TestNewcomerCatchesUpFirst", ""},
		"early-ack":         {"", "TestIsolatedLeaderDoesNotAcknowledge", ""},
		"answers-deposed":   {"", "TestIsolatedLeaderDoesNotAcknowledge", ""},
		"apply-order":       {"", "TestPowerCutOfAll", ""},
		"snapshot-forgets":  {"", "TestKeyOutlives", ""},
		"verify-leader":     {"", "TestReadBehindEntryUnderWay", ""},
		"read-under-way":    {"", "TestReadBehindEntryUnderWay", ""},
		"name-again":        {"", "TestWipedReplica", ""},
		"nominate-anyone":   {"raftgroup", "TestNonVoterDoesNotCampaign", ""},
		"time-back":         {"", "TestSkewedLeaders", ""},
		"first-offset":      {"", "TestLeaderClockJumpsDuringStart", ""},
		"any-version":       {"", "TestLaggingCatalog", ""},
		"new-key":           {"", "TestLostResponse", ""},
		"hasty-change":      {"", "TestPausedEverywhere", ""},
		"hasty-revocation":  {"", "TestRevokedEverywhere", ""},
		"reset-forgets":     {"", "TestRepairsUnderFaults", ""},
		"keeps-erased":      {"", "TestRepairsUnderFaults", ""},
		"backup-no-barrier": {"", "TestBackupThroughDeposedLeader", ""},
		"backup-no-files":   {"", "TestBackupThroughEveryNode", ""},
		"restore-no-skip":   {"", "TestRestoreReusesNoNumber", ""},
		"no-key-exchange":   {"", "TestMemberMissesRotations", ""},
		"no-replacement":    {"", "TestReplaceEveryDisk", ""},

		"split-keeps-slots":  {"", "TestRequestsBeforePublication", ""},
		"split-forgets-keys": {"", "TestRequestsBeforePublication", ""},
		"split-any-range":    {"", "TestRequestsBeforePublication", ""},
		"split-broadcast":    {"", "TestRequestsBeforePublication", ""},
		"split-discards":     {"", "TestSplitAwaitsAMajority", ""},
		"split-unsaved":      {"", "TestSplitAwaitsAMajority", ""},
		"split-starts-empty": {"", "TestSeedingAwaitsTheParent", ""},
		"split-no-inherit":   {"", "TestRecoverFromReplicaThatMissedSplit", ""},
		"split-moves-voters": {"", "TestVotersStayDuringSplit", ""},
		"split-moves-early":  {"", "TestLateVoterKeepsItsName", ""},
		"split-name-first":   {"", "TestLateVoterKeepsItsName", ""},

		"load-ignores-room": {"placement", "TestSplitsByLoadOnlyIfTheyHelp", ""},
		"load-parts-stay":   {"", "TestHotHuntsAreSeparated", ""},

		"spread-home-read":   {"", "TestListBehindTheSpread", ""},
		"spread-home-write":  {"", "TestCreateBehindTheSpread", ""},
		"split-by-hash":      {"", "TestSplitKeepsPinnedTeams", ""},
		"split-leaves-small": {"", "TestSplitKeepsPinnedTeams", ""},
		"snapshot-no-layout": {"", "TestLayoutOutlivesRestarts", ""},
		"snapshot-no-pins":   {"", "TestLayoutOutlivesRestarts", ""},
		"age-of-one-hop":     {"", "TestBoardAgeAcrossNodes", ""},
		"no-gap-on-failover": {"", "TestStreamGapOnFailover", ""},
		"no-gap-on-move":     {"", "TestStreamGapOnMove", ""},

		"unload-any-state":    {"", "TestGuessOvertakesUnloading", ""},
		"unload-one-copy":     {"", "TestUnloadingNeedsEveryVoter", ""},
		"unload-unreferenced": {"", "TestNewVoterNeedsStateFile", ""},
		"unload-stays-pinned": {"", "TestDeletionOfUnloadedHunt", ""},
		"unload-split-drops":  {"", "TestSplitMovesUnloadedHunt", ""},
		"unload-never-due":    {"", "TestRetentionOfUnloadedHunt", ""},
		"unload-backup-lacks": {"", "TestBackupOutlastedByCollection", ""},

		"shift-new-key": {"", "TestInterruptedShift", ""},
		"shift-partial": {"", "TestInterruptedShift", ""},

		"prize-overrun":        {"", "TestPrizesRunOut", ""},
		"prize-early-win":      {"", "TestPrizesRunOut", ""},
		"prize-reset-forgets":  {"", "TestPrizesRunOut", ""},
		"prize-stays-gone":     {"", "TestPrizesRunOut", ""},
		"prize-no-fence":       {"", "TestPrizesRunOut", ""},
		"prize-unjudged":       {"", "TestGalaWithoutFaults", ""},
		"prize-no-turns":       {"", "TestGalaWithoutFaults", ""},
		"prize-gift-overrun":   {"", "TestGalaWithoutFaults", ""},
		"prize-ranks-move":     {"", "TestGalaWithoutFaults", ""},
		"prize-ranks-early":    {"", "TestGalaWithoutFaults", ""},
		"prize-no-sweep":       {"", "TestPrizeOwnerWithoutQuorum", ""},
		"prize-timeout-misses": {"", "TestPrizeOwnerWithoutQuorum", ""},
		"prize-not-suspended":  {"", "TestPrizesRestoredMidRace", ""},
		"prize-no-reconcile":   {"", "TestPrizesRestoredMidRace", ""},

		"state-stale-read":  {"", "TestPhoneReconnectsToLaggingNode", ""},
		"state-old-catalog": {"", "TestPhoneReconnectsToLaggingNode", ""},
		"state-no-timer":    {"", "TestPhonesFollowEachStep", ""},
		"state-old-values":  {"", "TestPhoneRereadsOutdatedValues", ""},
		"state-keeps-clues": {"", "TestPhonesFollowEachStep", ""},
		"state-live-values": {"", "TestPhonesFollowEachStep", ""},
	}
	seeded = map[string]string{
		"no-fsync": "power", "disk-later": "power,disk", "dedup-off": "leaders", "stale-as-strong": "partition",
		"early-ack":       "partition,crash",
		"answers-deposed": "leaders,partition", "apply-order": "leaders", "snapshot-forgets": "leaders,power",
		"verify-leader": "leaders", "read-under-way": "leaders", "time-back": "clock,leaders",
		"any-version": "leaders", "new-key": "delay,partition", "hasty-change": "leaders",
		"hasty-revocation": "silence",
		"backup-no-files":  "backup", "restore-no-skip": "restore", "no-key-exchange": "keys",
		"no-replacement":    "replace",
		"split-keeps-slots": "split", "split-forgets-keys": "split", "split-any-range": "split",
		"split-by-hash": "split", "snapshot-no-pins": "power,leaders", "age-of-one-hop": "leaders",
		"shift-new-key": "leaders",
		"prize-overrun": "crash", "prize-no-sweep": "power", "prize-timeout-misses": "partition",
		"prize-not-suspended": "restore",
	}
)

// TestMutants requires that every mutant is killed by its directed test. That needs a second build of the whole
// module, so it runs only with MUTANT=every, as in "make test-release", or with the name of one mutant.
//
// With CAIRN_LONG=1 or TIME (per mutant), it also runs random seeds against the mutants in seeded. The seeds must kill
// more than half of those mutants, which shows that the history checkers are effective.
func TestMutants(t *testing.T) {
	if os.Getenv(clustertest.MutantVariable) != "" {
		t.Skip("this is a mutant")
	}
	for _, m := range clustertest.Mutants {
		if _, known := directed[m.Name]; !known {
			t.Fatalf("the mutant %s has no directed test", m.Name)
		}
	}
	chosen := os.Getenv("MUTANT")
	if chosen == "" {
		t.Skip("MUTANT=every (make test-release) runs this test")
	}
	if _, known := directed[chosen]; !known && chosen != "every" {
		t.Fatalf("MUTANT: there is no mutant %q", chosen)
	}

	b := buildMutants(t)
	scenarios := "TestReadBehind|TestIsolatedLeader|TestPowerCutOfAll|TestKeyOutlives" +
		"|TestSkewed|TestLostResponse|TestNewcomer|TestLagging|TestWiped|TestPaused|TestRevokedEv" +
		"|TestUploadNeeds|TestPhotosOutlive|TestPhotoSurvivesPower|TestRepairsUnder" +
		"|TestBackupThrough|TestRestoreReuses|TestMemberMissesRotations|TestReplaceEveryDisk|TestLeaderClockJumps" +
		"|TestRequestsBeforePublication|TestSplitAwaits|TestSeedingAwaits|TestVotersStay|TestLateVoter" +
		"|TestListBehind|TestCreateBehind|TestSplitKeepsPinned|TestLayoutOutlives|TestBoardAgeAcross|TestStreamGap" +
		"|TestPhone|TestInterruptedShift|TestPrizesRunOut|TestPrizeOwner|TestPrizesRestored|TestGalaWithout" +
		"|TestGuessOvertakes|TestUnloadingNeeds|TestNewVoterNeeds|TestRetentionOfUnloaded|TestBackupOutlasted" +
		"|TestDeletionOfUnloaded|TestSplitMovesUnloaded"
	if by, out := b.try(t, "", trial{run: scenarios}, 0); by != "" {
		t.Fatalf("the directed tests fail without a mutant: %s\n%s", by, out)
	}
	var seedTime time.Duration
	if os.Getenv("CAIRN_LONG") == "1" {
		seedTime = 2 * time.Minute
	}
	if s := os.Getenv("TIME"); s != "" {
		seedTime = duration(t, s)
	}
	fmt.Printf("%-18s %-8s %-50s %s\n", "mutant", "after", "caught by", "how")
	found := 0
	for _, m := range clustertest.Mutants {
		if chosen != "every" && chosen != m.Name {
			continue
		}
		b.kill(t, m, directed[m.Name], 0)
		if kinds := seeded[m.Name]; kinds != "" && seedTime > 0 {
			if b.kill(t, m, trial{run: "TestFaultSeeds", kinds: kinds}, seedTime) {
				found++
			}
		}
	}
	if chosen == "every" && seedTime > 0 && found <= len(seeded)/2 {
		t.Errorf("random seeds found only %d of %d mutants", found, len(seeded))
	}
}

// maxTries is how often a directed test is run against a mutant. Scheduling and Raft's random
// timeouts can let a mutant pass by chance.
const maxTries = 6

// kill runs a trial against a mutant and prints a row of the table.
func (b builtMutants) kill(t *testing.T, m clustertest.Mutant, tr trial, limit time.Duration) (caught bool) {
	t.Helper()
	begin := time.Now()
	by, out, tries := "", "", 0
	for by == "" && tries < maxTries && (tries == 0 || limit == 0) {
		by, out = b.try(t, m.Name, tr, limit)
		tries++
	}
	name := tr.run
	if tries > 1 {
		name += fmt.Sprintf(", %d tries", tries)
	}
	if tr.kinds != "" {
		name += " (" + tr.kinds + ")"
	}
	if caught = by != ""; !caught {
		by = "SURVIVED"
		if limit == 0 {
			t.Errorf("%s (%s) survived %s in %d tries:\n%s", m.Name, m.Description, tr.run, tries, out)
		}
	}
	fmt.Printf("%-18s %-8s %-50s %.200s\n", m.Name, time.Since(begin).Round(100*time.Millisecond), name, by)
	return caught
}

// builtMutants holds the test binaries that contain all mutants.
type builtMutants struct{ dir string }

func buildMutants(t *testing.T) builtMutants {
	t.Helper()
	b := builtMutants{t.TempDir()}
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := clustertest.Overlay(root, b.dir, clustertest.MutantChanges())
	if err != nil {
		t.Fatal(err)
	}
	for _, pkg := range []string{"", "raftgroup", "placement"} {
		cmd := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags=full", "-vet=off", "-ldflags=-w",
			"-overlay", overlay, "-o", b.program(pkg), ".")
		cmd.Dir = directory(pkg)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build the mutants: %v\n%s", err, out)
		}
	}
	return b
}

// directory returns the directory of a trial's package.
func directory(pkg string) string {
	if pkg == "" {
		return "."
	}
	return filepath.Join("../../internal", pkg)
}

func (b builtMutants) program(pkg string) string { return filepath.Join(b.dir, "test-"+pkg) }

// findingLine matches a test failure, and seedLine the seed printed before it.
var (
	findingLine = regexp.MustCompile(`^\s*(\w+_test\.go:\d+: .*|panic: .*)`)
	seedLine    = regexp.MustCompile(`^CAIRN_SEED=\d+`)
)

// try runs a trial once and returns its first failure, or "" if it passed.
func (b builtMutants) try(t *testing.T, mutant string, tr trial, limit time.Duration) (by, out string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit+10*time.Minute) // allows for a loaded machine
	defer cancel()
	cmd := exec.CommandContext(ctx, b.program(tr.where), "-test.run", "^("+tr.run+")", "-test.failfast")
	cmd.Dir = directory(tr.where)
	cmd.Env = append(os.Environ(), clustertest.MutantVariable+"="+mutant,
		"CAIRN_LONG=", "CAIRN_SEED=", "CAIRN_FAULTS_DIR=", "LAYOUT=",
		"TMPDIR="+b.dir, "TIME="+limit.String(), "NEMESIS="+tr.kinds)
	raw, err := cmd.CombinedOutput()
	if err == nil {
		return "", string(raw)
	}
	seed := ""
	for _, line := range strings.Split(string(bytes.ToValidUTF8(raw, nil)), "\n") {
		if s := seedLine.FindString(line); s != "" {
			seed = s + " "
		}
		// the scenario was not reached, which does not kill the mutant
		if strings.Contains(line, "precondition failed") {
			return "", string(raw)
		}
		if m := findingLine.FindStringSubmatch(line); m != nil {
			return seed + m[1], string(raw)
		}
	}
	t.Errorf("the mutant %q exited without a test failure: %v\n%s", mutant, err, raw)
	return "", string(raw)
}
