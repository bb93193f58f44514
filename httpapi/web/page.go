package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// Entry is an entry point of the build. Its source is the HTML file of the same name.
type Entry string

// The entry points.
const (
	Home   Entry = "home"
	Player Entry = "player"
	Board  Entry = "board"
	Admin  Entry = "admin"
	Docs   Entry = "docs"
)

func (e Entry) file() string { return string(e) + ".html" }

// Hunt is what a page may disclose of its hunt. If the caller may not see the hunt, only ID is
// set, so that the page is the same whether or not the hunt exists.
type Hunt struct {
	ID    string
	Title string
	Tiles string // the URL template of the map's tiles, if any
	// DistrustTiles keeps the page from loading Tiles, unless they are those of the default map.
	DistrustTiles bool

	Languages []string // of its texts
	Language  string   // the one that suits the request

	Color string // of its brand, if any
	Logo  string // the URL of its brand's logo, if any
}

func (h Hunt) name() string { return cmp.Or(h.Title, "Cairn") }

// hostSource matches the hosts that a Content-Security-Policy can name exactly.
var hostSource = regexp.MustCompile(`^[a-z0-9.-]+(:\d+)?$`)

// tileOrigin returns the origin of the hunt's tiles, or "" if the page may load none.
func (h Hunt) tileOrigin() string {
	u, err := url.Parse(h.Tiles)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") {
		return ""
	}

	// The origin becomes part of the policy, to which an organizer's URL must not add wildcards or directives.
	host := strings.ToLower(u.Host)
	if !hostSource.MatchString(host) {
		return ""
	}

	origin := u.Scheme + "://" + host
	if h.DistrustTiles && origin != defaultTileOrigin {
		return ""
	}
	return origin
}

// basePolicy allows no inline script or style, and nothing from another origin.
const basePolicy = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; connect-src 'self'; " +
	"manifest-src 'self'; base-uri 'none'; form-action 'none'; "

// defaultTileOrigin serves the console's base map for a hunt that has none; see src/admin/data/tiles.ts.
const defaultTileOrigin = "https://tile.openstreetmap.org"

// setPolicies sets the security headers of a page.
func setPolicies(h http.Header, entry Entry, tileOrigin string, frames []string) {
	sources := "media-src 'self'; img-src 'self'"
	ancestors := "frame-ancestors 'none'; "
	camera := "()"
	microphone := "()"
	geolocation := "()"
	switch entry {
	case Docs:
		sources = "img-src 'self' data:" // the viewer's icons
	case Admin:
		// Uploads are previewed from blob: URLs, and a pin can be placed at the organizer's position.
		// Staff scan the tickets of prizes with the player app's QR decoder.
		sources = strings.TrimSpace("worker-src blob:; media-src 'self' blob:; img-src 'self' blob: data: " +
			defaultTileOrigin + " " + tileOrigin)
		camera = "(self)"
		microphone = "(self)" // for a clue in the organizer's voice
		geolocation = "(self)"
	case Player:
		// Photos are previewed from blob: URLs, and the QR decoder starts its worker from one.
		sources = strings.TrimSpace(
			"worker-src 'self' blob:; media-src 'self' blob:; img-src 'self' blob: data: " + tileOrigin,
		)
		camera = "(self)"
		microphone = "(self)"                  // for videos
		ancestors = "frame-ancestors 'self'; " // the editor, in which an organizer tries the hunt
		geolocation = "(self)"
	}

	// Most frames are those of interactive clues. frame-src also limits where such a frame can navigate itself.
	if len(frames) > 0 && (entry == Player || entry == Admin) {
		sources = "frame-src " + strings.Join(frames, " ") + "; " + sources
	}
	h.Set("Content-Security-Policy", basePolicy+ancestors+sources)

	compass := geolocation // the three sensors of an absolute orientation
	h.Set("Permissions-Policy", "camera="+camera+", geolocation="+geolocation+", microphone="+microphone+
		", accelerometer="+compass+", gyroscope="+compass+", magnetometer="+compass+", payment=(), usb=()")

	// OpenStreetMap's tile usage policy requires a Referer. This one has the origin and no path.
	h.Set("Referrer-Policy", "strict-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
}

// headData is the argument of the template head. Its lists are separated by spaces, except for MessageScripts.
type headData struct {
	Title          string
	Brand          appearance
	Prefix         string
	Hunt           string
	Tiles          string   // the origin of the map's tiles
	Languages      string   // in which the page exists
	Preference     string   // the languages that the request prefers
	MessageScripts []string // the scripts with the page's messages

	// The files that the service worker may cache. Only the player app has them.
	Assets        string
	OfflineAssets string
}

// head replaces the marker in an entry's HTML. The meta elements are read by src/data/page.ts and
// by the service worker.
var head = template.Must(template.New("").Parse(`<title>{{.Title}}</title>
    <meta name="theme-color" content="{{.Brand.Color}}" />
    <meta name="cairn-prefix" content="{{.Prefix}}" />
    <meta name="cairn-hunt" content="{{.Hunt}}" />
    <link rel="icon" href="{{.Brand.Icon 64}}" />
    <link rel="apple-touch-icon" href="{{.Brand.Icon 180}}" />
    <meta name="cairn-tiles" content="{{.Tiles}}" />
    <meta name="cairn-languages" content="{{.Languages}}" />
    <meta name="cairn-preference" content="{{.Preference}}" />
{{- if .Assets}}
    <meta name="cairn-assets" content="{{.Assets}}" />
    <meta name="cairn-offline-assets" content="{{.OfflineAssets}}" />
    <meta name="mobile-web-app-capable" content="yes" />
    <meta name="apple-mobile-web-app-title" content="{{.Title}}" />
    <link rel="manifest" href="{{.Prefix}}/h/{{.Hunt}}/manifest.webmanifest" crossorigin="use-credentials" />
{{- end}}
{{- range .MessageScripts}}
    <script type="module" crossorigin src="{{$.Prefix}}/{{.}}"></script>
{{- end}}`))

const (
	marker   = "<!--server-->"
	htmlType = "text/html; charset=utf-8"
	// A page depends on the cookie. The browser may keep it for its back button only.
	pageCaching = "private, no-cache"
)

const notBuilt = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Cairn</title>
<h1>This server was built without its web pages</h1>
<p>To include them, install Node.js, run <code>make build</code> in Cairn's source directory, and restart the server
with the new binary. The API works without them; its description is at <code>/openapi.json</code>.
`

// ServePage responds with an entry point's page. The status is 501 if the pages are not built.
func (s *Site) ServePage(w http.ResponseWriter, r *http.Request, entry Entry, hunt Hunt) error {
	if _, built := s.chunks[entry.file()]; !built {
		w.Header().Set("Content-Type", htmlType)
		w.WriteHeader(http.StatusNotImplemented)
		_, err := io.WriteString(w, notBuilt)
		return err
	}
	source, err := fs.ReadFile(s.files, entry.file())
	if err != nil {
		return err
	}

	preference := Preference(r)
	messages := s.messages(entry, hunt, preference)
	data := headData{
		Title:          hunt.name(),
		Brand:          s.appearance(entry, hunt),
		Prefix:         s.prefix,
		Hunt:           hunt.ID,
		Languages:      strings.Join(s.languages(entry), " "),
		Preference:     strings.Join(preference, " "),
		MessageScripts: s.messageScripts(entry, messages.Language),
	}
	switch entry {
	case Player:
		data.Tiles = hunt.tileOrigin()
		data.Assets = strings.Join(append(s.assets(entry, true), data.MessageScripts...), " ")
		data.OfflineAssets = strings.Join(s.offlineAssets(), " ")
	case Admin:
		data.Tiles = hunt.tileOrigin()
	}

	var elements strings.Builder
	if err := head.Execute(&elements, data); err != nil {
		return err
	}

	// Vite writes relative links to assets, because the prefix is unknown at build time. Pages are served at
	// paths of any depth, so those links are made absolute.
	page := strings.NewReplacer(
		`<html lang="en"`, `<html lang="`+messages.Language+`" dir="`+messages.Direction+`"`,
		marker, elements.String(),
		"<!--placeholder-->", placeholder(messages),
		`"./assets/`, `"`+template.HTMLEscapeString(s.prefix)+"/assets/",
	).Replace(string(source))

	var frames []string
	if s.FrameSources != nil {
		frames = s.FrameSources(r, entry)
	}
	setPolicies(w.Header(), entry, data.Tiles, frames)
	write(w, r, htmlType, pageCaching, strings.NewReader(page))
	return nil
}

// placeholder returns what a page shows until its script has run; see build/first-screen.ts.
func placeholder(m *Messages) string {
	escaped := func(name string) string { return template.HTMLEscapeString(string(m.Shell[name])) }
	link := `<a id="reload" href="">` + escaped("reload") + "</a>"
	return `<p class="placeholder">` + Message(escaped("loading")).Format("link", link) +
		"<noscript> " + escaped("noScript") + "</noscript></p>"
}

// ServeManifest responds with the manifest that makes a hunt's player app installable.
func (s *Site) ServeManifest(w http.ResponseWriter, r *http.Request, hunt Hunt) error {
	type object = map[string]any
	brand := s.appearance(Player, hunt)
	var icons []object
	for _, size := range []int{192, 512} {
		for _, purpose := range []string{"any", "maskable"} {
			icons = append(icons, object{
				"src": brand.Icon(size), "sizes": fmt.Sprintf("%dx%[1]d", size), "purpose": purpose,
			})
		}
	}

	app := s.prefix + "/h/" + hunt.ID
	body, err := json.Marshal(object{
		"id":               app,
		"start_url":        app,
		"scope":            app,
		"name":             hunt.name(),
		"display":          "standalone",
		"theme_color":      brand.Color,
		"background_color": brand.Color,
		"icons":            icons,
	})
	if err != nil {
		return err
	}

	write(w, r, "application/manifest+json", pageCaching, bytes.NewReader(body))
	return nil
}
