//go:build linux

package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// span is a range of bytes in a file of an input.
type span struct {
	File, From, To int
	Label          string // what it is in its format, such as ".clues[].title" or "<row>"
}

func (s span) length() int          { return s.To - s.From }
func (s span) contains(o span) bool { return s.File == o.File && s.From <= o.From && o.To <= s.To }
func (s span) overlaps(o span) bool { return s.File == o.File && s.From < o.To && o.From < s.To }

// point returns the empty span at an offset from the start of s.
func (s span) point(offset int) span { return span{s.File, s.From + offset, s.From + offset, s.Label} }

// syntax is all that the search knows about a format.
type syntax struct {
	spans    func(data []byte) []span // the parts of a file, up to its first error
	tokens   []string
	brackets [][2]string
}

var (
	// Texts within the other formats are plain, Markdown, HTML, formulas or regular expressions.
	plainTokens = []string{"a", "1", " ", "\n", ",", "é", "\u0301", "ﷺ", counter}
	textSyntax  = &syntax{
		spans: lineSpans,
		tokens: append(strings.Fields(`* _ [ ] ( ) ![ ]( [a] ]: < > <a <b> <!-- & &amp; \ $ { } {{ | - # ~ ; " ' . ? +
			%s {9} \pL @ : / http://a.b ![](a.png) [a](b{n})`), "`", "\t", "\r", "\n\n", "- ", "|-"),
		brackets: [][2]string{
			{"[", "](a)"},
			{"*", "*"},
			{"(", ")"},
			{"(", ")*"},
			{"{", "}"},
			{"<b>", "</b>"},
			{"<ul><li>", "</li></ul>"},
			{"> ", ""},
			{`"`, `"`},
		},
	}
	jsonSyntax = &syntax{
		spans:    jsonSpans,
		tokens:   strings.Fields(`0 1e308 null true "a" [] {} [0] [[]] [{}] {"a":0}`),
		brackets: [][2]string{{"[", "]"}, {`{"a":`, "}"}},
	}
	xmlSyntax = &syntax{
		spans: xmlSpans,
		tokens: append(strings.Fields(`< > <a> </a> <a/> <a{n}/> <!-- --> <![CDATA[ ]]> <? ?> <!DOCTYPE & &amp; &lt; &#65;
			&#x41; "`), ` a{n}="b"`, ` xmlns:a{n}="b"`, "\x01"),
		brackets: [][2]string{{"<a>", "</a>"}, {"&lt;b&gt;", "&lt;/b&gt;"}},
	}
	yamlSyntax = &syntax{
		spans:    lineSpans,
		tokens:   []string{"- ", ": ", "? ", "&a ", "*a", "<<: ", "!!str ", "#", "|", "---\n", "a{n}: b\n", "[", "'", `"`},
		brackets: [][2]string{{"[", "]"}, {"{a: ", "}"}, {"&a [", ", *a]"}},
	}
	binarySyntax = &syntax{
		spans:    chunkSpans,
		tokens:   []string{"\x00", "\x01", "\x10", "\x20", "\x7f"},
		brackets: [][2]string{{"\x00", "\x00"}},
	}
)

func syntaxOf(name string) *syntax {
	switch path.Ext(name) {
	case ".json", ".geojson", ".ndjson":
		return jsonSyntax
	case ".xml", ".rels", ".gpx", ".kml", ".svg", ".html":
		return xmlSyntax
	case ".yaml", ".yml":
		return yamlSyntax
	case ".csv", ".md", ".txt":
		return textSyntax
	}
	return binarySyntax
}

// jsonSpans returns the values of JSON, or of lines of JSON. Their labels are their paths.
func jsonSpans(data []byte) (spans []span) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()

	var readValue func(label string) bool
	readValue = func(label string) bool {
		from := len(data) - len(bytes.TrimLeft(data[decoder.InputOffset():], " \t\r\n,:"))
		token, err := decoder.Token()
		if bracket, ok := token.(json.Delim); ok {
			for decoder.More() {
				inner := "[]"
				if bracket == '{' {
					key, _ := decoder.Token() // reading the value reports an error again
					inner = fmt.Sprint(".", key)
				}
				if !readValue(label + inner) {
					return false
				}
			}
			_, err = decoder.Token()
		}
		if err == nil {
			spans = append(spans, span{From: from, To: int(decoder.InputOffset()), Label: label})
		}
		return err == nil
	}

	for readValue("") {
	}
	return spans
}

// xmlSpans returns elements and their texts.
func xmlSpans(data []byte) (spans []span) {
	// The decoder stops at a control character, and at an encoding that it would have to convert.
	decoder := xml.NewDecoder(strings.NewReader(undecodable.ReplaceAllStringFunc(string(data), func(s string) string {
		return strings.Repeat(" ", len(s))
	})))
	decoder.Strict = false

	open := []span{{}}
	for {
		from := int(decoder.InputOffset())
		token, err := decoder.Token()
		if err != nil {
			return spans
		}

		to, parent := int(decoder.InputOffset()), open[len(open)-1]
		switch token := token.(type) {
		case xml.StartElement:
			open = append(open, span{From: from, Label: "<" + token.Name.Local + ">"})
		case xml.EndElement:
			spans = append(spans, span{From: parent.From, To: to, Label: parent.Label})
			open = open[:len(open)-1]
		case xml.CharData:
			if len(bytes.TrimSpace(token)) > 0 {
				spans = append(spans, span{From: from, To: to, Label: "text of " + parent.Label})
			}
		}
	}
}

var (
	undecodable = regexp.MustCompile(`encoding=|&#|[\x00-\x08]`)
	cellPattern = regexp.MustCompile(`[^,;:\[\]\t\n]+[,;\t]?`)
)

// lineSpans returns each line together with the lines that are indented below it, and the cells of each line.
func lineSpans(data []byte) (spans []span) {
	indent := func(line []byte) int { return len(line) - len(bytes.TrimLeft(line, " ")) }
	lines := slices.Collect(bytes.Lines(data))
	from := 0
	for i, line := range lines {
		to := from + len(line)
		for j := i + 1; j < len(lines) && indent(lines[j]) > indent(line); j++ {
			to += len(lines[j])
		}
		spans = append(spans, span{From: from, To: to, Label: fmt.Sprintf("line %.12q", wordPattern.Find(line))})

		for j, cell := range cellPattern.FindAllIndex(line, -1) {
			spans = append(spans, span{From: from + cell[0], To: from + cell[1], Label: fmt.Sprint("cell ", j)})
		}
		from += len(line)
	}
	return spans
}

var chunkName = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9 ]{3}$`)

// chunkSpans returns whatever looks like a part of a binary file that states its own length.
func chunkSpans(data []byte) (spans []span) {
	add := func(from, length int, label string) {
		if from >= 0 && length > 0 && from+length <= len(data) {
			spans = append(spans, span{From: from, To: from + length, Label: label})
		}
	}

	for i := 2; i+8 <= len(data); i++ {
		switch name := string(data[i : i+4]); {
		case i >= 4 && chunkName.MatchString(name):
			length := int(binary.BigEndian.Uint32(data[i-4:]))
			add(i-4, length, name)                                      // MP4
			add(i-4, length+12, name)                                   // PNG
			add(i, int(binary.LittleEndian.Uint32(data[i+4:]))+8, name) // RIFF
			add(i, int(binary.BigEndian.Uint32(data[i+4:]))+10, name)   // ID3
		case data[i] == 0xff && data[i+1] >= 0xc0: // JPEG
			add(i, int(binary.BigEndian.Uint16(data[i+2:]))+2, fmt.Sprintf("marker %x", data[i+1]))
		case data[i] > 0x80 && data[i+1] >= 0x80: // Matroska
			add(i, int(data[i+1]-0x80)+2, "element")
		}
	}
	return spans
}
