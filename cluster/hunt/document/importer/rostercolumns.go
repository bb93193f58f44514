package importer

import (
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"cairn/fsm"
)

// The meanings of a roster's columns, besides Ignore, ID and TimeLimit.
const (
	TeamName   Meaning = "name"
	GivenName  Meaning = "given_name"  // with FamilyName, the name of a team of one
	FamilyName Meaning = "family_name" // may have several columns
	Division   Meaning = "division"
	Categories Meaning = "categories"
	StartsAt   Meaning = "starts_at"
)

// RosterMeanings lists the meanings of a roster's columns, the usual ones first.
var RosterMeanings = []Meaning{Ignore, TeamName, GivenName, FamilyName, Division, Categories, StartsAt, TimeLimit, ID}

// ParseRosterColumns is ParseColumns for RosterOptions.Columns.
func ParseRosterColumns(list string) (map[string]Meaning, error) {
	return parseColumns(list, RosterMeanings)
}

// Some names do not decide what a roster's column means. rosterReader.detect replaces these preliminary meanings.
const (
	someName   Meaning = "name?"   // of a team or a person, or the part of a name that another column lacks
	someTeam   Meaning = "team?"   // its name, its id, or the club of a person
	somePerson Meaning = "person?" // an entrant, or a member of a team
	someMember Meaning = "member?" // a member or the captain of a team
	someGroup  Meaning = "group?"  // a division, or a team
	someClass  Meaning = "class?"  // a division, unless another column is
	someClub   Meaning = "club?"   // the team, if nothing else is
	someBib    Meaning = "bib?"    // not imported, but a sign of who starts
	formEnd    Meaning = "end?"    // not imported, but a sign that "Start time" is when a form was opened
)

var rosterMeanings = indexNames(rosterNames)

// parseRosterHeader returns what the name of a roster's column says. Forms ask in sentences, so it also understands
// "What is the name of your team?" and "Student's first name".
func parseRosterHeader(name string) header {
	nameWords, ordinal, _ := splitName(name)
	meaning := rosterMeanings[strings.Join(nameWords, "")]

	if meaning == unknown {
		nameWords = slices.DeleteFunc(nameWords, func(word string) bool { return slices.Contains(fillerWords, word) })
		meaning = compoundMeaning(strings.Join(nameWords, ""))
	}

	// "Team 1" and "Group A" are teams, and "Player 2" is a member of one.
	switch {
	case ordinal > 0 && meaning == somePerson:
		meaning = someMember
	case slices.Contains([]Meaning{someTeam, someGroup, someClass, Division}, meaning) &&
		(ordinal > 0 || strings.ContainsFunc(name, unicode.IsDigit)):
		meaning = unknown
	}
	return header{meaning: meaning, ordinal: ordinal}
}

// compoundMeaning returns the meaning of a known name, or of two that say whose name a column holds.
func compoundMeaning(letters string) Meaning {
	if meaning := rosterMeanings[letters]; meaning != unknown {
		return meaning
	}

	otherOwners := []Meaning{somePerson, someMember, Division, someClub, unused}
	for i := range letters {
		first, second := rosterMeanings[letters[:i]], rosterMeanings[letters[i:]]
		for _, pair := range [][2]Meaning{{first, second}, {second, first}} {
			switch owner, part := pair[0], pair[1]; {
			case part == someName && (owner == someTeam || owner == someGroup):
				return TeamName
			case part == someName && slices.Contains(otherOwners, owner),
				owner == someMember && part == someTeam:
				return owner
			case owner == somePerson && (part == GivenName || part == FamilyName):
				return part
			}
		}
	}
	return unknown
}

// detect decides what the columns of a roster mean.
func (r *rosterReader) detect(d *detector) {
	for i, c := range d.columns {
		if c.Example == "" {
			d.set([]int{i}, Ignore)
		}
	}

	if r.ownFormat = isOwnFormat(d); r.ownFormat {
		for i, name := range d.names {
			d.set([]int{i}, Ignore)
			if meaning, known := ownColumns[strings.ToLower(strings.TrimSpace(name))]; known {
				d.set([]int{i}, meaning)
			}
		}
	} else {
		r.findDeclared(d)
		r.findNames(d)
		r.findDivision(d)
		r.findClock(d)
		findID(d)
	}

	// A team has one value of each kind. The organizer's choice goes first, and otherwise the leftmost column.
	for _, meaning := range []Meaning{TeamName, Division, Categories, StartsAt, TimeLimit, ID} {
		columns := d.with(meaning)
		if slices.ContainsFunc(columns, func(i int) bool { return d.chosen[i] }) {
			d.set(columns, Ignore)
		} else if len(columns) > 1 {
			d.doubt(columns[1:])
		}
	}
	d.set(d.with(someName, someTeam, somePerson, someMember, someGroup, someClass, someClub), Ignore)
	d.set(d.with(someBib, formEnd, unused), Ignore)
}

// ownColumns are the columns of the format that "cairn team import" documents and prints.
var ownColumns = map[string]Meaning{
	"team": ID, "name": TeamName, "division": Division, "categories": Categories,
	"starts_at": StartsAt, "time_limit": TimeLimit,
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
func isOwnFormat(d *detector) bool {
	if !isOwnHeader(d.names) {
		return false
	}
	team := columnNamed(d.names, "team")
	if d.chosen[team] {
		return d.columns[team].Meaning == ID
	}
	ids := d.content(team)
	return ids.isDense() && ids.share(fsm.ValidID) > 0.5 && 3*ids.distinct() > 2*len(ids.cells)
}

// findDeclared recognizes the hunt's divisions and categories, whatever their columns are called.
func (r *rosterReader) findDeclared(d *detector) {
	candidates := func() []int { return slices.Concat(d.with(Division, someClass, someGroup), d.with(unknown)) }

	// Numbers may be ids of divisions by chance.
	areDivisions := func(c content) bool { return c.most(r.divisions.has) && !c.countsRows() }
	if found := d.where(candidates(), areDivisions); len(found) > 0 {
		d.set(d.with(Division), someClass)
		d.set(found[:1], Division)
	}

	areCategories := func(cell string) bool { return r.categories.findAll(cell) != nil }
	for _, i := range d.where(candidates(), mostly(areCategories)) {
		if !d.has(Categories) && !areDivisions(d.content(i)) && !d.content(i).countsRows() {
			d.set([]int{i}, Categories)
		}
	}
}

// isName reports whether a cell could be the name of a person or a team.
func isName(cell string) bool {
	letters := 0
	for _, c := range cell {
		if unicode.IsLetter(c) || unicode.IsSymbol(c) {
			letters++
		}
	}
	isInitial := len(cell) == 1
	isCode := classCode.MatchString(cell) || serialNumber.MatchString(cell)
	return letters > 0 && !isInitial && !isCode && !isAddress(cell)
}

var (
	// classCode matches the classes of sports and schools, such as W21, U12, H40E and 5a.
	classCode    = regexp.MustCompile(`^(?:\pL{1,2}[ -]?\d{1,2}[-+\pL]?|\d{1,2}[ -]?\pL)$`)
	serialNumber = regexp.MustCompile(`^\S*\d{3}\S*$`)
)

// findNames decides which columns name the teams.
func (r *rosterReader) findNames(d *detector) {
	if slices.ContainsFunc(d.with(TeamName, GivenName, FamilyName), func(i int) bool { return d.chosen[i] }) {
		r.hasMembers = d.has(someName, somePerson, someMember, GivenName, FamilyName, unknown) && d.has(TeamName)
		d.set(d.with(TeamName), Ignore)
		if d.has(TeamName) {
			d.set(d.with(GivenName, FamilyName), Ignore)
		}
		return
	}

	// "Participant" may head numbers.
	d.set(d.where(d.with(someName, somePerson, someMember), mostly(isFigure)), Ignore)
	joinNameParts(d)
	findTeamQuestion(d)
	persons := d.with(someName, somePerson, GivenName, FamilyName)

	// A team's name may stand only beside its first member.
	teams := slices.DeleteFunc(slices.Concat(d.with(TeamName), d.with(someTeam)), func(i int) bool {
		c := d.content(i)
		onlyNumbers := c.most(isFigure) && !c.repeats() && persons != nil
		return onlyNumbers || (!c.isDense() && (8*len(c.cells) < c.rows || d.sample[0].cell(i) == ""))
	})
	if len(teams) == 0 && len(persons) == 0 {
		teams = d.where(d.with(someGroup), content.isDense)
	}
	if len(teams) > 0 && len(persons) > 0 && d.columns[teams[0]].Meaning == someTeam && startAlone(d, teams[0]) {
		d.doubt(teams)
		teams = nil
	}
	if len(teams) == 0 {
		d.set(d.with(TeamName), Ignore)
		namePersons(d)
		findOtherNamePart(d)
		return
	}

	// Beside persons, "Team" may be a club whose members start alone.
	team := teams[:1]
	mayBeClub := len(persons) > 0 && (d.columns[team[0]].Meaning == someTeam || startAlone(d, team[0]))
	r.hasMembers = len(persons) > 0 || d.has(someMember)
	d.set(d.with(TeamName, GivenName, FamilyName), Ignore)
	if mayBeClub || d.columns[team[0]].Unsure {
		d.guess(team, TeamName)
	} else {
		d.set(team, TeamName)
	}
}

// findTeamQuestion recognizes a form's question for the team in words of its own, such as "Pick a fun team name!"
func findTeamQuestion(d *detector) {
	if d.has(TeamName, someTeam) {
		return
	}

	aboutOthers := d.mentioning(rosterMeanings, somePerson, someMember, unused)
	asking := slices.DeleteFunc(d.mentioning(rosterMeanings, someTeam, TeamName), func(i int) bool {
		c := d.content(i)
		return slices.Contains(aboutOthers, i) || !c.isDense() || c.repeats() || !c.most(isName) || c.most(isTruth)
	})
	d.guess(firstOf(asking), TeamName)
}

// startAlone reports whether the persons have bibs, starts or classes of their own. "Team" is then their club.
func startAlone(d *detector, team int) bool {
	for _, i := range d.with(someBib, StartsAt, Division, someClass) {
		first := map[string]string{} // by team
		for _, r := range d.sample {
			if own, seen := first[r.cell(team)]; seen && own != r.cell(i) && r.cell(i) != "" {
				return true
			} else if !seen {
				first[r.cell(team)] = r.cell(i)
			}
		}
	}
	return false
}

// joinNameParts decides what "Name" is beside a part of a name: the family name beside "Vorname" or "Prénom", the
// given name beside "Surname" or "Apellidos", and the whole name if it contains that part.
func joinNameParts(d *detector) {
	given, family, whole := d.with(GivenName), d.with(FamilyName), d.with(someName)
	if len(whole) > 0 && (len(given) == 0) != (len(family) == 0) {
		part := slices.Concat(given, family)[0]
		contained := 0
		for _, r := range d.sample {
			if strings.Contains(r.cell(whole[0]), r.cell(part)) {
				contained++
			}
		}

		switch {
		case 2*contained > len(d.sample):
			d.set(slices.Concat(given, family), Ignore)
		case len(given) == 0:
			d.set(whole[:1], GivenName)
		default:
			d.set(whole[:1], FamilyName)
		}
	}

	// Further given names belong to further persons. One person may have two family names.
	if given := d.with(GivenName); len(given) > 1 {
		d.doubt(given[1:])
		if family := d.with(FamilyName); len(family) > 1 {
			d.doubt(family[1:])
		}
	}
}

// namePersons finds the names in a roster that has no column for teams.
func namePersons(d *detector) {
	named := d.where(slices.Concat(d.with(someName), d.with(somePerson)), content.isDense)
	standIns := d.where(d.with(someClub, someMember), func(c content) bool { return c.isDense() && !c.repeats() })
	switch {
	case d.has(GivenName) && d.has(FamilyName):
		return
	case len(named) > 0:
		d.set(d.with(GivenName, FamilyName), Ignore)
		d.set(named[:1], TeamName)
		d.doubt(named[1:])
		return
	case d.has(GivenName, FamilyName):
		return
	case len(standIns) > 0 && (d.has(someClub) || len(d.with(someMember)) > 1):
		// A team without a name is known by its school, its club or its first member, whichever the list begins with.
		d.guess(standIns[:1], TeamName)
		return
	case len(d.with(unknown, someMember)) == 1:
		d.set(d.with(unknown, someMember), TeamName)
		return
	}

	// Names have letters, and most of them differ. Given names repeat more than the others.
	texts := d.where(d.with(unknown, someMember), func(c content) bool { return c.isDense() && c.share(isName) > 0.6 })
	distinct := d.where(texts, func(c content) bool { return !c.repeats() })
	parts := d.where(texts, hasSingleWords)
	pair := len(parts) > 1 && parts[0] == texts[0] && parts[1] == parts[0]+1 && slices.Contains(distinct, parts[1])
	listsMembers := len(parts) > 2 && parts[2] == parts[1]+1 && slices.Contains(distinct, parts[2])

	inCapitals := func(i int) bool {
		return d.content(i).most(func(s string) bool { return s != strings.ToLower(s) && s == strings.ToUpper(s) })
	}

	switch {
	case pair && !listsMembers && inCapitals(parts[0]) && !inCapitals(parts[1]): // as in "STONE;Ada"
		d.guess(parts[:1], FamilyName)
		d.guess(parts[1:2], GivenName)
	case pair && !listsMembers:
		d.guess(parts[:1], GivenName)
		d.guess(parts[1:2], FamilyName)
	case len(distinct) == 1 && len(texts) == 1:
		d.set(distinct, TeamName)
	default:
		d.guess(firstOf(slices.Concat(distinct, texts, d.with(unknown))), TeamName)
	}
}

func hasSingleWords(c content) bool {
	return c.share(func(cell string) bool { return !strings.Contains(cell, " ") }) > 0.7
}

// findOtherNamePart looks beside a column with half of each name for the other half, whose header may be misspelled.
// A list may well have only given names, but hardly only family names.
func findOtherNamePart(d *detector) {
	names := d.with(TeamName, GivenName, FamilyName)
	if len(names) != 1 || d.columns[names[0]].Unsure || !d.hasHeader || !hasSingleWords(d.content(names[0])) {
		return
	}

	beside := slices.DeleteFunc(d.with(unknown), func(i int) bool { return i != names[0]-1 && i != names[0]+1 })
	parts := d.where(beside, func(c content) bool {
		isLabel := c.repeats() || c.most(isTruth) || c.most(divisionWords.MatchString)
		return c.isDense() && c.most(isName) && hasSingleWords(c) && !isLabel
	})
	if d.has(FamilyName) && len(parts) == 1 {
		d.guess(parts, GivenName)
	} else {
		d.doubt(parts)
	}
}

// findDivision decides which column is the division, unless its values have shown that.
func (r *rosterReader) findDivision(d *detector) {
	named := slices.Concat(d.with(Division), d.with(someClass))
	switch {
	case len(d.with(Division)) == 1:
	case len(r.divisions) > 0:
		// No column has mostly the hunt's divisions, so "Class" may be something else.
		if len(d.where(named, func(c content) bool { return c.share(r.divisions.has) > 0 })) > 0 {
			d.set(named[:1], Division)
		} else {
			d.doubt(named)
		}
	case len(named) > 0:
		// A race may be ranked by its "Category" or by its "Course".
		rivals := d.where(slices.Concat(named[1:], d.with(someGroup)), content.isDense)
		d.set(d.with(Division), Ignore)
		d.doubt(rivals)
		if len(rivals) > 0 {
			d.guess(named[:1], Division)
		} else {
			d.set(named[:1], Division)
		}
	case d.has(someGroup) && d.has(TeamName) && d.headers[d.with(TeamName)[0]].meaning == TeamName:
		d.set(d.with(someGroup)[:1], Division)
	case d.has(someGroup): // the persons may also play in these groups
		d.guess(d.with(someGroup)[:1], Division)
	default:
		guessDivision(d)
	}
}

// guessDivision looks for the division among the unknown columns.
func guessDivision(d *detector) {
	candidates := d.where(d.with(unknown), content.isDense)
	codes := d.where(candidates, mostly(classCode.MatchString))

	// A form may ask "Which category are you entering?"
	mentioning := slices.DeleteFunc(d.mentioning(rosterMeanings, Division, someClass), func(i int) bool {
		return !slices.Contains(candidates, i) || d.content(i).most(isFigure)
	})

	// In a language that is not known, only the order shows it: a start list is sorted by its classes.
	var sorted []int
	if !d.namesSomething() {
		sorted = d.where(candidates, func(c content) bool {
			return c.repeats() && c.distinct() > 1 && c.isGrouped() && c.most(isName)
		})
	}

	usual := d.where(candidates, func(c content) bool {
		return c.repeats() && c.share(divisionWords.MatchString) > 0.5
	})
	switch {
	case d.hasHeader:
		d.guess(firstOf(slices.Concat(mentioning, d.where(codes, content.repeats), usual, sorted)), Division)
	case len(codes) > 0:
		d.set(codes[:1], Division)
	case len(usual) > 0:
		d.guess(usual[:1], Division)
	default: // clubs and towns repeat as divisions do
		d.doubt(d.where(candidates, func(c content) bool { return c.repeats() && c.most(isName) }))
	}
}

// findClock checks the columns of starts and time limits.
func (r *rosterReader) findClock(d *detector) {
	isStart := func(cell string) bool { return startPattern.MatchString(cell) }
	if !d.hasHeader && !d.has(StartsAt) { // they may also be results
		d.doubt(firstOf(d.where(d.with(unknown), mostly(isStart))))
	}

	// "Heure de fin" is also a column of schedules, whose starts have no seconds.
	if d.has(formEnd) {
		hasSeconds := func(cell string) bool { return strings.Count(cell, ":") > 1 }
		d.set(d.where(d.with(StartsAt), mostly(hasSeconds)), Ignore)
		d.doubt(d.with(StartsAt))
	}

	// "Start" may head bib numbers, or the names of places.
	d.doubt(d.where(d.with(StartsAt), func(c content) bool { return c.share(isStart) < 0.5 }))
	d.doubt(d.where(d.with(TimeLimit), func(c content) bool { return c.share(hasDigit) < 0.5 }))

	// Orienteering software counts from the first start, so 0:18:00 is no time of day, unless the hunt is at night.
	hour := r.calendar.day.Hour()
	atNight := r.calendar.dayOfHunt && (hour >= 20 || hour < 6)
	for _, i := range d.where(d.with(StartsAt), countsFromMidnight) {
		if !atNight && !d.chosen[i] {
			r.notes.add(wholeSource, "the starts were not imported, because they seem to count from the first start")
			d.doubt([]int{i})
		}
	}
}

// countsFromMidnight reports whether all starts are before 6:00, and one is before 1:00.
func countsFromMidnight(c content) bool {
	before := func(limit time.Duration) func(string) bool {
		return func(cell string) bool {
			s, ok := splitStart(cell)
			return ok && s.date == "" && s.clock < limit
		}
	}
	return c.most(before(6*time.Hour)) && c.share(before(time.Hour)) > 0
}

// findID keeps a column "ID" only if it can identify the teams. Otherwise it is another system's, or a member's.
func findID(d *detector) {
	ofMembers := d.has(TeamName) && d.content(d.with(TeamName)[0]).repeats()
	d.set(d.where(d.with(ID), func(c content) bool {
		return ofMembers || c.share(fsm.ValidID) < 1 || c.distinct() < c.rows
	}), Ignore)
}
