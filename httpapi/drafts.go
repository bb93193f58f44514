package httpapi

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"reflect"
	"slices"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/cluster/hunt/document/translation"
	"cairn/cluster/hunt/input"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/show"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/authoring/rehearsal"
	"cairn/httpapi/internal/geocoder"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/reach"
	"cairn/httpapi/rest"
)

var draftRoutes = []route{
	bind(rest.ListTemplates, listTemplates),
	bindDraft(rest.ValidateHunt, validateHunt),
	bindDraft(rest.RehearseHunt, rehearseHunt),
	bindDraft(rest.RescheduleHunt, rescheduleHunt),
	bind(rest.SearchAddresses, searchAddresses),
	bindDraft(rest.TryGuess, tryGuess),
	bindDraft(rest.PreviewClue, previewClue),
}

func listTemplates(c *call, _, _ rest.None) (*rest.Templates, error) {
	out, err := c.api.templates()
	return &out, err
}

// draftRequest is a request whose body has a hunt's document. It is the input of the tasks below.
type draftRequest struct {
	IsYAML   bool
	Defaults document.Defaults // apply unless the document states its own
	Margin   bool              // the document edits a hunt that needs document.Document.AllowMargin
	Address  playerAddress
	Now      fsm.Time
	Body     []byte // last, because a field after it would double the encoder's buffer
}

// playerAddress describes the address in links and QR codes.
type playerAddress struct {
	LacksHTTPS bool
	IsLocal    bool
}

// limits reports whether a hunt gets the warnings about HTTPS. A walk needs an address that is also public.
func (a playerAddress) limits(doc *document.Document) bool {
	return a.LacksHTTPS || (a.IsLocal && doc.Occasion == document.Walk)
}

var (
	validateTask   = worker.Define("validate", validate)
	rehearseTask   = worker.Define("rehearse", rehearseDraft)
	rescheduleTask = worker.Define("reschedule", rescheduleDraft)
	tryTask        = worker.Define("try", tryDraft)
	previewTask    = worker.Define("preview", previewDraft)
)

// bindDraft is bind for a draftRequest. The handler's task decodes the body, because even that can take many times its
// size in memory.
func bindDraft[In, Out any](
	e rest.Endpoint[rest.None, In, Out], handle func(*call, *draftRequest) (*Out, error),
) route {
	undecoded := rest.Endpoint[rest.None, rest.Document, Out](e)
	return bind(undecoded, func(c *call, _ rest.None, body rest.Document) (*Out, error) {
		// A proxy may replace the request's host by a local host. Links then have the origin of the organizer's page.
		base := cmp.Or(c.api.site.LinkURL(), c.R.Header.Get("Origin"), c.api.site.BaseURL(c.R))
		defaults, margin := c.termsOf(idInDraft(body))
		return handle(c, &draftRequest{
			Body:     body,
			Defaults: defaults,
			Margin:   margin,
			Address: playerAddress{
				LacksHTTPS: c.api.site.LacksHTTPS(c.R),
				IsLocal:    reach.IsLocal(base),
			},
			Now: c.game.Metadata().Now(),
		})
	})
}

// idInDraft returns the hunt's id in a body of JSON that is a document or has one, or else "". It only scans the body.
func idInDraft(body []byte) fsm.HuntID {
	var head struct {
		ID       fsm.HuntID `json:"id"`
		Document struct {
			ID fsm.HuntID `json:"id"`
		} `json:"document"`
	}
	_ = json.Unmarshal(body, &head) // the handler's task reports what is wrong with the body
	return cmp.Or(head.Document.ID, head.ID)
}

// defaultsOf returns the defaults that a document with an id would be saved with: those of the hunt with that id if
// the caller organizes it, and otherwise those of a new hunt.
func (c *call) defaultsOf(id fsm.HuntID) document.Defaults {
	defaults, _ := c.termsOf(id)
	return defaults
}

// termsOf is defaultsOf, and also reports whether the rules of that hunt exceed the limit for new hunts.
func (c *call) termsOf(id fsm.HuntID) (_ document.Defaults, margin bool) {
	_, exists := c.game.Metadata().State().Hunt(id)
	if exists && c.session.WhoIn(id).Can(permission.Organize, id, "") {
		if h, err := c.game.Cache.Get(c.Ctx, id); err == nil {
			return h.Document.DefaultsInForce(), len(h.Rules) > document.MaxRules
		}
	}
	return document.LatestDefaults, false
}

func validateHunt(c *call, r *draftRequest) (_ *rest.Validation, err error) {
	if r.IsYAML, err = c.hasYAML(r.Body); err != nil {
		return nil, err
	}
	out, err := validateTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
	if err != nil || !r.IsYAML {
		return out, err
	}

	// Only the task parses YAML, so the hunt's id was not known before.
	if defaults, margin := c.termsOf(idInDraft(out.Document)); defaults != r.Defaults || margin {
		r.Defaults, r.Margin = defaults, margin
		return validateTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
	}
	return out, nil
}

// validate checks a hunt's document. The document's problems are part of the result, and are not an error.
func validate(ctx context.Context, r *draftRequest, _ worker.Streams) (*rest.Validation, error) {
	// These are copied, so that the body is garbage once it has been parsed.
	isYAML, address, defaults, margin := r.IsYAML, r.Address, r.Defaults, r.Margin
	parse := document.ParseDraft
	if isYAML {
		parse = document.ParseDraftYAML
	}
	draft, err := parse(ctx, r.Body)
	if bad, ok := errors.AsType[*document.Error](err); ok {
		return &rest.Validation{
			Errors:   show.List(bad.Problems, restDocumentProblem),
			Warnings: []rest.DocumentProblem{},
		}, nil
	} else if err != nil {
		return nil, err
	}

	draft = draft.Editing(defaults)
	if margin {
		draft = draft.WithMargin()
	}
	doc, errs := draft.Check(ctx)
	var warnings document.Problems
	if doc != nil {
		errs, warnings = lint.Check(ctx, doc)
		errs, warnings = draft.Locate(errs), draft.Locate(warnings)
	}
	if doc != nil && address.limits(doc) {
		warnings = append(warnings, draft.Locate(lint.WithoutHTTPS(doc))...)
	}

	out := &rest.Validation{}
	if doc != nil {
		out.Document = doc.JSON()
		out.YAML = string(doc.YAML())
		out.Defaults = doc.FilledJSON()
		out.Offline = rehearsal.OfflineClues(doc)
		if p := doc.RevealsVerdicts(); p != nil && doc.Occasion == document.Lesson {
			out.RevealsVerdicts = new(restDocumentProblem(p))
		}
		issues := translation.Issues(doc)
		out.Translations = show.List(issues[:min(len(issues), document.MaxOutdated)], restTranslationIssue)
	} else {
		out.Document = draft.JSON()
		out.YAML = string(draft.YAML())
		out.Defaults = draft.FilledJSON()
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

func restDocumentProblem(p *document.Problem) rest.DocumentProblem {
	return rest.DocumentProblem{Path: p.Path, Detail: p.Detail.Text, Line: p.Line, Spans: p.Detail.Spans}
}

func restTranslationIssue(i *translation.Issue) rest.TranslationIssue {
	return rest.TranslationIssue(*i)
}

func rehearseHunt(c *call, r *draftRequest) (*rest.Rehearsal, error) {
	out, err := rehearseTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
	if err != nil {
		return nil, err
	}

	// An unfinished search is reported when the hunt is saved.
	found, _ := c.game.Media.WarnOfPositions(c.Ctx, c.session.WhoIn(out.Hunt), out.Hunt, out.Files)
	for _, w := range found {
		out.Findings = append(out.Findings, rehearsal.PositionFinding(w.Path))
	}
	return &out.Rehearsal, nil
}

// rehearsed is a rehearsal without the findings about uploads, which only the node can read.
type rehearsed struct {
	rest.Rehearsal
	Hunt  fsm.HuntID
	Files []document.MediaRef
}

func rehearseDraft(ctx context.Context, r *draftRequest, _ worker.Streams) (*rehearsed, error) {
	var in rest.NewRehearsal
	if err := pipeline.DecodeStrict(r.Body, &in); err != nil {
		return nil, err
	}
	if len(in.Document) == 0 {
		return nil, problem.Invalid("document", "is missing; send the hunt to rehearse")
	}
	doc, err := r.Defaults.Parse(ctx, in.Document)
	if err != nil {
		return nil, err
	}
	if r.Margin {
		doc.AllowMargin()
	}

	out, err := rehearsal.Run(ctx, doc, in.Teams)
	if err != nil {
		return nil, err
	}
	if r.Address.limits(doc) {
		out.Findings = append(out.Findings, rehearsal.WithoutHTTPS(doc)...)
	}
	if field := unknownTeamField(r.Body); field != "" {
		out.Findings = append(out.Findings, rehearsal.IgnoredFieldFinding(field))
	}
	return &rehearsed{Rehearsal: *out, Hunt: doc.ID, Files: slices.Collect(doc.Media())}, nil
}

// unknownTeamField returns the path of the first field in the teams of a valid NewRehearsal that a RehearsalTeam lacks,
// or "". The OpenAPI document promises that such fields are ignored, so they cannot become an error.
func unknownTeamField(body []byte) string {
	var in struct{ Teams []map[string]json.RawMessage }
	_ = json.Unmarshal(body, &in) // DecodeStrict has accepted the same list

	known := slices.Collect(reflect.TypeFor[rest.RehearsalTeam]().Fields())
	for i, team := range in.Teams {
		for _, name := range slices.Sorted(maps.Keys(team)) {
			hasName := func(f reflect.StructField) bool { return f.Tag.Get("json") == name+",omitempty" }
			if !slices.ContainsFunc(known, hasName) {
				return view.Abbreviate(fmt.Sprintf("teams[%d].%s", i, name))
			}
		}
	}
	return ""
}

func rescheduleHunt(c *call, r *draftRequest) (*rest.Rescheduled, error) {
	return rescheduleTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
}

func rescheduleDraft(ctx context.Context, r *draftRequest, _ worker.Streams) (*rest.Rescheduled, error) {
	var in rest.NewSchedule
	if err := pipeline.DecodeStrict(r.Body, &in); err != nil {
		return nil, err
	}
	switch {
	case len(in.Document) == 0:
		return nil, problem.Invalid("document", "is missing; send the hunt to reschedule")
	case in.StartsAt <= 0:
		return nil, errStartsAt
	case in.AssumedStart < 0:
		return nil, problem.Invalid("assumed_start", "must be a time after 1970")
	}

	doc, err := r.Defaults.Parse(ctx, in.Document)
	if err != nil {
		return nil, err
	}
	otherTimes := doc.Reschedule(in.StartsAt, in.AssumedStart)
	return &rest.Rescheduled{Document: doc.JSON(), OtherTimes: otherTimes}, nil
}

func tryGuess(c *call, r *draftRequest) (*rest.Trial, error) {
	return tryTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
}

func tryDraft(ctx context.Context, r *draftRequest, _ worker.Streams) (*rest.Trial, error) {
	var in rest.NewTrial
	if err := pipeline.DecodeStrict(r.Body, &in); err != nil {
		return nil, err
	}
	draft, err := document.ParseDraft(ctx, in.Document)
	if err != nil {
		return nil, err
	}
	doc, err := draft.Editing(r.Defaults).Clue(ctx, in.Clue)
	if err != nil {
		return nil, err
	}

	guess := input.Guess{Clue: in.Clue, Answer: in.Answer, Position: in.Position}
	trial, err := play.Try(doc, in.Team, guess)
	if err != nil {
		return nil, err
	}

	// A test gives no nudge. Whether the hunt is a test depends on all of the draft, and not only on this clue.
	if trial.Verdict == view.VerdictNudge.String() {
		if whole, _, err := draft.Editing(r.Defaults).Preview(in.Clue); err == nil && whole.VerdictsAfterEnd {
			trial = show.Trial{Verdict: view.VerdictIncorrect.String()}
		}
	}
	return &trial, nil
}

func previewClue(c *call, r *draftRequest) (*rest.Clue, error) {
	return previewTask.Run(c.Ctx, c.game.Workers, r, document.DraftOptions(r.Body))
}

func previewDraft(ctx context.Context, r *draftRequest, _ worker.Streams) (*rest.Clue, error) {
	var in rest.NewPreview
	if err := pipeline.DecodeStrict(r.Body, &in); err != nil {
		return nil, err
	}
	draft, err := document.ParseDraft(ctx, in.Document)
	if err != nil {
		return nil, err
	}
	return play.Preview(draft.Editing(r.Defaults), in.Clue, in.Away, r.Now)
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
