//go:build full

package simulation

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/clustertest"
)

// mutantPackages are the packages whose tests kill mutants, relative to the root of the module.
var mutantPackages = []string{
	"cluster/clustertest/simulation",
	"cluster/internal/raftgroup",
	"cluster/internal/placement",
	"httpapi/systemtest/jepsen/simulated",
}

// trial is a run of a test that should kill a mutant.
type trial struct {
	test  string
	kinds string        // NEMESIS, for TestFaultSeeds
	limit time.Duration // TIME, for TestFaultSeeds
}

var (
	// directed maps each mutant to the test that kills it.
	directed = map[string]string{
		"no-fsync":          "TestPowerCutOfAll",
		"fast-heartbeats":   "TestHeartbeatsDoNotLoseEntries",
		"disk-later":        "TestReplicatesDuringLocalWrite",
		"rash-removal":      "TestConfigurationCommitted",
		"one-copy":          "TestUploadNeedsAMajority",
		"no-file-catch-up":  "TestPhotosOutliveTheirReplicas",
		"unsynced-file":     "TestPhotoSurvivesPowerCutOfAll",
		"dedup-off":         "TestKeyOutlives",
		"stale-as-strong":   "TestReadBehindEntryUnderWay",
		"no-catch-up":       "TestNewcomerCatchesUpFirst",
		"early-ack":         "TestIsolatedLeaderDoesNotAcknowledge",
		"answers-deposed":   "TestIsolatedLeaderDoesNotAcknowledge",
		"apply-order":       "TestPowerCutOfAll",
		"snapshot-forgets":  "TestKeyOutlives",
		"verify-leader":     "TestReadBehindEntryUnderWay",
		"read-under-way":    "TestReadBehindEntryUnderWay",
		"name-again":        "TestWipedReplica",
		"nominate-anyone":   "TestNonVoterDoesNotCampaign",
		"time-back":         "TestSkewedLeaders",
		"first-offset":      "TestLeaderClockJumpsDuringStart",
		"any-version":       "TestLaggingCatalog",
		"new-key":           "TestLostResponse",
		"hasty-change":      "TestPausedEverywhere",
		"hasty-revocation":  "TestRevokedEverywhere",
		"reset-forgets":     "TestRepairsUnderFaults",
		"keeps-erased":      "TestRepairsUnderFaults",
		"backup-no-barrier": "TestBackupThroughDeposedLeader",
		"backup-no-files":   "TestBackupThroughEveryNode",
		"restore-no-skip":   "TestRestoreReusesNoNumber",
		"no-key-exchange":   "TestMemberMissesRotations",
		"no-replacement":    "TestReplaceEveryDisk",
		"old-image-votes":   "TestOldImageUnderLoad",
		"forgets-uptimes":   "TestOldImageInOutageUnderLoad",
		"votes-unchecked":   "TestOldImageMeetsRestartedWitness",
		"follows-diverged":  "TestOldImageWithoutWitness",

		"split-keeps-slots":  "TestRequestsBeforePublication",
		"split-forgets-keys": "TestRequestsBeforePublication",
		"split-any-range":    "TestRequestsBeforePublication",
		"split-broadcast":    "TestRequestsBeforePublication",
		"split-discards":     "TestSplitAwaitsAMajority",
		"split-unsaved":      "TestSplitAwaitsAMajority",
		"split-starts-empty": "TestSeedingAwaitsTheParent",
		"split-no-inherit":   "TestRecoverFromReplicaThatMissedSplit",
		"split-moves-voters": "TestVotersStayDuringSplit",
		"split-moves-early":  "TestLateVoterKeepsItsName",
		"split-name-first":   "TestLateVoterKeepsItsName",

		"load-ignores-room": "TestSplitsByLoadOnlyIfTheyHelp",
		"load-parts-stay":   "TestHotHuntsAreSeparated",

		"spread-home-read":   "TestListBehindTheSpread",
		"spread-home-write":  "TestCreateBehindTheSpread",
		"split-by-hash":      "TestSplitKeepsPinnedTeams",
		"split-leaves-small": "TestSplitKeepsPinnedTeams",
		"snapshot-no-layout": "TestLayoutOutlivesRestarts",
		"snapshot-no-pins":   "TestLayoutOutlivesRestarts",
		"age-of-one-hop":     "TestBoardAgeAcrossNodes",
		"no-gap-on-failover": "TestStreamGapOnFailover",
		"no-gap-on-move":     "TestStreamGapOnMove",

		"unload-any-state":    "TestGuessOvertakesUnloading",
		"unload-one-copy":     "TestUnloadingNeedsEveryVoter",
		"unload-unreferenced": "TestNewVoterNeedsStateFile",
		"unload-stays-pinned": "TestDeletionOfUnloadedHunt",
		"unload-split-drops":  "TestSplitMovesUnloadedHunt",
		"unload-never-due":    "TestRetentionOfUnloadedHunt",
		"unload-backup-lacks": "TestBackupOutlastedByCollection",

		"backup-misses-guess":    "TestBackupsFollowPlay",
		"backup-trusts-ids":      "TestBackupAccidents",
		"backup-expects-nothing": "TestNextLeaderLacksTheMount",
		"backup-late-manifest":   "TestBackupFaultAtEachStep",

		"document-one-copy":         "TestDocumentNeedsAMajority",
		"document-unsynced":         "TestDocumentSurvivesPowerCutOfAll",
		"document-no-guard":         "TestNewVoterNeedsDocuments",
		"document-voter-leaves":     "TestNewVoterNeedsDocuments",
		"document-voters-only":      "TestDocumentOutlivesTheVoters",
		"document-stale-collection": "TestIsolatedNodeKeepsDocuments",
		"document-stays-pinned":     "TestCollectionOfDocuments",
		"document-not-restored":     "TestDocumentsAreRestored",
		"read-unconfirmed":          "TestReadIndexNeedsVoters",
		"read-old-commit":           "TestReadIndexOfNewLeader",

		"slow-clock-no-restart": "TestSlowClockShortensNoPeriod",

		"shift-new-key": "TestInterruptedShift",
		"shift-partial": "TestInterruptedShift",

		"timeline-skips-team": "TestWarehouseResumes",
		"timeline-quiet-edit": "TestWarehouseResumes",

		"prize-overrun":        "TestPrizesRunOut",
		"prize-early-win":      "TestPrizesRunOut",
		"prize-reset-forgets":  "TestPrizesRunOut",
		"prize-stays-gone":     "TestPrizesRunOut",
		"prize-no-fence":       "TestPrizesRunOut",
		"prize-unjudged":       "TestStaffPrizesWithoutFaults",
		"prize-no-turns":       "TestStaffPrizesWithoutFaults",
		"prize-gift-overrun":   "TestStaffPrizesWithoutFaults",
		"prize-no-sweep":       "TestPrizeLedgerWithoutQuorum",
		"prize-timeout-misses": "TestPrizeLedgerWithoutQuorum",
		"prize-not-suspended":  "TestPrizesRestoredMidRace",
		"prize-no-reconcile":   "TestPrizesRestoredMidRace",

		"notice-repeated":    "TestNoticesWithoutTheirHome",
		"notice-split-drops": "TestNoticesFollowTheirHome",
		"notice-no-gap":      "TestPhonesFollowEachStep",
		"notice-taken-back":  "TestNoticesWithoutTheirHome",

		"state-stale-read":  "TestPhoneReconnectsToLaggingNode",
		"state-no-timer":    "TestPhonesFollowEachStep",
		"state-old-values":  "TestPhoneRereadsOutdatedValues",
		"state-keeps-clues": "TestPhonesFollowEachStep",
		"state-live-values": "TestPhonesFollowEachStep",
	}

	// seeded maps some mutants to the kinds of fault under which random seeds can kill them.
	seeded = map[string]string{
		"no-fsync": "power", "disk-later": "power,disk", "dedup-off": "leaders", "stale-as-strong": "partition",
		"early-ack":       "partition,crash",
		"answers-deposed": "leaders,partition", "apply-order": "leaders", "snapshot-forgets": "leaders,power",
		"verify-leader": "leaders", "read-under-way": "leaders", "time-back": "clock,leaders",
		"any-version": "leaders", "new-key": "delay,partition", "hasty-change": "leaders",
		"hasty-revocation": "silence",
		"backup-no-files":  "backup", "restore-no-skip": "restore", "no-key-exchange": "keys",
		"no-replacement": "replace", "old-image-votes": "image",
		"split-keeps-slots": "split", "split-forgets-keys": "split", "split-any-range": "split",
		"split-by-hash": "split", "snapshot-no-pins": "power,leaders", "age-of-one-hop": "leaders",
		"shift-new-key": "leaders",
		"prize-overrun": "crash", "prize-no-sweep": "power", "prize-timeout-misses": "partition",
		"prize-not-suspended": "restore",

		"slow-clock-no-restart": "slow-clock",

		"document-unsynced": "power", "document-not-restored": "restore",
	}
)

// TestMutants requires that every mutant is killed by its directed test. That needs a second build of the whole
// module, so it runs only with MUTANT=every, as in "make mutants", or with a list of names.
//
// MUTANT=seeded runs random seeds instead, against the mutants in seeded, each for TIME or two minutes. The seeds must
// kill more than half of those mutants, which shows that the history checkers are effective.
func TestMutants(t *testing.T) {
	if os.Getenv(clustertest.MutantVariable) != "" {
		t.Skip("this is a mutant")
	}
	for _, m := range clustertest.Mutants {
		if _, known := directed[m.Name]; !known {
			t.Fatalf("the mutant %s has no directed test", m.Name)
		}
	}
	if os.Getenv("MUTANT") == "seeded" {
		killWithSeeds(t)
		return
	}
	chosen := chosenMutants(t)
	b := buildMutants(t)

	// A failure proves nothing unless the test passes without the mutant.
	tests := map[string]bool{}
	for _, m := range chosen {
		tests[directed[m.Name]] = true
	}
	for test := range tests {
		if by, out := b.try(t, "", trial{test: test}); by != "" {
			t.Fatalf("%s fails without a mutant: %s\n%s", test, by, out)
		}
	}

	fmt.Printf(mutantRow, "mutant", "after", "caught by", "how")
	for _, m := range chosen {
		b.kill(t, m, trial{test: directed[m.Name]})
	}
}

func killWithSeeds(t *testing.T) {
	limit, err := time.ParseDuration(cmp.Or(os.Getenv("TIME"), "2m"))
	if err != nil {
		t.Fatalf("TIME: %v", err)
	}
	b := buildMutants(t)

	fmt.Printf(mutantRow, "mutant", "after", "caught by", "how")
	found := 0
	for _, m := range clustertest.Mutants {
		kinds := seeded[m.Name]
		if kinds != "" && b.kill(t, m, trial{test: "TestFaultSeeds", kinds: kinds, limit: limit}) {
			found++
		}
	}
	if found <= len(seeded)/2 {
		t.Errorf("random seeds found only %d of %d mutants", found, len(seeded))
	}
}

const mutantRow = "%-18s %-8s %-50s %.200s\n"

// chosenMutants returns the mutants that MUTANT names, and skips the test if it names none.
func chosenMutants(t *testing.T) (chosen []clustertest.Mutant) {
	names := os.Getenv("MUTANT")
	switch names {
	case "":
		t.Skip("MUTANT=every (make mutants) runs this test")
	case "every":
		return clustertest.Mutants
	}

	for name := range strings.SplitSeq(names, ",") {
		i := slices.IndexFunc(clustertest.Mutants, func(m clustertest.Mutant) bool { return m.Name == name })
		if i < 0 {
			t.Fatalf("MUTANT: there is no mutant %q", name)
		}
		chosen = append(chosen, clustertest.Mutants[i])
	}
	return chosen
}

// maxTries is how often a directed test is run against a mutant. Scheduling and Raft's random
// timeouts can let a mutant pass by chance.
const maxTries = 6

// kill runs a trial against a mutant and prints a row of the table.
func (b builtMutants) kill(t *testing.T, m clustertest.Mutant, tr trial) (caught bool) {
	t.Helper()
	begin := time.Now()
	by, out, tries := "", "", 0
	for by == "" && tries < maxTries && (tries == 0 || tr.limit == 0) {
		by, out = b.try(t, m.Name, tr)
		tries++
	}

	name := tr.test
	if tries > 1 {
		name += fmt.Sprintf(", %d tries", tries)
	}
	if tr.kinds != "" {
		name += " (" + tr.kinds + ")"
	}
	if caught = by != ""; !caught {
		by = "SURVIVED"
		if tr.limit == 0 {
			t.Errorf("%s (%s) survived %s in %d tries:\n%s", m.Name, m.Description, tr.test, tries, out)
		}
	}
	fmt.Printf(mutantRow, m.Name, time.Since(begin).Round(100*time.Millisecond), name, by)
	return caught
}

// builtMutants holds the test binaries of the mutantPackages. Each binary contains all mutants, and an environment
// variable selects the active mutant.
type builtMutants struct {
	root, dir string
	packageOf map[string]string // by the name of a test
}

func buildMutants(t *testing.T) builtMutants {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	b := builtMutants{root: root, dir: t.TempDir(), packageOf: map[string]string{}}
	overlay, err := clustertest.Overlay(root, b.dir, clustertest.MutantChanges())
	if err != nil {
		t.Fatal(err)
	}

	for _, pkg := range mutantPackages {
		build := exec.CommandContext(t.Context(), "go", "test", "-c", "-tags=full", "-vet=off", "-ldflags=-w",
			"-overlay", overlay, "-o", b.program(pkg), ".")
		build.Dir = filepath.Join(root, pkg)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("build the mutants: %v\n%s", err, out)
		}

		tests, err := exec.CommandContext(t.Context(), b.program(pkg), "-test.list", "^Test").Output()
		if err != nil {
			t.Fatalf("list the tests of %s: %v", pkg, err)
		}
		for test := range strings.FieldsSeq(string(tests)) {
			b.packageOf[test] = pkg
		}
	}
	return b
}

func (b builtMutants) program(pkg string) string {
	return filepath.Join(b.dir, filepath.Base(pkg)+".test")
}

// findingLine matches a test failure, and seedLine the seed printed before it.
var (
	findingLine = regexp.MustCompile(`^\s*(\w+\.go:\d+: .*|panic: .*)`)
	seedLine    = regexp.MustCompile(`^CAIRN_SEED=\d+`)
)

// try runs a trial once and returns its first failure, or "" if it passed.
func (b builtMutants) try(t *testing.T, mutant string, tr trial) (by, out string) {
	t.Helper()
	pkg := b.packageOf[tr.test]
	if pkg == "" {
		t.Fatalf("no package has the test %s", tr.test)
	}

	ctx, cancel := context.WithTimeout(t.Context(), tr.limit+10*time.Minute) // allows for a loaded machine
	defer cancel()
	cmd := exec.CommandContext(ctx, b.program(pkg), "-test.run", "^"+tr.test+"$", "-test.failfast")
	cmd.Dir = filepath.Join(b.root, pkg)
	cmd.Env = append(os.Environ(), clustertest.MutantVariable+"="+mutant,
		"CAIRN_LONG=", "CAIRN_SEED=", "CAIRN_FAULTS_DIR=", "LAYOUT=",
		"TMPDIR="+b.dir, "TIME="+tr.limit.String(), "NEMESIS="+tr.kinds)
	raw, err := cmd.CombinedOutput()
	if err == nil {
		return "", string(raw)
	}

	seed := ""
	for _, line := range strings.Split(string(bytes.ToValidUTF8(raw, nil)), "\n") {
		if s := seedLine.FindString(line); s != "" {
			seed = s + " "
		}

		// The test has not reached its scenario, so its failure does not kill the mutant.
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
