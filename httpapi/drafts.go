package httpapi

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"sync"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/play"
	"cairn/httpapi/rest"
)

// draftRoutes are for editors. They read nothing from the cluster and store nothing.
func draftRoutes(templates fs.FS) []route {
	load := sync.OnceValues(func() (rest.Templates, error) { return loadTemplates(templates) })
	return []route{
		{Operation: rest.ValidateHunt.Operation, handle: postValidate},
		{Operation: rest.TryGuess.Operation, handle: postTrial},
		{Operation: rest.PreviewClue.Operation, handle: postPreview},
		{Operation: rest.ListTemplates.Operation, handle: func(c *call) error {
			out, err := load()
			if err != nil {
				return err
			}
			return c.write(http.StatusOK, out)
		}},
	}
}

func postValidate(c *call) error {
	return c.withBody(func(body []byte) error {
		isYAML, err := c.hasYAML(body)
		if err != nil {
			return err
		}
		out, err := validate(c.ctx, body, isYAML)
		if err != nil {
			return err
		}
		return c.write(http.StatusOK, out)
	})
}

func validate(ctx context.Context, body []byte, isYAML bool) (*rest.Validation, error) {
	parse := document.ParseDraft
	if isYAML {
		parse = document.ParseDraftYAML
	}
	draft, err := parse(ctx, body)
	if bad, ok := errors.AsType[*document.Error](err); ok {
		return &rest.Validation{
			Errors: convert(bad.Problems, restDocumentProblem), Warnings: []rest.DocumentProblem{},
		}, nil
	} else if err != nil {
		return nil, err
	}
	doc, errs, warnings := draft.Check(ctx)
	out := &rest.Validation{}
	if doc != nil {
		out.Document = doc.JSON()
		out.YAML = string(doc.YAML())
	} else {
		out.Document = draft.JSON()
		out.YAML = string(draft.YAML())
	}
	if !isYAML && len(errs)+len(warnings) > 0 && len(out.YAML) <= document.MaxRemoteYAML {
		if written, err := document.ParseDraftYAML(ctx, []byte(out.YAML)); err == nil { // it may exceed a limit
			errs = written.Locate(errs)
			warnings = written.Locate(warnings)
		}
	}
	out.Errors = convert(errs, restDocumentProblem)
	out.Warnings = convert(warnings, restDocumentProblem)
	return out, nil
}

func restDocumentProblem(p *document.Problem) rest.DocumentProblem { return rest.DocumentProblem(*p) }

// decodeDraft reads a body that contains a document, and parses that. Such a body can be large,
// so it counts as an upload.
func (c *call) decodeDraft(body any, source func() []byte) (*document.Draft, error) {
	if err := c.acquire(c.pools.documents); err != nil {
		return nil, err
	}
	if err := c.decodeBody(body); err != nil {
		return nil, err
	}
	return document.ParseDraft(c.ctx, source())
}

func postTrial(c *call) error {
	var in rest.NewTrial
	draft, err := c.decodeDraft(&in, func() []byte { return in.Document })
	if err != nil {
		return err
	}
	doc, err := draft.Clue(c.ctx, in.Clue)
	if err != nil {
		return err
	}
	trial, err := play.Try(doc, play.Guess{Clue: in.Clue, Answer: in.Answer, Position: (*play.Position)(in.Position)})
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, rest.Trial(trial))
}

func postPreview(c *call) error {
	var in rest.NewPreview
	draft, err := c.decodeDraft(&in, func() []byte { return in.Document })
	if err != nil {
		return err
	}
	view, err := c.game.Play.Preview(draft, in.Clue)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restClue(view))
}
