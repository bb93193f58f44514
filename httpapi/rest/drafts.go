package rest

import (
	"encoding/json"

	"cairn/fsm"
)

// Endpoints for editors, which store nothing.
var (
	ValidateHunt = declare[None, Document, Validation](Operation{
		ID: "validateHunt", Method: "POST", Path: "/v1/hunts:validate", Access: AccessCreate,
		Summary: "Check a hunt's document without storing it",
		Doc: "An invalid document is not an error of this request: the response lists its problems. The response " +
			"also has the document as JSON and as YAML, so the operation converts between the two.",
		Idempotent: true, MaxBody: MaxHuntBody,
	})
	TryGuess = declare[None, NewTrial, Trial](Operation{
		ID: "tryGuess", Method: "POST", Path: "/v1/hunts:try", Access: AccessCreate,
		Summary: "Judge a guess against a document without recording it",
		Doc: "The guess is matched like a submission, but unlock conditions, the schedule and cooldowns are " +
			"ignored. A code without a `value` matches nothing, because it is generated when the hunt is stored.",
		Errors:     []fsm.Kind{fsm.NotFound},
		Idempotent: true, MaxBody: MaxHuntBody,
	})
	PreviewClue = declare[None, NewPreview, Clue](Operation{
		ID: "previewClue", Method: "POST", Path: "/v1/hunts:preview", Access: AccessCreate,
		Summary:    "Get a clue of a document as a team would see it",
		Doc:        "The response is the clue of a team that has just unlocked it.",
		Errors:     []fsm.Kind{fsm.NotFound},
		Idempotent: true, MaxBody: MaxHuntBody,
	})
	ListTemplates = declare[None, None, Templates](Operation{
		ID: "listTemplates", Method: "GET", Path: "/v1/templates", Access: AccessCreate,
		Summary: "List the templates of new hunts",
		Doc:     "To use one, give its document an id of your own, create the hunt, and upload each of the files.",
	})
)

// Validation is the result of checking a hunt's document without storing it.
type Validation struct {
	// Document is the hunt as JSON: in canonical form if it is valid, and otherwise as it was
	// written. It is absent after a syntax error.
	Document json.RawMessage `json:"document,omitempty"`
	// YAML is Document as a hunt file, without the comments of the request.
	YAML string `json:"yaml,omitempty"`
	// Errors are up to 100 reasons for which the hunt could not be stored.
	Errors []DocumentProblem `json:"errors"`
	// Warnings are up to 100 likely mistakes. They are reported only if there are no errors.
	Warnings []DocumentProblem `json:"warnings"`
}

// DocumentProblem is an error or a warning about a hunt's document.
type DocumentProblem struct {
	// Path names the value, as in clues[3].unlock.all[0]. It is absent for the whole document.
	Path string `json:"path,omitempty"`
	// Detail says what is wrong and, unless that is obvious, how to fix it.
	Detail string `json:"detail"`
	// Line is the line of the value, from 1: in the request if that is YAML or has a syntax error,
	// and otherwise in the response's yaml.
	Line int `json:"line,omitempty"`
}

// NewTrial is a guess at a clue of a document that need not be stored.
type NewTrial struct {
	// Document is the hunt. Only its id, its normalize and the clue's answers need to be valid.
	Document json.RawMessage `json:"document"`
	// Clue is the id of a clue in the document.
	Clue fsm.ClueID `json:"clue"`
	// Answer is the text of the guess. Leave it out to try a check-in.
	Answer string `json:"answer,omitempty"`
	// Position is where the team would be.
	Position *Position `json:"position,omitempty"`
}

// Trial is what a team would get for a guess that is its first at the clue.
type Trial struct {
	// Verdict is that of a submission, or the code of the error that would reject it.
	Verdict string `json:"verdict" enum:"correct,partial,incorrect,nudge,pending,invalid,poor_fix,not_there"`
	// Reply is the reply of the answer or nudge in Markdown, or the detail of the error.
	Reply string `json:"reply,omitempty"`
	// DistanceM is the distance in meters from a missed check-in to a visible pin.
	DistanceM float64 `json:"distance_m,omitempty"`
}

// NewPreview selects a clue of a document that need not be stored.
type NewPreview struct {
	// Document is the hunt. It need not be valid: values that cannot be read are left out.
	Document json.RawMessage `json:"document"`
	// Clue is the id of a clue in the document.
	Clue fsm.ClueID `json:"clue"`
}

// Templates lists the hunts from which a new one can be started.
type Templates struct {
	// Templates are ordered by name.
	Templates []Template `json:"templates"`
}

// Template is an example hunt with its files.
type Template struct {
	// Name identifies the template, as in "cairn hunt init --example".
	Name string `json:"name"`
	// Document is the hunt. It refers to its files by their media ids.
	Document json.RawMessage `json:"document" schema:"HuntDocument"`
	// Files must be uploaded to a hunt that is created from the document.
	Files []ImportFile `json:"files"`
}
