package document

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/message"
)

// Parse parses a new hunt from JSON. It returns TooLarge beyond MaxDocument, and otherwise an *Error
// that lists every problem in the document.
func Parse(data []byte) (*Document, error) {
	return ParseContext(context.Background(), data)
}

// ParseContext is like Parse, but returns Unavailable if ctx ends first. Use it for a client's input.
func ParseContext(ctx context.Context, data []byte) (*Document, error) {
	return LatestDefaults.Parse(ctx, data)
}

// Parse is ParseContext for the edit of a hunt that has these defaults, which apply unless the document states its own.
func (unstated Defaults) Parse(ctx context.Context, data []byte) (*Document, error) {
	return parse(ctx, data, readJSON, reading{unstated: unstated})
}

// ParseYAML is Parse for YAML.
func (unstated Defaults) ParseYAML(ctx context.Context, data []byte) (*Document, error) {
	return parse(ctx, data, readYAML, reading{unstated: unstated})
}

// ParseYAML is Parse for YAML. The input must be a single document without anchors, aliases, merge
// keys or tags, so that every value appears where it applies. A string that looks like a number,
// true, false or null must be quoted.
func ParseYAML(data []byte) (*Document, error) {
	return LatestDefaults.ParseYAML(context.Background(), data)
}

// ParseStored parses the result of [Document.Stored]. It skips the checks that depend on
// normalization, which changes with the Unicode tables and between releases. An answer that has
// become blank, or a nudge that now equals an answer, must not make a running hunt unreadable.
//
// The error is Internal, because the request that needs the document is not at fault.
func ParseStored(data []byte) (*Document, error) {
	return parseStored(data, reading{unstated: FirstDefaults, stored: true})
}

// RereadStored is ParseStored for bytes that this program has parsed before. It skips the validation, which takes about
// half of the time.
func RereadStored(data []byte) (*Document, error) {
	return parseStored(data, reading{unstated: FirstDefaults, validated: true})
}

// Reread returns another copy of a document that ParseEdit has accepted with the same defaults. Like RereadStored, it
// skips the validation.
func (unstated Defaults) Reread(ctx context.Context, data []byte) (*Document, error) {
	return parse(ctx, data, readJSON, reading{unstated: unstated, validated: true})
}

func parseStored(data []byte, r reading) (*Document, error) {
	d, err := parse(context.Background(), data, readStoredJSON, r)
	if err != nil {
		// Wrapping would keep the kind Invalid, and show the problems, which quote answers, to the client.
		return nil, errors.New("parse the stored hunt: " + err.Error())
	}
	return d, nil
}

// Visibility has the settings of a Document that decide what a caller without a token may see.
type Visibility struct {
	Public       bool         `json:"public"`
	Registration Registration `json:"registration"`
}

// StoredVisibility returns the settings of a result of [Document.Stored], in a fraction of the time and memory of
// parsing it. A malformed document is private.
func StoredVisibility(data []byte) Visibility {
	var v Visibility
	if json.Unmarshal(data, &v) != nil {
		return Visibility{}
	}
	return v
}

// treeReader returns either a tree or a syntax error.
type treeReader func(context.Context, []byte) (*node, *Problem)

// reading is what a document's source does not say about it.
type reading struct {
	unstated  Defaults // applies if the document states no version; 0 is LatestDefaults
	stored    bool     // see Document.validate
	validated bool     // the same source has passed the validation, which never modifies a document
}

// parse decodes and validates a document.
func parse(ctx context.Context, data []byte, syntax treeReader, r reading) (*Document, error) {
	root, err := parseTree(ctx, data, syntax)
	if err != nil {
		return nil, err
	}
	return decode(ctx, root, r)
}

// parseTree parses the syntax of a document.
func parseTree(ctx context.Context, data []byte, syntax treeReader) (*node, error) {
	if len(data) > MaxDocument {
		return nil, fsm.Errorf(fsm.TooLarge, "the hunt has %d bytes; at most %d are allowed", len(data), MaxDocument)
	}
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return nil, Problems{
			{Detail: message.Plain("is a zip archive, not a hunt file; " +
				"pass an export to cairn hunt create -f or POST /v1/archives")},
		}.err()
	}
	if !utf8.Valid(data) {
		return nil, Problems{{Detail: message.Plain("is not valid UTF-8")}}.err()
	}

	root, problem := syntax(ctx, data)
	if root != nil && !root.isSmall(root.count()) {
		worker.RequireProcess(ctx)
	}
	if ctx.Err() != nil {
		return nil, worker.ErrTimeout
	}
	if problem != nil {
		return nil, Problems{*problem}.err()
	}
	return root, nil
}

// decode reads a tree and validates the result. The error lists the problems of both steps.
func decode(ctx context.Context, root *node, r reading) (*Document, error) {
	d, problems := readDocument(root, r.unstated)
	if root.kind == objectNode && !r.validated {
		for _, p := range d.validate(ctx, r.stored) {
			// A value that could not be read is left zero, so a second problem with it is only a consequence. A cycle
			// is the exception: an invalid part of a condition counts as satisfied, and so cannot cause one.
			if !problems.hasRelated(p.Path) || p.Kind == Cycle {
				problems.addKind(p.Kind, root.lineOf(p.Path), p.Path, "%s", p.Detail)
			}
		}
	}

	// The validation stops early if ctx ends, so a lack of problems would prove nothing.
	if ctx.Err() != nil {
		return nil, worker.ErrTimeout
	}
	if err := problems.err(); err != nil {
		return nil, err
	}
	return d, nil
}

// rankingWithoutPoints applies to a document with neither a ranking nor points, where the default
// would tie all teams. It only appends tie-breakers to the default, so it remains correct if clues
// get points later.
var rankingWithoutPoints = []string{"points", "last_score", "solves", "last_solve"}

// Prepare parses a posted document and returns it together with its stored form; see Stored.
func Prepare(posted []byte, before *Document) (*Document, []byte, error) {
	unstated := LatestDefaults
	if before != nil {
		unstated = before.DefaultsInForce()
	}
	d, err := unstated.Parse(context.Background(), posted)
	if err != nil {
		return nil, nil, err
	}
	stored, err := d.Stored(context.Background(), before)
	return d, stored, err
}

// Stored returns the form in which a valid document is stored. It rejects a document whose rules
// are too large to install or too slow to evaluate, or whose stored form would not parse. Any default that it chooses
// is written into d and the stored form, so all readers see the same hunt.
//
// before is the document being replaced, or nil.
func (d *Document) Stored(ctx context.Context, before *Document) ([]byte, error) {
	err := d.checkStorable()
	if err != nil && before != nil && before.checkStorable() != nil {
		d.AllowMargin()
		err = d.checkStorable()
	}
	if err != nil {
		return nil, err
	}
	d.ChooseRanking(before)

	// An organizer's file from before the decision must not put the remaining play on another clock.
	if before != nil && !d.explicitClaims {
		d.ClaimsAccepted = before.ClaimsAccepted
	}

	// Older nodes must be able to parse a hunt with FirstDefaults, so that version is stored as an absent field.
	if d.PinDefaults(); d.Defaults == FirstDefaults {
		d.Defaults = 0
	}

	// StoredVisibility knows no defaults, so the registration is always written.
	if d.Registration != RegistrationClosed {
		d.settings = slices.DeleteFunc(d.settings, func(s setting) bool { return s.path == "registration" })
	}

	stored := d.JSON()
	again := reading{unstated: FirstDefaults, stored: d.inheritsProblems}
	if _, err := parse(ctx, stored, readJSON, again); err != nil { // it may be longer than what was posted
		return nil, fmt.Errorf("after conversion to the stored form: %w", err)
	}
	return stored, nil
}

// ChooseRanking sets the default ranking, which depends on the clues and on before, the document being replaced
// or nil. A hunt that started without points keeps its ranking when a clue gains points; otherwise all teams
// that have not solved that clue would tie.
func (d *Document) ChooseRanking(before *Document) {
	noPoints := !slices.ContainsFunc(d.Clues, func(c Clue) bool { return c.Points > 0 }) &&
		!slices.ContainsFunc(d.DeletedClues, func(c DeletedClue) bool { return c.Points > 0 }) &&
		len(d.DynamicClues()) == 0
	startedWithoutPoints := before != nil && slices.Equal(before.Ranking, rankingWithoutPoints)
	if !d.explicitRanking && (noPoints || startedWithoutPoints) {
		d.Ranking = rankingWithoutPoints
	}
}

// checkStorable applies the checks of Stored that do not depend on the stored form.
func (d *Document) checkStorable() error {
	if err := d.requireUploaded(); err != nil {
		return err
	}
	if err := d.checkDeletedCount(); err != nil {
		return err
	}
	if err := d.checkAnswerText(); err != nil {
		return err
	}
	compiled, err := d.Rules(rules.Open)
	if err != nil {
		return err
	}
	return game.CheckUnlockCost(compiled)
}
