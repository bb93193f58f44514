//go:build full

package store

import (
	"testing"

	"cairn/store/storetest"
)

func TestGroupLogModel(t *testing.T) { storetest.RunModel(t, newGroupDisk) }

func TestControllerStoreModel(t *testing.T) { storetest.RunModel(t, newControllerDisk) }
