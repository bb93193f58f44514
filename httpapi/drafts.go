package httpapi

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/rehearsal"
	"cairn/cluster/hunt/show"
	"cairn/httpapi/internal/geocoder"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/rehearse"
	"cairn/httpapi/rest"
)

var draftRoutes = []route{
	bind(rest.ListTemplates, listTemplates),
	bind(rest.ValidateHunt, validateHunt),
	bind(rest.RehearseHunt, rehearseHunt),
	bind(rest.SearchAddresses, searchAddresses),
	bind(rest.TryGuess, tryGuess),
	bind(rest.PreviewClue, previewClue),
}

func listTemplates(c *call, _, _ rest.None) (*rest.Templates, error) {
	out, err := c.api.templates()
	return &out, err
}

func validateHunt(c *call, _ rest.None, in rest.Document) (*rest.Validation, error) {
	isYAML, err := c.hasYAML(in)
	if err != nil {
		return nil, err
	}
	return validate(c.Ctx, in, isYAML, c.api.site.LacksHTTPS(c.R))
}

// validate checks a hunt's document. The document's problems are part of the result, and are not an error.
func validate(ctx context.Context, body []byte, isYAML, lacksHTTPS bool) (*rest.Validation, error) {
	parse := document.ParseDraft
	if isYAML {
		parse = document.ParseDraftYAML
	}
	draft, err := parse(ctx, body)
	if bad, ok := errors.AsType[*document.Error](err); ok {
		return &rest.Validation{
			Errors:   show.List(bad.Problems, restDocumentProblem),
			Warnings: []rest.DocumentProblem{},
		}, nil
	} else if err != nil {
		return nil, err
	}

	doc, errs, warnings := draft.Check(ctx)
	if doc != nil && lacksHTTPS {
		warnings = append(warnings, draft.Locate(doc.WarningsWithoutHTTPS())...)
	}

	out := &rest.Validation{}
	if doc != nil {
		out.Document = doc.JSON()
		out.YAML = string(doc.YAML())
		out.Offline = rehearse.OfflineClues(doc)
		issues := doc.TranslationIssues()
		out.Translations = show.List(issues[:min(len(issues), document.MaxOutdated)], restTranslationIssue)
	} else {
		out.Document = draft.JSON()
		out.YAML = string(draft.YAML())
	}

	// An editor that sends JSON shows the response's YAML, so the problems get their lines in that.
	hasProblems := len(errs)+len(warnings) > 0
	if !isYAML && hasProblems && len(out.YAML) <= document.MaxRemoteYAML {
		if written, err := document.ParseDraftYAML(ctx, []byte(out.YAML)); err == nil { // it may exceed a limit
			errs = written.Locate(errs)
			warnings = written.Locate(warnings)
		}
	}

	out.Errors = show.List(errs, restDocumentProblem)
	out.Warnings = show.List(warnings, restDocumentProblem)
	return out, nil
}

func restDocumentProblem(p *document.Problem) rest.DocumentProblem { return rest.DocumentProblem(*p) }

func restTranslationIssue(i *document.TranslationIssue) rest.TranslationIssue {
	return rest.TranslationIssue(*i)
}

func rehearseHunt(c *call, _ rest.None, in rest.NewRehearsal) (*rest.Rehearsal, error) {
	if len(in.Document) == 0 {
		return nil, problem.Invalid("document", "is missing; send the hunt to rehearse")
	}
	doc, err := document.ParseContext(c.Ctx, in.Document)
	if err != nil {
		return nil, err
	}

	out, err := rehearse.Run(c.Ctx, doc, in.Teams)
	if err != nil {
		return nil, err
	}
	if c.api.site.LacksHTTPS(c.R) {
		for _, f := range rehearsal.WithoutHTTPS(doc) {
			out.Findings = append(out.Findings, rest.Finding(f))
		}
	}
	who := c.session.WhoIn(doc.ID)
	for _, w := range c.game.Media.WarnOfPositions(c.Ctx, who, doc.ID, slices.Collect(doc.Media())) {
		out.Findings = append(out.Findings, rest.Finding(rehearsal.PositionFinding(w.Path)))
	}
	return out, nil
}

func tryGuess(c *call, _ rest.None, in rest.NewTrial) (*rest.Trial, error) {
	draft, err := document.ParseDraft(c.Ctx, in.Document)
	if err != nil {
		return nil, err
	}
	doc, err := draft.Clue(c.Ctx, in.Clue)
	if err != nil {
		return nil, err
	}

	trial, err := play.Try(doc, in.Team, input.Guess{Clue: in.Clue, Answer: in.Answer, Position: in.Position})
	if err != nil {
		return nil, err
	}
	return &trial, nil
}

func previewClue(c *call, _ rest.None, in rest.NewPreview) (*rest.Clue, error) {
	draft, err := document.ParseDraft(c.Ctx, in.Document)
	if err != nil {
		return nil, err
	}
	return c.game.Play.Preview(draft, in.Clue, in.Away)
}

func searchAddresses(c *call, p rest.AddressQuery, _ rest.None) (*rest.Addresses, error) {
	if c.api.Geocoder != "" {
		return c.api.geocoder.Search(c.Ctx, p.Query)
	}

	// An admin may just have changed the setting through another node. No text may leave after it was turned off.
	if err := c.game.Metadata().ReadIndex(c.Ctx); err != nil {
		return nil, err
	}
	out := rest.Addresses{Addresses: []rest.Address{}}
	if c.api.siteSettings().AddressSearch {
		found, err := c.api.geocoder.Search(c.Ctx, p.Query)
		if err != nil {
			return nil, err
		}
		out = *found
	}
	out.Service = geocoder.OpenStreetMapHost
	return &out, nil
}

// loadTemplates reads each directory of dir, which may be nil, as a template.
func loadTemplates(dir fs.FS) (rest.Templates, error) {
	out := rest.Templates{Templates: []rest.Template{}}
	if dir == nil {
		return out, nil
	}

	names, err := fs.Glob(dir, "*/hunt.yaml")
	if err != nil {
		return out, err
	}
	for _, name := range names {
		t, err := loadTemplate(dir, name)
		if err != nil { // not %w: an invalid template is not the client's fault
			return out, fmt.Errorf("read template %s: %v", name, err)
		}
		out.Templates = append(out.Templates, t)
	}
	return out, nil
}

func loadTemplate(dir fs.FS, huntFile string) (rest.Template, error) {
	t := rest.Template{Name: path.Dir(huntFile), Files: []rest.ImportFile{}}
	source, err := fs.ReadFile(dir, huntFile)
	if err != nil {
		return t, err
	}
	doc, err := document.ParseYAML(source)
	if err != nil {
		return t, err
	}

	// The hunt file names its files by path. The template names each by the id that it will get when it is uploaded.
	err = doc.ResolveMedia(func(name string, use document.Use) (string, error) {
		read := fs.ReadFile
		if use == document.UsePage {
			read = zipfs.LoadBundle
		}
		data, err := read(dir, path.Join(t.Name, name))
		id := fmt.Sprintf("%x", sha256.Sum256(data))
		if !slices.ContainsFunc(t.Files, func(f rest.ImportFile) bool { return f.ID == id }) {
			t.Files = append(t.Files, rest.ImportFile{Path: name, ID: id, Data: data})
		}
		return id, err
	})

	t.Document = doc.JSON()
	return t, err
}
