package handlers

import (
	"fmt"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

func TestListHuntsSearchesAndOrders(t *testing.T) {
	s := newServer(t)
	for _, h := range []struct {
		id, title string
		public    bool
	}{{"q-b", "Old Harbor", true}, {"q-d", "Harbor Lights", false}, {"q-a", "Forest", true}, {"q-c", "HARBOR", true}} {
		s.must(t, nil, "POST", "/v1/hunts", apitest.Organizer,
			fmt.Sprintf(`{"id":%q,"title":%q,"public":%v,"clues":[{"id":"a","answers":["x"]}]}`, h.id, h.title, h.public))
	}

	for _, tt := range []struct{ token, query, want string }{
		{apitest.Organizer, "search=q-", "[q-a q-b q-c q-d]"},
		{apitest.Organizer, "search=q-&order=newest", "[q-c q-a q-d q-b]"},
		{apitest.Organizer, "search=haRbor&order=newest", "[q-c q-d q-b]"},
		{"", "search=harbor&order=id", "[q-b q-c]"},
		{"", "search=q-&order=newest", "[q-c q-a q-b]"},
		{"", "search=lights", "[]"},
	} {
		var ids []fsm.HuntID
		for next := ""; ; {
			var page rest.Hunts
			s.must(t, &page, "GET", "/v1/hunts?page_size=1&"+tt.query+next, tt.token, "")
			for _, h := range page.Hunts {
				ids = append(ids, h.ID)
			}
			if page.NextPageToken == "" {
				break
			}

			next = "&page_token=" + page.NextPageToken
			if a := s.do(t, "GET", "/v1/hunts?search=other"+next, tt.token, ""); a.status != 400 {
				t.Errorf("the token of another search: %d %s", a.status, a.body)
			}
		}
		if got := fmt.Sprint(ids); got != tt.want {
			t.Errorf("%s as %q: got %s, want %s", tt.query, tt.token, got, tt.want)
		}
	}
}
