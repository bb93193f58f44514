package compiled

import (
	"cmp"
	"encoding/hex"
	"strings"

	"cairn/cluster/hunt/document"
)

// MediaHash is the SHA-256 of an uploaded file. Its hex form is the file's id.
type MediaHash = [32]byte

// ParseMediaID returns false if id is not 64 lowercase hex digits.
func ParseMediaID(id string) (hash MediaHash, ok bool) {
	if !document.IsMediaID(id) {
		return hash, false
	}
	_, err := hex.Decode(hash[:], []byte(id))
	return hash, err == nil
}

// Audience is who may download a file that a hunt's document refers to.
type Audience uint8

const (
	AudienceNone    Audience = iota
	AudienceSome             // the teams that can see a round or clue that refers to it
	AudienceTeams            // all teams
	AudienceReaders          // whoever may read the hunt
)

// MediaUse says how a hunt's document refers to a file.
type MediaUse struct {
	Audience Audience // the widest
	Name     string   // from a clue's files; may be empty

	Personalized bool // see document.Document.PersonalizedMedia
}

// indexMedia returns the uses of each media id in a document.
func indexMedia(d *document.Document) map[string]MediaUse {
	index := map[string]MediaUse{}
	for ref := range d.Media() {
		audience := AudienceSome
		switch field, _, _ := strings.Cut(ref.Path, "."); field {
		case "description", "privacy", "brand":
			audience = AudienceReaders
		case "map":
			audience = AudienceTeams
		}

		use := index[ref.ID]
		index[ref.ID] = MediaUse{Audience: max(use.Audience, audience), Name: cmp.Or(use.Name, ref.Name)}
	}
	for _, id := range d.PersonalizedMedia() {
		use := index[id]
		use.Personalized = true
		index[id] = use
	}
	return index
}
