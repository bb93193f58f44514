package rest

import (
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for the gallery, the feed, the album and the big screen.
var (
	ListGallery = declare[GalleryParams, None, Gallery](Operation{
		ID: "listGallery", Method: "GET", Path: huntPath + "/gallery", Access: permission.Judge,
		Summary: "List all photos, videos and open answers, by team and oldest first",
		Errors:  []fsm.Kind{fsm.Conflict},
	})
	ExportPhotos = declare[PhotoExportParams, None, Raw](Operation{
		ID: "exportPhotos", Method: "GET", Path: huntPath + "/photos.zip", Access: permission.Organize,
		Summary: "Download the photos, videos and open answers as a zip",
		Doc: "Files are named like `Team - Clue.jpg`, with a number if that name is taken. Photos that arrived too " +
			"late are left out until staff accept them; `getLatePlay` lists them.",
		Errors: []fsm.Kind{fsm.Conflict},
		Media:  "application/zip", Localized: true,
	})
	GetScreen = declare[HuntPath, None, Screen](Operation{
		ID: "getScreen", Method: "GET", Path: huntPath + "/screen", Access: permission.Read,
		Summary:   "Get the big screen's announcements, latest solves and slideshow",
		Doc:       "Only displays and staff get photos, if the hunt has `photos.slideshow`." + highlightDoc,
		BigScreen: true, Localized: true,
	})
	GetPhotoFeed = declare[PhotoFeedParams, None, PhotoFeed](Operation{
		ID: "getPhotoFeed", Method: "GET", Path: teamPath + "/feed", Access: permission.Team,
		Summary:   "List all teams' accepted photos of the clues that a team has solved",
		Doc:       "It is empty unless the hunt has `photos.feed`." + highlightDoc,
		Localized: true,
	})
	GetAlbum = declare[AlbumParams, None, Album](Operation{
		ID: "getAlbum", Method: "GET", Path: teamPath + "/album", Access: permission.Team,
		Summary: "List the photos of the album that a team may see, newest first",
		Doc: "It is empty unless the hunt has `photos.album`, and has the accepted photos and videos that were " +
			"sent with `album`. Until the end, it has only the clues that the team has solved." + highlightDoc,
		Localized: true,
	})
	DownloadAlbum = declare[PhotoFeedParams, None, Raw](Operation{
		ID: "downloadAlbum", Method: "GET", Path: teamPath + "/album.zip", Access: permission.Team,
		Summary: "Download the photos of a team's album as a zip",
		Doc:     "Each file counts toward the rate limit like a request. At the limit, the download slows down.",
		Media:   "application/zip", Localized: true,
	})
	HidePhoto = declare[ItemPath, None, InboxItem](Operation{
		ID: "hidePhoto", Method: "POST", Path: itemPath + "/hide", Access: permission.Judge,
		Summary: "Keep a photo out of the album, the feed and the slideshow",
		Doc:     "The team keeps its points, and the team and the staff still see the photo.",
		Errors:  []fsm.Kind{fsm.Conflict}, Keyed: true,
	})
	UnhidePhoto = declare[ItemPath, None, InboxItem](Operation{
		ID: "unhidePhoto", Method: "POST", Path: itemPath + "/unhide", Access: permission.Judge,
		Summary: "Share a hidden photo again",
		Errors:  []fsm.Kind{fsm.Conflict, fsm.TooLarge}, Keyed: true,
	})
	WithdrawPhoto = declare[TeamPath, NewWithdrawal, None](Operation{
		ID: "withdrawPhoto", Method: "POST", Path: teamPath + "/withdrawals", Access: permission.Team,
		Summary: "Take back a photo or video that a team has sent, and its points",
		Doc: "It needs a hunt with `privacy.withdrawals`, and also works after the end. The file is erased, unless " +
			"the team has also sent it for another clue. The team can send another photo, which is judged as a new " +
			"one, and is hidden if staff had hidden the first. An upload that has not been submitted yet is erased " +
			"too, so a submission that is still on its way fails.",
		Errors: []fsm.Kind{fsm.Conflict, fsm.KeyReused}, Keyed: true,
		Sample: `{"clue": "$open_clue", "media": "5f70bf18a086007016e948b04aed3b82103a36bea41755b6cddfaf10ace3c6ef"}`,
	})
	DownloadSharedPhoto = declare[SharedPhotoParams, None, Raw](Operation{
		ID: "downloadSharedPhoto", Method: "GET", Path: huntPath + "/photos/{media}", Access: permission.Read,
		Summary:  "Download a photo or video of the caller's slideshow, feed or album",
		Statuses: ranged, Headers: []string{"Range", "If-None-Match"}, Media: anyMedia,
		CookieOnly: true, BigScreen: true,
	})
)

const highlightDoc = " The freeze applies to every caller, and hidden, disqualified and test teams are left out. " +
	"The result is up to a second old."

// GalleryParams are the parameters of ListGallery.
type GalleryParams struct {
	Hunt      fsm.HuntID `path:"hunt"`
	Clue      fsm.ClueID `query:"clue"`
	Team      fsm.TeamID `query:"team"` // Only rows of this team.
	PageSize  int        `query:"page_size"`
	PageToken string     `query:"page_token"`
}

// PhotoExportParams are the parameters of ExportPhotos.
type PhotoExportParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	Clue fsm.ClueID `query:"clue"` // Only files of this clue.
	Team fsm.TeamID `query:"team"` // Only files of this team.
	All  bool       `query:"all"`  // Whether to include those that are hidden, rejected or obsolete.
}

// PhotoFeedParams are the parameters of GetPhotoFeed and DownloadAlbum.
type PhotoFeedParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
	Clue fsm.ClueID `query:"clue"`
}

// AlbumParams are the parameters of GetAlbum.
type AlbumParams struct {
	Hunt      fsm.HuntID `path:"hunt"`
	Team      fsm.TeamID `path:"team"`
	Clue      fsm.ClueID `query:"clue"` // Only photos of this clue.
	PageSize  int        `query:"page_size"`
	PageToken string     `query:"page_token"`
}

// SharedPhotoParams are the parameters of DownloadSharedPhoto.
type SharedPhotoParams struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Media string     `path:"media"`
	// Whether to get the photo as a JPEG of at most 384 pixels a side. The response is the file itself if it is a
	// video, is that small already, or has too many pixels to be decoded.
	Thumbnail bool `query:"thumbnail"`
}

// NewWithdrawal names the photo or video to take back.
type NewWithdrawal struct {
	Clue  fsm.ClueID `json:"clue,omitempty"` // the id of the clue that it was sent for; optional for late play that was not accepted
	Media string     `json:"media"`          // its id, as in the submission
}

// Gallery is a page of photos, videos and open answers.
type Gallery struct {
	Gallery       []InboxItem `json:"gallery"`                   // by the id of the team, then oldest first
	NextPageToken string      `json:"next_page_token,omitempty"` // present if there are more items
}

// Highlight is a team's solve or photo as others see it.
type Highlight struct {
	At       fsm.Time   `json:"at"`        // when the clue was solved, or the photo sent
	Team     fsm.TeamID `json:"team"`      // the id of the team
	TeamName string     `json:"team_name"` // its current name
	// Clue is present on the big screen only for displays and staff, and if no team has yet to unlock it.
	Clue      fsm.ClueID `json:"clue,omitempty"`
	ClueTitle string     `json:"clue_title,omitempty"` // present with the clue
}

// SharedPhoto is a photo or video that a judge has accepted, or that the hunt shares at once.
type SharedPhoto struct {
	Highlight
	Media string `json:"media"`                   // the id for downloadSharedPhoto
	Form  string `json:"form" enum:"photo,video"` // what the file is
}

// PhotoFeed lists the photos that a team may see.
type PhotoFeed struct {
	Photos []SharedPhoto `json:"photos"` // newest first; up to 50 for each clue, or fewer beyond 20 clues
}

// Album is a page of the photos that a team may see and download.
type Album struct {
	Photos        []SharedPhoto `json:"photos"`                    // newest first
	Clues         []AlbumClue   `json:"clues"`                     // all clues that have photos, in the hunt's order, whatever the page and the filter
	Ended         bool          `json:"ended"`                     // no play counts any more, so the album also has the clues that the team has not solved
	Frozen        bool          `json:"frozen,omitempty"`          // photos that are sent during the freeze wait for the reveal
	Truncated     bool          `json:"truncated,omitempty"`       // the hunt has more than 5,000 photos, and the oldest are left out
	Waiting       bool          `json:"waiting,omitempty"`         // the hunt has ended, and some photos arrived late or await a judge; staff may still add them
	NextPageToken string        `json:"next_page_token,omitempty"` // present if there are more photos
}

// AlbumClue sums up the photos of one clue in an album.
type AlbumClue struct {
	ID     fsm.ClueID `json:"id"`     // of the clue
	Title  string     `json:"title"`  // the clue's title, or else the first words of its prompt
	Photos int        `json:"photos"` // the number of its photos and videos
	Bytes  int64      `json:"bytes"`  // their total size
}

// Screen is what the big screen shows beside the leaderboard.
type Screen struct {
	Notices []Notice      `json:"notices"` // the last 3 that are for all teams and about no clue, newest first
	Solves  []Highlight   `json:"solves"`  // the last 10, newest first
	Photos  []SharedPhoto `json:"photos"`  // up to 100, newest first
	// Deadline is present if the hunt has a time limit, and the time of all teams on the leaderboard runs out at once.
	Deadline fsm.Time `json:"deadline,omitzero"`
	// RegistrationCode is present for displays and staff, if players need it to register.
	RegistrationCode string `json:"registration_code,omitempty"`
	// Class is present for displays and organizers, in a lesson without a leaderboard.
	Class *Class `json:"class,omitempty"`
}

// Class is what the board of a lesson shows. It may be a few seconds old.
type Class struct {
	Joined    int             `json:"joined"`              // the number of pupils
	Finished  int             `json:"finished"`            // while the lesson runs, those who have nothing left to answer
	Names     []string        `json:"names,omitempty"`     // of up to 500 who have joined, until the lesson is closed
	Questions []ClassQuestion `json:"questions,omitempty"` // once it is closed, when pupils see the solutions
}

// ClassQuestion is a question with the numbers of pupils by their result.
type ClassQuestion struct {
	Prompt     string `json:"prompt"`             // Markdown
	Solution   string `json:"solution,omitempty"` // Markdown, as pupils see it
	Right      int    `json:"right"`              // at any attempt
	Partial    int    `json:"partial"`            // for a part of the points
	Wrong      int    `json:"wrong"`              // with any wrong answer, listed or not
	Pending    int    `json:"pending"`            // not marked yet
	Unanswered int    `json:"unanswered"`         // or skipped
	// WrongAnswers are the 5 most common. Open answers, long ones and those with a pupil's name are never listed.
	WrongAnswers []ClassAnswer `json:"wrong_answers,omitempty"`
}

// ClassAnswer is a wrong answer on the board.
type ClassAnswer struct {
	Text   string `json:"text"`   // as typed, or the text of the choice
	Pupils int    `json:"pupils"` // who have given it
	// Unchecked marks a text that fewer than 3 pupils have typed, which could be rude. A display does not get it.
	Unchecked bool `json:"unchecked,omitempty"`
}
