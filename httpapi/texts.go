package httpapi

import (
	"io"

	"cairn/cluster/hunt/document/translation"
	"cairn/cluster/hunt/show"
	"cairn/cluster/hunt/spreadsheet"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var textRoutes = []route{
	bindWriter(rest.ExportTexts, exportTexts),
	bindUpload(rest.ImportTexts, importTexts),
}

func exportTexts(c *call, p rest.HuntPath, _ rest.None) error {
	lang, err := spreadsheetLanguage(c.R.URL.Query().Get("lang"))
	if err != nil {
		return err
	}
	texts, err := c.game.Hunts.ExportTexts(c.Ctx, c.session, spreadsheet.Delimiter(lang))
	if err != nil {
		return err
	}
	c.unload()
	if err := c.ReserveResponse(cap(texts)); err != nil {
		return err
	}

	file := attachment{call: c, media: csvMedia, name: string(p.Hunt) + "-texts.csv"}
	_, err = file.Write(texts)
	return err
}

func importTexts(c *call, _ rest.HuntPath, in io.Reader) (*rest.ImportedTexts, error) {
	file, err := c.receive(in, rest.MaxHuntBody, pipeline.TooLarge(rest.MaxHuntBody))
	if err != nil {
		return nil, err
	}
	defer file.Close()

	c.Extend(rest.MaxStepwise + pipeline.TransferIdle)
	ctx, cancel := c.WithTimeout() // again, because the upload may have taken all of it
	defer cancel()
	result, hunt, err := c.game.Hunts.ImportTexts(ctx, c.session, file)
	if err != nil {
		return nil, err
	}
	warnings := show.List(result.Warnings, func(w *translation.RowWarning) rest.TextWarning {
		return rest.TextWarning(*w)
	})
	return &rest.ImportedTexts{
		Changed:  result.Changed,
		Version:  hunt.Version,
		Warnings: warnings,
		Rejudge:  hunt.Rejudge,
	}, nil
}
