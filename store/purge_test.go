package store

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"

	"cairn/store/storetest"
)

func filesContaining(t *testing.T, dir string, content []byte) (paths []string) {
	must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if data, _ := os.ReadFile(path); bytes.Contains(data, content) {
			paths = append(paths, path)
		}
		return nil
	}))
	return paths
}

// TestPurge writes enough that the deleted entries are also in recycled segments and in free pages.
func TestPurge(t *testing.T) {
	groups := newTinyDisk(t).(*groupDisk)
	controller := newControllerDisk(t).(*controllerDisk)
	for name, test := range map[string]struct {
		disk  storetest.Disk
		path  string
		purge func(storetest.Store) error
	}{
		"partition": {groups, groups.path, func(s storetest.Store) error { return s.(*GroupLog).logs.Purge() }},
		"controller": {
			controller, controller.path, func(s storetest.Store) error { return s.(*ControllerStore).Purge() },
		},
	} {
		t.Run(name, func(t *testing.T) {
			secret := []byte("nickname")
			s := test.disk.Open(t)
			for i := uint64(1); i <= 200; i++ {
				must(t, s.StoreLog(&raft.Log{Index: i, Term: 1, Data: bytes.Repeat(secret, 100)}))
				if i%20 == 0 {
					must(t, s.DeleteRange(0, i-5))
				}
			}
			must(t, s.StoreLogs(logEntries(201, 205, 1)))
			must(t, s.SetUint64([]byte("CurrentTerm"), 7))
			must(t, s.DeleteRange(0, 200))
			if len(filesContaining(t, test.path, secret)) == 0 {
				t.Fatal("the entries are not found even before the purge")
			}
			must(t, test.purge(s))
			if paths := filesContaining(t, test.path, secret); len(paths) > 0 {
				t.Errorf("deleted entries are still in %v", paths)
			}
			must(t, s.StoreLog(logEntry(206, 1)))
			must(t, test.purge(s))
			s = test.disk.Open(t)
			for i := uint64(201); i <= 206; i++ {
				var got raft.Log
				if err := s.GetLog(i, &got); err != nil || !bytes.Equal(got.Data, logEntry(i, 1).Data) {
					t.Errorf("entry %d reads %q, %v", i, got.Data, err)
				}
			}
			if term, err := s.GetUint64([]byte("CurrentTerm")); term != 7 {
				t.Errorf("the term is %d, %v", term, err)
			}
		})
	}
}
