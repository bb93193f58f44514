package httpapi

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/media"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// A transfer has no fixed deadline. It fails if it makes no progress for transferIdle, or if it
// falls that far behind minTransferRate.
const (
	transferIdle    = 45 * time.Second
	minTransferRate = 2 << 10 // bytes per second
	// storeTimeout covers the engine's longest wait for an upload to become durable.
	storeTimeout = 6 * time.Minute
	// openTimeout bounds the wait for a file that this node has to fetch first.
	openTimeout = MaxTimeout
)

func mediaRoutes() []route {
	return []route{
		{Operation: rest.UploadMedia.Operation, handle: postMedia},
		{Operation: rest.DownloadMedia.Operation, handle: getMedia},
		{Operation: rest.DeleteMedia.Operation, handle: deleteMedia},
	}
}

func postMedia(c *call) error {
	isPicture, err := boolParam(c.r.URL.Query(), "picture")
	if err != nil {
		return err
	}
	pool := c.pools.files
	if c.principal.Role == access.RoleTeam {
		pool = c.pools.photos
	}
	if err := c.acquire(pool); err != nil {
		return err
	}
	b, err := c.game.Media.Upload(c.ctx, c.session, media.Upload{
		Picture: isPicture,
		Team:    fsm.TeamID(c.r.URL.Query().Get("team")), Size: c.r.ContentLength,
		Body: &uploadBody{call: c, pace: newPace(c)},
	})
	if err != nil {
		return err
	}
	return c.write(http.StatusCreated, rest.Media{ID: hex.EncodeToString(b.Hash[:]), Type: b.Type, Size: b.Size})
}

func deleteMedia(c *call) error {
	if err := c.game.Media.Delete(c.ctx, c.session, c.param("media")); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func getMedia(c *call) error {
	id := c.param("media")
	f, err := c.game.Media.Find(c.ctx, c.session, id)
	if err != nil {
		return err
	}
	return c.serveFile(id, f)
}

// serveFile responds with a file, observing ranges and conditions.
func (c *call) serveFile(id string, f *media.File) error {
	etag := `"` + id + `"`
	var content io.ReadSeeker = io.NewSectionReader(nil, 0, f.Size) // enough for a response without a body
	cached := notModified(c.r.Header.Get("If-None-Match"), etag)
	if cached {
		c.r.Header.Set("If-None-Match", etag) // without what a proxy may have appended
	} else if c.r.Method != http.MethodHead {
		file, err := c.openFile(f)
		if err != nil {
			return err
		}
		defer file.Close()
		content = file
	}
	h := c.w.Header()
	h.Set("ETag", etag)
	if f.Owner == "" {
		h.Set("Cache-Control", "private, max-age=31536000, immutable, no-transform")
	} else { // a team's photo must not outlast a sign-out or an erasure
		h.Set("Cache-Control", "private, no-store, no-transform")
	}
	setContentHeaders(h, f)
	if r := c.r.Header.Get("Range"); strings.Contains(r, ",") || c.r.Method == http.MethodHead {
		c.r.Header.Del("Range") // each range could cost a block read; RFC 9110 allows ignoring the header
	}
	http.ServeContent(&downloadWriter{c.w, newPace(c)}, c.r, "", time.Time{}, content)
	return nil
}

// openFile takes a lease for the download and opens the file.
func (c *call) openFile(f *media.File) (io.ReadSeekCloser, error) {
	if err := c.acquire(c.pools.downloads); err != nil {
		return nil, err
	}
	newPace(c).extend(openTimeout + transferIdle)
	ctx, cancel := context.WithTimeout(c.r.Context(), openTimeout)
	defer cancel()
	return c.game.Media.Open(ctx, c.session, f)
}

// mediaPolicy keeps a file that is opened as a page from running script, submitting forms or
// loading anything. allow-same-origin lets the browser's own player send the cookie.
const mediaPolicy = "sandbox allow-same-origin allow-downloads; default-src 'none'; img-src 'self' data:; " +
	"media-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'none'"

// setContentHeaders declares only types that cannot contain script as inline. An SVG picture is an
// attachment, which still displays in an img element, where script never runs. A PDF is one too,
// because not every browser's viewer works in a sandbox.
func setContentHeaders(h http.Header, f *media.File) {
	mediaType := f.Type
	disposition := "attachment"
	base, _, _ := strings.Cut(mediaType, ";")
	switch class, _, _ := strings.Cut(base, "/"); {
	case base == "image/svg+xml", base == "application/pdf", base == "application/zip",
		base == "application/vnd.pmtiles":
	case class == "image", class == "audio", class == "video", base == "application/ogg", base == "text/plain":
		disposition = "inline"
	default:
		mediaType = "application/octet-stream"
	}
	if f.Name != "" {
		disposition = cmp.Or(mime.FormatMediaType(disposition, map[string]string{"filename": f.Name}), disposition)
	}
	h.Set("Content-Type", mediaType)
	h.Set("Content-Disposition", disposition)
	h.Set("Content-Security-Policy", mediaPolicy)
}

// pace moves a connection's deadlines as a transfer progresses.
type pace struct {
	control *http.ResponseController
	began   time.Time
	bytes   int64
}

func newPace(c *call) *pace {
	return &pace{control: http.NewResponseController(c.w), began: time.Now()}
}

// advance sets the deadline for the bytes after the next n.
func (p *pace) advance(n int) {
	p.bytes += int64(n)
	ahead := time.Duration(p.bytes/minTransferRate)*time.Second - time.Since(p.began)
	p.extend(transferIdle + min(ahead, 0))
}

// extend sets both deadlines, because either ends the request. Writing gets longer, so that the
// failure of a read can be reported. If the connection has no deadlines, there is nothing to extend.
func (p *pace) extend(by time.Duration) {
	_ = p.control.SetReadDeadline(time.Now().Add(by))
	_ = p.control.SetWriteDeadline(time.Now().Add(by + 5*time.Second))
}

// uploadBody is the body of an upload. It ends with io.EOF only if the request's token is still valid.
type uploadBody struct {
	call    *call
	pace    *pace
	authErr error // of the check at the end; every later Read repeats it
}

func (b *uploadBody) Read(p []byte) (int, error) {
	if b.authErr != nil {
		return 0, b.authErr
	}
	if !b.call.w.unread {
		return 0, io.EOF
	}
	b.pace.advance(0)
	n, err := b.call.r.Body.Read(p)
	b.pace.bytes += int64(n)
	if errors.Is(err, io.EOF) {
		b.call.w.unread = false
		b.pace.extend(storeTimeout)
		b.authErr = b.call.reauthenticate()
		if b.authErr != nil {
			return 0, b.authErr
		}
	} else if err != nil {
		err = fsm.Errorf(fsm.Unavailable, "the upload was interrupted or too slow, and nothing was stored; try again")
	}
	return n, err
}

type downloadWriter struct {
	http.ResponseWriter
	pace *pace
}

func (w *downloadWriter) Write(p []byte) (int, error) {
	w.pace.advance(len(p))
	return w.ResponseWriter.Write(p)
}
