package rest

// Media describes an uploaded file.
type Media struct {
	ID   string `json:"id"`   // the SHA-256 of the stored bytes, in hex
	Type string `json:"type"` // the media type, determined from the content
	Size int64  `json:"size"` // bytes
}
