package jepsen

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"cairn/cluster/clustertest"
)

// RecordBackup calls create, which takes a backup through a node, and records which submissions and files the archive
// holds. It returns the error of create.
func RecordBackup(log *Log, node int, create func(io.Writer) error) error {
	op := Op{Kind: Backup, Node: node, Call: log.Now(), Outcome: OK}
	var archive bytes.Buffer
	err := create(&archive)
	op.Return = log.Now()

	if err != nil {
		op.Outcome = NotApplied
		op.Text = err.Error()
	} else if a, err := clustertest.ReadArchive(archive.Bytes()); err != nil {
		op.Outcome = Unexpected
		op.Text = err.Error()
	} else {
		op.Holds = append(a.Keys(), a.Files...)
	}

	log.Add(op)
	return err
}

// checkBackups requires that a backup has every submission and upload that was acknowledged before
// it began. An archive that cannot be read is a finding of checkResponses.
func checkBackups(h *history) (findings []string) {
	for _, b := range h.ops {
		if b.Kind != Backup || b.Outcome != OK {
			continue
		}

		holds := slices.Sorted(slices.Values(b.Holds))
		for _, op := range h.ops {
			isWrite := op.Kind == Submit || op.Kind == Upload
			if !isWrite || !acknowledgedBefore(&op, &b) {
				continue
			}
			if _, found := slices.BinarySearch(holds, op.Key); !found {
				findings = append(findings,
					fmt.Sprintf("the backup that began at %v lacks %s %s of team %s, acknowledged at %v",
						b.Call, op.Kind, op.Key, op.Team, op.Return))
			}
		}
	}
	return findings
}
