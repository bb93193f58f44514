package clustertest

// documentMutants break the protocol that stores documents as files, and the reads of the controller.
var documentMutants = []Mutant{
	{
		"document-one-copy", "an entry is proposed although only the leader has stored its document",
		[]Change{{
			"cluster/internal/blobs/documentwrite.go", "	var failures []error\n", `	if mutant.On("document-one-copy") {
		return nil
	}
	var failures []error
`,
		}},
	},
	{
		"document-unsynced", "a document is stored without fsync",
		[]Change{{
			"store/blob/file.go", "	return w.file.Sync()\n",
			`	if filepath.Base(w.store.conf.Path) == "documents" && mutant.On("document-unsynced") {
		return nil
	}
	return w.file.Sync()
`,
		}},
	},
	{
		"document-no-guard", "a node votes in the controller before it has the documents",
		[]Change{{
			"cluster/internal/blobs/documentwrite.go", ".HuntCount() == 0 {\n",
			".HuntCount() == 0 || mutant.On(\"document-no-guard\") {\n",
		}},
	},
	{
		"document-voter-leaves", "a voter of the controller leaves before its successor has the documents",
		[]Change{{
			"cluster/internal/coordinator/decommission.go", "c.awaitsSuccessor(st, m) {\n",
			"c.awaitsSuccessor(st, m) && !mutant.On(\"document-voter-leaves\") {\n",
		}},
	},
	{
		"document-voters-only", "the replicas of a hunt's teams do not keep its document",
		[]Change{{
			"cluster/internal/blobs/documentrepair.go", "		if row.HasTarget(self) {\n",
			"		if row.HasTarget(self) && !mutant.On(\"document-voters-only\") {\n",
		}},
	},
	{
		"document-stale-collection", "a node that is cut off collects documents",
		[]Change{{
			"cluster/internal/blobs/documentrepair.go", "	if recent {\n",
			"	if recent || mutant.On(\"document-stale-collection\") {\n",
		}},
	},
	{
		"document-stays-pinned", "the document of a deleted hunt is never collected",
		[]Change{{
			"cluster/internal/blobs/documentrepair.go", "	c.store.Unpin(released)\n",
			`	if !mutant.On("document-stays-pinned") {
		c.store.Unpin(released)
	}
`,
		}},
	},
	{
		"document-not-restored", "a restore omits the documents",
		[]Change{{
			"cluster/restore/read.go", "		c.documents[file.Hash] = file.Size\n",
			`			if !mutant.On("document-not-restored") {
				c.documents[file.Hash] = file.Size
			}
`,
		}},
	},
	{
		"read-unconfirmed", "the controller's leader returns a read index without asking the voters",
		[]Change{{
			"cluster/internal/raftgroup/readindex.go", "	if needed <= 0 {\n",
			"	if needed <= 0 || mutant.On(\"read-unconfirmed\") {\n",
		}},
	},
	{
		"read-old-commit", "a new leader returns a read index before it has committed an entry",
		[]Change{{
			"cluster/internal/raftgroup/readindex.go", "g.termAt(commit) != term;",
			"g.termAt(commit) != term && !mutant.On(\"read-old-commit\");",
		}},
	},
}
