package rest

import (
	"io"
	"time"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
)

// Endpoints for media.
var (
	UploadMedia = declare[UploadMediaParams, *io.SectionReader, Media](Operation{
		ID: "uploadMedia", Method: "POST", Path: huntPath + "/media", Access: permission.Member,
		Summary: "Upload a file of the hunt, or a team's photo; repeating it has no effect",
		Doc: "The body is the file. Photos are JPEG, PNG or WebP, and videos MP4, MOV or WebM. Both are stored " +
			"without their metadata. A team needs an open clue that asks for one. Its upload is deleted unless a " +
			"guess names it within 15 minutes. Newer uploads may replace it before that. A picture or a " +
			"recording of the hunt loses its metadata too, and so gets another id, unless the hunt has " +
			"`keep_metadata` or already names the file's hash.",
		Errors: []fsm.Kind{
			fsm.HuntNotOpen, fsm.HuntPaused, fsm.HuntOver, fsm.ClueLocked, fsm.ClueClosed, fsm.AttemptsExhausted,
			fsm.BudgetExceeded, fsm.Conflict, fsm.PreconditionFailed,
		},
		Headers: []string{RestoredHeader}, Statuses: created, Idempotent: true,
		Sample: "$photo",
	})
	DownloadMedia = declare[DownloadMediaParams, None, Raw](Operation{
		ID: "downloadMedia", Method: "GET", Path: huntPath + "/media/{media}", Access: permission.Read,
		Summary: "Download a file that is visible to the caller",
		Doc: "A file of a locked clue and another team's photo are not found. In a text file of a clue with a " +
			"`per_team` answer, a team gets the placeholders replaced. The SHA-256 of the content is then not the " +
			"id, but is in `Repr-Digest` (RFC 9530).",
		Statuses: ranged, Headers: []string{"Range", "If-None-Match"}, Media: anyMedia,
		CookieOnly: true,
	})
	DeleteMedia = declare[MediaPath, None, None](Operation{
		ID: "deleteMedia", Method: "DELETE", Path: huntPath + "/media/{media}", Access: permission.Organize,
		Summary: "Delete a photo, or a file that the hunt does not refer to",
		Errors:  []fsm.Kind{fsm.Conflict},
		Fresh:   true,
	})
)

// UploadMediaParams are the parameters of UploadMedia.
type UploadMediaParams struct {
	Hunt fsm.HuntID `path:"hunt"`
	// The team whose photo this is. It defaults to the team of the token. An organizer omits it for a file of
	// the hunt.
	Team fsm.TeamID `query:"team"`
	// Whether a file of the hunt is shown as a picture. It then loses its metadata, such as its position.
	Picture bool `query:"picture"`
	// Whether a file of the hunt loses its metadata if it is a picture or a recording. One that cannot is rejected.
	// Any other file is stored as it is.
	Clean bool `query:"clean"`
	// Whether a file of the hunt is stored byte for byte, whatever the hunt's `keep_metadata` says.
	KeepMetadata bool `query:"keep_metadata"`
	// Whether the file is the zip archive of an interactive page, whose pictures and recordings then lose their
	// metadata.
	Page bool `query:"page"`
	// When a phone took a photo that it has queued. If its guess would be kept as late play, the photo is stored
	// although the team has no open clue.
	ClaimedAt time.Time `query:"claimed_at"`
}

// MediaPath names a file.
type MediaPath struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Media string     `path:"media"`
}

// Media describes an uploaded file.
type Media struct {
	ID   string `json:"id"`   // the SHA-256 of the stored bytes, in hex
	Type string `json:"type"` // the media type, determined from the content
	Size int64  `json:"size"` // bytes
	// HEVC means that a video which was cleaned is in H.265. Some browsers play that without a picture.
	HEVC bool `json:"hevc,omitempty"`
}

// DownloadMediaParams are the parameters of DownloadMedia.
type DownloadMediaParams struct {
	Hunt  fsm.HuntID `path:"hunt"`
	Media string     `path:"media"`
	// If several of the team's clues have this file: the one whose answer replaces its placeholders.
	// The default is the first unsolved one.
	Clue fsm.ClueID `query:"clue"`
	// Whether staff get a team's photo as a JPEG of at most 384 pixels a side. The response is the file itself if it is
	// no such photo, is that small already, or has too many pixels to be decoded.
	Thumbnail bool `query:"thumbnail"`
}
