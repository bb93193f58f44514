package term

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
)

// LongTable prints tables with the same columns as one table, in bounded memory. Any row may widen a column or fill an
// empty column, so the rows wait in a temporary file until the last part is known. The zero value is an empty table.
type LongTable struct {
	widest []string // the widest cell of each column, or "-" if the column has no other cell
	spool  *os.File // the rows of each part as a JSON value; nil before the first Add
	parts  int      // in spool
}

// Add appends a part that is not the last. The caller must call Close.
func (l *LongTable) Add(part *Table) (err error) {
	if l.spool == nil {
		if l.spool, err = os.CreateTemp("", "cairn-table-"); err != nil {
			return fmt.Errorf("keep the rows of a long table: %w", err)
		}
		// The rows may be personal data, which not even a crash should leave behind. Where an open file cannot be
		// removed, Close removes it.
		_ = os.Remove(l.spool.Name())
	}

	l.measure(part)
	l.parts++
	if err := json.NewEncoder(l.spool).Encode(part.rows); err != nil {
		return fmt.Errorf("keep the rows of a long table: %w", err)
	}
	return nil
}

func (l *LongTable) measure(part *Table) {
	if l.widest == nil {
		l.widest = slices.Repeat([]string{"-"}, len(part.columns))
	}
	for i := range l.widest {
		width := Width(l.widest[i])
		for _, row := range part.rows {
			if w := Width(row[i]); w > width || l.widest[i] == "-" {
				l.widest[i], width = row[i], w
			}
		}
	}
}

// Print prints the added parts and last, exactly as Page.Table prints a table that has all of their rows.
func (l *LongTable) Print(s *Screen, last *Table) error {
	limit, _ := s.size()
	if l.spool == nil {
		return last.Write(s.Out, limit, s.Bold)
	}
	if err := l.Add(last); err != nil {
		return err
	}

	// A column that any part fills stays in every part.
	columns := slices.Clone(last.columns)
	for i := range columns {
		columns[i].optional = columns[i].optional && l.widest[i] == "-"
	}
	tableOf := func(rows [][]string) *Table {
		t := &Table{columns: slices.Clone(columns), rows: rows}
		t.removeEmpty()
		return t
	}

	sample := tableOf([][]string{slices.Clone(l.widest)})
	widths := sample.widths(limit)
	if _, err := fmt.Fprintln(s.Out, s.Bold(sample.head(widths))); err != nil {
		return err
	}

	if _, err := l.spool.Seek(0, io.SeekStart); err != nil {
		return err
	}
	spooled := json.NewDecoder(l.spool)
	for range l.parts {
		var rows [][]string
		if err := spooled.Decode(&rows); err != nil {
			return err
		}
		if _, err := s.Out.Write(tableOf(rows).appendRows(nil, widths)); err != nil {
			return err
		}
	}
	return nil
}

// Close removes the temporary file.
func (l *LongTable) Close() {
	if l.spool != nil {
		l.spool.Close()
		os.Remove(l.spool.Name())
	}
}
