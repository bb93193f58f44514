package rest

import (
	"io"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/fsm/message"
)

// ReadRoster converts a list of entrants to teams, which ImportTeams then registers.
var ReadRoster = declare[ReadRosterParams, *io.SectionReader, TeamImport](Operation{
	ID: "readRoster", Method: "POST", Path: "/v1/team-imports", Access: permission.Create,
	Summary: "Convert a list of entrants to teams",
	Doc: "The body is a name on each line, cells that were copied from a spreadsheet, a CSV or .xlsx file, or an " +
		"IOF XML 3.0 entry list or start list, of at most 16 MiB and 50,000 teams. Nothing is stored: check " +
		"`columns`, `rows` and `notes`, and send the `team` of each row to `teams:batch`.",
	Errors:     []fsm.Kind{fsm.Invalid, fsm.TooLarge, fsm.NotFound},
	Idempotent: true,
	Sample:     "First name,Last name,Class\nAda,Stone,W21\nAda,Reed,W21",
})

// ReadRosterParams are the parameters of ReadRoster.
type ReadRosterParams struct {
	// The hunt that the teams are for, which the caller must organize. Its divisions and categories are then found by
	// their ids or titles, and a start without a date is on its first day. The rows are compared with its first 10,000
	// teams.
	Hunt fsm.HuntID `query:"hunt"`
	// The meanings of columns, by their letters, as in `A=given_name,B=family_name`. Other columns keep the meaning of
	// a known header, or are left out.
	Columns string `query:"columns"`
	// The name of the sheet of a workbook. The default is the first with known headers, or else the longest.
	Sheet string `query:"sheet"`
	// The number of the row that names the columns, or 0 if there is no such row. By default it is the first row with
	// known names.
	HeaderRow string `query:"header_row"`
	// The numbers of up to 1,000 rows that are left out, separated by commas.
	Skip string `query:"skip"`
	// The time, such as 10:30, from which starts such as 0:18:00 count. With 0:00, they are times of day.
	FirstStart string `query:"first_start"`
	// The IANA name of the zone of a start without an offset. The default is the hunt's zone, or else UTC.
	TimeZone string `query:"time_zone"`
	// Whether 1/2/2030 is in January. It applies only if the list's own dates do not show their order.
	MonthFirst bool `query:"month_first"`
}

// TeamImport is a list of entrants that was converted to teams. Nothing has been stored.
type TeamImport struct {
	// Format is the format of the source: csv, which includes pasted text, xlsx or iof.
	Format string `json:"format"`
	// Header reports whether a row was read as the names of the columns.
	Header bool `json:"header"`
	// Columns say what each column became, unless it is empty. The meanings are ignore, name, member_of (the name of a
	// team with a row for each member), given_name, family_name, division, categories, starts_at, time_limit and id.
	Columns []ImportColumn `json:"columns"`
	// Table has the start of the list, and what must be chosen before Rows can be used.
	Table *ImportTable `json:"table,omitempty"`
	// Rows has the teams in the order of the source. Rows that list the members of one team count as one.
	Rows []TeamImportRow `json:"rows"`
	// Notes list what was left out or changed, and what should be checked.
	Notes []ImportNote `json:"notes"`
}

// TeamImportRow says what a row of a list of entrants became.
type TeamImportRow struct {
	// Line is the number of the line or the row in the source, from 1.
	Line int `json:"line"`
	// Cells has the start of the row's text in each of Columns.
	Cells []string `json:"cells"`
	// Team is a line for teams:batch. Unless the list has ids, a team that the hunt does not have gets a random id.
	Team NewTeam `json:"team"`
	// Problem is a sentence that says why the team cannot be registered. Team is then incomplete.
	Problem string `json:"problem,omitempty"`
	// Unsure is a sentence that says what to check. The team can be registered.
	Unsure string `json:"unsure,omitempty"`
	// Existing is the team of the parameter hunt that the row is, or may be.
	Existing *ExistingTeam `json:"existing,omitempty"`

	// These serve the translation by the server.
	ProblemSpans message.Spans `json:"-" cbor:"problem_spans,omitempty"`
	UnsureSpans  message.Spans `json:"-" cbor:"unsure_spans,omitempty"`
}

// ExistingTeam is a registered team that a row of a list of entrants is, or may be.
type ExistingTeam struct {
	// Team is the team as it is registered.
	Team NewTeam `json:"team"`
	// Certain means that the row is this team, and has its id. Otherwise the row has the same name in another division,
	// or nearly the same name: ask the organizer, and either update this team or register the row.
	Certain bool `json:"certain"`
	// Update is the body of updateTeam that gives the team the values of the row. It is absent if they do not differ.
	Update *TeamPatch `json:"update,omitempty"`
}
