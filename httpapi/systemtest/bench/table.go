package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// table holds the results of a benchmark. A cell is a string, a number, or nil if it does not
// apply. Column names include their unit and are also the JSON keys.
type table struct {
	columns []string
	rows    [][]any

	labelLast bool // the last column is a long text, and is aligned to the left
}

func newTable(columns ...string) *table { return &table{columns: columns} }

// add appends a row with one cell per column. Numbers that are not finite become nil.
func (t *table) add(cells ...any) {
	if len(cells) != len(t.columns) {
		panic(fmt.Sprintf("%d cells for %d columns", len(cells), len(t.columns)))
	}
	for i, cell := range cells {
		if v, ok := cell.(float64); ok && (math.IsNaN(v) || math.IsInf(v, 0)) {
			cells[i] = nil
		}
	}
	t.rows = append(t.rows, cells)
}

// sortBy orders the rows by the text of the given columns, and keeps the order of equal rows.
func (t *table) sortBy(columns ...string) {
	for _, column := range slices.Backward(columns) {
		i := slices.Index(t.columns, column)
		slices.SortStableFunc(t.rows, func(a, b []any) int { return cmp.Compare(formatCell(a[i]), formatCell(b[i])) })
	}
}

func (t *table) writeText(w io.Writer) error {
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	writeLine := func(cells []string) {
		if last := len(cells) - 1; t.labelLast {
			fmt.Fprintf(tw, "%s\t  %s\n", strings.Join(cells[:last], "\t"), cells[last])
		} else {
			fmt.Fprintln(tw, strings.Join(cells, "\t")+"\t")
		}
	}

	writeLine(t.columns)
	for _, row := range t.rows {
		var cells []string
		for _, cell := range row {
			cells = append(cells, formatCell(cell))
		}
		writeLine(cells)
	}
	return tw.Flush()
}

func formatCell(cell any) string {
	switch v := cell.(type) {
	case nil:
		return "-"
	case float64:
		if math.Abs(v) >= 100 {
			return fmt.Sprintf("%.0f", v)
		}
		return fmt.Sprintf("%.2f", v)
	}
	return fmt.Sprint(cell)
}

// records returns the rows as maps from column name to cell.
func (t *table) records() []map[string]any {
	records := make([]map[string]any, len(t.rows))
	for i, row := range t.rows {
		records[i] = map[string]any{}
		for j, cell := range row {
			records[i][t.columns[j]] = cell
		}
	}
	return records
}

func (t *table) writeJSON(w io.Writer) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(t.records())
}

// percentileMS returns a percentile of a histogram of microseconds, in milliseconds.
func percentileMS(h *hdrhistogram.Histogram, percentile float64) float64 {
	return float64(h.ValueAtQuantile(percentile)) / 1e3
}
