package clustertest

import (
	"bytes"

	"github.com/hashicorp/raft"

	"cairn/fsm/feature"
	"cairn/store"
)

// PartitionLogs returns the entries in the log of each partition of a stopped node, whose data
// directory is encrypted with key.
func PartitionLogs(path, key string) (all [][][]byte, err error) {
	keys, err := store.ParseKeys([]byte(key))
	if err != nil {
		return nil, err
	}
	dir, err := store.Open(path, store.Options{Existing: true, Keys: keys, Level: uint32(feature.Latest)})
	if err != nil {
		return nil, err
	}
	defer dir.Close()

	logs, err := dir.Logs()
	if err != nil {
		return nil, err
	}
	for _, info := range logs.Groups() {
		log, err := logs.Open(info.Group, info.Replica)
		if err != nil {
			return nil, err
		}
		index, err := log.FirstIndex()
		if err != nil {
			return nil, err
		}

		var entries [][]byte
		for entry := new(raft.Log); log.GetLog(index, entry) == nil; index++ {
			if entry.Type == raft.LogCommand && len(entry.Data) > 0 {
				entries = append(entries, bytes.Clone(entry.Data))
			}
		}
		all = append(all, entries)
	}
	return all, nil
}
