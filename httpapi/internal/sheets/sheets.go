// Package sheets renders what an organizer prints: a checklist of the stations, a sheet for each
// station, a card for each team, and a poster for hunts that teams join by themselves.
//
// The output is one self-contained HTML page that fits A4 and US Letter. Leaving the PDF to the
// browser means that names in every script are set in a font that has them.
package sheets

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/internal/reach"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
)

// Set is everything to print for one hunt. Empty lists are omitted from the page.
type Set struct {
	Title    string
	Occasion string // chooses the words, and the look of the poster; may be empty
	URL      string // of the player app, without a trailing slash
	Stations []Station
	Cards    []Card
	Poster   *Poster
	Next     string // link to further cards; may be empty

	Brand    rest.Brand
	Pictures // see LoadPictures

	seriesURL string // of the first run, if this is a later one
	languages []*web.Messages
}

// PostedURL returns the URL on station sheets. It is the same in all runs of a hunt.
func (s *Set) PostedURL() string { return cmp.Or(s.seriesURL, s.URL) }

// PosterURL returns the URL on the poster. That is PostedURL, except that each class of a lesson has its own.
func (s *Set) PosterURL() string {
	if s.Occasion == document.Lesson {
		return s.URL
	}
	return s.PostedURL()
}

// PosterLink returns the link of the poster's QR code. It has the registration code, so that players need not type it.
func (s *Set) PosterLink() string {
	if s.Poster.RegistrationCode == "" {
		return s.PosterURL()
	}
	return s.PosterURL() + "#register=" + url.QueryEscape(s.Poster.RegistrationCode)
}

// PosterAddress returns the shortest address that a player can type instead of scanning the poster.
func (s *Set) PosterAddress() string {
	address := s.PosterURL()
	if s.Poster.homeTakesCode {
		address = s.HomeURL()
	}
	return strings.TrimPrefix(strings.TrimPrefix(address, "https://"), "http://")
}

// WiFi returns "needed" if the poster works only on the server's own network, and "possible" for any other address
// without HTTPS, which may be a router's name for the server. Otherwise it returns "". The server cannot know the
// network's name, so the organizer types it into the page, or writes it on the paper.
func (s *Set) WiFi() string {
	switch {
	case s.Poster == nil, reach.Of(s.URL) == reach.Computer:
		return ""
	case reach.IsLocal(s.URL):
		return "needed"
	case reach.Of(s.URL) == reach.Insecure:
		return "possible"
	}
	return ""
}

// HomeURL returns the URL of the home page, which takes a card's code and is shorter to type than the hunt's URL.
func (s *Set) HomeURL() string {
	home, _, _ := strings.CutLast(s.URL, "/h/")
	return home
}

// Station is one of the hunt's stations, or a code that belongs to one clue.
type Station struct {
	ID          string   // of the station, or else of the clue
	Clues       []string // that name the station
	Title       string
	OtherTitles []string // in the hunt's other languages
	Code        string
	Part, Parts int    // this is code Part, from 1, of the clue's Parts; 0 for a station
	Position    string // for the checklist; may be empty
	Task        string // for the checklist: how the task begins, which often says where the sheet belongs
	Solution    string // for the checklist: how the solution begins, which for a riddle is the hiding place
}

// Matches reports whether the sheet is that of a station or a clue.
func (s Station) Matches(id string) bool { return s.ID == id || slices.Contains(s.Clues, id) }

// Card lets the phones of one team join.
type Card struct {
	Team, Name string
	Details    string // such as the division and the start time; may be empty
	Code       string
}

// Poster invites teams to register themselves.
type Poster struct {
	RegistrationCode string // may be empty
	Visitors         bool

	homeTakesCode bool // the home page finds a hunt only by a generated code
}

// JoinLink returns the link that joins a team. The code is in the fragment, which browsers do not send.
func JoinLink(app, code string) string { return app + "/join#" + url.PathEscape(code) }

// StationLink returns the link that submits a station's code.
func StationLink(app, code string) string { return app + "/c#" + url.PathEscape(code) }

// LinkWarning says why phones will have trouble with a link, or returns "".
func LinkWarning(link string) string {
	return map[string]string{
		"unreachable": "which phones cannot reach",
		"insecure":    "where phones allow no location or offline play, because it is not HTTPS",
		"local":       "which is not HTTPS, and works only on this network while the server keeps that address",
		"temporary":   "a tunnel's random name, which will stop working when the tunnel restarts",
	}[linkProblem(link)]
}

// linkProblem returns the name of the message that warns of a link, or "".
func linkProblem(link string) string {
	return map[string]string{
		reach.Computer:  "unreachable",
		reach.Insecure:  "insecure",
		reach.Network:   "local",
		reach.Temporary: "temporary",
	}[reach.Of(link)]
}

// CardPages groups the cards as the style sheet's grid does. Instructions in several languages need larger cards.
func (s *Set) CardPages() [][]Card {
	perPage := 6
	if len(s.languages) > 1 {
		perPage = 4
	}
	return slices.Collect(slices.Chunk(s.Cards, perPage))
}

//go:embed sheets.html
var source string

// script is the page's only one. It makes the Print button work, and copies the name of the Wi-Fi to the poster.
const script = `document.querySelector("button").onclick = () => print()
const wifi = document.querySelector("#wifi")
if (wifi) (wifi.oninput = () => document.querySelector(".wifi b").textContent = wifi.value.trim())()`

// Policy is the page's Content-Security-Policy. It allows script by its hash, and no request.
var Policy = func() string {
	hash := sha256.Sum256([]byte(script))
	return "default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-" +
		base64.StdEncoding.EncodeToString(hash[:]) + "'"
}()

// page is parsed at its first use, because most commands print no sheets.
var page = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("sheets").Funcs(functions).Parse(source))
})

var functions = template.FuncMap{
	"policy":   func() string { return Policy },
	"script":   func() template.JS { return script },
	"join":     JoinLink,
	"station":  StationLink,
	"warning":  linkProblem,
	"short":    func(link string) string { return strings.TrimPrefix(link, "https://") },
	"length":   utf8.RuneCountInString,
	"qr":       svg(NewQR),
	"postedQR": svg(newPostedQR),
}

func svg(encode func(string) (QR, error)) func(string, int, string) (template.HTML, error) {
	return func(label string, width int, text string) (template.HTML, error) {
		q, err := encode(text)
		if err != nil {
			return "", err
		}
		return q.SVG(label, width), nil
	}
}

// Write renders the set. The page contains secrets: every code in the set.
func (s *Set) Write(w io.Writer) error { return page().Execute(w, s) }
