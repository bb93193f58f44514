package simulation

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"testing"

	"cairn/fsm/controller"
	"cairn/fsm/game"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

// Every run of TestRepairsUnderFaults must get each command of the state machines accepted by a replica, unless the
// command is in one of these lists. A new command therefore fails that test until a workload sends it.
var (
	// occasionalCommands depend on the faults, the layout or the random choices of a run. TestFaultSeeds requires
	// them too, once it has run 200 seeds.
	occasionalCommands = []string{
		"game.Tick", "game.Rejudge", "game.ResetTeam", "game.DeleteTeam", "game.Ask",
		"partition.Unload", "partition.Load",
		"partition.Split", "partition.FinishSplit", "table.PublishSplit", "table.FinishSplit",
		"catalog.SpreadHunt", "table.RegisterSnapshots", "table.SetReplicas",
		"table.NodeDown", "table.NodeUp", "table.SetAdminState", "table.RemoveMember",
		"table.BeginRotation", "table.SetKeys",
		"catalog.SuspendPeriods", "catalog.RestartPeriods",
	}

	// exemptCommands are the commands that no random run must have, each with the reason and its directed test.
	exemptCommands = map[string]string{
		"table.Recover":                  losesWrites + "TestRecoverThroughCrashes",
		"table.Recreate":                 losesWrites + "TestRecreateThroughCrashes",
		"table.MarkRecreated":            losesWrites + "TestRecreateThroughCrashes",
		"table.Resume":                   losesWrites + "TestRecoverStaleController",
		"table.RestorePartition":         losesWrites + "TestRecoverControllerThatMissedSplit",
		"table.RenewMember":              "it needs a damaged disk; see recovery_corruption_test.go",
		"controller.AddMember":           "it announces a new address or version; see membership_announce_test.go",
		"game.ExpireVoided":              "it takes a week; see TestVoidedEventsExpire",
		"catalog.SwapDivisionLock":       "it needs undeclared divisions; see TestDivisionsAcrossNodes",
		"catalog.SetSite":                "only the REST API proposes it; see TestSetSite",
		"table.SetFeatureLevel":          "it needs two releases; see TestUpgrade",
		"table.RecordUpgradeWait":        "it needs two releases; see TestFinalizesAfterADay",
		"catalog.RewindHunt":             tooRare + "TestOneGuessUnderWrongClock",
		"table.ReuseReplicas":            tooRare + "TestReplicaIsReused",
		"table.RecordBackupVerification": "it needs a schedule; see TestRottenBackupsAreRepaired",
		"table.AnnounceBackup":           "it needs a schedule; see TestBackupAccidents",
		"table.ShareBackupDirectory":     "it needs a schedule; see TestBackupAccidents",
		"table.RecordBackupMismatch":     "it needs a schedule; see TestBackupAccidents",
		"table.ForgetBackupDestinations": "it needs a schedule; see TestFormerDestination",
		"table.AcceptBackupDestination":  "it needs a schedule; see TestBackupAccidents",
		"table.RecordBackupFailure":      tooRare + "backup_test.go",
		"partition.SettleAct":            tooRare + "TestErasureMeetsQuarantine",
	}
)

const (
	losesWrites = "an unsafe recovery loses acknowledged writes, which the checkers forbid; see "
	tooRare     = "random faults cause it too rarely to require it; see "
)

var partitionCommands = map[partition.Kind]string{
	partition.KindInit: "Init", partition.KindInstallHunt: "InstallHunt", partition.KindDeleteHunt: "DeleteHunt",
	partition.KindAddBlob: "AddBlob", partition.KindRemoveBlob: "RemoveBlob", partition.KindExpireBlobs: "ExpireBlobs",
	partition.KindSplit: "Split", partition.KindFinishSplit: "FinishSplit",
	partition.KindConsistencyCheck: "ConsistencyCheck",
	partition.KindUnload:           "Unload", partition.KindLoad: "Load", partition.KindSettleAct: "SettleAct",
	partition.KindAddNotice: "AddNotice",
}

// commandNames has the name of every command that the decoders know. The key of a partition's command is its
// partition.Kind, and the key of a controller's command is its type. Neither package lists its commands, so every
// command number is tried on the decoders.
var commandNames = sync.OnceValue(func() map[any]string {
	names := map[any]string{}
	noFields := wire.Marshal(struct{}{})
	for number := range 256 {
		entry := wire.Marshal(struct {
			Command int    `cbor:"1,keyasint,omitempty"`
			Fields  []byte `cbor:"2,keyasint,omitempty"`
		}{number, noFields})
		if c, err := controller.Decode(entry); err == nil {
			names[reflect.TypeOf(c)] = reflect.TypeOf(c).Elem().String()
		}

		c := &partition.Command{Kind: partition.Kind(number), Body: noFields}
		var b partition.Batch
		b.Add(0, c)
		if _, err := partition.Decode(b.Bytes()); err != nil {
			continue
		}

		switch cmd, err := game.Decode(c); {
		case err == nil:
			names[c.Kind] = reflect.TypeOf(cmd).Elem().String()
		case partitionCommands[c.Kind] != "":
			names[c.Kind] = "partition." + partitionCommands[c.Kind]
		case !c.ForTeam() || errors.Is(err, wire.ErrMalformed): // a compact body cannot be empty
			names[c.Kind] = fmt.Sprint("kind ", number)
		}
	}
	return names
})

// CommandSet holds the names of the commands that some replica has accepted. It is safe for concurrent use.
type CommandSet struct{ names sync.Map }

// observe implements Events.Applied.
func (s *CommandSet) observe(entry []byte, result any) {
	switch result := result.(type) {
	case controller.Result:
		if result.Err == nil && result.Changed {
			c, _ := controller.Decode(entry)
			s.names.Store(commandNames()[reflect.TypeOf(controller.Unwrap(c))], true)
		}
	case []partition.Result:
		cmds, _ := partition.Decode(entry)
		for i := range result {
			if result[i].Err == nil {
				s.names.Store(commandNames()[cmds[i].Command.Kind], true)
			}
		}
	}
}

// Missing returns the sorted names of the commands that no replica has accepted.
func (s *CommandSet) Missing() (names []string) {
	for _, name := range commandNames() {
		if _, accepted := s.names.Load(name); !accepted {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Require fails the test for each missing command that is neither optional nor in exemptCommands.
func (s *CommandSet) Require(t *testing.T, optional []string) {
	t.Helper()
	for _, name := range s.Missing() {
		if exemptCommands[name] == "" && !slices.Contains(optional, name) {
			t.Errorf("no %s was accepted; add it to a workload, or to a list in simulation/commands.go", name)
		}
	}
}
