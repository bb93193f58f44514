package randomhunt

import "strings"

// The tables are indexed by the name of a field, such as "Clue.points" or "Clock.late_penalty.max".

// excluded has the fields that no generated hunt uses, each with the reason.
var excluded = map[string]string{
	"Brand.cover":                needsUpload,
	"Brand.logo":                 needsUpload,
	"Clue.choices.image":         needsUpload,
	"Clue.files":                 needsUpload,
	"Clue.page":                  needsUpload,
	"Map.image":                  needsUpload,
	"Map.pmtiles":                needsUpload,
	"Map.corners":                needsPicture,
	"Location.x":                 needsPicture,
	"Location.y":                 needsPicture,
	"Answer.part_id":             setByServer,
	"Location.center":            setByServer,
	"Hunt.claims_accepted":       setByServer,
	"Hunt.deleted_clues":         setByServer,
	"Clue.deleted_choices":       setByServer,
	"Clue.unconfirmed":           setByServer,
	"Clue.released":              setByServer,
	"Clue.review":                "a hunt with a marked clue does not open",
	"Clue.choices.reworded":      "it describes one edit, and is not stored",
	"Hunt.outdated_translations": setByServer,
	"Hunt.verdicts":              "it excludes most other fields; TestVerdictsAfterEnd generates hunts of its own",
}

const (
	needsUpload  = "it names an upload, and does not affect results"
	needsPicture = "it needs Map.image"
	setByServer  = "the server sets it"
)

// defaultChance is the share of hunts that use a field.
const defaultChance = 0.25

// chances raises that for the fields that most often decide a result.
var chances = map[string]float64{
	"Answer.review":       0.6,
	"Clock.limit":         0.4,
	"Clue.gives_keys":     0.5,
	"Clue.points":         0.9,
	"Clue.require":        0.6,
	"Clue.round":          0.9,
	"Clue.unlock":         0.7,
	"Division.rounds":     0.9,
	"Hunt.clock":          0.5,
	"Hunt.divisions":      0.5,
	"Hunt.finish_clue":    0.7,
	"Hunt.keys":           0.7,
	"Hunt.place_requires": 0.5,
	"Hunt.prizes":         0.4,
	"Hunt.ranking":        0.6,
	"Round.order":         0.7,
}

// density returns the share of objects that have a field, in a hunt that uses it.
func density(name string) float64 {
	switch object, _, _ := strings.Cut(name, "."); {
	case name == "Clue.round" || name == "Clue.points" || name == "Division.rounds" || name == "Round.order":
		return 0.8
	case object == "Clue" || object == "Round":
		return 0.35
	}
	return 1
}

// lengths has those of lists that should not have one or two elements.
var lengths = map[string][]int{
	"Clue.answers":   {1, 1, 1, 2, 3},
	"Hunt.divisions": {2},
	"Hunt.rounds":    {2, 3},
	"Hunt.stations":  {3, 4},
}

// referenceKinds says what a field refers to, by its key. An ID needs no entry if it is a clue's, or its key says so.
var referenceKinds = map[string]string{"category": "category", "division": "division", "requires": "hint"}

// words are the values of texts. They are few, so that an edit often turns a wrong guess into a right one.
var words = []string{"amber", "birch", "cedar", "delta", "ember", "fjord"}

// Everything is at one of two places, which are about a kilometer apart.
const (
	latitude      = 50.0
	otherLatitude = 50.01
	longitude     = 8.0
)

// samples has the values of fields for which the schema suggests none that is valid or of use.
var samples = map[string][]any{
	"Answer.ignore":              {[]any{"the"}},
	"Answer.lat":                 {latitude, otherLatitude},
	"Answer.lon":                 {longitude},
	"Answer.max_accuracy_m":      {30, 100},
	"Answer.radius_m":            {25, 2000},
	"Arrive.within_m":            {40},
	"Brand.color":                {"#0057b8"},
	"Clock.grace":                {"0s", "5m", "1h"},
	"Clock.limit":                {"15m", "30m", "3h"},
	"Clue.points":                {5, 10, 20},
	"Condition.score":            {5, 15},
	"Division.limit":             {"15m", "30m", "3h"},
	"Hunt.max_teams":             {100},
	"Hunt.meta":                  {Object{"booking": "B-1"}},
	"Hunt.release_grace":         {"1s", "5m"},
	"Hunt.revoked_clues":         {[]any{"gone"}},
	"Hunt.starts_at":             {"2020-01-01T00:00:00Z"},
	"Hunt.time_precision":        {"1s", "1m"},
	"Hunt.time_zone":             {"Europe/Berlin"},
	"Location.lat":               {latitude, otherLatitude},
	"Location.lon":               {longitude},
	"Location.radius_m":          {200},
	"Location.required_within_m": {60},
	"Map.bounds":                 {[]any{7, 49, 9, 51}},
	"Prize.codes":                {[]any{"V-1"}, []any{"V-2", "V-3"}},
	"Station.code":               {"old oak tree", "4711-0815"},
}

// bases has the fields with which an object begins, if it is valid only with several at once. Nil stands for
// any value.
var bases = map[string][]Object{
	"Clock.late_penalty": {{"points": 1, "per": "1m"}},
	"Clue": {{}, {}, {}, {}, {}, {}, {}, {}, {}, {
		"choices": []Object{{"id": "amber", "text": "A"}, {"id": "birch", "text": "B"}},
		"answers": []Object{{"kind": "choice", "value": "birch"}},
	}, {
		"choices": []Object{{"id": "amber", "text": "A", "alias": "x1"}, {"id": "birch", "text": "B"}},
		"answers": []Object{{"kind": "choice", "value": "birch"}},
		"shuffle": true,
	}, {
		"location": Object{"lat": latitude, "lon": longitude},
		"arrive":   Object{"within_m": 40},
	}},
	"Location": {{"lat": latitude, "lon": longitude}},
	"Map":      {{"tiles": "https://tiles.example.org/{z}/{x}/{y}.png"}},
	"Prize":    {{"clue": nil}, {"clue": nil, "count": nil}, {"count": nil}},
	"Scoring": {
		{"curve": "linear", "minimum": 1, "decay": 2},
		{"curve": "parabola", "minimum": 1, "decay": 2},
		{"values": []int{9, 6, 3}},
	},
	"TimeDecay": {{"over": "20s"}, {"over": "10m", "to": 2}, {"after": "1m", "over": "1h", "to": 1}},
	"Station":   {{}, {}, {"lat": latitude, "lon": longitude}},
}

// drawAnswer returns an answer of any kind but choice, which comes with its clue. Guesses has what matches it.
func (g *Generator) drawAnswer() any {
	word := pick(g, words...)
	square := [][][]float64{{{7.999, 49.999}, {8.001, 49.999}, {8.001, 50.001}, {7.999, 50.001}, {7.999, 49.999}}}

	// Half are stations. Which clue a scan solves depends on all that came before it.
	if g.Rand.IntN(2) == 0 {
		return Object{"kind": "code", "station": g.drawReference("station")}
	}
	return clone(pick[any](g,
		word,
		Object{"en": word, "de": pick(g, words...)},
		Object{"kind": "text", "value": word},
		Object{"kind": "regex", "value": word + "+"},
		Object{"kind": "number", "value": 1 + g.Rand.IntN(3)},
		Object{"kind": "geo", "lat": pick(g, latitude, otherLatitude), "lon": longitude},
		Object{"kind": "geo", "polygon": square},
		Object{"kind": "coordinates", "lat": pick(g, latitude, otherLatitude), "lon": longitude},
		Object{"kind": "code"},
		Object{"kind": "code", "value": word},
		Object{"kind": "per_team", "template": "flag{%s}"},
		Object{"kind": "continue"},
		Object{"kind": "staff"},
		Object{"kind": "photo"},
		Object{"kind": "video"},
		Object{"kind": "open"},
		Object{"kind": "open", "review": "after"},
	))
}
