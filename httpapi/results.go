package httpapi

import (
	"bufio"
	"cmp"
	"io"

	"cairn/cluster/hunt/standings"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/results"
	"cairn/httpapi/rest"
)

const csvMedia = "text/csv; charset=utf-8; header=present"

// resultFiles are the media type of each format of results, and the end of its file's name.
var resultFiles = map[string]attachment{
	"csv":    {media: csvMedia, name: "-results.csv"},
	"clues":  {media: csvMedia, name: "-clues.csv"},
	"report": {media: csvMedia, name: "-report.csv"},
	"iof":    {media: "application/xml", name: "-results.xml"},
}

func getResults(c *call, p rest.ResultsParams, _ rest.None) error {
	format := cmp.Or(p.Format, "csv")
	file, known := resultFiles[format]
	if !known {
		return problem.Invalid("format", "must be csv, report, clues or iof")
	}
	labels := results.LabelsIn(p.Labels)
	if p.Labels != "" && (labels == nil || format != "report") {
		return problem.Invalid("labels", "must be a language of the console, such as de, and needs format=report")
	}

	if err := c.BeginTransfer(); err != nil {
		return err
	}
	c.Extend(archiveTimeout)
	ctx := c.R.Context()

	teams, err := c.game.Standings.Results(ctx, c.session, p.Category)
	if err != nil {
		return err
	}
	if err := c.game.Archives.AuditExport(ctx, c.session, "results as "+format); err != nil {
		return err
	}

	h := c.session.Hunt()
	plays := func(teams []standings.Result, each func(*standings.Play) error) error {
		scans := format == "iof" && h.Document.FinishClue != ""
		return c.game.Standings.ReadPlay(ctx, c.session, teams, scans, each)
	}

	file.call = c
	if p.Category != "" {
		file.name = "-" + p.Category + file.name
	}
	file.name = string(h.ID) + file.name
	// The buffer delays the headers, so that an early failure still gets an error response.
	// The encoders would flush a bufio.Writer that they are given, so they get only its Write.
	buffer := bufio.NewWriterSize(&file, 64<<10)
	out := struct{ io.Writer }{buffer}
	if p.BOM && file.media == csvMedia {
		_, _ = buffer.WriteString("\ufeff") // an error recurs in Flush
	}

	switch format {
	case "csv":
		err = results.WriteTeams(out, h.Document, teams)
	case "report":
		rows := func(ids []fsm.TeamID, each func(*view.TeamOutcomes) error) error {
			return c.game.Standings.ReadOutcomes(ctx, c.session, ids, each)
		}
		err = results.WriteReport(out, h.Document, teams, rows, labels)
	case "clues":
		err = results.WriteClues(out, h.Document, teams, plays)
	default:
		err = results.WriteIOF(out, h.Document, h.Document.Category(p.Category), h.Pauses, teams, plays)
	}
	if err != nil {
		return err
	}
	return buffer.Flush()
}
