//go:build full

package simulation

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
)

// restoreDisk rolls a disk back to its power cut. The controller's log bypasses the simulated disk and
// may have been compacted since, so the controller keeps a snapshot that it completed after the cut.
func restoreDisk(sn *simNode, tear bool, rng *rand.Rand) error {
	paths, _ := filepath.Glob(filepath.Join(sn.data, "snapshots", "controller", "*.snap")) // the pattern is valid
	var newest []byte
	if len(paths) > 0 {
		newest, _ = os.ReadFile(paths[len(paths)-1]) // if it fails, the snapshot is rolled back
	}
	if _, err := sn.disk.Restore(tear, rng); err != nil || newest == nil {
		return err
	}
	path := paths[len(paths)-1]
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, newest, 0o600))
}
