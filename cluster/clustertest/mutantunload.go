package clustertest

// unloadMutants break the checks of the protocol that unloads idle hunts.
var unloadMutants = []Mutant{
	{
		"unload-any-state", "a hunt is unloaded although it has changed since its file was written",
		[]Change{{
			"fsm/partition/unload.go", "	file, content := m.StateFile(ref)\n", `	file, content := m.StateFile(ref)
	if mutant.On("unload-any-state") {
		file.Hash = body.Hash
	}
`,
		}},
	},
	{
		"unload-one-copy", "a hunt is unloaded although a voter has failed to store its file",
		[]Change{{
			"cluster/internal/blobs/state.go", "	if err := calls.Wait(); err != nil {\n",
			"	if err := calls.Wait(); err != nil && !mutant.On(\"unload-one-copy\") {\n",
		}},
	},
	{
		"unload-unreferenced", "Guard and the collection do not see the files of unloaded hunts",
		[]Change{{
			"fsm/partition/blob.go", "		for _, set := range unloaded {\n", `		for _, set := range unloaded {
			if mutant.On("unload-unreferenced") {
				return
			}
`,
		}},
	},
	{
		"unload-never-due", "an unloaded hunt is not loaded for its retention period",
		[]Change{{
			"fsm/partition/stub.go", "	return s.Due\n", `	if mutant.On("unload-never-due") {
		return fsm.Never
	}
	return s.Due
`,
		}},
	},
	{
		"unload-backup-lacks", "a backup succeeds without a state file that was collected meanwhile",
		[]Change{{
			"cluster/backup/files.go", "	if !lost && isState(refs) {\n",
			"	if !lost && isState(refs) && !mutant.On(\"unload-backup-lacks\") {\n",
		}},
	},
}
