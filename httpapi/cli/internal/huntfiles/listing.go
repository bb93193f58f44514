package huntfiles

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/media/mediafile"
)

// Entry says who can download a file once it is uploaded, besides the organizers.
type Entry struct {
	Path      string `json:"path"`
	Size      int64  `json:"size"` // bytes
	VisibleTo string `json:"visible_to"`
	Metadata  string `json:"metadata,omitempty"` // of a picture or a recording: removed or kept
}

func (s *Set) list(f file, audience string) {
	e := Entry{Path: f.path, Size: f.size, VisibleTo: audience}
	if f.cleaned {
		e.Metadata = "removed"
	} else if mediafile.IsPicture(f.mediaType) || mediafile.IsRecording(f.mediaType) {
		e.Metadata = "kept"
	}
	if !slices.Contains(s.Listing, e) {
		s.Listing = append(s.Listing, e)
	}
}

// itemField captures the list, the index and the field in the path of a round's or a clue's field.
var itemField = regexp.MustCompile(`^(rounds|clues)\[(\d+)\]\.(\w+)`)

// audience describes who can see the field at a path of doc.
func audience(doc *document.Document, path string) string {
	m := itemField.FindStringSubmatch(path)
	if m == nil {
		if strings.HasPrefix(path, "ending") {
			return "teams that finish"
		}
		onlyForTeams := strings.HasPrefix(path, "map.") || strings.HasPrefix(path, "intro")
		if !onlyForTeams && (doc.Public || doc.OpenRegistration()) {
			return "anyone, without signing in"
		}
		return "all teams"
	}

	list := m[1]
	i, _ := strconv.Atoi(m[2])
	field := m[3]
	switch {
	case list == "rounds":
		return "teams that reach round " + doc.Rounds[i].ID
	case field == "hints":
		return fmt.Sprintf("teams that take a hint of clue %s", doc.Clues[i].ID)
	case field == "after":
		return fmt.Sprintf("teams that solve clue %s", doc.Clues[i].ID)
	case field == "solution" && doc.Solutions == "on_solve":
		return fmt.Sprintf("teams that solve clue %s, or unlock it and finish", doc.Clues[i].ID)
	case field == "solution" && doc.Solutions == "on_finish":
		return fmt.Sprintf("teams that unlock clue %s and finish", doc.Clues[i].ID)
	case field == "solution":
		return fmt.Sprintf("teams that unlock clue %s, once the hunt is closed", doc.Clues[i].ID)
	case field != "directions" && doc.Clues[i].Arrive != nil:
		return fmt.Sprintf("teams that arrive at clue %s", doc.Clues[i].ID)
	}
	return fmt.Sprintf("teams that unlock clue %s", doc.Clues[i].ID)
}
