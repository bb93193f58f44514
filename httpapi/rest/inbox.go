package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for questions and the inbox.
var (
	AskQuestion = declare[TeamPath, NewRequest, Request](Operation{
		ID: "askQuestion", Method: "POST", Path: teamPath + "/requests", Access: permission.Team,
		Summary: "Send a question to the staff",
		Doc: "A team can ask in every state of the hunt. It can have 5 unanswered questions, and 100 in all. The " +
			"reply arrives as a `team` event of type `question_answered`.",
		Errors: []fsm.Kind{
			fsm.ClueLocked, fsm.HuntNotOpen, fsm.Conflict, fsm.AttemptsExhausted, fsm.BudgetExceeded,
		},
		Statuses: createdOnce, Keyed: true, MaxBody: MaxBody,
		Sample: `{"text": "Is the tower open today?"}`,
	})
	ListQuestions = declare[TeamRead, None, Requests](Operation{
		ID: "listQuestions", Method: "GET", Path: teamPath + "/requests", Access: permission.Team,
		Summary: "List a team's questions with their replies, oldest first",
	})
	ListInbox = declare[InboxParams, None, Inbox](Operation{
		ID: "listInbox", Method: "GET", Path: huntPath + "/inbox", Access: permission.Judge,
		Summary: "List the questions and photos of all teams",
		Doc: "Open items are listed oldest first, and closed ones by their decision, latest first. The " +
			"server-sent event `inbox` reports changes.",
	})
	GetInboxItem = declare[ItemPath, None, InboxDetail](Operation{
		ID: "getInboxItem", Method: "GET", Path: itemPath, Access: permission.Judge,
		Summary: "Get an item with its clue's text and the team's recent guesses",
	})
	DownloadInboxMedia = declare[ItemMediaPath, None, Raw](Operation{
		ID: "downloadInboxMedia", Method: "GET", Path: itemPath + "/media/{media}", Access: permission.Judge,
		Summary:  "Download an item's photo, or a file that its reference links to",
		Statuses: ranged, Headers: []string{"Range", "If-None-Match"}, Media: anyMedia,
		CookieOnly: true,
	})
	ClaimInboxItem = declare[ItemPath, NewClaim, InboxItem](Operation{
		ID: "claimInboxItem", Method: "POST", Path: itemPath + "/claim", Access: permission.Judge,
		Summary:    "Reserve an open item, or renew the reservation",
		Doc:        "For 2 minutes, only this token can decide the item, unless an organizer takes it over.",
		Errors:     []fsm.Kind{fsm.Conflict, fsm.TooLarge},
		Idempotent: true, OptionalBody: true,
	})
	ReleaseInboxItem = declare[ItemPath, NewClaim, InboxItem](Operation{
		ID: "releaseInboxItem", Method: "POST", Path: itemPath + "/release", Access: permission.Judge,
		Summary:    "End the claim on an item",
		Doc:        "It has no effect on another judge's claim, unless an organizer sets `take_over`.",
		Idempotent: true, OptionalBody: true,
	})
	AnswerQuestion = declare[ItemPath, NewReply, InboxItem](Operation{
		ID: "answerQuestion", Method: "POST", Path: itemPath + "/answer", Access: permission.Judge,
		Summary: "Answer a question",
		Doc: "The team sees the text, but not the judge's name." +
			decisionDoc,
		Errors: []fsm.Kind{fsm.Conflict, fsm.BudgetExceeded},
		Keyed:  true, MaxBody: MaxBody,
		Sample: `{"text": "Yes, until six."}`,
	})
	AcceptPhoto = declare[ItemPath, NewAcceptance, InboxItem](Operation{
		ID: "acceptPhoto", Method: "POST", Path: itemPath + "/accept", Access: permission.Judge,
		Summary: "Accept a photo",
		Doc: "The clue is solved at the time at which the photo was sent, so the wait for a judge costs the team " +
			"nothing." +
			decisionDoc,
		Errors: []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.TooLarge, fsm.BudgetExceeded},
		Keyed:  true, MaxBody: MaxBody, OptionalBody: true,
	})
	RejectInboxItem = declare[ItemPath, NewRejection, InboxItem](Operation{
		ID: "rejectInboxItem", Method: "POST", Path: itemPath + "/reject", Access: permission.Judge,
		Summary: "Reject a photo, or close a question without an answer",
		Doc: "The team sees the reason, and can send another photo. A photo that counted already loses its solve." +
			decisionDoc,
		Errors: []fsm.Kind{fsm.Conflict, fsm.KeyReused, fsm.TooLarge, fsm.BudgetExceeded},
		Keyed:  true, MaxBody: MaxBody, OptionalBody: true,
	})
	ReopenInboxItem = declare[ItemPath, None, InboxItem](Operation{
		ID: "reopenInboxItem", Method: "POST", Path: itemPath + "/reopen", Access: permission.Judge,
		Summary: "Reverse the decision on an item",
		Doc: "The item is open again, and the decision's effects on the score are reversed. A judge can reverse " +
			"its own decisions, and an organizer all. A rejection cannot be reversed while the team has another " +
			"photo waiting, or once it has solved the clue.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.TooLarge, fsm.BudgetExceeded},
		Keyed:  true,
	})
)

const decisionDoc = " The item need not be claimed. If it is closed, or another judge has claimed it, the error is " +
	"`conflict`."

// InboxParams are the parameters of ListInbox.
type InboxParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// open: the items that await a decision. closed: all others.
	State string `query:"state" enum:"open,closed" default:"open"`
	// Only items of this kind.
	Kind        string      `query:"kind" enum:"question,photo"`
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// ItemPath names an inbox item.
type ItemPath struct {
	Hunt fsm.HuntID `path:"hunt"`
	Item string     `path:"item"`
}

// ItemMediaPath names a file.
type ItemMediaPath struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Item  string     `path:"item"`
	Media string     `path:"media"`
	// Whether staff get a team's photo as a JPEG of at most 384 pixels a side. The response is the file itself if it is
	// no such photo, is that small already, or has too many pixels to be decoded.
	Thumbnail bool `query:"thumbnail"`
}

// NewRequest is a team's question to the staff.
type NewRequest struct {
	Clue   fsm.ClueID `json:"clue,omitempty"`   // the unlocked clue that the question is about, if any
	Text   string     `json:"text"`             // plain text of at most 1,000 characters
	Player string     `json:"player,omitempty"` // the name of the player; by default, the one given when joining
}

// Request is a question as its team sees it.
type Request struct {
	ID     string     `json:"id"`                                            // also the id of the inbox item
	State  string     `json:"state" enum:"open,answered,dismissed,obsolete"` // dismissed: closed without an answer; obsolete: the team is disqualified
	Clue   fsm.ClueID `json:"clue,omitempty"`                                // the clue that the question is about
	Text   string     `json:"text"`                                          // the question
	Player string     `json:"player,omitempty"`                              // the player who asked
	At     fsm.Time   `json:"at"`                                            // when it was asked

	Reply     string    `json:"reply,omitempty"`      // the answer, or the reason for dismissing the question; plain text
	RepliedAt *fsm.Time `json:"replied_at,omitempty"` // when it was answered or dismissed
}

// Requests lists a team's questions.
type Requests struct {
	Requests []Request `json:"requests"` // all of them, oldest first
}

// InboxItem is a question or a photo that the staff must decide.
type InboxItem struct {
	ID   string `json:"id"`                         // unique within the hunt
	Kind string `json:"kind" enum:"question,photo"` // a question is answered; a photo is accepted or rejected
	// State is obsolete if the item needs no decision: the photo was replaced or revoked, its clue
	// was solved in another way, or the team is disqualified.
	State     string     `json:"state" enum:"open,answered,dismissed,accepted,rejected,obsolete"`
	Team      fsm.TeamID `json:"team"`                 // the team that sent it
	TeamName  string     `json:"team_name"`            // the team's current name
	Clue      fsm.ClueID `json:"clue,omitempty"`       // absent for a question about no particular clue
	ClueTitle string     `json:"clue_title,omitempty"` // the clue's current title, or else the first words of its prompt
	At        fsm.Time   `json:"at"`                   // when it was sent
	Player    string     `json:"player,omitempty"`     // the player who sent it
	Text      string     `json:"text,omitempty"`       // the question or the open answer, as plain text
	Media     string     `json:"media,omitempty"`      // the id of the photo or video
	Album     bool       `json:"album,omitempty"`      // the photo was sent for the album
	Shared    bool       `json:"shared,omitempty"`     // the photo was sent for the slideshow and the feed
	Hidden    bool       `json:"hidden,omitempty"`     // staff keep the photo out of the album, the feed and the slideshow
	// Form is present if an item of kind photo is a video or an open answer.
	Form string `json:"form,omitempty" enum:"video,text"`
	// Review is present for a photo. With before, its points wait for the decision. With after,
	// it counts already, and rejecting it revokes the solve.
	Review   string         `json:"review,omitempty" enum:"before,after"`
	Claim    *InboxClaim    `json:"claim,omitempty"`    // present while a judge has claimed the item
	Decision *InboxDecision `json:"decision,omitempty"` // present once it is answered, dismissed, accepted or rejected
}

// InboxClaim reserves an item for one judge.
type InboxClaim struct {
	Judge     string   `json:"judge"`      // the judge's name, or "Organizer" or "Admin"
	Mine      bool     `json:"mine"`       // whether the claim is held by the token of this request
	ExpiresAt fsm.Time `json:"expires_at"` // claiming the item again postpones this
}

// InboxDecision is the decision on an item.
type InboxDecision struct {
	Judge string   `json:"judge"`           // the judge's name, or "Organizer" or "Admin"; the team does not see it
	Mine  bool     `json:"mine"`            // whether the decision was made with the token of this request
	At    fsm.Time `json:"at"`              // when it was made
	Text  string   `json:"text,omitempty"`  // the answer, the reason for rejecting, or a comment on an accepted photo
	Bonus int64    `json:"bonus,omitempty"` // the points that were given in addition to the clue's

	Points int64 `json:"points,omitempty"` // with out_of: the part of the clue's points that was given; absent for 0
	OutOf  int64 `json:"out_of,omitempty"` // if the judge named a part of the clue's points: all of them, at that time
}

// Inbox is a page of inbox items.
type Inbox struct {
	Inbox         []InboxItem `json:"inbox"`                     // open items oldest first, or closed items latest first
	Open          int         `json:"open"`                      // the number of open items of the selected kind on all pages
	NextPageToken string      `json:"next_page_token,omitempty"` // present if there are more items
}

// InboxDetail is an item with what a judge needs to decide it.
type InboxDetail struct {
	InboxItem
	Reference *InboxReference `json:"reference,omitempty"` // absent if the item has no clue, or the clue has been removed
	// Guesses are the team's last 10 submissions to the clue, newest first. For a question without
	// a clue they are its last wrong answers to any clue.
	Guesses []Event `json:"guesses"`
}

// InboxReference is the text of an item's clue. The files that it links to are downloaded through
// the item.
type InboxReference struct {
	Prompt   string   `json:"prompt,omitempty"`   // Markdown
	Solution string   `json:"solution,omitempty"` // Markdown, which may include a picture of what is expected
	Points   int64    `json:"points"`             // the clue's initial value
	Hints    []string `json:"hints"`              // the texts of the hints that the team has taken, as Markdown
}

// NewClaim is a request to claim or release an item.
type NewClaim struct {
	TakeOver bool `json:"take_over,omitempty"` // end another judge's claim; for organizers only
}

// NewReply is the answer to a question.
type NewReply struct {
	Text string `json:"text"` // plain text of at most 1,000 characters, which the team sees
}

// NewAcceptance is a request to accept a photo.
type NewAcceptance struct {
	Bonus int64  `json:"bonus,omitempty"` // points in addition to the clue's; from a judge, at most the clue's points or 10
	Text  string `json:"text,omitempty"`  // a comment of at most 1,000 characters, which the team sees
	// Points gives only a part of the clue's points. If the clue's value changes, the team keeps the same share of it.
	// With 0 too the clue is solved, so the team cannot answer again. The default is all points.
	Points *int64 `json:"points,omitempty"`
	// Replaces is the `at` of the item's decision. The request then reverses that decision and makes the new one, or
	// changes nothing. If the item has another decision by now, the error is `conflict`.
	Replaces *fsm.Time `json:"replaces,omitempty"`
}

// NewRejection is a request to reject a photo or to dismiss a question.
type NewRejection struct {
	Reason string `json:"reason,omitempty"` // plain text of at most 1,000 characters, which the team sees
	// Replaces is the `at` of the item's decision. The request then reverses that decision and makes the new one, or
	// changes nothing. If the item has another decision by now, the error is `conflict`.
	Replaces *fsm.Time `json:"replaces,omitempty"`
}

// InboxEvent reports that one of a team's items was added, claimed, released, decided or reopened.
type InboxEvent struct {
	Team fsm.TeamID `json:"team"` // the team whose items may have changed
}
