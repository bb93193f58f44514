//go:build full

package store

import (
	"testing"

	"cairn/store/storetest"
)

func TestGroupLogModel(t *testing.T) { storetest.RunModel(t, newGroupDisk) }

func TestControllerStoreModel(t *testing.T) { storetest.RunModel(t, newControllerDisk) }

// TestInmemStore checks the tests of a log store themselves, on the store of hashicorp/raft.
func TestInmemStore(t *testing.T) {
	storetest.RunLogStore(t, func(testing.TB) storetest.Disk { return memory{} },
		storetest.Options{Volatile: true, Gaps: true, ZeroForMissing: true})
}
