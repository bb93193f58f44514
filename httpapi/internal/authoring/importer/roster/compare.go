package roster

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// Entry returns what a list of entrants can say about a team.
func Entry(t *rest.Team) rest.NewTeam {
	return rest.NewTeam{
		ID:         t.ID,
		Name:       t.Name,
		Division:   t.Division,
		Categories: t.Categories,
		StartsAt:   t.StartsAt,
		TimeLimit:  t.TimeLimit,
	}
}

// Compare sets Existing in the rows of a list that are, or may be, teams of the hunt.
//
// Unless a list has ids, a row's id derives from its name and its division. A runner whose class or spelling is
// corrected thus gets another id, and would be registered twice. But two classes may each have an Anna, so only the
// organizer can decide. A team that another row accounts for is never suggested.
func Compare(list *rest.TeamImport, hunt fsm.HuntID, teams []rest.NewTeam) {
	paired := map[fsm.TeamID]bool{}
	pair := func(m match) {
		isOpen := func(row rest.TeamImportRow) bool {
			return row.Existing == nil && row.Problem == "" && hasOwnID(list, &row) == m.ownID
		}
		if len(paired) == len(teams) || !slices.ContainsFunc(list.Rows, isOpen) {
			return
		}
		index := indexTeams(teams, paired, m.keys)

		// Where several rows or teams have a key, nothing says which belong together.
		claims := map[string]int{}
		for key, teams := range index {
			claims[key] = len(teams)
		}
		for _, row := range list.Rows {
			if m.certain && isOpen(row) {
				claims[m.keys(&row.Team)[0]]++
			}
		}

		for i := range list.Rows {
			row := &list.Rows[i]
			if !isOpen(*row) {
				continue
			}
			keys := m.keys(&row.Team)
			if team := index.take(keys, paired); team != nil {
				update := UpdateOf(team, &row.Team)
				certain := m.certain && (update == nil || claims[keys[0]] <= 2)
				row.Existing = &rest.ExistingTeam{Team: *team, Certain: certain, Update: update}
			}
		}
	}

	// A team has the id that derives from its row, or the hash of that.
	byID := func(t *rest.NewTeam) []string { return []string{string(t.ID)} }
	byDerivedID := func(t *rest.NewTeam) []string { return []string{string(t.ID), string(hashedID(hunt, t.ID))} }
	entry := func(t *rest.NewTeam) string { return t.Division + "\n" + t.Name }
	words := func(t *rest.NewTeam) string { return strings.Join(wordsOf(t.Name), " ") }
	details := listedDetails(list)

	// The name and the division come before a derived id, which a team keeps when it moves to another division.
	pair(match{keys: byID, certain: true, ownID: true})
	pair(match{keys: withDetails(byDerivedID, append(slices.Clone(details), entry)), certain: true})
	for _, m := range narrowed(entry, details, true) {
		pair(m)
	}
	pair(match{keys: byDerivedID, certain: true})
	for _, m := range narrowed(words, details, false) {
		pair(m)
	}
	pair(match{keys: nearSpellings})

	assignIDs(list, teams)
}

// detail returns a value of a team in a form that can be compared, or "" if it has none.
type detail func(*rest.NewTeam) string

// listedDetails returns the details that a list has, by which two pupils with the same name can be told apart.
func listedDetails(list *rest.TeamImport) []detail {
	return slices.DeleteFunc([]detail{startOf, categoriesOf, limitOf}, func(d detail) bool {
		return !slices.ContainsFunc(list.Rows, func(row rest.TeamImportRow) bool { return d(&row.Team) != "" })
	})
}

func startOf(t *rest.NewTeam) string {
	if t.StartsAt == nil {
		return ""
	}
	return t.StartsAt.Std().UTC().Format(time.RFC3339Nano)
}

func categoriesOf(t *rest.NewTeam) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(t.Categories))), " ")
}

func limitOf(t *rest.NewTeam) string {
	if limit, _ := time.ParseDuration(t.TimeLimit); limit != 0 { // an absent limit is 0
		return limit.String()
	}
	return ""
}

// withDetails appends some details of a team to each of its keys.
func withDetails(keysOf func(*rest.NewTeam) []string, details []detail) func(*rest.NewTeam) []string {
	return func(t *rest.NewTeam) []string {
		keys := keysOf(t)
		for _, d := range details {
			for i := range keys {
				keys[i] += "\n" + d(t)
			}
		}
		return keys
	}
}

// narrowed returns the matches by a name: with all details, then with each single detail, and last with none.
func narrowed(name detail, details []detail, certain bool) (matches []match) {
	sets := [][]detail{details}
	if len(details) > 1 {
		sets = slices.AppendSeq(sets, slices.Chunk(details, 1))
	}
	if len(details) > 0 {
		sets = append(sets, nil)
	}
	byName := func(t *rest.NewTeam) []string { return []string{name(t)} }
	for _, set := range sets {
		matches = append(matches, match{keys: withDetails(byName, set), certain: certain})
	}
	return matches
}

// hasOwnID reports whether the list gives a row its id.
func hasOwnID(list *rest.TeamImport, row *rest.TeamImportRow) bool {
	column := slices.IndexFunc(list.Columns, func(c rest.ImportColumn) bool { return c.Meaning == schema.ID })
	return column >= 0 && row.Cells[column] != ""
}

// HideIDs replaces the ids that derive from names, in the rows that Compare has not found. A name can be erased, but an
// id such as ada-lovelace would stay in the audit log and in the nodes' logs, even after a deletion.
//
// The new id is a hash, by which Compare finds the team after it was renamed. A hash can confirm a name that someone
// has guessed, so the id is random if each team is one person.
func HideIDs(list *rest.TeamImport, hunt fsm.HuntID, teams []rest.NewTeam, solo bool) {
	taken := map[fsm.TeamID]bool{}
	for i := range teams {
		taken[teams[i].ID] = true
	}

	random := map[[2]string][]*fsm.TeamID{} // by division and name
	for i := range list.Rows {
		row := &list.Rows[i]
		isRegistered := row.Existing != nil && row.Existing.Certain
		if row.Problem != "" || isRegistered || hasOwnID(list, row) {
			continue
		}
		if row.Team.ID = hashedID(hunt, row.Team.ID); solo || taken[row.Team.ID] {
			row.Team.ID = hashedID(hunt, fsm.TeamID(rand.Text()))
			entry := [2]string{row.Team.Division, row.Team.Name}
			random[entry] = append(random[entry], &row.Team.ID)
		}
	}

	// Compare pairs equal rows with teams in the order of their ids, so each row finds its own join code again.
	for _, ids := range random {
		var sorted []fsm.TeamID
		for _, id := range ids {
			sorted = append(sorted, *id)
		}
		slices.Sort(sorted)
		for i, id := range ids {
			*id = sorted[i]
		}
	}
}

func hashedID(hunt fsm.HuntID, derived fsm.TeamID) fsm.TeamID {
	sum := sha256.Sum256([]byte(string(hunt) + "/" + string(derived)))
	return fsm.TeamID("t-" + hex.EncodeToString(sum[:8]))
}

// match is a way to find the team of a row.
type match struct {
	keys    func(*rest.NewTeam) []string // of which the row and the team must share any
	certain bool                         // see rest.ExistingTeam

	// ownID makes it apply to the rows that have an id in the list. Otherwise it applies to the other rows.
	ownID bool
}

// assignIDs gives a row the id of the team that it certainly is, and any other row an id that no team has.
func assignIDs(list *rest.TeamImport, teams []rest.NewTeam) {
	registered, listed := map[fsm.TeamID]bool{}, map[fsm.TeamID]bool{}
	for i := range teams {
		registered[teams[i].ID] = true
	}
	for i := range list.Rows {
		listed[list.Rows[i].Team.ID] = true
	}

	for i := range list.Rows {
		row := &list.Rows[i]
		if row.Existing != nil && row.Existing.Certain {
			row.Team.ID = row.Existing.Team.ID
			continue
		}
		derived := row.Team.ID
		for n := 2; registered[row.Team.ID] || (row.Team.ID != derived && listed[row.Team.ID]); n++ {
			row.Team.ID = derived + fsm.TeamID("."+strconv.Itoa(n))
		}
	}
}

// teamIndex has the teams with each key.
type teamIndex map[string][]*rest.NewTeam

func indexTeams(teams []rest.NewTeam, paired map[fsm.TeamID]bool, keys func(*rest.NewTeam) []string) teamIndex {
	index := teamIndex{}
	for i := range teams {
		if team := &teams[i]; !paired[team.ID] {
			for _, key := range keys(team) {
				index[key] = append(index[key], team)
			}
		}
	}
	return index
}

// take marks the first unpaired team with any of the keys as paired, and returns it. It returns nil if there is none.
func (index teamIndex) take(keys []string, paired map[fsm.TeamID]bool) *rest.NewTeam {
	for _, key := range keys {
		for len(index[key]) > 0 {
			team := index[key][0]
			index[key] = index[key][1:]
			if !paired[team.ID] {
				paired[team.ID] = true
				return team
			}
		}
	}
	return nil
}

// wordsOf returns the sorted words of a name without case and accents, so that "Moor, Cy" equals "Cy Moor".
func wordsOf(name string) []string {
	words := strings.Fields(name)
	for i, word := range words {
		words[i] = cmp.Or(answer.Alnum.Apply(word), word)
	}
	slices.Sort(words)
	return words
}

const (
	// minMisspelled is the length of a word from which another letter is a typo. "Team A" and "Team B" are two teams.
	minMisspelled = 4
	// maxMisspelled bounds the keys of a name. A longer name, in bytes, is not searched for typos.
	maxMisspelled = 40
)

// nearSpellings returns a team's division with its name, and with each way to omit one letter from that. Two names
// share a key if they differ by one wrong, missing or swapped letter. A single word does not count: Lena is not Lina.
func nearSpellings(t *rest.NewTeam) (keys []string) {
	words := strings.Fields(strings.ToLower(t.Name))
	if len(words) < 2 || len(t.Name) > maxMisspelled {
		return nil
	}
	add := func() { keys = append(keys, t.Division+"\n"+strings.Join(words, " ")) }

	add()
	for i, word := range words {
		letters := []rune(word)
		if len(letters) < minMisspelled || strings.ContainsFunc(word, unicode.IsDigit) {
			continue
		}
		for j := range letters {
			words[i] = string(letters[:j]) + string(letters[j+1:])
			add()
		}
		words[i] = word
	}
	return keys
}

// UpdateOf returns what a row would change in a team, or nil. An empty cell changes nothing.
func UpdateOf(team, row *rest.NewTeam) *rest.TeamPatch {
	var patch rest.TeamPatch
	if row.Name != "" && row.Name != team.Name {
		patch.Name = &row.Name
	}
	if row.Division != "" && row.Division != team.Division {
		patch.Division = &row.Division
	}
	differs := func(d detail) bool { return d(row) != "" && d(row) != d(team) }
	if differs(categoriesOf) {
		patch.Categories = &row.Categories
	}
	if differs(startOf) {
		patch.StartsAt = new(startOf(row))
	}
	if differs(limitOf) {
		patch.TimeLimit = &row.TimeLimit
	}

	if patch == (rest.TeamPatch{}) {
		return nil
	}
	return &patch
}
