package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/hex"
	"io"
	"mime"
	"net/http"
	"strings"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/cluster/worker"
	"cairn/fsm"
	"cairn/fsm/partition"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

var mediaRoutes = []route{
	bindUpload(rest.UploadMedia, uploadMedia),
	bind(rest.DeleteMedia, deleteMedia),
	bindWriter(rest.DownloadMedia, downloadMedia),
}

// openTimeout bounds the wait for a file that this node has to fetch first.
const openTimeout = pipeline.MaxTimeout

// immutableFile is the Cache-Control of a file whose URL changes with its content.
const immutableFile = "private, max-age=31536000, immutable, no-transform"

func uploadMedia(c *call, p rest.UploadMediaParams, in io.Reader) (*rest.Media, error) {
	in = unloadingReader{in, c}
	var err error
	switch {
	case c.Principal.Role == access.RoleTeam:
		err = c.Acquire(c.Pools.Photos)
	case p.Page && p.Team == "":
		var page *worker.File
		if page, err = c.cleanPage(in); err == nil {
			defer page.Close()
			in = page.Reader()
		}
	default:
		err = c.Acquire(c.Pools.Files)
	}
	if err != nil {
		return nil, err
	}

	hevc := false
	b, err := c.game.Media.Upload(c.Ctx, c.session, media.Upload{
		Picture:      p.Picture,
		Clean:        p.Clean,
		KeepMetadata: p.KeepMetadata,
		FoundHEVC:    func() { hevc = true },
		ClaimedAt:    timeOrZero(p.ClaimedAt),
		Team:         p.Team,
		Size:         c.R.ContentLength,
		Body:         in,
	})
	if err != nil {
		return nil, err
	}
	return &rest.Media{ID: hex.EncodeToString(b.Hash[:]), Type: b.Type, Size: b.Size, HEVC: hevc}, nil
}

// maxPageUpload leaves room for the directory of a bundle whose files are not compressed.
const maxPageUpload = zipfs.MaxBundleBytes + 4<<20

// cleanPage returns an uploaded bundle without metadata. The caller must close it.
func (c *call) cleanPage(in io.Reader) (*worker.File, error) {
	if err := c.session.Require(permission.Organize); err != nil {
		return nil, err
	}
	tooLarge := pipeline.TooLarge(maxPageUpload)
	original, err := c.receive(in, maxPageUpload, tooLarge)
	if err != nil {
		return nil, err
	}
	defer original.Close()

	ctx := c.R.Context()
	cleaned, err := c.game.Workers.NewFile(ctx, maxPageUpload, tooLarge)
	if err != nil {
		return nil, err
	}
	files := worker.Options{File: original, Output: cleaned}
	if _, err := cleanPageTask.Run(ctx, c.game.Workers, nil, files); err != nil {
		cleaned.Close()
		return nil, err
	}
	return cleaned, nil
}

var cleanPageTask = worker.Define("clean-page", cleanBundle)

func cleanBundle(_ context.Context, _ *rest.None, s worker.Streams) (*rest.None, error) {
	if err := zipfs.CleanBundle(s.Output, s.File); err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "the page %v", err)
	}
	return nil, nil
}

// unloadingReader is the body of an upload, whose session does not keep its hunt while the client sends it.
type unloadingReader struct {
	io.Reader
	call *call
}

func (r unloadingReader) Read(p []byte) (int, error) {
	r.call.unload()
	return r.Reader.Read(p)
}

func deleteMedia(c *call, p rest.MediaPath, _ rest.None) (*rest.None, error) {
	return nil, c.game.Media.Delete(c.Ctx, c.session, p.Media)
}

func downloadMedia(c *call, p rest.DownloadMediaParams, _ rest.None) error {
	id := p.Media
	f, err := c.game.Media.Find(c.Ctx, c.session, id)
	if err != nil {
		return err
	}
	if media.VariesByTeam(c.session, id, f) {
		return c.servePersonalized(p, f)
	}
	if p.Thumbnail && f.Team != "" {
		return c.serveThumbnail(id, f)
	}
	return c.serveFile(id, f)
}

// serveFile responds with a file, observing ranges and conditions.
func (c *call) serveFile(id string, f *media.File) error {
	return c.serveContent(id, f, func() (io.ReadSeekCloser, error) { return c.openFile(f) })
}

// serveThumbnail responds with the thumbnail of a file, or with the file if it has none.
func (c *call) serveThumbnail(id string, f *media.File) error {
	ctx, cancel, err := c.beginDownload()
	if err != nil {
		return err
	}
	defer cancel()

	thumbnail, err := c.game.Media.Thumbnail(ctx, c.session, f)
	if err != nil {
		return err
	}
	if thumbnail == nil {
		return c.serveContent(id, f, func() (io.ReadSeekCloser, error) { return c.game.Media.Open(ctx, c.session, f) })
	}

	small := media.File{Blob: partition.Blob{Team: f.Team, Type: mediafile.JPEG, Size: int64(len(thumbnail))}}
	return c.serveContent(id+"-thumbnail", &small, func() (io.ReadSeekCloser, error) {
		return struct {
			io.ReadSeeker
			io.Closer
		}{bytes.NewReader(thumbnail), io.NopCloser(nil)}, nil
	})
}

// serveContent is serveFile with the headers of f and other content. It calls open only if the response has a body.
func (c *call) serveContent(id string, f *media.File, open func() (io.ReadSeekCloser, error)) error {
	etag := `"` + id + `"`
	var content io.ReadSeeker = io.NewSectionReader(nil, 0, f.Size) // enough for a response without a body
	cached := notModified(c.R.Header.Get("If-None-Match"), etag)
	if cached {
		c.R.Header.Set("If-None-Match", etag) // without what a proxy may have appended
	} else if c.R.Method != http.MethodHead {
		file, err := open()
		if err != nil {
			return err
		}
		defer file.Close()
		content = file
	}

	h := c.W.Header()
	h.Set("ETag", etag)
	if f.Team == "" && !f.NoStore {
		h.Set("Cache-Control", immutableFile)
	} else { // a team's photo or answer must not outlast a sign-out or an erasure
		h.Set("Cache-Control", "private, no-store, no-transform")
	}
	setContentHeaders(h, f)

	if r := c.R.Header.Get("Range"); strings.Contains(r, ",") || c.R.Method == http.MethodHead {
		c.R.Header.Del("Range") // each range could cost a block read; RFC 9110 allows ignoring the header
	}
	c.unload()
	http.ServeContent(c.Download(), c.R, "", time.Time{}, content)
	return nil
}

// beginDownload takes a lease for a download, and returns the context in which to open its file.
func (c *call) beginDownload() (context.Context, context.CancelFunc, error) {
	if err := c.Acquire(c.Pools.Downloads); err != nil {
		return nil, nil, err
	}
	c.Extend(openTimeout + pipeline.TransferIdle)
	ctx, cancel := context.WithTimeout(c.R.Context(), openTimeout)
	return ctx, cancel, nil
}

// openFile takes a lease for the download and opens the file.
func (c *call) openFile(f *media.File) (io.ReadSeekCloser, error) {
	ctx, cancel, err := c.beginDownload()
	if err != nil {
		return nil, err
	}
	defer cancel()
	return c.game.Media.Open(ctx, c.session, f)
}

// copyFile writes a file that the caller may download to w.
func (c *call) copyFile(id string, w io.Writer) error {
	f, err := c.game.Media.Find(c.Ctx, c.session, id)
	if err != nil {
		return err
	}
	file, err := c.openFile(f)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = io.Copy(w, file)
	return err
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
		base == "application/vnd.pmtiles": // an attachment that keeps its type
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
