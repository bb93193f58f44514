package httpapi

import (
	"bufio"
	"cmp"
	"io"
	"regexp"

	"golang.org/x/text/language"

	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/results"
	"cairn/httpapi/rest"
)

const csvMedia = "text/csv; charset=utf-8; header=present"

// resultNames are the ends of the names of the files with results, by format.
var resultNames = map[string]string{"csv": "results", "clues": "clues", "report": "report", "iof": "results"}

// notInFileName matches what a division may have, but the header Content-Disposition or a file system may not.
var notInFileName = regexp.MustCompile(`[^\w.-]+`)

func getResults(c *call, p rest.ResultsParams, _ rest.None) error {
	format := cmp.Or(p.Format, "csv")
	sheet, err := resultsSheet(format, p)
	if err != nil {
		return err
	}
	if err := input.CleanDivision(&p.Division); err != nil {
		return err
	}

	if err := c.BeginTransfer(); err != nil {
		return err
	}
	c.Extend(archiveTimeout)
	ctx := c.R.Context()
	h := c.session.Hunt()
	sheet.HidesTasks = !c.session.Organizes()

	clues := 0 // that have cells
	if format != "csv" {
		clues = len(h.Document.Clues)
	}
	of := standings.Selection{Division: p.Division, Category: p.Category}
	memory := func(teams int) int { return sheet.Memory(teams, clues) }
	teams, err := c.game.Standings.Results(ctx, c.session, of, memory)
	if err != nil {
		return err
	}
	if err := c.game.Archives.AuditExport(ctx, c.session, "results as "+format); err != nil {
		return err
	}

	plays := func(teams []standings.Result, each func(*standings.Play) error) error {
		scans := format == "iof" && h.Document.FinishClue != ""
		return c.game.Standings.ReadPlay(ctx, c.session, teams, scans, each)
	}
	outcomes := func(ids []fsm.TeamID, each func(*view.TeamOutcomes) error) error {
		return c.game.Standings.ReadOutcomes(ctx, c.session, ids, each)
	}

	name := notInFileName.ReplaceAllString(string(h.ID)+" "+p.Division+" "+p.Category+" "+resultNames[format], "-")
	if format == "iof" {
		file := &attachment{call: c, media: "application/xml", name: name + ".xml"}
		return writeBuffered(file, func(w io.Writer) error {
			return results.WriteIOF(w, h.Document, h.Document.Category(p.Category), h.Pauses, teams, plays)
		})
	}
	return c.serveSheet(sheet, name, func(w io.Writer) error {
		switch format {
		case "report":
			return sheet.WriteReport(w, h.Document, teams, outcomes)
		case "clues":
			return sheet.WriteClues(w, h.Document, teams, plays)
		}
		return sheet.WriteTeams(w, h.Document, teams)
	})
}

// resultsSheet checks the parameters that say how results are written.
func resultsSheet(format string, p rest.ResultsParams) (results.Sheet, error) {
	sheet, err := sheetOf(p.Type, p.Lang, p.BOM)
	sheet.Labels = results.LabelsIn(p.Labels)
	switch {
	case resultNames[format] == "":
		return sheet, problem.Invalid("format", "must be csv, report, clues or iof")
	case p.Labels != "" && (sheet.Labels == nil || format != "report"):
		return sheet, problem.Invalid("labels",
			"must be a language of the console, such as de, and needs format=report")
	case p.Type != "" && format == "iof":
		return sheet, problem.Invalid("type", "cannot be combined with format=iof")
	}
	return sheet, err
}

// sheetOf parses the parameters that the downloads of tables share.
func sheetOf(fileType, lang string, bom bool) (sheet results.Sheet, err error) {
	sheet = results.Sheet{Workbook: fileType == "xlsx", BOM: bom}
	if !sheet.Workbook && fileType != "" && fileType != "csv" {
		return sheet, problem.Invalid("type", "must be csv or xlsx")
	}
	sheet.Language, err = spreadsheetLanguage(lang)
	return sheet, err
}

// spreadsheetLanguage parses the parameter lang of a download. A script may send Accept-Language without knowing it,
// so that header never changes a file.
func spreadsheetLanguage(lang string) (language.Tag, error) {
	tag, err := language.Parse(cmp.Or(lang, "und"))
	if err != nil {
		return tag, problem.Invalid("lang", "must be the code of a language, such as de or pt-BR")
	}
	return tag, nil
}

// serveSheet responds with the table that write generates. name lacks the file's extension.
func (c *call) serveSheet(sheet results.Sheet, name string, write func(io.Writer) error) error {
	if sheet.Workbook {
		return writeBuffered(&attachment{call: c, media: rest.WorkbookMedia, name: name + ".xlsx"}, write)
	}
	return writeBuffered(&attachment{call: c, media: csvMedia, name: name + ".csv"}, write)
}

const streamBuffer = 64 << 10

// writeBuffered writes what write generates to w.
func writeBuffered(w io.Writer, write func(io.Writer) error) error {
	// The buffer delays the headers of an attachment, so that an early failure still gets an error response.
	// The encoders would flush a bufio.Writer that they are given, so they get only its Write.
	buffer := bufio.NewWriterSize(w, streamBuffer)
	if err := write(struct{ io.Writer }{buffer}); err != nil {
		return err
	}
	return buffer.Flush()
}
