package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

const (
	prizePath  = huntPath + "/prizes/{prize}"
	winnerPath = prizePath + "/winners/{team}"
)

// Endpoints for prizes.
var (
	ListPrizes = declare[HuntPath, None, Prizes](Operation{
		ID: "listPrizes", Method: "GET", Path: huntPath + "/prizes", Access: permission.Read,
		Summary: "List the prizes and what is left of them",
		Doc: "Organizers get current numbers and the first winners. Others get numbers that may be two seconds " +
			"old, and none during a freeze.",
		Localized: true,
	})
	ListPrizeWinners = declare[WinnersParams, None, Winners](Operation{
		ID: "listPrizeWinners", Method: "GET", Path: prizePath + "/winners", Access: permission.Organize,
		Summary: "List a prize's winners in the order in which they won",
		Fresh:   true,
	})
	ExportPrizeWinners = declare[ExportWinnersParams, None, Raw](Operation{
		ID: "exportPrizeWinners", Method: "GET", Path: prizePath + "/winners:export", Access: permission.Organize,
		Summary: "Download a prize's winners and their codes, as CSV or .xlsx",
		Doc:     "The rows are those of listPrizeWinners. Times are in the hunt's `time_zone`, or else in UTC.",
		Media:   "text/csv, " + WorkbookMedia, Fresh: true,
	})
	RedeemPrizeTicket = declare[HuntPath, Ticket, Collection](Operation{
		ID: "redeemPrizeTicket", Method: "POST", Path: huntPath + "/prizes:redeem", Access: permission.Judge,
		Summary: "Mark the prize of a team's ticket as collected",
		Doc: "Hand the prize over unless the response has `already_collected`. A forged ticket is not found, and one " +
			"for a prize that was taken back is a conflict. If the winner has `warnings`, check them first, and undo " +
			"the collection if the team should not get the prize.",
		Errors: []fsm.Kind{fsm.Conflict},
		Keyed:  true,
		Sample: `{"ticket": "$ticket"}`,
	})
	CollectPrize = declare[WinnerPath, None, Collection](Operation{
		ID: "collectPrize", Method: "POST", Path: winnerPath + "/collect", Access: permission.Organize,
		Summary: "Mark a team's prize as collected, without its ticket",
		Errors:  []fsm.Kind{fsm.Conflict},
		Keyed:   true,
	})
	UnredeemPrizeTicket = declare[HuntPath, Ticket, Winner](Operation{
		ID: "unredeemPrizeTicket", Method: "POST", Path: huntPath + "/prizes:unredeem", Access: permission.Judge,
		Summary: "Undo the collection of the prize of a team's ticket",
		Doc:     uncollectDoc,
		Errors:  []fsm.Kind{fsm.Conflict, fsm.TooLarge},
		Keyed:   true,
		Sample:  `{"ticket": "$ticket"}`,
	})
	UncollectPrize = declare[WinnerPath, None, Winner](Operation{
		ID: "uncollectPrize", Method: "POST", Path: winnerPath + "/uncollect", Access: permission.Organize,
		Summary: "Undo the collection of a team's prize, without its ticket",
		Doc:     uncollectDoc,
		Errors:  []fsm.Kind{fsm.Conflict, fsm.TooLarge},
		Keyed:   true,
	})
	GivePrize = declare[PrizePath, NewAward, Winner](Operation{
		ID: "givePrize", Method: "POST", Path: prizePath + "/awards", Access: permission.Organize,
		Summary: "Give a prize that is left to a team",
		Doc: "This is the only way to win a prize without a clue. For the prize of a clue, the team may have missed " +
			"it, and need not have solved the clue. It is a conflict if none is left, if the team does not compete " +
			"or waits for a judge at that clue, or if the prize of a clue was taken back from it.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, Fresh: true,
		Sample: `{"team": "$team"}`,
	})
	ListPrizeCandidates = declare[PrizePath, None, Candidates](Operation{
		ID: "listPrizeCandidates", Method: "GET", Path: prizePath + "/candidates", Access: permission.Organize,
		Summary: "List the teams that are next in line for a prize",
		Errors:  []fsm.Kind{fsm.Conflict},
		Fresh:   true,
	})
	ListHeldWins = declare[PrizePath, None, Held](Operation{
		ID: "listHeldWins", Method: "GET", Path: prizePath + "/held", Access: permission.Organize,
		Summary: "List the wins beyond a prize's limit per address",
		Errors:  []fsm.Kind{fsm.Conflict},
		Fresh:   true,
	})
	ApproveHeldWins = declare[PrizePath, NewApproval, Approval](Operation{
		ID: "approveHeldWins", Method: "POST", Path: prizePath + "/approve", Access: permission.Organize,
		Summary: "Approve the wins beyond a prize's limit per address",
		Doc: "The teams that wait now get what is left, in the order of their solves, and the others miss the prize. " +
			"Later wins from their address need another approval.",
		Errors:       []fsm.Kind{fsm.Conflict},
		OptionalBody: true, Fresh: true,
	})
	RevokePrize = declare[WinnerPath, None, Winner](Operation{
		ID: "revokePrize", Method: "POST", Path: winnerPath + "/revoke", Access: permission.Organize,
		Summary: "Take a prize back from a team",
		Doc: "The team has then missed it, and cannot win it again unless the prize has no clue. " +
			"Give it to another team with givePrize, or " +
			"else the next team to solve the clue wins it. A code is never issued again.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, Fresh: true,
	})
	ResumePrize = declare[PrizePath, Resumption, Prize](Operation{
		ID: "resumePrize", Method: "POST", Path: prizePath + "/resume", Access: permission.Organize,
		Summary:    "Award a prize again after a restore or an unsafe recovery",
		Doc:        "It has no effect unless the prize is suspended.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, Fresh: true,
		Sample: `{"skip": 0}`,
	})
)

const uncollectDoc = "The prize can then be collected again. It has no effect unless the prize is collected."

// PrizePath names a prize.
type PrizePath struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Prize string     `path:"prize"`
}

// WinnerPath names a prize that a team has won.
type WinnerPath struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Prize string     `path:"prize"`
	Team  fsm.TeamID `path:"team"`
	// The winner's number. It is needed only for a deleted team whose id a later winner has.
	Number int `query:"number" max:"120000"`
}

// WinnersParams are the parameters of ListPrizeWinners.
type WinnersParams struct {
	Hunt      fsm.HuntID `path:"hunt"`
	Prize     string     `path:"prize"`
	PageSize  int        `query:"page_size"`
	PageToken string     `query:"page_token"`
	// Whether the list is saved as a file. Its first page then adds an export to the audit log.
	Export bool `query:"export"`
}

// ExportWinnersParams are the parameters of ExportPrizeWinners.
type ExportWinnersParams struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Prize string     `path:"prize"`
	// The type of the file. The default is csv.
	Type string `query:"type" enum:"csv,xlsx"`
	// Whether a CSV file begins with a byte order mark, without which some spreadsheets misread accented letters.
	BOM bool `query:"bom"`
	// The language of the spreadsheet, such as de or es-MX. CSV then has semicolons if Excel expects them there.
	Lang string `query:"lang"`
}

// Prizes are the prizes of a hunt.
type Prizes struct {
	Prizes []Prize `json:"prizes"` // in the order of the hunt's document
}

// Winners is a page of a prize's winners.
type Winners struct {
	Winners       []Winner `json:"winners"`                   // by number
	NextPageToken string   `json:"next_page_token,omitempty"` // pass it as page_token for the next page; absent on the last
}

// Ticket is a request to mark a prize as collected.
type Ticket struct {
	Ticket string `json:"ticket"` // from the team's phone
}

// Resumption is a request to resume a suspended prize.
type Resumption struct {
	// Skip is how many may have gone to winners that the cluster has forgotten. That many are written off, and so
	// are the next codes. It is required, because too low a number gives one code to two teams.
	Skip *int `json:"skip"`
}

// NewAward is a request to give a prize to a team.
type NewAward struct {
	Team fsm.TeamID `json:"team"` // the team's id
}

// Candidates are the teams that are next in line for a prize.
type Candidates struct {
	// Candidates are the first 20 solvers of its clue that have never had it. A prize without a clue has none.
	Candidates []Candidate `json:"candidates"`
}

// Held are the wins of a prize that wait for approval.
type Held struct {
	Teams     int        `json:"teams"`     // how many teams wait
	Addresses []HeldWins `json:"addresses"` // the 100 addresses from which most of them do, largest first
}

// NewApproval is a request to approve wins that are held.
type NewApproval struct {
	Team fsm.TeamID `json:"team,omitempty"` // approves only those from the address of this team; by default all
}

// Approval is the result of approving wins.
type Approval struct {
	Won    int `json:"won"`    // how many teams have got the prize
	Missed int `json:"missed"` // for how many none was left
}
