package archive

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"path"
	"regexp"
	"slices"
	"strings"

	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/editor"
	"cairn/fsm"
)

// copyOrigin is the hunt of which a copy is given away. The id of a private hunt is a secret: with open registration
// and no code, it is all that anyone needs to join. The copy must therefore contain neither that id, nor the id of
// another run, which leads to the same series.
type copyOrigin struct {
	IDs    []fsm.HuntID // of the hunt and its runs
	CopyID fsm.HuntID   // replaces them
}

func (s *Service) originOf(h *compiled.Hunt) copyOrigin {
	// The recipient may use the same server, and get copies of several hunts, so each hunt's copy has another id.
	mac := hmac.New(sha256.New, h.Salt[:])
	mac.Write([]byte("copy " + h.ID))
	origin := copyOrigin{
		IDs:    []fsm.HuntID{h.ID, h.Series()},
		CopyID: fsm.HuntID("copy-" + hex.EncodeToString(mac.Sum(nil)[:3])),
	}

	for _, run := range s.meta.State().Runs(h.ID) {
		origin.IDs = append(origin.IDs, run.ID)
	}
	return origin
}

// huntLink matches the part of a link that names a hunt. A final period ends the sentence, and is not part of the id.
var huntLink = regexp.MustCompile(`/(h|hunts)/[a-z0-9._-]*[a-z0-9_-]`)

// removeFrom replaces the ids in the texts of a stored document, as in an intro that says where to join. An id that
// an organizer chose is replaced only in links, because a word such as "spring" may also be the answer to a clue.
func (o copyOrigin) removeFrom(stored []byte) []byte {
	if len(o.IDs) == 0 {
		return stored
	}
	isOrigin := map[string]bool{}
	var random []string // pairs of an id and its replacement
	for _, id := range o.IDs {
		isOrigin[string(id)] = true
		if editor.HasRandomSuffix(id) {
			random = append(random, string(id), string(o.CopyID))
		}
	}

	text := huntLink.ReplaceAllStringFunc(string(stored), func(link string) string {
		if prefix, id := path.Split(link); isOrigin[id] {
			return prefix + string(o.CopyID)
		}
		return link
	})
	return []byte(strings.NewReplacer(random...).Replace(text))
}

// rename gives a document the id of the copy.
func (o copyOrigin) rename(doc *document.Document) {
	doc.ID = o.CopyID
	if slices.Contains(o.IDs, fsm.HuntID(doc.Title)) {
		doc.Title = ""
	}
}
