package document

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"sync"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/wire"
)

// Limits of a document, beyond those of its fields and of the rules. Exceeding MaxDocument or
// MaxRules is TooLarge. Exceeding any other is Invalid, with the path of the offending value.
const (
	MaxDocument    = 16 << 20  // bytes of the whole document
	MaxValues      = 500_000   // JSON values per document; bounds the parser's memory
	MaxNesting     = 64        // depth of nested lists and objects
	MaxTeams       = 1_000_000 // largest max_teams
	MaxRounds      = rules.MaxRounds
	MaxText        = 64 << 10        // bytes of a description, prompt, solution or hint
	MaxNameChars   = input.MaxName   // characters of a name or title
	MaxAnswerChars = input.MaxAnswer // characters of an answer
	MaxRules       = 240 << 10       // bytes of encoded rules, which must fit in one log entry
)

// DefaultMaxTeams is the max_teams of a hunt that sets none.
const DefaultMaxTeams = 500

// The values of Document.Offline, which is empty if play needs a connection.
const (
	OfflineSealed = "sealed"
	OfflineAll    = "all"
)

// Document is a hunt as its author writes it, in YAML or JSON. Only `id`, and a clue's `id` and
// `answers`, are required.
//
// Once parsed, it has its defaults, and is immutable and safe for concurrent use.
type Document struct {
	// Appears in the hunt's address. It cannot be changed.
	ID fsm.HuntID `field:"id,required" as:"id" use:"service"`
	// The version of the values that omitted fields get. Version 1 has the defaults of Cairn 2.1. The default is
	// 2 for a new hunt, and the hunt's own version in an edit.
	Defaults Defaults `field:"defaults" min:"1" max:"2" use:"service" level:"7"`
	// The codes of the languages that players can choose from. The first is the default. With them, any text or
	// text answer may be an object with a text for each language.
	Languages []string `field:"languages" as:"language" items:"MaxLanguages" use:"matcher"`
	// The default is the id.
	Title string `field:"title" as:"title" use:"service"`
	// What organizers call this run, such as the name of a class. Players do not see it.
	RunName string `field:"run_name" as:"name" use:"service"`
	// Your own data about the hunt, such as the id of a booking. Only organizers and readers see it. Runs and copies do
	// not inherit it.
	Meta string `field:"meta" as:"object" use:"service" level:"7"`
	// What the hunt is for. It selects defaults, and the words and the navigation of the pages.
	// Each run of a lesson gets its own registration code, and in a photo hunt teams can take back their photos.
	Occasion string `field:"occasion" enum:"party lesson photos walk" use:"service"`
	// Markdown. Players see it before they join.
	Description string `field:"description" as:"markdown" use:"service"`
	// Markdown. A team sees it before its first clue.
	Intro string `field:"intro" as:"markdown" use:"service"`
	// Markdown. A team sees it once it has solved the finish clue or, without one, has no clue left.
	Ending string `field:"ending" as:"markdown" use:"service"`
	// When a team sees solutions: once the hunt is closed, once the team has finished, or as soon as it has solved each
	// clue. The default is on_close.
	Solutions string `field:"solutions" enum:"on_close on_finish on_solve" use:"service"`
	// Whether a clue without a solution shows its accepted answer instead, at the time that solutions says. Codes,
	// patterns and answers by team are never shown.
	ShowAnswers bool `field:"show_answers" use:"service"`
	// Whether anyone can read the title, description, times and leaderboard. The default is false,
	// and a draft is never public.
	Public bool `field:"public" use:"service"`
	// Whether teams can register themselves. Visitors play without a name or a code, and are deleted when they
	// are idle. The default is closed.
	Registration Registration `field:"registration" enum:"closed open visitors" default:"closed"`
	// Required of teams that register themselves. The server replaces the word generate with a random code.
	// With none, teams need no code.
	RegistrationCode string `field:"registration_code,none" as:"registrationCode" use:"service"`
	// Whether each team is one person. Players are then asked only for their own name, which privacy.retain erases.
	Solo bool `field:"solo" use:"service"`
	// Self-registration stops at this many teams. The default is 500.
	MaxTeams int `field:"max_teams" min:"1" max:"MaxTeams" advice:"leave it out for 500" use:"service"`
	// The state at creation. A draft hides its clues. The default is open.
	State string `field:"state" as:"state" default:"open" use:"service"`

	rules.HuntSettings

	// The IANA name of the zone in which staff see times and results are exported, such as Europe/Berlin.
	TimeZone string `field:"time_zone" as:"zone" use:"service"`
	// From then on, only organizers see the effect of play on the leaderboard.
	FreezeAt fsm.Time `field:"freeze_at" use:"service"`
	// Whether the freeze ends with the hunt, or when an organizer ends it, which is the default.
	RevealAtEnd bool `field:"reveal" enum:"manual at_end" use:"service"`
	// With none, only organizers see ranks and the scores of other teams. The default is shown.
	NoLeaderboard bool `field:"leaderboard" enum:"shown none" use:"service"`
	// The criteria that order the leaderboard, most significant first. The default is points, then last_score.
	Ranking []string `field:"ranking" as:"ranking" items:"-" default:"[\"points\", \"last_score\"]"`
	// What a team needs for a place once the hunt has ended. The default is finish with a late_penalty and a
	// finish_clue, and otherwise nothing.
	PlaceRequires string `field:"place_requires" enum:"finish nothing"`
	// A time limit for each team.
	Clock Clock `field:"clock"`
	// What all text answers ignore. The default is loose, or trim for an answer such as flag{...}.
	Normalize answer.Normalization `field:"normalize" use:"matcher"`
	// With forgiving, a text answer accepts what a teacher would, such as an article, a plural, a typo or a number in
	// words. That follows the hunt's languages, or English without any. The default is strict.
	Forgiving bool `field:"matching" enum:"strict forgiving" use:"matcher"`
	// What a guess gets that would be right but for a typo. With ask, the team is asked to correct it. With accept, it
	// is correct, and so is a word such as Ireland for Iceland.
	AskOnTypo bool `field:"on_typo" enum:"accept ask" use:"matcher"`
	// With strict, a text answer also needs its accents, apostrophes and endings, and no typo is accepted: such a guess
	// is a near miss, as with on_typo: ask. Case and a final period still do not matter. The default is loose.
	StrictSpelling bool `field:"spelling" enum:"loose strict" use:"matcher" level:"6"`
	// With natural, signs that carry meaning count, as in x-1, numbers are read and shown as the hunt's languages write
	// them, and Müller may be typed as Mueller. With basic, x-1 accepts x1, and 1,000 does not accept 1000.
	NaturalNotation bool `field:"notation" enum:"basic natural" use:"matcher" level:"7"`
	// With free, a typo costs nothing unless spelling is strict, and neither does a position that misses a place which
	// the team can see. With charged, such a position is a wrong guess. So is a typo, except for a team's first at a
	// clue whose attempts have no limit, price or cooldown.
	FreeMisses bool `field:"misses" enum:"charged free" use:"matcher" level:"7"`
	// Whether each team sees the choices of a clue in its own order. A clue can override it.
	Shuffle bool `field:"shuffle" use:"service"`
	// The default of all clues.
	Attempts Attempts `field:"attempts"`
	// Lets a team give up any clue but the last, which is the finish clue if there is one. A clue's own skip replaces
	// these terms.
	Skip *rules.Skip `field:"skip,none"`
	// Teams spend keys on the clues that have a key_cost.
	Keys Keys `field:"keys"`
	// Replaces Cairn's logo and color.
	Brand Brand `field:"brand" use:"service"`
	// The background of the map.
	Map *Map `field:"map" use:"service"`
	// Whether a phone checks in by itself when it reaches a pin, while the app is open.
	AutoCheckIn bool `field:"auto_check_in" use:"service"`
	// Lets teams play without a connection. With sealed, phones get only the clues that station codes can protect.
	// With all, they get everything, and a technical player can read ahead. By default play needs a connection.
	Offline string `field:"offline,none" enum:"sealed all"`
	// Whether an older code of eight characters is replaced if the document leaves it out. Its sheet stops working.
	ReplaceOldCodes bool `field:"replace_old_codes" use:"service"`
	// What players are told about their data, and when it is erased.
	Privacy Privacy `field:"privacy"`
	// Where accepted photos and videos are shown. By default only the team and the staff see them.
	Photos Photos `field:"photos" use:"matcher"`
	// Whether pictures and recordings that are linked or attached stay byte for byte, because their metadata is the
	// puzzle. It may tell where they were made. Those that are shown or played lose it in any case.
	CleansDownloads bool `field:"keep_metadata" as:"negated" use:"service" level:"7"`
	// The groups of teams that have leaderboards of their own. Without them, only organizers can name divisions.
	Divisions []Division `field:"divisions" items:"MaxDivisions"`
	// Further lists of teams with ranks of their own, such as age classes. They do not affect play. Organizers assign
	// them, and a team can be in several.
	Categories []Category `field:"categories" items:"MaxCategories"`
	// The physical places, each with one printed sheet. An answer of kind code can name one.
	Stations []Station `field:"stations" items:"MaxClues" use:"matcher"`
	// With fixed, the clues that are in no round open one after another. The default is any, which opens them at once.
	Ordered bool `field:"order" enum:"any fixed"`
	// Groups of clues.
	Rounds []Round `field:"rounds" items:"MaxRounds"`
	// In the order in which teams see them.
	Clues []Clue `field:"clues" items:"MaxClues"`
	// The ids of deleted clues whose solves and costs no longer count. Otherwise teams keep them.
	RevokedClues []string `field:"revoked_clues" as:"revoked" items:"MaxClues"`
	// What teams win by solving a clue first, or are given by staff.
	Prizes []Prize `field:"prizes" items:"MaxPrizes"`
	// The translations whose original an edit has changed. The server maintains this list, and restores the entries
	// that a document leaves out.
	Outdated []OutdatedTranslation `field:"outdated_translations" items:"MaxOutdated" use:"service"`
	// The clues that were deleted after teams could play them, and which keep their effect on the results. The server
	// maintains this list, and restores the entries that a document leaves out or changes.
	DeletedClues []DeletedClue `field:"deleted_clues" items:"MaxClues"`

	// Series is the id of the first run, to which the sheets link. Package compiled sets it for later runs.
	Series fsm.HuntID

	inForce  Defaults  // the version that has filled the omitted fields; 0 if the document was not parsed
	settings []setting // see fill.go

	hasMargin        bool // see AllowMargin
	inheritsProblems bool // see ParseEdit

	explicitRanking bool // the document sets a ranking, so no default replaces it
	explicitClaims  bool // the document sets claims_accepted, so it does not keep the previous value

	translations map[string]translated // by path, so the lists that contain them must not be rearranged
	source       *Document             // of a result of In
	language     string                // likewise
	ownTextBytes int                   // likewise: the size of the texts that it does not share with its source

	indexOnce    sync.Once
	index        map[fsm.ClueID]int
	stationsOnce sync.Once
	stations     map[string]int
	sizesOnce    sync.Once
	sizes        map[string]content.RoundSize
	derived      sync.Map // from *Clue to derivedTexts
}

// Compile is Rules without the check of the size.
func (d *Document) Compile(state rules.State) *rules.Hunt {
	compiled := &rules.Hunt{
		HuntSettings: d.HuntSettings,

		State:        state,
		Registration: d.OpenRegistration(),
		Visitors:     d.HasVisitors(),
		OfflineAll:   d.Offline == OfflineAll,
		StartKeys:    uint32(d.Keys.Start),
		Retain:       d.Privacy.Retain.Period,
		Clock:        d.ClockRule(),
		CodeCooldown: Attempts{}.cooldown(d.Attempts),
		Routes:       d.routes(),
		Clues:        make([]rules.Clue, len(d.Clues)),
		Deleted:      d.deletedRules(),
		Divisions:    d.divisions(),
		Categories:   d.categories(),
		Prizes:       d.prizes(),

		FinishRequired: d.FinishRequired(),
	}

	for _, id := range d.RevokedClues {
		compiled.Revoked = append(compiled.Revoked, fsm.ClueID(id))
	}
	for _, word := range d.Ranking {
		compiled.Ranking = append(compiled.Ranking, rules.Criterion(slices.Index(criteria, word)))
	}

	conditions := newConditionCompiler(d)
	for i := range d.Clues {
		compiled.Clues[i] = d.Clues[i].rule(d, conditions)
	}
	d.compileOrder(compiled)
	return compiled
}

// FinishRequired reports whether a team needs the finish to be ranked. By default it does if it could
// otherwise avoid a late penalty by not finishing.
func (d *Document) FinishRequired() bool {
	if d.PlaceRequires != "" {
		return d.PlaceRequires == "finish"
	}
	return d.Clock.Late.Per != 0 && d.FinishClue != ""
}

// Rules compiles a valid document into the rules that Apply uses. state is the hunt's current
// state; the document holds only the initial one. It returns TooLarge if the encoded rules would not
// fit in a log entry. That is a limit for new data, so a stored document needs Compile instead.
func (d *Document) Rules(state rules.State) (*rules.Hunt, error) {
	compiled := d.Compile(state)
	inflated := len(wire.Marshal(compiled))
	if inflated > maxInflatedRules {
		return nil, errRulesTooLarge(inflated, maxInflatedRules)
	}

	// A compressor allocates a megabyte, which is far more than most hunts take. It never doubles its input.
	if inflated <= MaxRules/2 {
		return compiled, nil
	}
	if n, limit := len(compiled.Encode()), d.withMargin(MaxRules); n > limit {
		return nil, errRulesTooLarge(n, limit)
	}
	return compiled, nil
}

// maxInflatedRules leaves room for the pauses and the rewind, which package compiled adds.
const maxInflatedRules = rules.MaxInflated - 64<<10

func errRulesTooLarge(size, limit int) error {
	return fsm.Errorf(fsm.TooLarge,
		"the rules of the hunt take %d bytes, more than the %d that are allowed: use simpler unlock conditions "+
			"or fewer clues and hints", size, limit)
}

// states are the state names, indexed by rules.State.
var states = []string{"open", "draft", "paused", "closed"}

// criteria are the names of the ranking criteria, indexed by rules.Criterion.
var criteria = []string{
	"points", "solves", "finish", "last_solve", "last_score", "elapsed", "solve_time", "release_time",
}

func init() {
	define(stringFormat("state", states))
	define(format[string]{name: "revoked", check: checkRevoked, schema: idSchema})
	define(format[[]string]{
		name:   "ranking",
		check:  checkRanking,
		schema: "{uniqueItems: true, items: {type: string, enum: [" + strings.Join(criteria, ", ") + "]}}",
	})
}

func checkRevoked(v *validator, path string, id *string) {
	if !fsm.ValidID(*id) {
		v.problem(path, "is not the id of a clue")
	} else if v.clues[fsm.ClueID(*id)] {
		v.problem(path, "names a clue that the hunt still has; delete the clue, or remove it from this list")
	}
}

// ParseState returns the state with the given API name, and whether there is one.
func ParseState(word string) (s rules.State, ok bool) {
	i := slices.Index(states, word)
	return rules.State(max(i, 0)), i >= 0
}

// New returns a document that has only the defaults.
func New() *Document {
	d := &Document{}
	setDefaults(reflect.ValueOf(d).Elem())
	return d
}

// readDocument returns as much of a document as can be read. It does not validate it. unstated is the version
// of the defaults if the document names no version.
func readDocument(root *node, unstated Defaults) (*Document, Problems) {
	var problems Problems
	in := inputValue{node: root, problems: &problems, texts: newTextReader(root)}
	d := &Document{explicitRanking: in.has("ranking"), explicitClaims: in.has("claims_accepted")}
	in.object(d)
	d.translations = in.texts.translations

	d.inForce = cmp.Or(d.Defaults, unstated, LatestDefaults)
	if d.inForce == LatestDefaults {
		fillDefaults(&filler{doc: d, source: root}, d)
	} else if code := root.child("registration_code"); code != nil && code.text == "none" {
		d.RegistrationCode = code.text // without a default to decline, the word is a code like any other
	}

	// Only an offline hunt has a default grace period to turn off. Elsewhere zero is the default, and is not stored.
	d.Clock.noGrace = d.Clock.noGrace && d.Offline != ""

	// These defaults come from other parts of the document, which may follow the clue in the source.
	for i := range d.Clues {
		d.defaultMatching(d.Clues[i].Answers)
		d.defaultMatching(d.Clues[i].Nudges)
		d.locateAtStation(&d.Clues[i])
	}
	return d, problems
}

// JSON returns the document's canonical form: fields in the order of their declaration, no white
// space, and the short forms of text answers and solved conditions. A value that equals its default
// is omitted, unless the author has written it and the default depends on other fields. Parsing the
// result with the same Defaults returns the same document.
func (d *Document) JSON() []byte { return writeJSON(d.tree(writer{}), nil) }

// YAML returns the document as a hunt file for people to edit: the fields of [Document.JSON] in the
// same order, with block scalars for long texts and the short forms of files, times and locations.
// For a valid document, ParseYAML returns an equal one.
func (d *Document) YAML() []byte { return writeYAML(d.tree(writer{short: true})) }

// tree is the inverse of readDocument. It includes all languages.
func (d *Document) tree(w writer) *node {
	d = d.original()
	w.normalize = d.Normalize
	w.doc = d

	var keep []string
	if d.explicitRanking {
		keep = append(keep, "ranking")
	}
	root := w.objectWithout(d, d.settings, keep...)
	d.writeTranslations(&root)
	return &root
}

// checkDocument checks what involves several fields of the hunt, or all of its clues.
func checkDocument(v *validator, d *Document) {
	if d.StartsAt != 0 && d.EndsAt != 0 && d.StartsAt >= d.EndsAt {
		v.problem("ends_at", "must be later than the start")
	}
	switch {
	case d.FinishClue != "":
	case slices.Contains(d.Ranking, "finish"):
		v.problem("finish_clue", "is missing; ranking by the first at the finish needs it")
	case slices.Contains(d.Ranking, "elapsed"):
		v.problem("finish_clue", "is missing; ranking by the time to the finish needs it")
	case d.PlaceRequires == "finish":
		v.problem("finish_clue", "is missing, but only teams that reach the finish get a place")
	}
	v.checkReleaseTime(d)
	v.checkBonuses(d)
	v.checkVisitors(d)
	v.checkPhotos(d)
	if v.stopped() {
		return
	}

	v.checkVerdicts(d)
	v.checkStationUses(d)
	v.checkPrizes(d)
	routesFit := v.checkRoutes()
	if !v.stored {
		v.checkMarkdown()
	}

	// The cost of searching for unreachable clues grows with the conditions and the routes, so the search runs only
	// if both are within their limits.
	if n := v.expandedConditions(); n > MaxConditions {
		v.problem("clues", "have %d unlock conditions after expanding rounds; at most %d are allowed", n, MaxConditions)
	} else if routesFit {
		d.validateReach(&v.problems)
		v.checkKeyCosts(d)
	}
}

// checkReleaseTime rejects a hunt in which the lack of a signal would earn a place. If the hunt has a sealed pack and
// ranks by received time, each action's played time is its received time. The clues that a phone unlocks and solves
// offline would then take no time.
func (v *validator) checkReleaseTime(d *Document) {
	i := slices.Index(d.Ranking, "release_time")
	if i >= 0 && d.Offline == OfflineSealed && !d.Clock.ClaimedTimes {
		v.problem(at("ranking", i), "would favor teams without a signal, whose clues are unlocked and solved at the "+
			"moment at which their phone reconnects; count the times that phones report, or turn offline play off")
	}
}

func checkRanking(v *validator, path string, ranking *[]string) {
	words := *ranking
	if len(words) == 0 {
		v.problem(path, "is empty; leave it out for %s", strings.Join(New().Ranking, ", "))
	}
	if len(words) > rules.MaxCriteria {
		v.problem(path, "has %d elements; at most %d are allowed", len(words), rules.MaxCriteria)
	}

	// A list that is longer than the criteria must have a problem by the first extra element.
	for i, word := range words[:min(len(words), len(criteria)+1)] {
		switch {
		case !slices.Contains(criteria, word):
			v.problem(at(path, i), "must be one of %s", strings.Join(criteria, ", "))
		case slices.Contains(words[:i], word):
			v.problem(at(path, i), "%s is listed twice", word)
		}
	}
}

// Clue returns the clue with the given ID, or nil.
func (d *Document) Clue(id fsm.ClueID) *Clue {
	if i, ok := d.clueIndex()[id]; ok {
		return &d.Clues[i]
	}
	return nil
}

// clueIndex returns the index of each clue in Clues.
func (d *Document) clueIndex() map[fsm.ClueID]int {
	d.indexOnce.Do(func() {
		d.index = make(map[fsm.ClueID]int, len(d.Clues))
		for i := range d.Clues {
			d.index[d.Clues[i].ID] = i
		}
	})
	return d.index
}

// DisplayTitle is the title, or the id of a hunt without one.
func (d *Document) DisplayTitle() string { return cmp.Or(d.Title, string(d.ID)) }
