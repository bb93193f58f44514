// Package sandbox serves the files of interactive clues. These files are an organizer's code, and have the same host
// as the console and every other hunt. They must not be able to use that host's cookies or storage, so each response
// has headers that isolate it. Isolation thus does not depend on the attributes of the frame that shows the page.
package sandbox

import (
	"archive/zip"
	"cmp"
	_ "embed"
	"fmt"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
)

// library is served under libraryName in every bundle that has no such file.
//
//go:embed cairn.js
var library string

const libraryName = "cairn.js"

// CheckRequest rejects two uses of a file that a browser's Fetch Metadata headers reveal. It is only a second
// defense: browsers send those headers only to secure origins, so isolation cannot depend on them.
func CheckRequest(r *http.Request) error {
	switch r.Header.Get("Sec-Fetch-Dest") {
	case "document":
		// Opened as a page of its own, the file could imitate the console under the console's host name.
		return fsm.Errorf(fsm.Forbidden, "this page works only inside its clue; open the hunt")
	case "script", "worker", "sharedworker", "serviceworker":
		// Cairn's own pages allow scripts from their origin (script-src 'self'), which would include this file.
		// A clue's page has an opaque origin, so its requests can be told apart from theirs.
		if r.Header.Get("Sec-Fetch-Site") == "same-origin" && r.Header.Get("Origin") != "null" {
			return fsm.Errorf(fsm.Forbidden, "only the clue's page may run this script")
		}
	}
	return nil
}

// SetHeaders gives a document an opaque origin. It can load files only from the CSP sources in own, and only
// pages of the given origins can frame it.
func SetHeaders(h http.Header, own, origins []string) {
	// Without allow-forms a form has no submit event. form-action keeps it from being sent.
	h.Set("Content-Security-Policy", "sandbox allow-scripts allow-forms; "+
		"default-src "+strings.Join(own, " ")+" data: blob: 'unsafe-inline' 'unsafe-eval'; "+
		"frame-src 'none'; object-src 'none'; form-action 'none'; "+
		"frame-ancestors "+cmp.Or(strings.Join(origins, " "), "'none'"))
	h.Set("Referrer-Policy", "no-referrer")

	// For an opaque origin, its own modules, fonts and fetches are cross-origin.
	h.Set("Access-Control-Allow-Origin", "*")
}

// mediaTypes does not use package mime, whose table differs between machines.
var mediaTypes = map[string]string{
	".html": "text/html; charset=utf-8", ".htm": "text/html; charset=utf-8", ".css": "text/css; charset=utf-8",
	".js": "text/javascript; charset=utf-8", ".mjs": "text/javascript; charset=utf-8",
	".txt": "text/plain; charset=utf-8", ".vtt": "text/vtt",
	".json": "application/json", ".wasm": "application/wasm", ".xml": "application/xml",
	".svg": "image/svg+xml", ".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg",
	".gif": "image/gif", ".webp": "image/webp", ".avif": "image/avif",
	".mp3": "audio/mpeg", ".m4a": "audio/mp4", ".ogg": "audio/ogg", ".opus": "audio/ogg", ".wav": "audio/wav",
	".flac": "audio/flac", ".mp4": "video/mp4", ".webm": "video/webm",
	".woff": "font/woff", ".woff2": "font/woff2", ".ttf": "font/ttf", ".otf": "font/otf",
}

// ServeFile responds with a file of a bundle, or returns NotFound. A name that is empty or ends with a slash
// means that directory's index. A compressed file is always served whole, because reaching a range in it would
// mean decompressing all that precedes it.
func ServeFile(w http.ResponseWriter, r *http.Request, files *zip.Reader, name string, maxAge time.Duration) error {
	if name == "" || strings.HasSuffix(name, "/") {
		name += zipfs.BundleIndex
	}
	content, size, err := open(files, name)
	if err != nil {
		return fsm.Errorf(fsm.NotFound, "the page has no readable file %.100q", name)
	}

	h := w.Header()
	h.Set("Content-Type", cmp.Or(mediaTypes[strings.ToLower(path.Ext(name))], "application/octet-stream"))
	h.Set("Cache-Control", fmt.Sprintf("private, max-age=%d, immutable", maxAge/time.Second))
	h.Set("Vary", "Sec-Fetch-Dest, Sec-Fetch-Site") // see CheckRequest

	// Only an uncompressed file can seek. A request for several ranges gets the whole file, because each range
	// would add headers and a seek.
	if seeker, ok := content.(io.ReadSeeker); ok && !strings.Contains(r.Header.Get("Range"), ",") {
		http.ServeContent(w, r, "", time.Time{}, seeker)
		return nil
	}

	h.Set("Content-Length", strconv.FormatInt(size, 10))
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = io.CopyN(w, content, size) // the client notices a short body
	}
	return nil
}

// open returns a file of a bundle and its uncompressed size.
func open(files *zip.Reader, name string) (content io.Reader, size int64, err error) {
	f := zipfs.Find(files, name)
	switch {
	case f == nil && path.Base(name) == libraryName:
		return strings.NewReader(library), int64(len(library)), nil
	case f == nil:
		return nil, 0, zip.ErrFormat
	case f.CompressedSize64 > 2*f.UncompressedSize64+1024:
		// A compressed stream can be padded with empty blocks. A small response would then cost a long read.
		return nil, 0, zip.ErrFormat
	case f.Method == zip.Store:
		content, err = f.OpenRaw()
	default:
		content, err = f.Open()
	}
	return content, int64(f.UncompressedSize64), err
}
