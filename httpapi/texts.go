package httpapi

import (
	"context"
	"io"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/httpapi/rest"
)

var textRoutes = []route{
	bindWriter(rest.ExportTexts, exportTexts),
	bindUpload(rest.ImportTexts, importTexts),
}

func exportTexts(c *call, p rest.HuntPath, _ rest.None) error {
	if err := c.Acquire(c.Pools.Archives); err != nil {
		return err
	}
	texts, err := c.game.Hunts.ExportTexts(c.Ctx, c.session)
	if err != nil {
		return err
	}
	file := attachment{call: c, media: csvMedia, name: string(p.Hunt) + "-texts.csv"}
	_, err = file.Write(texts)
	return err
}

func importTexts(c *call, _ rest.HuntPath, in io.Reader) (*rest.ImportedTexts, error) {
	file, err := c.readImport(in, rest.MaxHuntBody)
	if err != nil {
		return nil, err
	}

	// The request's timeout starts again, because the upload may have taken all of it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(c.Ctx), c.Timeout)
	defer cancel()
	result, version, err := c.game.Hunts.ImportTexts(ctx, c.session, file)
	if err != nil {
		return nil, err
	}
	warnings := show.List(result.Warnings, func(w *document.TextWarning) rest.TextWarning {
		return rest.TextWarning(*w)
	})
	return &rest.ImportedTexts{Changed: result.Changed, Version: version, Warnings: warnings}, nil
}
