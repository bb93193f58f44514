package decode

import (
	"cmp"
	"encoding/xml"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf16"

	"cairn/cluster/hunt/lazyregexp"
)

// references matches a run of character references, or a CDATA section, in which they are text. A section that is not
// closed takes the rest of the text. Otherwise the search for its end would be repeated after every reference.
var references = lazyregexp.New(`(?s)<!\[CDATA\[.*?(?:\]\]>|$)|(?:&#(?:\d{1,8}|[xX][0-9a-fA-F]{1,8});)+`)

// repairXML removes the characters that XML forbids, and joins references to surrogate pairs.
// Geocaching listings have both, and encoding/xml stops at the former even if it is not strict.
func (rd *Reader) repairXML(text string) string {
	allowed := func(c rune) rune {
		isControl := c < ' ' && c != '\t' && c != '\n' && c != '\r'
		if isControl || c == 0xfffe || c == 0xffff {
			rd.Notes.Add(WholeSource, "control characters, which XML forbids, were removed")
			return -1
		}
		return c
	}

	text = strings.Map(allowed, text)
	if !strings.Contains(text, "&#") { // most files have no references, and the search takes seconds in a long track
		return text
	}
	return references.ReplaceAllStringFunc(text, func(run string) string {
		if run[0] == '<' { // a CDATA section
			return run
		}

		var units []uint16
		for ref := range strings.SplitSeq(strings.ToLower(run[2:len(run)-1]), ";&#") {
			c, _ := strconv.ParseInt(ref, 10, 32)
			if ref[0] == 'x' {
				c, _ = strconv.ParseInt(ref[1:], 16, 32)
			}
			if utf16.IsSurrogate(rune(c)) {
				units = append(units, uint16(c))
			} else {
				units = utf16.AppendRune(units, rune(c))
			}
		}

		var out strings.Builder
		_ = xml.EscapeText(&out, []byte(strings.Map(allowed, string(utf16.Decode(units)))))
		return out.String()
	})
}

// DecodeXML returns the root element. Attributes become children, and namespaces are dropped,
// because writers disagree about them. Entities of a DTD are not expanded.
func (rd *Reader) DecodeXML(text string) (*Node, error) {
	text = rd.repairXML(text)
	dec := xml.NewDecoder(strings.NewReader(text))
	dec.Strict = false
	dec.Entity = xml.HTMLEntity
	dec.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // see DecodeText

	var top Node
	err := rd.xmlContent(dec, text, &top, 0)
	if errors.As(err, new(*xml.SyntaxError)) || (err == io.EOF && len(top.Children) != 1) {
		// "EOF" means nothing to an organizer. A SyntaxError has it only in its text.
		return nil, Invalid("the XML is malformed: %v",
			strings.Replace(err.Error(), "EOF", "end of file, or not exactly one root element", 1))
	} else if err != io.EOF {
		return nil, cmp.Or(rd.Ctx.Err(), AsInvalid(err))
	}
	return top.Children[0], nil
}

// xmlContent reads the content of n, up to its end tag. At the end of the input it returns io.EOF.
func (rd *Reader) xmlContent(dec *xml.Decoder, source string, n *Node, depth int) error {
	var text []byte
	start := dec.InputOffset()
	attributes := len(n.Children)

	for {
		end := dec.InputOffset()
		if err := cmp.Or(rd.Ctx.Err(), checkTag(source[min(int(end), len(source)):])); err != nil {
			return err
		}
		token, err := dec.Token()
		if err != nil {
			return err
		}
		switch t := token.(type) {
		case xml.CharData:
			text = append(text, t...)
		case xml.StartElement:
			child, err := rd.xmlElement(t, n, depth)
			if err == nil {
				err = rd.xmlContent(dec, source, child, depth+1)
			}
			if err != nil {
				return err
			}
		case xml.EndElement:
			n.Text = string(text)
			if (n.Name == "description" || n.Name == "desc") && len(n.Children) > attributes {
				// A description with child elements is HTML that was not escaped, so it is taken as it was written.
				n.Text = source[start:end]
				n.Children = nil
			}
			return nil
		}
	}
}

// maxTag limits the bytes of a start tag, apart from the quoted values of its attributes.
const maxTag = 64 << 10

// checkTag returns an error if a text starts with a tag that exceeds maxTag. The decoder holds all attributes of a tag
// in memory before the budget can count them, and each may be as short as two bytes.
func checkTag(text string) error {
	if len(text) <= maxTag || text[0] != '<' || strings.ContainsRune("!?/", rune(text[1])) {
		return nil
	}

	for range maxTag {
		if text == "" || text[0] == '>' {
			return nil
		}
		first := text[:1]
		text = text[1:]
		if first == `"` || first == "'" {
			_, text, _ = strings.Cut(text, first)
		}
	}
	return Invalid("the XML has an element with too many attributes")
}

func (rd *Reader) xmlElement(start xml.StartElement, parent *Node, depth int) (*Node, error) {
	n, err := rd.Budget.add(parent, start.Name.Local, depth)
	if err != nil {
		return nil, err
	}
	for _, a := range start.Attr {
		if a.Name.Space == "xmlns" || a.Name.Local == "xmlns" || a.Name.Local == "schemaLocation" {
			continue
		}
		attribute, err := rd.Budget.add(n, a.Name.Local, depth)
		if err != nil {
			return nil, err
		}
		attribute.Text = a.Value
	}
	return n, nil
}
