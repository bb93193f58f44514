package compiled

import (
	"crypto/sha256"
	"encoding/json"
	"slices"
	"strings"

	"cairn/fsm/controller/catalog"
	"cairn/fsm/wire"
)

// Staff find a booking among thousands of runs by its name or its meta, and a search must not read all their documents.
// catalog.Listing.Labels therefore has, encrypted:
//
//	string   the run's name, in the form of searchedTitle
//	bytes    for each result of metaPairs, the first pairHashSize bytes of its SHA-256
//
// Every node keeps the whole catalog in memory, so it has hashes and not the meta itself.
const (
	labelsPurpose = "hunt labels"
	pairHashSize  = 4
)

// Labels is the decrypted catalog.Listing.Labels of a hunt.
type Labels struct {
	runName string
	hashes  []byte
}

func encodeLabels(runName, meta string) []byte {
	var w wire.Writer
	w.String(searchedTitle(runName))
	for _, pair := range metaPairs(meta) {
		hash := NewMetaPair(pair).hash
		w.B = append(w.B, hash[:]...)
	}
	return w.B
}

// metaPairs returns KEY:VALUE for each field of a JSON object whose value is a string, a number or a boolean, in order.
func metaPairs(meta string) (pairs []string) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal([]byte(meta), &fields) // a document's meta is an object, or empty
	for key, value := range fields {
		var text string
		switch value[0] {
		case '{', '[', 'n':
			continue
		case '"':
			_ = json.Unmarshal(value, &text) // it has been parsed once
		default:
			text = string(value)
		}
		pairs = append(pairs, key+":"+text)
	}
	slices.Sort(pairs) // equal documents get equal listings
	return pairs
}

// MetaPair is a filter for one field of a hunt's meta.
type MetaPair struct {
	text string
	hash [pairHashSize]byte
}

// NewMetaPair returns the filter for a text of the form KEY:VALUE.
func NewMetaPair(text string) MetaPair {
	sum := sha256.Sum256([]byte(text))
	return MetaPair{text, [pairHashSize]byte(sum[:])}
}

// Labels returns the labels of a hunt, without reading its document. They are empty for a document that was stored
// below feature level 7, which has no meta, but may have the name of a run.
func (c *Cache) Labels(entry *catalog.Hunt) (Labels, error) {
	if len(entry.Listing.Labels) == 0 {
		return Labels{}, nil
	}
	plain, err := c.cipher.Open(labelsPurpose, entry.Listing.Labels)
	if err != nil {
		return Labels{}, err
	}
	r := wire.NewReader(plain)
	name := r.String(maxSearchedTitle)
	return Labels{name, r.B}, nil
}

// NameContains reports whether the run's name contains text, which must be in lower case.
func (l Labels) NameContains(text string) bool { return strings.Contains(l.runName, text) }

// MayHave reports whether the hunt's meta may have a pair. The hashes are short, so Summary.HasMeta must confirm it.
func (l Labels) MayHave(pair MetaPair) bool {
	for hash := range slices.Chunk(l.hashes, pairHashSize) {
		if string(hash) == string(pair.hash[:]) {
			return true
		}
	}
	return false
}

// HasMeta reports whether the hunt's meta has a pair.
func (s *Summary) HasMeta(pair MetaPair) bool {
	return slices.Contains(metaPairs(s.StaffMeta), pair.text)
}
