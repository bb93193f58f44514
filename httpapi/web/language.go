package web

import (
	"embed"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/language"
)

// DefaultLanguage has every message.
const DefaultLanguage = "en"

// languageCookie holds the choice of a page's language menu; see src/i18n/choice.ts.
const languageCookie = "cairn-language"

// maxPreference bounds the bytes of a list of languages that are parsed. Later entries are ignored.
const maxPreference = 100

// Preference returns the languages that a request for a page prefers, best first: its lang parameter, the choice in
// the language menu, and those of the browser. Malformed lists are ignored.
func Preference(r *http.Request) []string {
	lists := []string{r.URL.Query().Get("lang")}
	if cookie, err := r.Cookie(languageCookie); err == nil {
		lists = append(lists, cookie.Value)
	}

	var codes []string
	for _, list := range append(lists, r.Header.Get("Accept-Language")) {
		if len(list) > maxPreference {
			list = list[:max(0, strings.LastIndexByte(list[:maxPreference], ','))]
		}
		tags, _, _ := language.ParseAcceptLanguage(list)
		for _, tag := range tags {
			codes = append(codes, tag.String())
		}
	}
	return codes
}

// Messages are the texts that the server writes in one language. They are in the same files as the player app's.
type Messages struct {
	Language  string `json:"-"` // such as "de"
	Direction string `json:"-"` // "ltr" or "rtl"

	Shell  map[string]Message // what a page shows before its script has run
	Sheets map[string]Message // what is printed
}

// Message is an ICU message that has only simple arguments, such as "{part} of {parts}".
type Message string

// Format replaces the arguments, which are given as alternating names and values.
func (m Message) Format(arguments ...any) string {
	var pairs []string
	for pair := range slices.Chunk(arguments, 2) {
		pairs = append(pairs, fmt.Sprintf("{%s}", pair[0]), fmt.Sprint(pair[1]))
	}
	return strings.NewReplacer(pairs...).Replace(string(m))
}

// MessagesIn returns the messages for a BCP 47 tag, whose region is ignored, or nil. They must not be modified.
func MessagesIn(code string) *Messages {
	base, _, _ := strings.Cut(code, "-")
	return allMessages()[base]
}

//go:embed src/i18n/player/*.json
var messageFiles embed.FS

var allMessages = sync.OnceValue(func() map[string]*Messages {
	const directory = "src/i18n/player"
	all := map[string]*Messages{}
	files, _ := messageFiles.ReadDir(directory)
	for _, file := range files {
		code := strings.TrimSuffix(file.Name(), ".json")
		m := &Messages{Language: code, Direction: direction(code)}

		// The translation is decoded over the default language, which thus fills its gaps.
		for _, layer := range []string{DefaultLanguage, code} {
			data, _ := messageFiles.ReadFile(directory + "/" + layer + ".json")
			if err := json.Unmarshal(data, m); err != nil {
				panic(fmt.Sprintf("decode the embedded messages in %s: %v", layer, err))
			}
		}
		all[code] = m
	}
	return all
})

func direction(code string) string {
	script, _ := language.Make(code).Script()
	if slices.Contains([]string{"Arab", "Hebr", "Thaa"}, script.String()) {
		return "rtl"
	}
	return "ltr"
}

// messageScripts returns the scripts that have an entry's messages in a language, or nil if one is missing. They are
// written by build/messages.ts.
func (s *Site) messageScripts(entry Entry, code string) []string {
	names := []string{"player"}
	if entry == Admin {
		names = append(names, "console")
	}

	var files []string
	for _, name := range names {
		c, ok := s.chunks["src/i18n/"+name+"/"+code+".json"]
		if !ok {
			return nil
		}
		files = append(files, c.File)
	}
	return files
}

// languages returns the sorted languages of an entry.
func (s *Site) languages(entry Entry) []string {
	all := slices.Sorted(maps.Keys(allMessages()))
	return slices.DeleteFunc(all, func(code string) bool { return s.messageScripts(entry, code) == nil })
}

// messages chooses the language of a page. For players, that of the hunt's texts comes first, so that buttons and
// clues agree.
func (s *Site) messages(entry Entry, hunt Hunt, preference []string) *Messages {
	if entry == Docs { // the API reference is not translated
		return MessagesIn(DefaultLanguage)
	}

	if entry != Admin {
		preference = slices.Concat([]string{hunt.Language}, preference, hunt.Languages)
	}
	for _, code := range preference {
		if m := MessagesIn(code); m != nil && s.messageScripts(entry, m.Language) != nil {
			return m
		}
	}
	return MessagesIn(DefaultLanguage)
}
