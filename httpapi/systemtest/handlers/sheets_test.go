package handlers

import (
	"fmt"
	"html"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

const park = `{"id": "park", "registration": "open", "clues": [
	{"id": "gate", "answers": [{"kind": "code", "value": "GATE-CODE"}]}, {"id": "pond", "answers": [{"kind": "code", "value": "POND-CODE"}]}]}`

// withPark creates a hunt with the teams t000, t001 and so on, and three others.
func (s *server) withPark(t *testing.T, numbered int) {
	t.Helper()
	s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, park)
	lines := `{"id": "a", "name": "ÉCUREUILS", "starts_at": "2030-07-01T08:00:00Z"}
{"id": "b", "name": "Night Owls", "division": "Juniors"}
{"id": "owl", "name": "C"}
`
	for i := range numbered {
		lines += fmt.Sprintf(`{"id": "t%03d", "name": "Team %[1]d"}`+"\n", i)
	}
	s.must(t, nil, "POST", "/v1/hunts/park/teams:batch", apitest.Organizer, lines)
}

func TestSearchTeams(t *testing.T) {
	s := newServer(t)
	s.withPark(t, 12)
	for search, want := range map[string]string{
		"OWL": "b owl", "écu": "a", "junior": "b", "team 1": "t001 t010 t011", "none": "",
	} {
		var got []string
		for page := (rest.Teams{}); ; {
			q := url.Values{"search": {search}, "page_size": {"2"}, "page_token": {page.NextPageToken}}
			page = rest.Teams{}
			s.must(t, &page, "GET", "/v1/hunts/park/teams?"+q.Encode(), apitest.Organizer, "")
			for _, team := range page.Teams {
				got = append(got, string(team.ID))
			}
			if page.NextPageToken == "" {
				break
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q finds %q, want %q", search, got, want)
		}
	}
	s.do(t, "GET", "/v1/hunts/park/teams?search="+strings.Repeat("x", 257), apitest.Organizer, "").is(t, 400,
		"a long search")
}

func TestSheets(t *testing.T) {
	s := newServer(t)
	s.withPark(t, 0)
	for _, tt := range []struct {
		path       string
		has, lacks []string
	}{
		{
			"stations",
			[]string{"GATE-CODE", "POND-CODE", "lead to http://example.com/h/park, where phones"},
			[]string{"Night Owls", "Join the hunt"},
		},
		{"stations?clue=pond", []string{"POND-CODE"}, []string{"GATE-CODE"}},
		{
			"cards",
			[]string{s.joinCode(t, "park", "b"), "Join the hunt", "08:00 UTC"},
			[]string{"GATE-CODE", "next cards"},
		},
		{"cards?team=a&time_zone=Europe/Zurich", []string{"10:00 CEST"}, []string{"Night Owls", "Join the hunt"}},
		{"cards?search=juniors", []string{"Night Owls"}, []string{"ÉCUREUILS"}},
	} {
		a := s.must(t, nil, "GET", "/v1/hunts/park/sheets/"+tt.path, apitest.Organizer, "")
		for _, text := range tt.has {
			if !strings.Contains(a.body, text) {
				t.Errorf("%s lacks %q", tt.path, text)
			}
		}
		for _, text := range tt.lacks {
			if strings.Contains(a.body, text) {
				t.Errorf("%s has %q", tt.path, text)
			}
		}
		if caching := a.header.Get("Cache-Control"); caching != "no-store" {
			t.Errorf("%s: Cache-Control is %q", tt.path, caching)
		}
	}
	s.do(t, "GET", "/v1/hunts/park/sheets/cards?time_zone=Mars", apitest.Organizer, "").is(t, 400, "an unknown zone")
	s.do(t, "GET", "/v1/hunts/park/sheets/cards?team=ghost", apitest.Organizer, "").is(t, 404, "an unknown team")
}

func TestCardsArePaged(t *testing.T) {
	s := newServer(t)
	s.withPark(t, 302)
	card, link := regexp.MustCompile(`data-team="[^"]+"`), regexp.MustCompile(`href="(\?[^"]+)"`)
	var sizes []int
	seen := map[string]bool{}
	for next := []string{"", ""}; next != nil; {
		page := s.must(t, nil, "GET", "/v1/hunts/park/sheets/cards"+html.UnescapeString(next[1]),
			apitest.Organizer, "").body
		cards := card.FindAllString(page, -1)
		for _, id := range cards {
			seen[id] = true
		}
		sizes, next = append(sizes, len(cards)), link.FindStringSubmatch(page)
	}
	if fmt.Sprint(sizes) != "[300 5]" || len(seen) != 305 {
		t.Errorf("the pages have %v cards, of %d teams", sizes, len(seen))
	}
}

func TestPosterNamesTheWiFiAtAPrivateAddress(t *testing.T) {
	for _, c := range []struct {
		origin, publicURL string
		wifi              bool
	}{
		{origin: "http://192.168.1.20:8080", wifi: true},
		{origin: "http://localhost:8080", publicURL: "http://10.0.0.5:8080", wifi: true},
		{origin: "http://192.168.1.20:8080", publicURL: "https://example.org"},
		{origin: "http://localhost:8080"},
	} {
		s := newServer(t, func(config *httpapi.Config) { config.Site.PublicURL = c.publicURL })
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, park)

		r := httptest.NewRequest("GET", c.origin+"/v1/hunts/park/sheets/cards?poster=true", nil)
		r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)

		page := w.Body.String()
		hasLine := strings.Contains(page, `<p class="wifi needed">`) && strings.Contains(page, "First join this Wi-Fi")
		asksForName := strings.Contains(page, `<input id="wifi"`)
		if w.Code != 200 || hasLine != c.wifi || asksForName != c.wifi {
			t.Errorf("%+v: status %d, line %t, field %t", c, w.Code, hasLine, asksForName)
		}
	}
}
