package handlers

import (
	"net/http/httptest"
	"strings"
	"testing"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
)

func TestWarningsWithoutHTTPS(t *testing.T) {
	const doc = `{"id":"h","clues":[{"id":"a","answers":[{"kind":"geo","lat":47,"lon":8}]}]}`
	for _, tt := range []struct {
		publicURL, origin, forwarded string
		want                         bool
	}{
		{origin: "http://192.168.1.9:8080", want: true},
		{origin: "http://192.168.1.9:8080", forwarded: "https"},
		{origin: "https://example.org"},
		{origin: "http://localhost:8080"},
		{origin: "http://[::1]:8080"},
		{origin: "http://localhost:8080", publicURL: "http://school.example", want: true},
		{origin: "http://10.0.0.5", publicURL: "https://example.org"},
		{origin: "http://10.0.0.5", publicURL: "http://127.0.0.1:8080"},
	} {
		s := newServer(t, func(c *httpapi.Config) { c.Site.PublicURL = tt.publicURL })
		for _, request := range []struct{ method, path, body string }{
			{"POST", "/v1/hunts:validate", doc},
			{"POST", "/v1/hunts:rehearse", `{"document":` + doc + `}`},
			{"POST", "/v1/hunts", doc},
			{"PUT", "/v1/hunts/h", doc},
		} {
			r := httptest.NewRequest(request.method, tt.origin+request.path, strings.NewReader(request.body))
			r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
			r.Header.Set("If-Match", "*")
			r.Header.Set("X-Forwarded-Proto", tt.forwarded)
			w := httptest.NewRecorder()
			s.ServeHTTP(w, r)

			if got := strings.Contains(w.Body.String(), "has no HTTPS"); got != tt.want || w.Code >= 300 {
				t.Errorf("%+v: %s: status %d: %s", tt, request.path, w.Code, w.Body)
			}
		}
	}
}

func TestWalkNeedsPublicHTTPS(t *testing.T) {
	// Codes need no HTTPS, but teams still leave the Wi-Fi.
	const doc = `{"id":"h","occasion":"walk","clues":[{"id":"a","answers":[{"kind":"code"}]}]}`
	s := newServer(t)

	for origin, want := range map[string]bool{
		"http://192.168.1.9:8080": true,
		"http://localhost:8080":   true,
		"http://example.org":      true,
		"https://192.168.1.9":     true,
		"https://laptop.local":    true,
		"https://example.org":     false,
	} {
		for action, body := range map[string]string{"validate": doc, "rehearse": `{"document":` + doc + `}`} {
			r := httptest.NewRequest("POST", origin+"/v1/hunts:"+action, strings.NewReader(body))
			r.Header.Set("Authorization", "Bearer "+apitest.Organizer)
			w := httptest.NewRecorder()
			s.ServeHTTP(w, r)

			if got := strings.Contains(w.Body.String(), "cannot play a walk"); got != want || w.Code >= 300 {
				t.Errorf("%s at %s: status %d: %s", action, origin, w.Code, w.Body)
			}
		}
	}
}
