package web

import (
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
)

func TestPageLanguage(t *testing.T) {
	s := builtSite(t)
	messageScript := regexp.MustCompile(`messages-\w+-([a-z]+)-`)
	italian := Hunt{Language: "it", Languages: []string{"it", "fr"}}
	for name, tc := range map[string]struct {
		entry                  Entry
		hunt                   Hunt
		query, cookie, browser string
		want                   string
	}{
		"no preference":     {entry: Player, want: "en"},
		"weights":           {entry: Home, browser: "ko, fr;q=0.5, de-CH;q=0.8", want: "de"},
		"long header":       {entry: Home, browser: "ja" + strings.Repeat(",fr", 1000), want: "ja"},
		"menu":              {entry: Player, cookie: "ar", browser: "de", want: "ar"},
		"link":              {entry: Board, query: "es", cookie: "ar", want: "es"},
		"malformed link":    {entry: Board, query: "%22%3E", browser: "fr", want: "fr"},
		"the hunt's":        {entry: Player, hunt: Hunt{Language: "de-CH"}, browser: "en", want: "de"},
		"untranslated":      {entry: Player, hunt: italian, browser: "it,es", want: "es"},
		"the hunt's second": {entry: Player, hunt: italian, browser: "it", want: "fr"},
		"console":           {entry: Admin, hunt: Hunt{Language: "de"}, browser: "ja", want: "en"},
	} {
		t.Run(name, func(t *testing.T) {
			w := httptest.NewRecorder()
			r := httptest.NewRequest("GET", "/?lang="+tc.query, nil)
			r.Header.Set("Accept-Language", tc.browser)
			r.Header.Set("Cookie", languageCookie+"="+tc.cookie)
			if err := s.ServePage(w, r, tc.entry, tc.hunt); err != nil {
				t.Fatal(err)
			}
			page := w.Body.String()
			reload := MessagesIn(tc.want).Shell["reload"].Format()
			for _, want := range []string{`<html lang="` + tc.want, "messages-player-" + tc.want, reload} {
				if !strings.Contains(page, want) {
					t.Errorf("the page lacks %q:\n%s", want, page)
				}
			}
			if rtl := strings.Contains(page, `dir="rtl"`); rtl != (tc.want == "ar") {
				t.Errorf("right to left is %t", rtl)
			}
			for _, match := range messageScript.FindAllStringSubmatch(page, -1) {
				if match[1] != tc.want {
					t.Errorf("the page also loads %s", match[0])
				}
			}
		})
	}
}
