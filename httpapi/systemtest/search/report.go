//go:build linux

package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
)

// report collects the results of trials, and saves the findings in dir.
type report struct {
	dir      string
	trials   int
	rows     []*row
	findings []finding
}

// row summarizes an operation. If the node accepts no request, the search does not reach that operation's work.
type row struct {
	target, operation  string
	requests, accepted int
	worst              cost // the maximum of each figure
}

// finding is an input that has exceeded a limit.
type finding struct {
	Cost  cost
	Focus string
	Input input
}

func (r *report) row(target, operation string) *row {
	for _, row := range r.rows {
		if row.target == target && row.operation == operation {
			return row
		}
	}
	r.rows = append(r.rows, &row{target: target, operation: operation, worst: cost{Operation: operation}})
	return r.rows[len(r.rows)-1]
}

// covers reports whether an input would probably only repeat a finding, in a trial with a focus.
func (r *report) covers(in input, focus string) bool {
	return slices.ContainsFunc(r.findings, func(f finding) bool {
		skipsIt := f.Focus == f.Cost.Operation && focus != "" && focus != f.Focus
		return !skipsIt && in.extends(f.Input)
	})
}

func (r *report) add(t *trial) {
	for _, c := range t.costs {
		row := r.row(t.input.Target, c.Operation)
		row.requests++
		if c.Status/100 == 2 {
			row.accepted++
		}

		w := &row.worst
		w.CPU, w.WorkerCPU = max(w.CPU, c.CPU), max(w.WorkerCPU, c.WorkerCPU)
		w.Memory, w.WorkerMemory = max(w.Memory, c.Memory), max(w.WorkerMemory, c.WorkerMemory)
		w.Growth = max(w.Growth, c.Growth)
	}

	c, failed := t.failure()
	if !failed {
		return
	}
	f := finding{c, t.focus, t.input}
	r.findings = append(r.findings, f)

	name := filepath.Join(r.dir, fmt.Sprintf("%s-%.4x", t.input.Target, sha256.Sum256(t.body)))
	writeJSON(name+".json", f)
	check(os.WriteFile(name+".body", t.body, 0o600))
	check(os.WriteFile(name+".log", []byte(readFile("%s/log", t.node.dir)), 0o600))
	fmt.Printf("FOUND %s.json: %s: %v\n    %d bytes: %v\n", name, c.Operation, c, len(t.body), t.input)
}

// printTable lists the operations, beginning with the one that took the most of its CPU time.
func (r *report) printTable() {
	slices.SortFunc(r.rows, func(a, b *row) int { return cmp.Compare(b.worst.cpuShare(), a.worst.cpuShare()) })

	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nTARGET\tOPERATION\tREQUESTS\tACCEPTED\tNODE CPU\tNODE MEMORY\tWORKER CPU\tWORKER MEMORY")
	for _, row := range r.rows {
		w := row.worst
		fmt.Fprintf(table, "%s\t%s\t%d\t%d\t%.2f s\t%d MiB\t%.2f s\t%d MiB\n", row.target, row.operation,
			row.requests, row.accepted, w.CPU.Seconds(), w.Memory>>20, w.WorkerCPU.Seconds(), w.WorkerMemory>>20)
	}
	table.Flush()
}

// writeJSON replaces a file atomically, so that an interrupted search can be resumed.
func writeJSON(name string, value any) {
	check(os.WriteFile(name+".new", must(json.Marshal(value)), 0o600))
	check(os.Rename(name+".new", name))
}
