package httpapi

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"sync"

	"cairn/cluster/hunt"
	"cairn/cluster/hunt/document"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// draftRoutes are for editors. They read nothing from the cluster and store nothing.
func draftRoutes(templates fs.FS) []route {
	load := sync.OnceValues(func() (rest.Templates, error) { return loadTemplates(templates) })
	return []route{
		{
			method: "POST", path: "/v1/hunts:validate", access: createHunt, id: "validateHunt",
			summary: "Check a hunt's document without storing it",
			doc: "An invalid document is not an error of this request: the response lists its problems. " +
				"The response also has the document as JSON and as YAML, so the operation converts between the two.",
			in: huntDocument{}, maxBody: MaxHuntBody, out: rest.Validation{}, status: ok200, handle: postValidate,
		},
		{
			method: "POST", path: "/v1/hunts:try", access: createHunt, id: "tryGuess",
			summary: "Judge a guess against a document without recording it",
			doc: "The guess is matched like a submission, but unlock conditions, the schedule and cooldowns are ignored. " +
				"A code without a `value` matches nothing, because it is generated when the hunt is stored.",
			errors: []fsm.Kind{fsm.NotFound}, in: rest.NewTrial{}, maxBody: MaxHuntBody, out: rest.Trial{},
			status: ok200, handle: postTrial,
		},
		{
			method: "POST", path: "/v1/hunts:preview", access: createHunt, id: "previewClue",
			summary: "Get a clue of a document as a team would see it",
			doc:     "The response is the clue of a team that has just unlocked it.",
			errors:  []fsm.Kind{fsm.NotFound}, in: rest.NewPreview{}, maxBody: MaxHuntBody, out: rest.Clue{},
			status: ok200, handle: postPreview,
		},
		{
			method: "GET", path: "/v1/templates", access: createHunt, id: "listTemplates",
			summary: "List the templates of new hunts",
			doc:     "To use one, give its document an id of your own, create the hunt, and upload each of the files.",
			out:     rest.Templates{}, status: ok200,
			handle: func(c *call) error {
				out, err := load()
				if err != nil {
					return err
				}
				return c.write(http.StatusOK, out)
			},
		},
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
	trial, err := hunt.Try(doc, hunt.Guess{Clue: in.Clue, Answer: in.Answer, Position: (*hunt.Position)(in.Position)})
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
	view, err := c.session.Hunts().Preview(draft, in.Clue)
	if err != nil {
		return err
	}
	return c.write(http.StatusOK, restClue(view))
}
