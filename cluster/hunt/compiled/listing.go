package compiled

import (
	"encoding/binary"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/atrest"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/feature"
)

const (
	// titlePurpose separates the encryption of a listing's title from that of other values.
	titlePurpose = "hunt title"
	// maxSearchedTitle is how much of a title a search looks at, in bytes.
	maxSearchedTitle = 256
)

// searchedTitle returns the form of a title in which a search looks.
func searchedTitle(title string) string {
	title = strings.ToLower(title)
	return title[:min(len(title), maxSearchedTitle)]
}

// ListingOf returns the catalog.Listing of a document, for a cluster at a feature level. Cache.Matches and Cache.Labels
// read it.
func ListingOf(cipher *atrest.Cipher, level feature.Level, doc *document.Document, codeHash uint32) catalog.Listing {
	sealed := cipher.Seal(titlePurpose, []byte(searchedTitle(doc.DisplayTitle())))
	listing := catalog.Listing{
		Public:      doc.Public,
		Title:       sealed,
		Starts:      doc.StartsAt,
		CodeHash:    codeHash,
		Unconfirmed: len(doc.UnconfirmedClues()) > 0,
	}
	if level >= 7 {
		listing.Labels = cipher.Seal(labelsPurpose, encodeLabels(doc.RunName, doc.Meta))
	}
	return listing
}

// isFoundByCode reports whether the registration code alone leads players to a hunt. It must be a generated one,
// because a chosen code such as "party" could be guessed.
func isFoundByCode(d *document.Document) bool { return d.OpenRegistration() && d.HasGeneratedCode() }

// ShortCodeHash returns the catalog.Listing.CodeHash of a registration code, which is above catalog.ForeignCode. The
// catalog is not encrypted, so the hash is too short to determine the code. Summary.HasGeneratedCode confirms a match.
func ShortCodeHash(code string) uint32 {
	hash := hashCode(code)
	return max(binary.BigEndian.Uint32(hash[:]), catalog.ForeignCode+1)
}

// Matches reports whether a hunt's id or title contains text, which must be in lower case. It does not read
// the document.
func (c *Cache) Matches(entry catalog.Hunt, text string) (bool, error) {
	if strings.Contains(string(entry.ID), text) {
		return true, nil
	}

	title, err := c.cipher.Open(titlePurpose, entry.Listing.Title)
	return strings.Contains(string(title), text), err
}
