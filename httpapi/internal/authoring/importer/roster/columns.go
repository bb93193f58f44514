package roster

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"cairn/fsm"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/internal/tables"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// Some names do not decide what a roster's column means. rosterReader.detect replaces these preliminary meanings.
const (
	someName   schema.Meaning = "name?"   // of a team or a person, or the part of a name that another column lacks
	someTeam   schema.Meaning = "team?"   // its name, its id, or the club of a person
	somePerson schema.Meaning = "person?" // an entrant, or a member of a team
	someMember schema.Meaning = "member?" // a member or the captain of a team
	someGroup  schema.Meaning = "group?"  // a division, or a team
	someClass  schema.Meaning = "class?"  // a division, unless another column is
	formEnd    schema.Meaning = "end?"    // not imported, but a sign that "Start time" is when a form was opened
)

var rosterMeanings = schema.IndexNames(rosterNames)

// parseRosterHeader returns what the name of a roster's column says. Forms ask in sentences, so it also understands
// "What is the name of your team?" and "Student's first name".
func parseRosterHeader(name string) schema.Header {
	nameWords, ordinal, _ := schema.SplitName(name)
	meaning := rosterMeanings()[strings.Join(nameWords, "")]

	if meaning == tables.Unknown {
		nameWords = slices.DeleteFunc(nameWords, func(word string) bool { return slices.Contains(fillerWords, word) })
		meaning = compoundMeaning(strings.Join(nameWords, ""))
	}

	// "Team 1" and "Group A" are teams, and "Player 2" is a member of one.
	switch {
	case ordinal > 0 && meaning == somePerson:
		meaning = someMember
	case slices.Contains([]schema.Meaning{someTeam, someGroup, someClass, schema.Division}, meaning) &&
		(ordinal > 0 || strings.ContainsFunc(name, unicode.IsDigit)):
		meaning = tables.Unknown
	}
	return schema.Header{Meaning: meaning, Ordinal: ordinal}
}

// compoundMeaning returns the meaning of a known name, or of two that say whose name a column holds.
func compoundMeaning(letters string) schema.Meaning {
	if meaning := rosterMeanings()[letters]; meaning != tables.Unknown {
		return meaning
	}

	otherOwners := []schema.Meaning{somePerson, someMember, schema.Division, schema.Unused}
	for i := range letters {
		first, second := rosterMeanings()[letters[:i]], rosterMeanings()[letters[i:]]
		for _, pair := range [][2]schema.Meaning{{first, second}, {second, first}} {
			switch owner, part := pair[0], pair[1]; {
			case part == someName && (owner == someTeam || owner == someGroup):
				return schema.TeamName
			case part == someName && slices.Contains(otherOwners, owner),
				owner == someMember && part == someTeam:
				return owner
			case owner == somePerson && (part == schema.GivenName || part == schema.FamilyName):
				return part
			}
		}
	}
	return tables.Unknown
}

// detect decides what the columns of a roster mean.
func (r *rosterReader) detect(d *tables.Layout) {
	var filled []int
	for i, c := range d.Columns {
		if c.Example == "" {
			d.Set([]int{i}, schema.Ignore)
		} else {
			filled = append(filled, i)
		}
	}

	r.ownFormat = isOwnFormat(d)
	switch {
	case r.ownFormat:
		for i, name := range d.Names {
			d.Set([]int{i}, cmp.Or(ownColumns[strings.ToLower(strings.TrimSpace(name))], schema.Ignore))
		}
	case len(filled) == 1:
		d.Set(filled, schema.TeamName)
	default:
		findNames(d)
		r.findDivision(d)
		checkClock(d)
		findID(d)
		r.settleUnknown(d)
	}

	for _, meaning := range []schema.Meaning{
		schema.TeamName, schema.MemberOf, schema.Division, schema.Categories,
		schema.StartsAt, schema.TimeLimit, schema.ID,
	} {
		d.KeepOne(meaning)
	}
	d.Set(d.With(someName, someTeam, somePerson, someMember, someGroup, someClass, formEnd, schema.Unused),
		schema.Ignore)
}

// nameMeanings are the meanings of the columns from which a team gets its name.
var nameMeanings = []schema.Meaning{schema.TeamName, schema.MemberOf, schema.GivenName, schema.FamilyName}

// findNames decides which columns name the teams.
func findNames(d *tables.Layout) {
	isChosen := func(i int) bool { return d.Chosen[i] }
	switch {
	case slices.ContainsFunc(d.With(schema.TeamName, schema.MemberOf), isChosen):
		d.Set(d.With(nameMeanings...), schema.Ignore)
		return
	case slices.ContainsFunc(d.With(schema.GivenName, schema.FamilyName), isChosen):
		d.Set(d.With(schema.TeamName), schema.Ignore)
		return
	}

	// "Participant" may head numbers.
	d.Set(d.Where(d.With(someName, somePerson), tables.Mostly(decode.IsFigure)), schema.Ignore)
	joinNameParts(d)
	teams := slices.Concat(d.With(schema.TeamName), d.With(someTeam))
	persons := slices.Concat(d.With(someName), d.With(somePerson))

	switch {
	case len(teams) > 0 && (len(persons) > 0 || d.Has(schema.GivenName, schema.FamilyName)):
		// The persons may play in these teams, or start alone for their clubs.
		d.Set(d.With(nameMeanings...), schema.Ignore)
		d.Guess(teams[:1], schema.MemberOf)
	case len(teams) > 0 && len(d.With(someMember)) == 1 && d.Content(teams[0]).Repeats():
		d.Set(teams[:1], schema.MemberOf)
	case len(teams) > 0:
		d.Set(teams[:1], schema.TeamName)
	case len(persons) > 0 && !(d.Has(schema.GivenName) && d.Has(schema.FamilyName)):
		d.Set(d.With(schema.GivenName, schema.FamilyName), schema.Ignore)
		d.Set(persons[:1], schema.TeamName)
		d.Doubt(persons[1:])
	}
}

// findDivision decides which column is the division.
func (r *rosterReader) findDivision(d *tables.Layout) {
	candidates := slices.Concat(d.With(schema.Division), d.With(someClass), d.With(someGroup))
	declared := d.Where(candidates, func(c tables.Content) bool { return c.Share(r.divisions.has) > 0 })
	switch {
	case d.Has(schema.Division):
	case len(declared) > 0:
		d.Set(declared[:1], schema.Division)
	case len(r.divisions) > 0: // no column has the hunt's divisions, so "Class" is something else
		d.Doubt(candidates)
	case len(candidates) == 1 && d.Has(someClass):
		d.Set(candidates, schema.Division)
	default: // a race may be ranked by its "Category" or by its "Course", and persons may play in their "Group"
		d.Doubt(candidates)
		d.Guess(tables.FirstOf(candidates), schema.Division)
	}
}

// checkClock asks about starts and time limits that may be something else.
func checkClock(d *tables.Layout) {
	if d.Has(formEnd) {
		d.Doubt(d.With(schema.StartsAt))
	}

	// "Start" may head bib numbers, or the names of places.
	d.Doubt(d.Where(d.With(schema.StartsAt), func(c tables.Content) bool {
		return c.Share(startPattern.MatchString) < 0.5
	}))
	d.Doubt(d.Where(d.With(schema.TimeLimit), func(c tables.Content) bool { return c.Share(decode.HasDigit) < 0.5 }))
}

// settleUnknown leaves out the columns with unknown names, and asks only about those that may hold what the table
// lacks: a name, a division, a start or its date, or a time limit.
func (r *rosterReader) settleUnknown(d *tables.Layout) {
	hasNames := d.Has(schema.TeamName, schema.MemberOf) || (d.Has(schema.GivenName) && d.Has(schema.FamilyName))
	for _, i := range d.With(tables.Unknown) {
		mostly := func(test func(string) bool) bool { return d.Content(i).Share(test) > 0.5 }
		mentions := func(meanings ...schema.Meaning) bool {
			return slices.ContainsFunc(decode.Words(d.Columns[i].Header), func(word string) bool {
				return slices.Contains(meanings, rosterMeanings()[word])
			})
		}

		switch {
		case !hasNames, d.Columns[i].Header == "",
			!d.Has(schema.Division) && (mostly(r.isDivision) || mentions(schema.Division, someClass)),
			!d.Has(schema.StartsAt) && (mostly(startPattern.MatchString) || mentions(schema.StartsAt)),
			d.Has(schema.StartsAt) && mostly(datePattern.MatchString),
			!d.Has(schema.TimeLimit) && mentions(schema.TimeLimit):
			d.Doubt([]int{i})
		default:
			d.Set([]int{i}, schema.Ignore)
		}
	}
}

// ownColumns are the columns of the format that "cairn team import" documents and prints.
var ownColumns = map[string]schema.Meaning{
	"team": schema.ID, "name": schema.TeamName, "division": schema.Division, "categories": schema.Categories,
	"starts_at": schema.StartsAt, "time_limit": schema.TimeLimit,
}

func columnNamed(names []string, name string) int {
	return slices.IndexFunc(names, func(s string) bool { return strings.EqualFold(strings.TrimSpace(s), name) })
}

func isOwnHeader(names []string) bool {
	return columnNamed(names, "team") >= 0 && columnNamed(names, "name") >= 0
}

// isOwnFormat reports whether a roster has the columns "team" and "name", with ids in the first. Such a file is read
// exactly as it is written, and nothing in it is guessed. A few bad ids are mistakes, which are reported. With more of
// them, the column has the names of teams, and the rows are their members.
func isOwnFormat(d *tables.Layout) bool {
	if !isOwnHeader(d.Names) {
		return false
	}
	team := columnNamed(d.Names, "team")
	if d.Chosen[team] {
		return d.Columns[team].Meaning == schema.ID
	}
	ids := d.Content(team)
	return ids.IsDense() && ids.Share(fsm.ValidID) > 0.5 && 3*ids.Distinct() > 2*len(ids.Cells)
}

// joinNameParts decides what "Name" is beside a part of a name: the family name beside "Vorname" or "Prénom", the
// given name beside "Surname" or "Apellidos", and the whole name if it contains that part.
func joinNameParts(d *tables.Layout) {
	given, family, whole := d.With(schema.GivenName), d.With(schema.FamilyName), d.With(someName)
	if len(whole) > 0 && (len(given) == 0) != (len(family) == 0) {
		part := slices.Concat(given, family)[0]
		contained := 0
		for _, r := range d.Sample {
			if strings.Contains(r.Cell(whole[0]), r.Cell(part)) {
				contained++
			}
		}

		switch {
		case 2*contained > len(d.Sample):
			d.Set(slices.Concat(given, family), schema.Ignore)
		case len(given) == 0:
			d.Set(whole[:1], schema.GivenName)
		default:
			d.Set(whole[:1], schema.FamilyName)
		}
	}

	// Further given names belong to further persons. One person may have two family names.
	if given := d.With(schema.GivenName); len(given) > 1 {
		d.Doubt(given[1:])
		if family := d.With(schema.FamilyName); len(family) > 1 {
			d.Doubt(family[1:])
		}
	}
}

// findID keeps a column "ID" only if it can identify the teams. Otherwise it is another system's, or a member's.
func findID(d *tables.Layout) {
	ofMembers := d.Has(schema.MemberOf)
	d.Set(d.Where(d.With(schema.ID), func(c tables.Content) bool {
		return ofMembers || c.Share(fsm.ValidID) < 1 || c.Distinct() < c.Rows
	}), schema.Ignore)
}
