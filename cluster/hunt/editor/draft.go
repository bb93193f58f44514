package editor

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/lint"
	"cairn/cluster/hunt/document/pairing"
	"cairn/cluster/hunt/document/translation"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/show"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// This file has the work on a posted document, which runs in a worker unless the document is small. The node itself
// parses only the stored form that a worker has produced.

type canonicalInput struct {
	Source []byte
	IsYAML bool

	Defaults document.Defaults // of the hunt that the document edits
}

var canonicalTask = worker.Define("parse-hunt", canonical)

func canonical(ctx context.Context, in *canonicalInput, _ worker.Streams) (*[]byte, error) {
	parse := in.Defaults.Parse
	if in.IsYAML {
		parse = in.Defaults.ParseYAML
	}
	doc, err := parse(ctx, in.Source)
	if err != nil {
		return nil, err
	}
	return new(doc.JSON()), nil
}

// Canonical returns a posted document as canonical JSON. defaults are those of the hunt that it edits or creates. The
// errors are those of document.Parse and worker.Task.Run.
func (e *Editor) Canonical(
	ctx context.Context, source []byte, isYAML bool, defaults document.Defaults,
) ([]byte, error) {
	in := &canonicalInput{source, isYAML, defaults}
	out, err := canonicalTask.Run(ctx, e.workers, in, document.DraftOptions(source))
	if err != nil {
		return nil, err
	}
	return *out, nil
}

// IDOf returns the id in a posted document of JSON, which it only scans. If there is no valid id, the error lists all
// of the document's problems.
func (e *Editor) IDOf(ctx context.Context, source []byte) (fsm.HuntID, error) {
	var head struct {
		ID fsm.HuntID `json:"id"`
	}
	if json.Unmarshal(source, &head) == nil && fsm.ValidID(string(head.ID)) {
		return head.ID, nil
	}

	source, err := e.Canonical(ctx, source, false, document.LatestDefaults)
	if err == nil {
		err = json.Unmarshal(source, &head)
	}
	return head.ID, err
}

// ParseNew returns the document that a new hunt would get from a source in JSON.
func (e *Editor) ParseNew(ctx context.Context, source []byte) (*document.Document, error) {
	id, err := e.IDOf(ctx, source)
	if err != nil {
		return nil, err
	}
	p, err := e.complete(ctx, &completeInput{Source: source, ID: id})
	if err != nil {
		return nil, err
	}
	return p.doc, nil
}

// Advice is what the author of a posted document should know about it.
type Advice struct {
	Warnings     document.Problems
	WithoutHTTPS document.Problems   // further warnings, if players reach the server over plain HTTP
	Files        []document.MediaRef // which may deserve warnings of their own
}

// Result is the version of a hunt that has a posted document.
type Result struct {
	*compiled.Hunt
	Advice  Advice
	Rejudge *show.Rejudged // what an edit of keys has done to past guesses, or a rejudge would do; or nil
}

// completeInput holds a posted document, and the arguments of document.Document.Generate.
type completeInput struct {
	Source   []byte
	ID       fsm.HuntID // replaces the id in Source
	Previous []byte     // the stored document that is replaced, which the node has compiled; or nil
	Secret   []byte     // of this hunt only
	HasTeams *bool      // nil if that has not been read
	Played   bool       // a team has played; is read with HasTeams
	NewCode  bool       // replaces the registration code in Source with a generated one

	Provenance provenance

	Defaults document.Defaults // apply unless Source states its own
	Level    feature.Level     // of the cluster

	// These are for dateEdit.
	Now      fsm.Time // 0 for a hunt that has never been open, and below feature level 6
	Pauses   fsm.Pauses
	Answered []fsm.ClueID // is read with HasTeams
}

// provenance says where the source of a document comes from.
type provenance uint8

const (
	fromClient  provenance = iota
	fromArchive            // a cluster has stored it, but it may have been edited since
	fromStorage            // see Editor.rewrite
)

// completed is a posted document with its generated values, such as codes.
type completed struct {
	Stored []byte
	Advice Advice

	// DependsOnTeams means that there is no result yet. The edit deletes clues or choices, or moves choices, which
	// leaves a trace only in a hunt with teams; or it changes the default of who starts the clocks. Other edits are
	// spared the read of all partitions.
	DependsOnTeams bool
}

var completeTask = worker.Define("store-hunt", complete)

func complete(ctx context.Context, in *completeInput, _ worker.Streams) (*completed, error) {
	doc, err := in.Defaults.ParseEdit(ctx, in.Source, in.base())
	if err != nil {
		return nil, err
	}
	in.adapt(doc)
	var previous *document.Document
	if in.Previous != nil {
		if previous, err = document.RereadStored(in.Previous); err != nil {
			return nil, err
		}
	}

	// A program may put a fresh import into a hunt. With its new ids, teams would be paid again for every solve.
	if previous != nil {
		pairing.KeepClueIDs(doc, previous)
		if err := pairing.KeepHintIDs(ctx, doc, previous); err != nil {
			return nil, err
		}
	}

	doc.DropStaleMarks(previous)
	if in.Provenance == fromClient {
		doc.TrackReviews(previous, in.Level >= unconfirmedLevel)
	}

	mayHavePlay := previous != nil && (in.HasTeams == nil || *in.HasTeams)
	var renamed bool
	if mayHavePlay {
		if renamed, err = pairing.KeepChoiceIDs(ctx, doc, previous); err != nil {
			return nil, err
		}
	}
	deleted := doc.KeepDeleted(previous, mayHavePlay)
	switchesStart := doc.DefaultSwitchesStart(previous)
	if (renamed || deleted || switchesStart) && in.HasTeams == nil {
		return &completed{DependsOnTeams: true}, nil
	}
	if switchesStart && in.Played { // the clocks of teams that have played, or wait to start, must go on as they are
		doc.WriteStart(previous.Clock.TeamStart)
	}

	doc.ID = in.ID
	if in.NewCode {
		doc.RegistrationCode = document.GenerateCode
	}
	if err := doc.Generate(ctx, previous, in.Secret); err != nil {
		return nil, err
	}
	if in.Now != 0 {
		dateEdit(doc, previous, in)
	}
	translation.MarkOutdated(doc, previous)
	outdated := doc.Outdated
	stored, err := doc.Stored(ctx, previous)
	if err != nil {
		return nil, err
	}

	// The advice is about what the author has written, and not about the generated values.
	posted, err := in.Defaults.Reread(ctx, in.Source)
	if err != nil {
		return nil, err
	}
	in.adapt(posted)
	posted.Outdated = outdated
	posted.DropStaleMarks(previous)
	errs, warnings := lint.Check(ctx, posted)
	if isStored := in.Provenance == fromStorage || bytes.Equal(stored, in.Previous); len(errs) > 0 && !isStored {
		return nil, &document.Error{Problems: errs}
	}
	return &completed{Stored: stored, Advice: Advice{
		Warnings:     warnings,
		WithoutHTTPS: lint.WithoutHTTPS(posted),
		Files:        slices.Collect(posted.Media()),
	}}, nil
}

// base returns the stored document from which the posted document was made, or nil.
func (in *completeInput) base() []byte {
	if in.Provenance == fromStorage {
		return in.Source
	}
	return in.Previous
}

// adapt follows the parsing of the posted document. Until an upgrade is finalized, older nodes must be able to read the
// stored form, so a document that asks for the latest defaults gets those of their values that these nodes know.
func (in *completeInput) adapt(doc *document.Document) {
	if in.Provenance != fromClient {
		doc.AllowMargin()
	}
	if in.Level < latestDefaultsLevel {
		doc.SpellOutDefaults(in.Level)
	}
}

// latestDefaultsLevel is the feature level from which a hunt can store document.LatestDefaults.
const latestDefaultsLevel feature.Level = 7

// unconfirmedLevel is the feature level from which a hunt can store document.Clue.Unconfirmed.
const unconfirmedLevel feature.Level = 7

// dateEdit records in doc when this edit has deleted or released clues. The teams that come afterwards depend on those
// times, and neither a partition without teams nor an archive has the earlier versions.
func dateEdit(doc, previous *document.Document, in *completeInput) {
	for i := range doc.DeletedClues {
		if c := &doc.DeletedClues[i]; previous.Clue(c.ID) != nil && slices.Contains(in.Answered, c.ID) {
			c.DeletedAt = in.Now
		}
	}

	// Other hunts do without the list, which would appear in their files and affect no result.
	decays := func(c document.Clue) bool { return c.TimeDecay != nil }
	if !slices.Contains(doc.Ranking, "release_time") && !slices.ContainsFunc(doc.Clues, decays) {
		return
	}
	for i := range doc.Clues {
		doc.Clues[i].Released = nil
	}
	before, after := previous.Compile(rules.Open), doc.Compile(rules.Open)
	before.Pauses, after.Pauses = in.Pauses, in.Pauses
	for i, released := range game.ReleasesByEdit(before, after, in.Now) {
		doc.Clues[i].Released = released
	}
}

// prepared is a document that is about to be stored.
type prepared struct {
	*completed
	doc      *document.Document // of Stored; the compiled hunt takes it over after the commit
	rules    *rules.Hunt
	salt     [32]byte
	secret   []byte         // from which its codes are generated
	previous *compiled.Hunt // empty for a new hunt; see Editor.replaced

	keys KeyEdit
	past PastGuesses
}

// smallPrevious is the largest compiled size, in bytes, of a hunt whose edit the node may check itself. The check
// parses that version again.
const smallPrevious = 1 << 20

// complete converts a posted document for the hunt with in.ID, which need not exist. It fills in the rest of in.
func (e *Editor) complete(ctx context.Context, in *completeInput) (_ *prepared, err error) {
	st := e.meta.State()
	options := document.DraftOptions(in.Source)

	// The salt and the generated values of an existing hunt with that id are kept, so that posting the same document
	// again changes nothing. A new hunt gets a random salt, because every backup holds the key of KeyedHash.
	p := prepared{previous: new(compiled.Hunt)}
	in.Level = max(st.Level(), feature.Oldest)
	in.Defaults = document.FirstDefaults
	entry, exists := st.Hunt(in.ID)
	if exists {
		p.salt = entry.Salt
		if p.previous, err = e.replaced(ctx, st, entry); err != nil {
			return nil, err
		}
		in.Previous = p.previous.JSON
		if p.previous.Document != nil {
			in.Defaults = p.previous.Document.DefaultsInForce()
		}
		options.Small = options.Small && p.previous.Memory() <= smallPrevious

		neverOpen := entry.State == "draft" && entry.Transitioned == entry.Created
		if in.Previous != nil && !neverOpen && st.Level() >= 6 {
			in.Now, in.Pauses = e.meta.Now(), entry.Pauses
		}
	} else {
		rand.Read(p.salt[:])

		// During an upgrade, a repeated request may reach an older node, which must arrive at the same document.
		if in.Level >= latestDefaultsLevel {
			in.Defaults = document.LatestDefaults
		}
	}
	in.Secret = e.secretOf(p.salt)
	p.secret = in.Secret

	p.completed, err = completeTask.Run(ctx, e.workers, in, options)

	// The defaults of a lost document are unknown. They were the first ones if those make the file into that document.
	isLost := exists && p.previous.Document == nil
	if isLost && in.Level >= latestDefaultsLevel && (err != nil || !e.hasHash(p.Stored, entry.Hash)) {
		in.Defaults = document.LatestDefaults
		p.completed, err = completeTask.Run(ctx, e.workers, in, options)
	}
	if err == nil && p.DependsOnTeams {
		in.HasTeams = new(e.mayHaveTeams(ctx, p.previous))
		in.Played = *in.HasTeams && e.mayHavePlay(ctx, p.previous)
		if *in.HasTeams && in.Now != 0 {
			in.Answered = e.answeredClues(ctx, p.previous)
		}
		p.completed, err = completeTask.Run(ctx, e.workers, in, options)
	}
	if err != nil {
		return nil, err
	}
	return &p, e.parseStored(ctx, p.Stored, func(doc *document.Document) error {
		p.doc, p.rules = doc, doc.Compile(rules.Open)
		return admission.Hold(ctx, cache.HeapSize(doc, p.rules))
	})
}

// secretOf returns the input of the values that are generated for the hunt with that salt.
func (e *Editor) secretOf(salt [32]byte) []byte {
	return e.engine.Keyring().KeyedHash(append([]byte("\x00hunt secret\x00"), salt[:]...))
}

// codeHash returns the catalog.Listing.CodeHash of a document, by which the home page finds its hunt. Whoever has seen
// a code can write it into another hunt, so the result is catalog.ForeignCode unless the code was generated for the
// series of hunt id. If the code works only on the hunt's own page, the author gets a warning.
//
// base is the version that the document replaces, or the run that it continues. It is empty for any other new hunt.
// mayAdopt is for a new hunt of the cluster's own staff, who may bring it from another cluster with its printed poster.
func (e *Editor) codeHash(p *prepared, id fsm.HuntID, base *compiled.Hunt, mayAdopt bool) uint32 {
	st, code := e.meta.State(), p.doc.RegistrationCode
	if code == "" && !p.doc.OpenRegistration() && base.ID == p.doc.ID {
		// The console removes the code when it stops the joining, but latecomers still type it.
		return base.Listing.CodeHash
	} else if !p.doc.HasGeneratedCode() {
		return 0
	}
	hash := compiled.ShortCodeHash(code)

	// The hash is stored while registration is closed too, so that every edit and every run can inherit it.
	inherited := st.AnyRun(id, func(h *catalog.Hunt) bool { return h.Listing.CodeHash == hash })

	// A series may also return to the first code of any run, which can be generated again.
	isFirstOf := func(salt [32]byte) bool {
		return salt != [32]byte{} && code == document.NewRegistrationCode(e.secretOf(salt), "")
	}
	replaces := func(old string) bool { return code == document.NewRegistrationCode(p.secret, old) }
	generated := replaces("") || (p.previous.Document != nil && replaces(p.previous.Document.RegistrationCode)) ||
		st.AnyRun(id, func(h *catalog.Hunt) bool { return isFirstOf(h.Salt) || isFirstOf(h.Run.SeriesSalt) })

	adopted := mayAdopt && len(slices.Collect(st.HuntsByCodeHash(hash))) == 0
	if !inherited && !hasUnlistedCode(base, code) && !generated && !adopted {
		hash = catalog.ForeignCode
	}

	if hash == catalog.ForeignCode || (!generated && e.sharesCode(st, id, hash)) {
		p.Advice.Warnings = append(p.Advice.Warnings, document.Problem{Path: "registration_code", Detail: message.New(
			"the home page does not lead to this hunt with this code, because it was not generated for it; " +
				"save the hunt without a code, and then have a new one generated",
		)})
	}
	return hash
}

// mayHaveTeams is also true if a partition does not respond. A team counts even if it has no recorded play, because its
// first guess may be on the way, or on a phone without a signal.
func (e *Editor) mayHaveTeams(ctx context.Context, h *compiled.Hunt) bool {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	partitions, _, err := call.ReadAll(ctx, e.engine, view.Scope{Hunt: h.Ref()}, engine.Default, view.GetStats{})
	return err != nil || slices.ContainsFunc(partitions, func(s view.Stats) bool { return s.Registered > 0 })
}

// mayHavePlay reports whether a team has played the hunt, or a partition does not respond.
func (e *Editor) mayHavePlay(ctx context.Context, h *compiled.Hunt) bool {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	query := view.WasPlayed{By: fsm.Never}
	played, _, err := call.ReadAll(ctx, e.engine, view.Scope{Hunt: h.Ref()}, engine.Strong, query)
	return err != nil || slices.Contains(played, true)
}

// answeredClues returns the clues that teams have answered, or all clues if a partition does not respond.
func (e *Editor) answeredClues(ctx context.Context, h *compiled.Hunt) (all []fsm.ClueID) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	partitions, _, err := call.ReadAll(ctx, e.engine, view.Scope{Hunt: h.Ref()}, engine.Default, view.ListAnswered{})
	if err == nil {
		return slices.Concat(partitions...)
	}
	for i := range h.Document.Clues {
		all = append(all, h.Document.Clues[i].ID)
	}
	return all
}

// parseStored calls use with a lease and a document that it may modify.
func (e *Editor) parseStored(ctx context.Context, stored []byte, use func(*document.Document) error) error {
	return e.cache.WithLease(ctx, admission.HolderOf(ctx).Tenant, func(context.Context) error {
		doc, err := document.ParseStored(stored)
		if err != nil {
			return err
		}
		return use(doc)
	})
}

// rewrite returns the document of h as JSON, after edit has changed it. It states its defaults.
func (e *Editor) rewrite(
	ctx context.Context, h *compiled.Hunt, edit func(*document.Document),
) (source []byte, _ error) {
	err := e.parseStored(ctx, h.JSON, func(doc *document.Document) error {
		doc.PinDefaults()
		edit(doc)
		source = doc.JSON()
		return admission.Hold(ctx, cap(source))
	})
	return source, err
}

// replaced returns the version of a hunt that an edit replaces. It is empty if this node cannot read the document,
// which must not prevent its replacement.
func (e *Editor) replaced(ctx context.Context, st *controller.State, entry catalog.Hunt) (*compiled.Hunt, error) {
	h, err := e.cache.Compile(ctx, st, entry)
	if err != nil && !errors.Is(err, engine.ErrDocumentUnavailable) {
		return new(compiled.Hunt), nil
	}
	return h, err
}
