package httpapi

import (
	"strings"

	"cairn/cluster/hunt/webhook"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/translate"
	"cairn/httpapi/rest"
)

// translator returns the translator for the server's messages in one response, or nil if they stay as they are.
//
// Only staff get one. It names clues by their titles, which a team must not learn before the clues are unlocked.
func (c *call) translator() *translate.Translator {
	language := c.R.Header.Get(rest.LanguageHeader)
	if language == "" || c.Principal == nil || c.Principal.IsTeam() {
		return nil
	}
	return translate.New(language, c.clueTitle)
}

// clueTitle returns the title of a clue of the request's hunt, or "" if it has only its id.
func (c *call) clueTitle(id string) string {
	if c.session == nil || c.session.Hunt() == nil || !c.session.Judges() {
		return ""
	}
	doc := c.session.Hunt().Document
	if clue := doc.Clue(fsm.ClueID(id)); clue != nil && doc.ClueTitle(clue) != id {
		return doc.ClueTitle(clue)
	}
	return ""
}

// Localize implements pipeline.Localizer.
func (c *call) Localize(p *rest.Problem) {
	t := c.translator()
	if t == nil {
		return
	}
	if len(p.Errors) == 0 {
		if text, ok := t.Text(message.Message{Text: p.Detail, Spans: p.Spans}); ok {
			p.LocalizedDetail = text
		}
		return
	}

	// The detail lists the invalid fields by their paths, which mean nothing to someone who has filled in a form.
	// The translation names a simple field, and leaves out a path such as clues[2].points.
	const shownFields = 5
	var details []string
	complete := true
	fields := p.Errors
	p.Errors = nil // the error still owns the list
	for i, field := range fields {
		detail, ok := t.Text(message.Message{Text: field.Detail, Spans: field.Spans})
		p.Errors = append(p.Errors, rest.FieldError{Path: field.Path, Detail: detail})
		if i >= shownFields {
			continue
		}

		if field.Path != "" && !strings.Contains(field.Path, "[") {
			detail, ok = t.Text(field.Message())
		}
		details = append(details, detail)
		complete = complete && ok
	}
	if complete {
		p.LocalizedDetail = strings.Join(details, "; ")
	}
}

// localizeBody translates the warnings, findings, failures and notes in the body of a response.
func (c *call) localizeBody(body any) {
	t := c.translator()
	if t == nil {
		return
	}
	localize := func(text *string, spans message.Spans) {
		*text, _ = t.Text(message.Message{Text: *text, Spans: spans})
	}

	switch body := body.(type) {
	case *rest.Hunt:
		for i, warning := range body.Warnings {
			localize(&body.Warnings[i].Detail, warning.Spans)
		}
	case *rest.ArchiveImport:
		for i, warning := range body.Warnings {
			localize(&body.Warnings[i].Detail, warning.Spans)
		}
	case *rest.Validation:
		for i, problem := range body.Errors {
			localize(&body.Errors[i].Detail, problem.Spans)
		}
		for i, warning := range body.Warnings {
			localize(&body.Warnings[i].Detail, warning.Spans)
		}
		if p := body.RevealsVerdicts; p != nil {
			localize(&p.Detail, p.Spans)
		}
		for _, clue := range body.Offline {
			for i, obstacle := range clue.Obstacles {
				localize(&clue.Obstacles[i].Text, obstacle.Spans)
			}
		}
	case *rest.Rehearsal:
		for i, finding := range body.Findings {
			localize(&body.Findings[i].Text, finding.Spans)
		}
		for i, check := range body.Checked {
			localize(&body.Checked[i].Text, check.Spans)
		}
	case *rest.Webhook:
		body.Failure, _ = t.Text(webhook.FailureMessage(body.Failure))
	case *rest.Webhooks:
		for i, w := range body.Webhooks {
			body.Webhooks[i].Failure, _ = t.Text(webhook.FailureMessage(w.Failure))
		}
	case *rest.TeamImport:
		for i, note := range body.Notes {
			localize(&body.Notes[i].Item, note.ItemSpans)
			localize(&body.Notes[i].Detail, note.DetailSpans)
		}
		for i, row := range body.Rows {
			localize(&body.Rows[i].Problem, row.ProblemSpans)
			localize(&body.Rows[i].Unsure, row.UnsureSpans)
		}
	case *rest.Import:
		for i, note := range body.Notes {
			localize(&body.Notes[i].Item, note.ItemSpans)
			localize(&body.Notes[i].Detail, note.DetailSpans)
		}
		for i, row := range body.Rows {
			localize(&body.Rows[i].Unsure, row.UnsureSpans)
		}
	}
}
