package server

import (
	"cairn/fsm/feature"
	"cairn/store"
)

// DataDir names a data directory for a command that reads it without running a node.
type DataDir struct {
	Path string
	// KeyFile holds the directory's key. It is empty if the directory is not encrypted.
	KeyFile string
}

// Open opens the directory with the keys of its key file.
func (d DataDir) Open(o store.Options) (_ *store.Dir, err error) {
	if o.Keys, err = store.ReadKeyFile(d.KeyFile, d.Path); err != nil {
		return nil, err
	}
	o.Level = uint32(feature.Latest)
	return store.Open(d.Path, o)
}
