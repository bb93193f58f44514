//go:build full

package simulation

import (
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
)

// TestUnloadingUnderFaults is TestRepairsUnderFaults with small hunts that are constantly unloaded.
func TestUnloadingUnderFaults(t *testing.T) {
	accepted := new(CommandSet)
	RunSerialClients(t, repairSeed(), false, accepted)
	if _, loaded := accepted.names.Load("partition.Load"); !loaded && !t.Failed() {
		t.Error("precondition failed: no hunt was loaded")
	}
}

func TestListedCommandsExist(t *testing.T) {
	all := new(CommandSet).Missing()
	for _, name := range slices.Concat(occasionalCommands, slices.Collect(maps.Keys(exemptCommands))) {
		if !slices.Contains(all, name) {
			t.Errorf("%s is not among the commands %v", name, all)
		}
	}
}

// TestRepairsUnderFaults runs the serialWorkloads during crashes, power cuts, partitions, snapshots and one more
// kind of fault. Together they must send every command; see occasionalCommands.
func TestRepairsUnderFaults(t *testing.T) {
	accepted := new(CommandSet)
	RunSerialClients(t, repairSeed(), true, accepted)
	if !t.Failed() {
		accepted.Require(t, occasionalCommands)
	}
}

func repairSeed() uint64 {
	if seed, err := strconv.ParseUint(os.Getenv("CAIRN_SEED"), 10, 64); err == nil {
		return seed
	}
	return rand.Uint64() >> 32
}
