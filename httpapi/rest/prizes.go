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
	RedeemPrizeTicket = declare[HuntPath, Ticket, Collection](Operation{
		ID: "redeemPrizeTicket", Method: "POST", Path: huntPath + "/prizes:redeem", Access: permission.Judge,
		Summary: "Mark the prize of a team's ticket as collected",
		Doc: "Hand the prize over unless the response has `already_collected`. A forged ticket is not found, and one " +
			"for a prize that was taken back is a conflict.",
		Errors: []fsm.Kind{fsm.Conflict},
		Keyed:  true,
	})
	CollectPrize = declare[WinnerPath, None, Collection](Operation{
		ID: "collectPrize", Method: "POST", Path: winnerPath + "/collect", Access: permission.Organize,
		Summary: "Mark a team's prize as collected, without its ticket",
		Errors:  []fsm.Kind{fsm.Conflict},
		Keyed:   true,
	})
	RevokePrize = declare[WinnerPath, None, Winner](Operation{
		ID: "revokePrize", Method: "POST", Path: winnerPath + "/revoke", Access: permission.Organize,
		Summary: "Take a prize back from a team",
		Doc: "The team has then missed it, and cannot win it again. The next team to solve the clue wins instead, " +
			"except that a code is never issued again.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, Fresh: true,
	})
	ResumePrize = declare[PrizePath, Resumption, Prize](Operation{
		ID: "resumePrize", Method: "POST", Path: prizePath + "/resume", Access: permission.Organize,
		Summary:    "Award a prize again after a restore or an unsafe recovery",
		Doc:        "It has no effect unless the prize is suspended.",
		Errors:     []fsm.Kind{fsm.Conflict},
		Idempotent: true, OptionalBody: true, Fresh: true,
	})
)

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
	// are the next codes.
	Skip int `json:"skip,omitempty"`
}
