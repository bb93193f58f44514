package compiled

import (
	"context"
	"strings"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/internal/atrest"
	"cairn/fsm/controller/catalog"
)

const (
	// titlePurpose separates the encryption of a listing's title from that of other values.
	titlePurpose = "hunt title"
	// maxSearchedTitle is how much of a title a search looks at, in bytes.
	maxSearchedTitle = 256
	// titleWork is for decrypting and comparing a title.
	titleWork admission.Work = 3 * time.Microsecond
)

// searchedTitle returns the form of a title in which a search looks.
func searchedTitle(title string) string {
	title = strings.ToLower(title)
	return title[:min(len(title), maxSearchedTitle)]
}

// ListingOf returns the catalog.Listing of a document, in the form that Cache.Matches reads.
func ListingOf(cipher *atrest.Cipher, doc *document.Document) catalog.Listing {
	sealed := cipher.Seal(titlePurpose, []byte(searchedTitle(doc.DisplayTitle())))
	return catalog.Listing{Public: doc.Public, Title: sealed, Starts: doc.StartsAt}
}

// Matches reports whether a hunt's id or title contains text, which must be in lower case. It charges the caller, and
// does not read the document.
func (c *Cache) Matches(ctx context.Context, entry catalog.Hunt, text string) (bool, error) {
	if strings.Contains(string(entry.ID), text) {
		return true, nil
	}

	admission.Spend(ctx, titleWork)
	title, err := c.cipher.Open(titlePurpose, entry.Listing.Title)
	return strings.Contains(string(title), text), err
}
