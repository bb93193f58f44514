package document

import (
	"cairn/cluster/hunt/document/internal/display"
	"cairn/cluster/hunt/lazyregexp"
)

// Brand is the look of a hunt's player app, big screen, icon and printed sheets.
type Brand struct {
	// A picture that replaces Cairn's mark: a relative path, or the id of an upload. It is shown on white.
	Logo string `field:"logo" as:"image"`
	// A wide picture for the join screen, the lobby and the poster.
	Cover string `field:"cover" as:"image"`
	// The main color, as in "#0057b8". Pages use lighter or darker shades of it where text needs the contrast.
	Color string `field:"color" as:"color"`
}

var hexColor = lazyregexp.New(`^#([0-9a-fA-F]{3}){1,2}$`)

func init() {
	define(format[string]{name: "color", read: readColor, check: checkColor, schema: "pattern: " + hexColor.String()})
}

// readColor expands the form with three digits.
func readColor(in inputValue, to *string) {
	if in.kind == nullNode {
		in.problem("has no value; put the color in quotes, because # starts a comment")
		return
	}
	readString(in, to)
	if s := *to; len(s) == len("#rgb") && hexColor.MatchString(s) {
		*to = string([]byte{'#', s[1], s[1], s[2], s[2], s[3], s[3]})
	}
}

func checkColor(v *validator, path string, color *string) {
	if !hexColor.MatchString(*color) {
		v.problem(path, "%s is not a color such as #0057b8", display.Quote(*color))
	}
}
