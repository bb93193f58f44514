package document

import (
	"slices"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
)

// embedded is an upload in a Markdown text.
type embedded struct {
	source  string // the image, link or element, as written
	id      string
	use     Use
	isFirst bool // no words precede it
}

// embeddedUpload matches an inline image or link whose destination is an upload, or an img element with one.
var embeddedUpload = lazyregexp.New(
	`!?\[(?:\\.|[^\\\[\]])*\]\(<?media:[0-9a-f]{64}[^)\n]*\)|<(?i:img)\s[^<>]*media:[0-9a-f]{64}[^<>]*>`,
)

// embeddedIn returns the uploads of a text, in order.
func embeddedIn(markdown string) (list []embedded) {
	if !strings.Contains(markdown, "media:") {
		return nil
	}

	end, isFirst := 0, true
	for _, match := range embeddedUpload.FindAllStringIndex(markdown, -1) {
		isFirst = isFirst && strings.TrimSpace(markdown[end:match[0]]) == ""
		end = match[1]

		source := markdown[match[0]:end]
		id := mediaLink.FindStringSubmatch(source)[1]
		use := UseImage
		if strings.Contains(source, id+"#audio") || strings.Contains(source, id+"#video") {
			use = UseRecording
		} else if source[0] == '[' {
			use = UseDownload
		}
		list = append(list, embedded{source: source, id: id, use: use, isFirst: isFirst})
	}
	return list
}

// withUploadsOf returns a translation together with the uploads of its original that it lacks. A translator gets only
// the words, and a picture may be added long after them, but the task often cannot be solved without it.
//
// A translation can replace uploads, as with a sign in its own language. If it has a picture that the original lacks,
// it therefore gets none of the original's pictures, and likewise for recordings and for downloads.
//
// The editor's preview follows the same rule. Both are tested with testdata/translated-uploads.json.
func withUploadsOf(original, translation string) string {
	originals := embeddedIn(original)
	if len(originals) == 0 {
		return translation
	}

	inOriginal := map[string]bool{}
	for _, e := range originals {
		inOriginal[e.id] = true
	}
	present, replaced := map[string]bool{}, map[Use]bool{}
	for _, e := range embeddedIn(translation) {
		present[e.id] = true
		replaced[e.use] = replaced[e.use] || !inOriginal[e.id]
	}

	var before, after []string
	for _, e := range originals {
		switch {
		case present[e.id] || replaced[e.use]:
		case e.isFirst:
			before = append(before, e.source)
		default:
			after = append(after, e.source)
		}
		present[e.id] = true
	}
	return strings.Join(slices.Concat(before, []string{translation}, after), "\n\n")
}
