package results

import (
	"archive/zip"
	"cmp"
	"io"
	"strconv"
	"time"

	"github.com/xuri/excelize/v2"

	"cairn/fsm"
)

// MaxWorkbookCells limits the rows times the columns of a workbook. Beyond excelize.StreamChunkSize, its sheet waits in
// a temporary file until it is complete, with about 60 bytes for each cell. A larger table is TooLarge.
const MaxWorkbookCells = 4_000_000

const (
	sheetName = "Sheet1" // of a new workbook
	// columnWidth, in characters, has room for a date with a time, which is shown as #### in a narrower column.
	columnWidth = 20
	// textFormat is the built-in number format "@". A text with it stays a text even when its cell is edited.
	textFormat = 49
)

// Memory returns the bytes that it takes to write a table with so many rows, each with cells for so many clues.
func (s Sheet) Memory(rows, clues int) int {
	if !s.Workbook {
		return 0
	}
	// The sheet's buffer grows by doubling. The rest is for the compressor and the workbook's other parts.
	const rowBytes, clueBytes, rest = 4 << 10, 400, 3 << 20
	return rest + min(rows*(rowBytes+clues*clueBytes), 3*excelize.StreamChunkSize)
}

// writeWorkbook writes an .xlsx file with one sheet, whose header stays in view.
func writeWorkbook(w io.Writer, t table) error {
	if t.length*len(t.header) > MaxWorkbookCells {
		return fsm.Errorf(fsm.TooLarge, "a workbook is limited to %d cells; download CSV instead", MaxWorkbookCells)
	}

	book := excelize.NewFile()
	defer book.Close() // it removes the temporary file

	// By default, excelize builds the whole archive in memory, and then copies it.
	book.SetZipWriter(func(io.Writer) excelize.ZipWriter { return zip.NewWriter(w) })

	sheet, err := newSheetWriter(book, len(t.header))
	if err != nil {
		return err
	}
	header := make(row, len(t.header))
	for i, name := range t.header {
		header[i] = excelize.Cell{StyleID: sheet.headerStyle, Value: name}
	}
	if err := sheet.add(header); err != nil {
		return err
	}
	if err := t.rows(sheet.add); err != nil {
		return err
	}
	if err := sheet.stream.Flush(); err != nil {
		return err
	}
	return book.Write(io.Discard)
}

// sheetWriter appends rows to the sheet of a workbook.
type sheetWriter struct {
	stream *excelize.StreamWriter
	rows   int

	headerStyle, textStyle, timeStyle, durationStyle int
}

func newSheetWriter(book *excelize.File, columns int) (*sheetWriter, error) {
	stream, err := book.NewStreamWriter(sheetName)
	if err != nil {
		return nil, err
	}

	style := func(s excelize.Style) int {
		id, styleErr := book.NewStyle(&s)
		err = cmp.Or(err, styleErr)
		return id
	}
	w := &sheetWriter{
		stream:        stream,
		headerStyle:   style(excelize.Style{NumFmt: textFormat, Font: &excelize.Font{Bold: true}}),
		textStyle:     style(excelize.Style{NumFmt: textFormat}),
		timeStyle:     style(excelize.Style{CustomNumFmt: new("yyyy-mm-dd hh:mm:ss")}),
		durationStyle: style(excelize.Style{CustomNumFmt: new("[h]:mm:ss")}),
	}
	return w, cmp.Or(
		err,
		stream.SetColWidth(1, columns, columnWidth),
		stream.SetPanes(&excelize.Panes{Freeze: true, YSplit: 1, TopLeftCell: "A2", ActivePane: "bottomLeft"}),
	)
}

// add appends a row, and overwrites its cells.
func (w *sheetWriter) add(cells row) error {
	for i, cell := range cells {
		switch cell := cell.(type) {
		case string:
			cells[i] = cellIf(cell != "", excelize.Cell{StyleID: w.textStyle, Value: cell})
		case time.Time:
			cells[i] = excelize.Cell{StyleID: w.timeStyle, Value: cell}
		case time.Duration:
			cells[i] = excelize.Cell{StyleID: w.durationStyle, Value: cell}
			if cell < 0 { // Excel shows a negative time as ####
				cells[i] = excelize.Cell{StyleID: w.textStyle, Value: formatDuration(cell)}
			}
		}
	}
	w.rows++
	return w.stream.SetRow("A"+strconv.Itoa(w.rows), cells)
}
