package schema

// Meaning is what a column of a table becomes.
type Meaning = string

// The meanings of columns. docs/organize/importing.md describes them.
const (
	Ignore      Meaning = "ignore"
	Prompt      Meaning = "prompt"
	Title       Meaning = "title"
	Answer      Meaning = "answer"       // is accepted; in a row with options, the text of the right one
	Option      Meaning = "option"       // of a choice, right or wrong
	RightOption Meaning = "right_option" // its number or letter
	RightIndex  Meaning = "right_index"  // its number, counted from 0
	WrongOption Meaning = "wrong_option" // is offered together with the Answer
	Solution    Meaning = "solution"
	Hint        Meaning = "hint"
	HintCost    Meaning = "hint_cost"
	Points      Meaning = "points"
	Attempts    Meaning = "attempts"
	TimeLimit   Meaning = "time_limit" // of a question, in seconds, or of a team
	Round       Meaning = "round"
	Tags        Meaning = "tags"
	Picture     Meaning = "picture"
	Files       Meaning = "files"
	Kind        Meaning = "kind"
	Code        Meaning = "code"
	Requires    Meaning = "requires"
	ID          Meaning = "id"
	Position    Meaning = "position"
	Lat         Meaning = "lat"
	Lon         Meaning = "lon"
	Radius      Meaning = "radius"
	WKT         Meaning = "wkt"
	X           Meaning = "x" // a longitude, unless it is that of a grid
	Y           Meaning = "y"
)

// Meanings lists all meanings, the usual ones first.
var Meanings = []Meaning{
	Ignore, Prompt, Title, Answer, Option, RightOption, RightIndex, WrongOption, Solution, Hint, HintCost, Points,
	Attempts, TimeLimit, Round, Tags, Picture, Files, Kind, Code, Requires, ID, Position, Lat, Lon, Radius, WKT, X, Y,
}

// ColumnLetter returns the name that spreadsheets give to the column with an index from 0.
func ColumnLetter(index int) string {
	if index < 26 {
		return string(rune('A' + index))
	}
	return ColumnLetter(index/26-1) + ColumnLetter(index%26)
}

// ColumnIndex is the inverse of ColumnLetter. It returns -1 unless the name has one to three capitals.
func ColumnIndex(letters string) int {
	n := 0
	for i, c := range letters {
		if c < 'A' || c > 'Z' || i == 3 {
			return -1
		}
		n = n*26 + int(c-'A') + 1
	}
	return n - 1
}

// The meanings of a roster's columns, besides Ignore, ID and TimeLimit.
const (
	TeamName   Meaning = "name"
	MemberOf   Meaning = "member_of"   // the name of a team that has a row for each of its members
	GivenName  Meaning = "given_name"  // with FamilyName, the name of a team of one
	FamilyName Meaning = "family_name" // may have several columns
	Division   Meaning = "division"
	Categories Meaning = "categories"
	StartsAt   Meaning = "starts_at"
)

// RosterMeanings lists the meanings of a roster's columns, the usual ones first.
var RosterMeanings = []Meaning{
	Ignore, TeamName, MemberOf, GivenName, FamilyName, Division, Categories, StartsAt, TimeLimit, ID,
}

// MaxColumns limits the columns of a table. Exceeding it is TooLarge.
const MaxColumns = 256
