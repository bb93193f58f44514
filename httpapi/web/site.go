// Package web serves the browser pages: the home page, the player app, the big screen and the console.
//
// Vite builds the TypeScript sources in src into dist/site, which this package embeds. A binary
// that was built without them serves a page that says how to build them. DESIGN.md describes the
// pages' data layer, caching and security policy.
package web

import (
	"bytes"
	"embed"
	"encoding/json"
	"io"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"
)

// dist always has a placeholder file, so that the package compiles before Vite has run.
//
//go:embed all:dist
var dist embed.FS

// Embedded returns the files that were built into this binary. There may be none.
func Embedded() fs.FS {
	files, _ := fs.Sub(dist, "dist/site") // fails only for an invalid name
	return files
}

// MissingNotice is what a server says at its start unless [IsEmbedded].
const MissingNotice = `This program was built without its web pages, so only the API and the command line work. ` +
	`For the console and the player app, install Node.js, and run "make install" in Cairn's source directory.`

// IsEmbedded reports whether this binary was built with the pages.
func IsEmbedded() bool {
	_, err := fs.Stat(Embedded(), manifestFile)
	return err == nil
}

// manifestFile lists the chunks of a build.
const manifestFile = "manifest.json"

// Site serves one build of the pages. It is safe for concurrent use.
type Site struct {
	// FrameSources, if set, returns the URLs under which the player app and the console may load frames.
	FrameSources func(*http.Request, Entry) []string

	files  fs.FS
	prefix string
	chunks map[string]chunk // by source file; empty if the pages are not built

	conversions conversions
}

// chunk is an entry of Vite's manifest: https://vite.dev/guide/backend-integration.
type chunk struct {
	File           string   `json:"file"`
	CSS            []string `json:"css"`
	Assets         []string `json:"assets"`
	Imports        []string `json:"imports"`
	DynamicImports []string `json:"dynamicImports"`
}

// New returns the site of Vite's output. Browsers reach it under prefix, which is empty or a path
// without a trailing slash.
func New(files fs.FS, prefix string) *Site {
	s := &Site{files: files, prefix: prefix, conversions: conversions{files: files}}
	if manifest, err := fs.ReadFile(files, manifestFile); err != nil || json.Unmarshal(manifest, &s.chunks) != nil {
		s.chunks = nil
	}
	return s
}

// offlineModule is the source of the chunk that the player app loads for a hunt with offline play.
const offlineModule = "src/offline/index.ts"

// mathModule is the source of the chunk that renders formulas. Only hunts with offline play load it in advance.
const mathModule = "src/ui/math.ts"

// HelpStylesheet returns the path of the style sheet of the help pages, or "" if the pages are not built.
func (s *Site) HelpStylesheet() string { return s.chunks["src/help/help.css"].File }

// assets returns the sorted files that an entry loads at once and, if lazy is set, on demand,
// except for offlineAssets.
func (s *Site) assets(entry Entry, lazy bool) []string {
	return s.filesOf(entry.file(), lazy)
}

// offlineAssets returns the sorted files that only hunts with offline play need.
func (s *Site) offlineAssets() []string {
	common := s.assets(Player, true)
	files := slices.Concat(s.filesOf(offlineModule, true), s.filesOf(mathModule, true))
	slices.Sort(files)
	return slices.DeleteFunc(slices.Compact(files), func(name string) bool {
		return name == "" || slices.Contains(common, name)
	})
}

// filesOf returns the sorted files of a source's chunk and of all that it imports, with lazy also on demand. It
// does not follow imports of offlineModule and mathModule.
func (s *Site) filesOf(source string, lazy bool) []string {
	var files []string
	for names, i := []string{source}, 0; i < len(names); i++ { // breadth first; names grows in the loop
		c := s.chunks[names[i]]
		files = slices.Concat(files, []string{c.File}, c.CSS, c.Assets)

		next := c.Imports
		if lazy {
			next = slices.Concat(next, c.DynamicImports)
		}
		for _, name := range next {
			if name != offlineModule && name != mathModule && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}

	slices.Sort(files)
	return slices.Compact(files)
}

// mediaTypes lists the kinds of file that are served. Package mime is not used, because its
// table depends on the machine.
var mediaTypes = map[string]string{
	".js":    "text/javascript; charset=utf-8",
	".css":   "text/css; charset=utf-8",
	".png":   "image/png",
	".svg":   "image/svg+xml",
	".wasm":  "application/wasm",
	".woff2": "font/woff2",
}

// workerPolicy applies to a script only if it is started as a Web Worker, which may then compile WebAssembly.
// Pages may not. Safari knows wasm-unsafe-eval from version 16, which offline play therefore needs.
const workerPolicy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self'; " +
	"frame-ancestors 'none'"

// ServeAsset responds with a file whose name contains its hash, so that it can be cached for ever.
// It returns false, and writes nothing, if there is no such file.
func (s *Site) ServeAsset(w http.ResponseWriter, r *http.Request, name string) bool {
	if path.Ext(name) == ".js" {
		w.Header().Set("Content-Security-Policy", workerPolicy)
	}
	return s.serveFile(w, r, "assets/"+name, "public, max-age=31536000, immutable")
}

// ServeWorker responds with the service worker, or returns false if the pages are not built. The
// directory of its URL is its scope.
func (s *Site) ServeWorker(w http.ResponseWriter, r *http.Request) bool {
	w.Header().Set("Content-Security-Policy", "default-src 'none'; connect-src 'self'")
	return s.serveFile(w, r, "sw.js", "no-cache")
}

// serveFile responds with a file of the build, or returns false if there is none that may be served.
func (s *Site) serveFile(w http.ResponseWriter, r *http.Request, name, caching string) bool {
	media := mediaTypes[path.Ext(name)]
	if media == "" {
		return false
	}

	// Pictures and fonts have no Brotli form, because they are compressed already.
	coding := codingNone
	f, err := s.files.Open(name + brotliSuffix)
	hasBrotli := err == nil
	if hasBrotli {
		coding = codingFor(r.Header.Get("Accept-Encoding"))
	} else if f, err = s.files.Open(name); err != nil {
		return false
	}
	defer f.Close()

	// The file is not copied, so a slow client holds no memory.
	body, ok := f.(io.ReadSeeker)
	if hasBrotli && coding != codingBrotli {
		converted, err := s.conversions.get(name+brotliSuffix, coding)
		body, ok = bytes.NewReader(converted), err == nil
	}
	if !ok {
		return false
	}

	w.Header().Set("Vary", "Accept-Encoding")
	if coding != codingNone {
		w.Header().Set("Content-Encoding", coding)
	}
	write(w, r, media, caching, body)
	return true
}

func write(w http.ResponseWriter, r *http.Request, media, caching string, body io.ReadSeeker) {
	w.Header().Set("Content-Type", media)
	w.Header().Set("Cache-Control", caching)
	if strings.Contains(r.Header.Get("Range"), ",") {
		r.Header.Del("Range") // each range adds headers and a seek; RFC 9110 allows ignoring them
	}
	http.ServeContent(w, r, "", time.Time{}, body)
}
