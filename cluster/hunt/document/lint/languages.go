package lint

import (
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/translation"
)

// warnLanguages reports the first Markdown text that lacks each language. Names are often the same in all
// languages, so they do not count.
func warnLanguages(w *report, d *document.Document) {
	if len(d.Languages) < 2 {
		return
	}

	texts := d.Texts(document.MarkdownText, document.ReplyText)
	for _, code := range d.Languages {
		var missing []string
		for _, t := range texts {
			if t.In(code) == "" {
				missing = append(missing, t.Path)
			}
		}
		if len(missing) > 0 {
			w.add(missing[0], "has no translation into %s, so players see another language (%d missing in all)",
				code, len(missing))
		}
	}
}

// warnUntranslatedAnswers reports the first answer that lacks each language.
func warnUntranslatedAnswers(w *report, d *document.Document) {
	missing := map[string][]string{}
	for _, issue := range translation.MissingAnswers(d) {
		missing[issue.Language] = append(missing[issue.Language], issue.Path)
	}

	for _, code := range d.Languages {
		if paths := missing[code]; len(paths) > 0 {
			w.add(paths[0], "has no translation into %s, so players must answer in another language; if the word "+
				"is the same, enter it again (%d missing in all)", code, len(paths))
		}
	}
}

// warnOutdated reports each text that has outdated translations.
func warnOutdated(w *report, d *document.Document) {
	for issues := translation.Outdated(d); len(issues) > 0; {
		path := issues[0].Path
		var languages []string
		for len(issues) > 0 && issues[0].Path == path {
			languages = append(languages, issues[0].Language)
			issues = issues[1:]
		}
		w.add(path, "an original has changed since it was translated into %s; update the translation, or "+
			"confirm that it is still correct", strings.Join(languages, ", "))
	}
}
