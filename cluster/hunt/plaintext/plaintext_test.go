package plaintext

import (
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
)

// TestDecode includes the short texts that statistical detectors take for Mac Roman, Latin-2 or Japanese.
func TestDecode(t *testing.T) {
	ascii := strings.Repeat("Which animal moos?,cow\n", 500)
	encodings := []encoding.Encoding{
		unicode.UTF8, unicode.UTF8BOM, charmap.Windows1252,
		unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	}
	for _, text := range []string{
		"Müller\nO’Neil\nGrößle", "Émile", "café", "Zoë,Søren,Åsa", "100°C", "„Fuß“", "¿Cuál?", "5 €", "plain",
		`é <meta charset="koi8-r">`,
	} {
		for _, want := range []string{text, ascii + text, text + ascii, strings.Repeat(text, 500)} {
			for _, e := range encodings {
				data, _ := e.NewEncoder().Bytes([]byte(want))
				if got, name := Decode(data, ""); got != want {
					t.Errorf("%q in %d bytes of %v was misread as %s", text, len(data), e, name)
				}
			}
		}
	}
}

func TestDeclaredEncoding(t *testing.T) {
	if got, _ := Decode([]byte("\xc8\xe2\xe0\xed"), "windows-1251"); got != "Иван" {
		t.Errorf("got %q", got)
	}
}

func TestUnicode(t *testing.T) {
	for data, want := range map[string]string{
		"\ufeffé": "é", "\xff\xfe\xe9\x00": "é", "é": "é", "caf\xe9": "caf\xe9", "\ufeffcaf\xe9": "caf\xe9", "": "",
	} {
		if got := string(Unicode([]byte(data))); got != want {
			t.Errorf("%q: got %q", data, got)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte("\xff\xfe\x00"), "")
	f.Add([]byte("\ufeffcaf\xe9"), "latin1")
	f.Add([]byte(strings.Repeat("é", 600)+"\xe9"), `"`)
	f.Fuzz(func(t *testing.T, data []byte, declared string) {
		if text, _ := Decode(data, declared); !utf8.ValidString(text) {
			t.Errorf("got %q", text)
		}
	})
}
