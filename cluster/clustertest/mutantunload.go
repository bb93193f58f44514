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
		"unload-unreferenced", "Guard does not see the files of unloaded hunts",
		[]Change{{
			"fsm/partition/blob.go", "		for _, b := range unloaded {\n", `		for _, b := range unloaded {
			if mutant.On("unload-unreferenced") {
				return
			}
`,
		}},
	},
	{
		"unload-stays-pinned", "the collection does not learn that a stub is gone",
		[]Change{{
			"cluster/internal/blobs/maintain.go", "		s.durable.Unpin(refs.Released)\n", `		if !mutant.On("unload-stays-pinned") {
			s.durable.Unpin(refs.Released)
		}
`,
		}},
	},
	{
		"unload-split-drops", "a split does not give the new partition its unloaded hunts",
		[]Change{{
			"fsm/partition/unload.go", "			child.stubs.set(e.stub)\n", `			if !mutant.On("unload-split-drops") {
				child.stubs.set(e.stub)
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
			"cluster/backup/files.go", "	if !lost && ref.Team == partition.StateFileTeam {\n",
			"	if !lost && ref.Team == partition.StateFileTeam && !mutant.On(\"unload-backup-lacks\") {\n",
		}},
	},
}
