package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for printing.
var (
	PrintStations = declare[PrintStationsParams, None, Raw](Operation{
		ID: "printStations", Method: "GET", Path: huntPath + "/sheets/stations", Access: permission.Organize,
		Summary: "Get a page to print, with a checklist and a sheet for each station code",
		Doc:     sheetsDoc,
		Media:   "text/html", Fresh: true,
		Errors: []fsm.Kind{fsm.TooLarge},
	})
	PrintCards = declare[PrintCardsParams, None, Raw](Operation{
		ID: "printCards", Method: "GET", Path: huntPath + "/sheets/cards", Access: permission.Organize,
		Summary: "Get a page to print, with a card for each team",
		Doc: sheetsDoc +
			" It has at most 300 cards, and a link to the next ones. If teams register themselves, the first page " +
			"without a filter also has a poster.",
		Media: "text/html", Fresh: true,
		Errors: []fsm.Kind{fsm.TooLarge},
	})
)

const sheetsDoc = "The page fits A4 and US Letter, and contains secret codes. Its QR codes lead to the node's public " +
	"URL, or else to the address of this request."

// PrintStationsParams are the parameters of PrintStations.
type PrintStationsParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Only the sheets of the clue, or of the station, with this id.
	Clue fsm.ClueID `query:"clue"`
	// The main language of the page, such as de. The default is the hunt's first, or else English.
	Lang string `query:"lang"`
}

// PrintCardsParams are the parameters of PrintCards.
type PrintCardsParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// Only rows of this team.
	Team   fsm.TeamID `query:"team"`
	Search string     `query:"search"`
	// Whether to print only the poster.
	Poster bool `query:"poster"`
	// The IANA time zone in which times are printed if the hunt has none, such as Europe/Zurich. The default is UTC.
	TimeZone  string `query:"time_zone"`
	PageToken string `query:"page_token"`
	// The main language of the page, such as de. The default is the hunt's first, or else English.
	Lang string `query:"lang"`
}
