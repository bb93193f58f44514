package restore

import (
	"cmp"
	"context"
	"errors"
	"io"

	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/store/backup"
	"cairn/store/blob"
)

// FindFiles reads a backup once, and passes each of the wanted documents and state files that it has to use. wanted
// gives the hunt for each hash, and a file is removed from it once use has succeeded. The rest of the backup is not
// verified, because the hash proves a file.
func FindFiles(
	ctx context.Context, s Source, wanted map[blob.Hash]fsm.HuntID, use func(hash blob.Hash, content []byte) error,
) error {
	r, err := s.open(ctx, func(section backup.Section) bool {
		return section.Kind != backup.File || wanted[section.Hash] != ""
	})
	if err != nil {
		return err
	}

	for len(wanted) > 0 {
		section, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}

		// As in readSection, only the end of a section shows whether it was abandoned or is corrupt.
		files, invalid := s.filesIn(section, r, wanted)
		if _, err = io.Copy(io.Discard, r); errors.Is(err, backup.ErrAbandoned) {
			continue
		}
		if err := cmp.Or(err, invalid); err != nil {
			return err
		}

		for hash, content := range files {
			if err := use(hash, content); err != nil {
				return err
			}
			delete(wanted, hash)
		}
	}
	return nil
}

// filesIn returns the wanted files that a section has, or from which they can be derived.
func (s Source) filesIn(
	section backup.Section, r io.Reader, wanted map[blob.Hash]fsm.HuntID,
) (files map[blob.Hash][]byte, err error) {
	files = map[blob.Hash][]byte{}
	switch {
	case section.Kind == backup.File && wanted[section.Hash] != "":
		files[section.Hash], err = io.ReadAll(r)

	case section.Kind == backup.Partition:
		// A backup from just after an event has the hunt in its snapshot. If the hunt did not change again before it
		// was unloaded, encoding it gives the same state file.
		m, err := partition.Config{Game: s.Game, OnPanic: func(fsm.HuntID, any) {}}.Restore(r)
		if err != nil {
			return nil, err
		}
		for hash, id := range wanted {
			installed, _ := m.Installed(id)
			file, content := m.StateFile(fsm.HuntRef{ID: id, Incarnation: installed.Incarnation})
			if file.Hash == hash {
				files[hash] = content
			}
		}
	}
	return files, err
}
