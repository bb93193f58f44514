package rest

import (
	"io"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for translating a hunt.
var (
	ExportTexts = declare[HuntPath, None, Raw](Operation{
		ID: "exportTexts", Method: "GET", Path: huntPath + "/texts", Access: permission.Organize,
		Summary: "Get a hunt's texts and text answers as CSV, with a column for each language",
		Doc: "If translations are outdated or answers lack a language, a last column `status` marks them. " +
			"A hunt without `languages` is a conflict. `lang` only selects the delimiter, as in getResults.",
		Errors: []fsm.Kind{fsm.TooLarge, fsm.Conflict},
		Media:  "text/csv", Fresh: true, Localized: true,
	})
	ImportTexts = declare[HuntPath, *io.SectionReader, ImportedTexts](Operation{
		ID: "importTexts", Method: "POST", Path: huntPath + "/texts", Access: permission.Organize,
		Summary: "Add translations from a CSV file",
		Doc: "The body is an export of the texts, or a part of it, in UTF-8 and of at most 16 MiB. A new column adds " +
			"its language. An empty cell changes nothing, and no text in the default language is replaced. " +
			"Clearing a row's `status` confirms its outdated translations.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded},
		Fresh:  true, Stepwise: true,
		Confirmable: true, Revocable: true,
		Sample: "key,de\ntitle,Die Altstadt",
	})
)

// ImportedTexts is the result of importing translations.
type ImportedTexts struct {
	Changed  int           `json:"changed"`  // translations that were added, replaced or confirmed
	Version  uint64        `json:"version"`  // of the hunt afterwards
	Warnings []TextWarning `json:"warnings"` // at most 100 rows that were skipped or need a check

	// Rejudge is as in a hunt, if translated answers have changed.
	Rejudge *Rejudged `json:"rejudge,omitempty"`
}

// TextWarning is about a row of an imported file whose original text the hunt does not have.
type TextWarning struct {
	Row     int    `json:"row"`     // from 1, which is the heading
	Skipped bool   `json:"skipped"` // otherwise its translations were imported, and may be out of date
	Detail  string `json:"detail"`  // the reason
}
