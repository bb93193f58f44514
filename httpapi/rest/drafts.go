package rest

import (
	"encoding/json"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/message"
)

// Endpoints for editors, which store nothing.
var (
	ValidateHunt = declare[None, Document, Validation](Operation{
		ID: "validateHunt", Method: "POST", Path: "/v1/hunts:validate", Access: permission.Create,
		Summary: "Check a hunt's document without storing it",
		Doc: "An invalid document is not an error of this request: the response lists its problems. The response " +
			"also has the document as JSON and as YAML, so the operation converts between the two.",
		Idempotent: true, MaxBody: MaxHuntBody,
		Sample: "$document",
	})
	RehearseHunt = declare[None, NewRehearsal, Rehearsal](Operation{
		ID: "rehearseHunt", Method: "POST", Path: "/v1/hunts:rehearse", Access: permission.Create,
		Summary: "Play a document with simulated teams, and report the findings and what was checked",
		Doc: "The hunt is played in memory with the real rules, and nothing is stored. The same request has the " +
			"same response, except for findings about the server's address and the hunt's uploads. An invalid " +
			"document is an error.",
		Idempotent: true, MaxBody: MaxHuntBody,
		Sample: `{"document": $document}`,
	})
	RescheduleHunt = declare[None, NewSchedule, Rescheduled](Operation{
		ID: "rescheduleHunt", Method: "POST", Path: "/v1/hunts:reschedule", Access: permission.Create,
		Summary: "Move all times of a document to a new start, without storing it",
		Doc: "Times move as for a new run or a copy: on the clocks of the hunt's time zone, and keeping their order. " +
			"Rehearse the result, or store it by replacing the hunt. The starts of teams are not part of a document; " +
			"`teams:shift` moves them.",
		Idempotent: true, MaxBody: MaxHuntBody,
		Sample: `{"document": $document, "starts_at": "2020-05-01T10:00:00Z"}`,
	})
	TryGuess = declare[None, NewTrial, Trial](Operation{
		ID: "tryGuess", Method: "POST", Path: "/v1/hunts:try", Access: permission.Create,
		Summary: "Judge a guess against a document without recording it",
		Doc: "The guess is matched like a submission, but unlock conditions, the schedule and cooldowns are " +
			"ignored. A code without a `value` matches nothing, because it is generated when the hunt is stored.",
		Errors:     []fsm.Kind{fsm.NotFound},
		Idempotent: true, MaxBody: MaxHuntBody,
		Sample: `{"document": $document, "clue": "$open_clue", "answer": "$answer"}`,
	})
	PreviewClue = declare[None, NewPreview, Clue](Operation{
		ID: "previewClue", Method: "POST", Path: "/v1/hunts:preview", Access: permission.Create,
		Summary:    "Get a clue of a document as a team would see it",
		Doc:        "The response is the clue of a team that has just unlocked it.",
		Errors:     []fsm.Kind{fsm.NotFound},
		Idempotent: true, MaxBody: MaxHuntBody,
		Sample: `{"document": $document, "clue": "$open_clue"}`,
	})
	ListTemplates = declare[None, None, Templates](Operation{
		ID: "listTemplates", Method: "GET", Path: "/v1/templates", Access: permission.Create,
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
	// Defaults has the values in force for the fields that Document omits, in the form of a document. Clues and prizes
	// are listed by id. If the caller organizes a hunt with the document's id, these are that hunt's defaults.
	Defaults json.RawMessage `json:"defaults,omitempty"`
	// Errors are up to 100 reasons for which the hunt could not be stored.
	Errors []DocumentProblem `json:"errors"`
	// Warnings are up to 100 likely mistakes. They are reported only if there are no errors.
	Warnings []DocumentProblem `json:"warnings"`
	// Offline has an entry for each clue, if the hunt is valid and has offline play.
	Offline []OfflineClue `json:"offline,omitempty"`
	// RevealsVerdicts is present if the hunt is a valid lesson that cannot be a test. It is the first setting that
	// would tell pupils whether an answer is right.
	RevealsVerdicts *DocumentProblem `json:"reveals_verdicts,omitempty"`
	// Translations are the first 2,000 outdated translations and untranslated answers, if the hunt is valid.
	Translations []TranslationIssue `json:"translations,omitempty"`
}

// TranslationIssue is a translation whose original has changed since, or a text answer that lacks a language.
type TranslationIssue struct {
	// Path is that of the text, as in clues[0].answers[1].value.
	Path string `json:"path"`
	// Language is the one that needs a translator.
	Language string `json:"language"`
	// OutdatedID is the id of the entry in outdated_translations. It is absent for an untranslated answer.
	OutdatedID string `json:"outdated_id,omitempty"`
}

// OfflineClue says whether a clue can be played without a connection.
type OfflineClue struct {
	// Clue is the clue's id.
	Clue fsm.ClueID `json:"clue"`
	// Reachable means that it opens for a team that has had no connection since its start, on any route.
	Reachable bool `json:"reachable"`
	// Judged means that a team that has the clue can arrive at it and solve it without a connection.
	Judged bool `json:"judged"`
	// BlockedBy is the earlier clue that keeps this one from being reachable, if there is one.
	BlockedBy fsm.ClueID `json:"blocked_by,omitempty"`
	// Obstacles are up to three reasons why it is not reachable or not judged.
	Obstacles []OfflineObstacle `json:"obstacles"`
}

// OfflineObstacle is a reason why a clue needs a connection.
type OfflineObstacle struct {
	// Code is the kind of obstacle.
	Code string `json:"code" enum:"time,score,clue,too_complex,check_in,chosen_code,guessable,hidden_place,staff"`
	// Path names the setting to change, as in clues[3].answers.
	Path string `json:"path"`
	// Text gives an organizer the reason, and says what to change.
	Text string `json:"text"`

	Spans message.Spans `json:"-" cbor:"spans,omitempty"` // of Text, for its translation by the server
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

	Spans message.Spans `json:"-" cbor:"spans,omitempty"` // of Detail, for its translation by the server
}

// NewRehearsal is a hunt to rehearse.
type NewRehearsal struct {
	// Document is the hunt. It must be valid, but its files need not be uploaded.
	Document json.RawMessage `json:"document"`
	// Teams are up to 10,000 teams that are expected to play. Without them, crowding is not checked, and starts
	// differ only if teams start their own clocks. Unknown fields of a team are ignored, and the first is reported in
	// a finding with the code no_effect.
	Teams []RehearsalTeam `json:"teams,omitempty"`
}

// RehearsalTeam is a team that is expected to play.
type RehearsalTeam struct {
	// StartsAt replaces the hunt's start for this team.
	StartsAt *fsm.Time `json:"starts_at,omitempty"`
	// Division is the team's division. If it is absent and the hunt requires one, the divisions are taken in turn.
	Division string `json:"division,omitempty"`
	// TimeLimit is a duration that replaces the hunt's limit.
	TimeLimit string `json:"time_limit,omitempty"`
}

// Rehearsal is the result of playing a hunt with simulated teams.
type Rehearsal struct {
	// Duration is how long the hunt takes.
	Duration RehearsalDuration `json:"duration"`
	// Findings are what would go wrong. At most three have the same advice.
	Findings []Finding `json:"findings"`
	// Checked lists what the rehearsal has tried. A hunt without findings can still go wrong in other ways.
	Checked []RehearsalCheck `json:"checked"`
	// Incomplete means that the hunt is too large for all checks. The findings are true, but there may be more.
	Incomplete bool `json:"incomplete,omitempty"`
}

// RehearsalCheck is something that a rehearsal has tried. A check that does not apply to the hunt is not listed.
type RehearsalCheck struct {
	// Code is the kind of check.
	Code string `json:"code" enum:"play,mishaps,offline,ranking,same_option,copying,unsolved_clue,crowding"`
	// Text is the check as an organizer's question. It can add advice that is no reason for a finding.
	Text string `json:"text"`

	Spans message.Spans `json:"-" cbor:"spans,omitempty"` // of Text, for its translation by the server
}

// RehearsalDuration is how long teams play if they walk at 4 km/h. A duration exceeds the time limit if a team needs
// longer to get to the end. It is 0s if an incomplete rehearsal did not get that far.
type RehearsalDuration struct {
	// Fast is the duration for a team that needs a minute for each answer, in the shortest division.
	Fast string `json:"fast"`
	// Slow is the duration for a team that needs five minutes for each answer, in the longest division.
	Slow string `json:"slow"`
}

// Finding is something that would go wrong in a hunt.
type Finding struct {
	// Code is the kind of finding.
	Code string `json:"code" enum:"stranded,waits_for_staff,needs_signal,late_start_loses,shortcut_wins,no_effect,crowding,too_long,closed_at_start,guessable_options,answer_shown,no_way_on,needs_https,reveals_position"`
	// Clue is the clue that it concerns, if there is one.
	Clue fsm.ClueID `json:"clue,omitempty"`
	// Path names the setting to change, as in clues[3].skip. The document may not have that setting yet.
	Path string `json:"path,omitempty"`
	// Text says to an organizer what happens and what to change.
	Text string `json:"text"`

	Spans message.Spans `json:"-" cbor:"spans,omitempty"` // of Text, for its translation by the server
}

// NewSchedule is a hunt with a new start.
type NewSchedule struct {
	// Document is the hunt. It must be valid, but its files need not be uploaded.
	Document json.RawMessage `json:"document"`
	// StartsAt is the new start.
	StartsAt fsm.Time `json:"starts_at"`
	// AssumedStart stands in for the old start if the document has none. Without either, no other time moves.
	AssumedStart fsm.Time `json:"assumed_start,omitempty"`
}

// Rescheduled is a hunt whose times have moved.
type Rescheduled struct {
	// Document is the hunt in canonical form. It is not validated again.
	Document json.RawMessage `json:"document" schema:"HuntDocument"`
	// OtherTimes counts its times besides the start: the end, the freeze, and those of rounds, clues and hints.
	OtherTimes int `json:"other_times"`
}

// NewTrial is a guess at a clue of a document that need not be stored.
type NewTrial struct {
	// Document is the hunt. Only its id, its settings of matching and the clue's answers need to be valid.
	Document json.RawMessage `json:"document"`
	// Clue is the id of a clue in the document.
	Clue fsm.ClueID `json:"clue"`
	// Answer is the text of the guess. Leave it out to try a check-in.
	Answer string `json:"answer,omitempty"`
	// Team is the id of the team, for an answer of kind per_team. The default is "example", as in a preview.
	Team fsm.TeamID `json:"team,omitempty"`
	// Position is where the team would be.
	Position *Position `json:"position,omitempty"`
}

// NewPreview selects a clue of a document that need not be stored.
type NewPreview struct {
	// Document is the hunt. It need not be valid: values that cannot be read are left out.
	Document json.RawMessage `json:"document"`
	// Clue is the id of a clue in the document.
	Clue fsm.ClueID `json:"clue"`
	// Away shows a clue that has arrive as a team sees it before it has arrived.
	Away bool `json:"away,omitempty"`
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
