// Package results writes a hunt's results for other programs: as CSV or .xlsx for spreadsheets, and as IOF XML for
// orienteering software. Times are in the hunt's time zone.
package results

import (
	"encoding/csv"
	"fmt"
	"io"
	"strconv"
	"time"

	"golang.org/x/text/language"

	"cairn/cluster/hunt/spreadsheet"
	"cairn/fsm"
)

// Sheet says how a table is written. Its zero value is the CSV file (RFC 4180) that programs read.
type Sheet struct {
	Workbook bool         // .xlsx instead of CSV
	BOM      bool         // a CSV file begins with a byte order mark
	Language language.Tag // of the spreadsheet; it decides the delimiter of a CSV file, and the order of names
	Labels   Labels       // for a report

	// HidesTasks keeps the first words of a task from naming a clue without a title, because a task may contain a code.
	HidesTasks bool
}

// followsConsole reports whether the file is for a person, so that its rows are in the order of the console's page.
func (s Sheet) followsConsole() bool {
	return s.Workbook || s.Labels != nil || s.Language != language.Und
}

// row has the cells of a line. Each is nil, a string, an int64, a bool, a time.Time or a time.Duration.
type row []any

// table has a header, and rows that are read while it is written.
type table struct {
	header []string
	length int // at most so many rows follow the header
	rows   func(add func(row) error) error
}

func (s Sheet) write(w io.Writer, t table) error {
	if s.Workbook {
		return writeWorkbook(w, t)
	}

	if s.BOM {
		if _, err := io.WriteString(w, "\ufeff"); err != nil {
			return err
		}
	}
	out := csv.NewWriter(w)
	out.Comma = spreadsheet.Delimiter(s.Language)
	out.UseCRLF = true

	line := make([]string, len(t.header))
	for i, name := range t.header {
		line[i] = csvCell(name, out.Comma)
	}
	_ = out.Write(line) // the writer remembers an error

	err := t.rows(func(cells row) error {
		for i, cell := range cells {
			line[i] = csvCell(cell, out.Comma)
		}
		return out.Write(line)
	})
	if err != nil {
		return err
	}
	out.Flush()
	return out.Error()
}

// csvCell returns the text that a spreadsheet reads as the cell's value.
func csvCell(cell any, delimiter rune) string {
	switch cell := cell.(type) {
	case nil:
		return ""
	case string:
		return spreadsheet.Escape(cell, delimiter)
	case int64:
		return strconv.FormatInt(cell, 10)
	case time.Time: // with an offset, spreadsheets would read it as text
		return cell.Format(time.DateTime)
	case time.Duration:
		return formatDuration(cell)
	}
	return fmt.Sprint(cell)
}

// formatDuration returns h:mm:ss.
func formatDuration(d time.Duration) string {
	sign := ""
	if d < 0 {
		sign = "-"
	}
	s := d.Abs() / time.Second
	return fmt.Sprintf("%s%d:%02d:%02d", sign, s/3600, s/60%60, s%60)
}

func cellIf(present bool, cell any) any {
	if !present {
		return nil
	}
	return cell
}

func rankCell(rank int) any { return cellIf(rank != 0, int64(rank)) }

func timeCell(at fsm.Time, zone *time.Location) any {
	return cellIf(at != 0, at.Std().Truncate(time.Second).In(zone))
}

func durationCell(d time.Duration, present bool) any { return cellIf(present, d.Truncate(time.Second)) }
