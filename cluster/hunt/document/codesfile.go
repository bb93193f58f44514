package document

import (
	"context"

	"cairn/fsm/message"
)

// WithCodeFiles returns the draft's document, as Parse does, but a prize's codes may be the path of a
// file. The errors of read continue a sentence about the file.
func (d *Draft) WithCodeFiles(ctx context.Context, read func(path string) ([]string, error)) (*Document, error) {
	prizes := d.root.child("prizes")
	for i := 0; prizes != nil && i < len(prizes.elems); i++ {
		field := prizes.elems[i].child("codes")
		if field == nil || field.kind != textNode {
			continue
		}

		codes, err := read(field.text)
		if err != nil {
			detail := message.New("%q %v", field.text, err)
			return nil, Problems{{Path: at("prizes", i) + ".codes", Line: field.line, Detail: detail}}.err()
		}

		*field = node{kind: listNode, line: field.line}
		for _, code := range codes {
			field.elems = append(field.elems, node{kind: textNode, line: field.line, text: code})
		}
	}
	return decode(ctx, d.root, reading{unstated: d.unstated})
}
