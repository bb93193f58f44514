package merge

import (
	"maps"
	"slices"

	"cairn/cluster/hunt/document"
)

// A new row should play like the clues around it. In a quiz of 1,000 falling points for each question, it gets those,
// and not the importer's 10.

// models finds what the clues of a hunt have in common.
type models struct {
	clues []object
	known map[peerGroup]object
}

// peerGroup identifies the clues that a row is compared with.
type peerGroup struct {
	round      string
	hasChoices bool
}

func groupOf(clue object) peerGroup { return peerGroup{text(clue["round"]), clue["choices"] != nil} }

func newModels(clues []object) *models { return &models{clues, map[peerGroup]object{}} }

// of returns the usual settings of the clues in a row's round, or else of all clues. A field is nil if those clues
// usually lack it, and absent if they do not agree.
func (ms *models) of(row object) object {
	group := groupOf(row)
	if model := ms.known[group]; model != nil || len(ms.clues) == 0 {
		return model
	}
	peers := slices.DeleteFunc(slices.Clone(ms.clues), func(c object) bool { return groupOf(c).round != group.round })
	if len(peers) == 0 {
		peers = slices.Clone(ms.clues)
	}

	// The clue with the median points also says how they fall.
	slices.SortStableFunc(peers, func(a, b object) int { return int(integer(a["points"]) - integer(b["points"])) })
	median := peers[(len(peers)-1)/2]
	model := object{"points": median["points"], "time_decay": median["time_decay"], "scoring": median["scoring"]}
	for _, field := range []string{"time_decay", "scoring"} {
		if usual, ok := majority(peers, field); ok && usual == nil {
			model[field] = nil
		}
	}

	// One attempt suits a choice, but not a typed answer.
	alike := slices.DeleteFunc(slices.Clone(peers), func(c object) bool {
		return groupOf(c).hasChoices != group.hasChoices
	})
	for field, clues := range map[string][]object{"first_solves": peers, "skip": peers, "attempts": alike} {
		if usual, ok := majority(clues, field); ok {
			model[field] = usual
		}
	}
	if kind, _ := majority(peers, "answers.0.kind"); kind == "code" || kind == "photo" {
		model["answers"] = []any{object{"kind": kind}}
	}

	ms.known[group] = model
	return model
}

// majority returns the value that more than half of the clues have at a path, which is nil if they lack the field.
func majority(clues []object, path string) (value any, found bool) {
	counts := map[string]int{}
	for _, clue := range clues {
		key := encode(get(clue, path))
		if counts[key]++; 2*counts[key] > len(clues) {
			return get(clue, path), true
		}
	}
	return nil, false
}

// supplyChoiceSettings gives the source's choices the settings that the hunt's defaults would not give them. They count
// as the importer's defaults, so they change no clue that the hunt has.
func (m *merger) supplyChoiceSettings(source Source) {
	isOlder := m.before.DefaultsInForce() == document.FirstDefaults
	filled := byID(decodeObject(source.Document.FilledJSON())["clues"])
	m.choiceAttempts = map[string]object{}

	for i, row := range objects(m.source["clues"]) {
		origin := &source.Origins[i]
		supply := func(path string) { origin.Defaults = append(slices.Clip(origin.Defaults), path) }
		if source.Document.Clues[i].KeepsOrder() && (isOlder || !m.before.Shuffle) {
			row["shuffle"] = false
			supply("shuffle")
		}

		attempts, _ := filled[idOf(row)]["attempts"].(object)
		for field := range attempts {
			supply("attempts." + field)
		}
		if attempts == nil || !isOlder {
			continue
		}
		m.choiceAttempts[idOf(row)] = attempts
		if row["attempts"] == nil {
			row["attempts"] = object{}
			supply("attempts")
		}
		maps.Copy(row["attempts"].(object), attempts)
	}
}

// newClue returns a row with the settings of its model in place of the importer's defaults. The caller then merges the
// stated fields into it.
func (m *merger) newClue(row, stated, model object, columns []string) object {
	clue := clone(row).(object)
	put(clue, "round", stated["round"])
	for field, value := range model {
		needsOwnAnswer := field == "answers" && (stated["answers"] != nil || row["review"] != nil)
		isStatic := field == "scoring" && slices.Contains(columns, field)
		if !needsOwnAnswer && !isStatic {
			put(clue, field, clone(value))
		}
	}
	if stated["scoring"] != nil {
		delete(clue, "time_decay")
	}

	// Many sheets list the right option first, so options are shuffled unless the hunt shows that they should not be.
	showsOrder := func(c document.Clue) bool { return len(c.Choices) > 0 && c.Shuffle == nil }
	hasOwnSetting := m.before.Shuffle || slices.ContainsFunc(m.before.Clues, showsOrder)
	if clue["choices"] != nil && clue["shuffle"] == nil && !hasOwnSetting {
		clue["shuffle"] = true
	}
	return clue
}

// restore gives a clue that returns what it was worth and what it cost, so that its return changes no result. deleted
// is a document.DeletedClue, or nil.
func (m *merger) restore(clue, deleted object) {
	if deleted == nil {
		return
	}
	for _, field := range []string{
		"title", "points", "time_decay", "scoring", "first_solves", "tie_break", "key_cost", "gives_keys", "closes_at",
	} {
		put(clue, field, deleted[field])
	}

	if encode(deleted["skip"]) != encode(m.hunt["skip"]) { // otherwise the clue inherited it
		put(clue, "skip", deleted["skip"])
	}

	prices := byID(deleted["hints"])
	for _, hint := range objects(clue["hints"]) {
		for field, value := range prices[idOf(hint)] {
			hint[field] = value
		}
	}

	if clue["attempts"] == nil {
		clue["attempts"] = object{}
	}
	for _, field := range []string{"cost", "penalty", "only_if_solved"} {
		if price := deleted["wrong_"+field]; price != get(m.hunt, "attempts."+field) {
			put(clue, "attempts."+field, price)
		}
	}
}

// followNeighbors gives new clues the round and the unlock condition for which the source has no columns. own are the
// clues that the hunt had, and all includes the new clues.
func followNeighbors(own, all []object, columns []string) {
	existing := byID(listOf(own))
	allInRounds := len(own) > 0 && !slices.ContainsFunc(own, func(c object) bool { return c["round"] == nil })
	isChain := len(own) > 1 && !slices.Contains(columns, "unlock")
	for i := 1; i < len(own); i++ {
		isChain = isChain && text(own[i]["unlock"]) == idOf(own[i-1])
	}

	for i, clue := range all {
		if existing[idOf(clue)] != nil {
			continue
		}
		if allInRounds && clue["round"] == nil {
			clue["round"] = own[0]["round"]
			if i > 0 {
				clue["round"] = all[i-1]["round"]
			}
		}
		if isChain && i > 0 && clue["unlock"] == nil {
			clue["unlock"] = all[i-1]["id"]
		}
	}
}
