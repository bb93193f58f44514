package offline

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"sync"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/document/match"
	"cairn/cluster/hunt/offline/keygraph"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm"
)

const (
	// maxSectionBytes limits the sections of a pack. The limit of a document does not, because sections repeat the
	// description of a round and the uses of a code for each clue.
	maxSectionBytes = 16 << 20
	// sectionOverhead estimates the bytes of a section's padding and locks.
	sectionOverhead = 512
)

// sectionBuilder encodes the plaintext of a hunt's sections.
type sectionBuilder struct {
	doc    *document.Document
	config packConfig
	graph  *keygraph.Graph
	all    bool // the hunt's offline mode is all, not sealed
	texts  *content.Hunt
	uses   map[string][]payload.Use // by answer.CodeKey

	sections map[seal.Node][]byte
	media    map[seal.Node][]string
	bytes    int   // counts toward maxSectionBytes
	err      error // the first; no section is added after it
}

func newSectionBuilder(d *document.Document, config packConfig) *sectionBuilder {
	return &sectionBuilder{
		doc:      d,
		config:   config,
		graph:    keygraph.New(d),
		all:      d.Offline == document.OfflineAll,
		texts:    d.Content(),
		uses:     map[string][]payload.Use{},
		sections: map[seal.Node][]byte{},
		media:    map[seal.Node][]string{},
	}
}

// build adds all sections, and returns the public one.
func (b *sectionBuilder) build() ([]byte, error) {
	hunt, clues := b.doc.Matchable()
	replies := b.doc.Replies()

	// The section of a code lists all clues that use it, so the uses are collected before any section is added.
	for i, m := range clues {
		m.Answers = forPhone(m.Answers, replies, document.Reply{Clue: fsm.ClueID(m.ID)})
		m.Nudges = forPhone(m.Nudges, replies, document.Reply{Clue: fsm.ClueID(m.ID), Nudge: true})
		numberParts(m.Parts)
		b.addUses(i, m)
	}

	for i, m := range clues {
		b.addCodes(i, m)
		b.addClue(i, m)
	}
	b.add(seal.Intro, b.texts.Intro)
	b.add(seal.Ending, b.texts.Ending)

	public := b.encode(payload.Public{
		Hunt:            hunt,
		Clues:           len(clues),
		All:             b.all,
		Solutions:       b.texts.Solutions,
		Timed:           b.texts.Timed,
		OnlySealedCodes: !slices.ContainsFunc(clues, hasUnsealedCode),
	})
	return public, b.err
}

// forPhone returns a copy of answers with translated replies, and without names and hashes that matching ignores.
func forPhone(answers []answer.Answer, replies map[document.Reply]string, key document.Reply) []answer.Answer {
	answers = slices.Clone(answers)
	for i := range answers {
		a := &answers[i]
		key.Text = a.Reply
		a.Reply = cmp.Or(replies[key], a.Reply)
		a.Station = ""
		a.Part = ""
		a.PartID = 0
	}
	return answers
}

// numberParts replaces the ids of parts, which are hashes of answers, with those of a game.Fork. The rules list parts
// in the order of their first answers.
func numberParts(parts []uint32) {
	numbers := map[uint32]uint32{}
	for j, id := range parts {
		if numbers[id] == 0 {
			numbers[id] = uint32(len(numbers) + 1)
		}
		parts[j] = numbers[id]
	}
}

// addUses records the codes of clue i in b.uses.
func (b *sectionBuilder) addUses(i int, m *match.Matchable) {
	if key := m.Arrival.Code; key != "" {
		b.uses[key] = append(b.uses[key], payload.Use{Clue: i, Arrives: true})
	}
	for j := range m.Answers {
		if m.Answers[j].Kind != answer.Code {
			continue
		}
		use := payload.Use{Clue: i}
		if m.Parts != nil {
			use.Part = m.Parts[j]
		}
		key := answer.CodeKey(m.Answers[j].Value)
		b.uses[key] = append(b.uses[key], use)
	}
}

// addCodes moves the sealed codes of clue i from m to their own sections.
func (b *sectionBuilder) addCodes(i int, m *match.Matchable) {
	move := func(node seal.Node, key, reply string) {
		b.add(node, payload.Code{Key: key, Reply: reply, Uses: b.uses[key]})
		m.Codes = slices.DeleteFunc(m.Codes, func(other string) bool { return other == key })
	}

	if b.graph.SealsArrival(i) {
		move(seal.Arrival(i), m.Arrival.Code, "")
		m.Arrival.Code = ""
	}

	// A sealed answer leaves a placeholder, so that the others keep their indexes. The matcher needs the original.
	whole := m.Guessable
	m.Answers = slices.Clone(m.Answers)
	matcher := sync.OnceValue(func() *answer.Matcher { return answer.NewMatcher(&whole) })
	for j, a := range whole.Answers {
		if b.graph.SealsAnswer(i, j) {
			// An earlier answer may accept the code too.
			reply := matcher().Match(answer.Guess{Text: a.Value}).Reply.Text
			move(seal.Answer(i, j), answer.CodeKey(a.Value), reply)
			m.Answers[j] = answer.Answer{Kind: answer.Code}
		}
	}
}

// hasUnsealedCode takes a clue that has passed addCodes.
func hasUnsealedCode(m *match.Matchable) bool { return len(m.Codes) > 0 || m.HasShortCode }

// addClue adds the sections that a team can read once it has unlocked clue i, has its task, and has solved it.
func (b *sectionBuilder) addClue(i int, m *match.Matchable) {
	c := b.doc.ClueContent(&b.doc.Clues[i])
	heading := payload.Heading{ID: b.doc.Clues[i].ID, Content: c.Heading}
	heading.RoundIndex = slices.IndexFunc(b.texts.Rounds, func(r content.Round) bool { return r.ID == c.Round })
	if heading.RoundIndex >= 0 {
		heading.Round = b.texts.Rounds[heading.RoundIndex]
	}

	task := payload.Task{Content: c.Task, Match: b.taskMatch(i, m)}
	solved := payload.Solved{After: c.After}

	// In the mode all, the solution comes with the task, and the phone decides when to show it.
	onSolve := b.texts.Solutions == "on_solve"
	if b.all && (onSolve || b.texts.Solutions == "on_finish") {
		task.Solution = c.Solution
	} else if onSolve {
		solved.Solution = c.Solution
	}

	// Taking a hint needs no code, so no key could protect its text. In a sealed hunt it comes with a checkpoint.
	if !b.all {
		for j := range task.Content.Hints {
			task.Content.Hints[j].Text = ""
		}
	}

	b.add(seal.Unlocked(i), heading)
	b.add(seal.Task(i), task)
	b.add(seal.Solved(i), solved)
}

// taskMatch returns what a phone with the task of clue i may know of its answers.
func (b *sectionBuilder) taskMatch(i int, m *match.Matchable) payload.Match {
	if b.all {
		uses := map[string][]payload.Use{}
		for _, key := range m.Codes {
			uses[key] = b.uses[key]
		}
		return payload.Match{Clue: *m, Complete: true, AllCodes: true, Uses: uses}
	}

	// In a sealed hunt, the fields are copied one by one, so that one that is added later is withheld.
	var out payload.Match
	out.AllCodes = !hasUnsealedCode(m)
	out.Complete = out.AllCodes && len(m.Nudges) == 0 && m.Arrival.WithinM == 0

	// No code leads to what a wrong answer to a quiz question reveals, so that answer waits for the server.
	out.Complete = out.Complete && !b.graph.Continues(i)

	lastSealed := -1
	for j := range m.Answers {
		if b.graph.SealsAnswer(i, j) {
			lastSealed = j
		} else {
			out.Complete = false
		}
	}
	out.Clue.Answers = slices.Repeat([]answer.Answer{{Kind: answer.Code}}, lastSealed+1)
	if m.Parts != nil {
		out.Clue.Parts = m.Parts[:lastSealed+1]
	}

	out.Clue.Arrival.WithClue = m.Arrival.WithClue
	out.Clue.Open = m.Open
	out.Clue.UsesPosition = m.UsesPosition
	if m.Pinned {
		out.Clue.Pinned = true
		out.Clue.FreeMisses = m.FreeMisses
		out.Clue.Place = m.Place
		out.Clue.RequiredWithinM = m.RequiredWithinM
		out.Clue.MaxAccuracyM = m.MaxAccuracyM
	}
	return out
}

// mediaID matches a link in Markdown, a content.File and a content.Choice, all in JSON.
var mediaID = regexp.MustCompile(`(?:media:|"Media":")([0-9a-f]{64})`)

// add encodes the section of a node. It includes the keys of the files that body links to, so a team can read a
// file exactly when it can read a text that shows it.
func (b *sectionBuilder) add(node seal.Node, body any) {
	if b.err != nil {
		return
	}

	section := payload.Section[json.RawMessage]{Body: b.encode(body)}
	added := map[string]bool{}
	for _, m := range mediaID.FindAllSubmatch(section.Body, -1) {
		id := string(m[1])
		contentType, exists := b.config.MediaTypes[id]
		if !exists || added[id] {
			continue
		}
		added[id] = true
		f := seal.NewFile(b.config.Secret, id)
		section.Files = append(section.Files, payload.File{Media: id, Name: f.Name, Type: contentType, Key: f.Key[:]})
		b.media[node] = append(b.media[node], id)
	}

	b.sections[node] = b.encode(section)
	b.bytes += len(b.sections[node]) + sectionOverhead
	if b.bytes > maxSectionBytes {
		b.err = fsm.Errorf(fsm.TooLarge, "offline play supports at most %d MiB of text; "+
			"use fewer clues, or shorten them and the descriptions of their rounds", maxSectionBytes>>20)
	}
}

func (b *sectionBuilder) encode(v any) []byte {
	data, err := json.Marshal(v)
	b.err = cmp.Or(b.err, err)
	return data
}
