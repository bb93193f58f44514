package media

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/cluster/hunt/media/secrets"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// Size limits of one upload, in bytes. Exceeding one, or a quota, is TooLarge.
const (
	MaxPhoto = partition.MaxTemporaryBytes // of a team
	MaxFile  = 512 << 20                   // of an organizer
)

// DefaultPhotoQuota is the default of the bytes that all teams of one hunt may upload.
const DefaultPhotoQuota = 10 << 30

// Quotas of one team or hunt. A self-registered team has the small one until an organizer issues it a new token.
var (
	fileQuota     = partition.BlobUsage{Files: 10_000, Bytes: 4 << 30}
	teamQuota     = partition.BlobUsage{Files: 1000, Bytes: 512 << 20}
	openTeamQuota = partition.BlobUsage{Files: 200, Bytes: 64 << 20}
)

// Upload is a file to be stored.
type Upload struct {
	// Team gets the file, which must then be a photo. It defaults to the calling team. An organizer
	// leaves it empty to store a file of the hunt, which may be anything but a secret.
	Team fsm.TeamID
	Size int64 // announced by the client; negative if unknown
	Body io.Reader
	// Picture removes the metadata from a file of the hunt.
	Picture bool
	// Clean does the same if the file is a picture or a recording, and keeps any other.
	Clean bool
	// KeepMetadata stores a file of the hunt byte for byte. Without any of these three, the hunt's keep_metadata
	// decides.
	KeepMetadata bool
	// FoundHEVC, if not nil, is called if a video that was cleaned has mediafile.Movie.HEVC.
	FoundHEVC func()
	// ClaimedAt is when a phone took a photo that it has queued, or 0; see view.CheckAnyClueOpen.
	ClaimedAt fsm.Time

	Bulk *audit.Act // of the import that the file belongs to, if any
}

// uploadAct returns the engine.Upload.Act of u. The act is dated when the file has been received.
func uploadAct(session *access.Session, u Upload) func(partition.Blob) *audit.Act {
	return func(b partition.Blob) *audit.Act {
		if !session.IsStaff() || u.Bulk != nil {
			return u.Bulk
		}
		return new(session.Act().Describe("media.upload", "media/"+hex.EncodeToString(b.Hash[:]),
			audit.Details(audit.Labeled("team", b.Team), b.Type, fmt.Sprint(b.Size, " bytes"))))
	}
}

// Upload stores a file and returns once it is durable. Repeating it has no effect. A photo is
// stored without its metadata. ctx bounds only the checks before the body is read. It needs
// permission.Member.
func (s *Service) Upload(ctx context.Context, session *access.Session, u Upload) (partition.Blob, error) {
	if err := session.Require(permission.Member); err != nil {
		return partition.Blob{}, err
	}

	st := s.meta.State()
	entry, exists := st.HuntByIncarnation(session.Ref().Incarnation)
	if !exists && session.IsStaff() { // deleted since the request was authorized, so no quota would apply
		return partition.Blob{}, access.HiddenHunt(session.Ref().ID)
	}

	ownerQuota := st.Quota(entry.Owner).FileBytes
	if entry.Owner != "" {
		body := &ownerBody{Reader: u.Body, service: s, owner: entry.Owner, quota: ownerQuota}
		defer body.release()
		u.Body = body
	}
	if team := cmp.Or(u.Team, session.Who().Team); team != "" {
		return s.uploadPhoto(ctx, session.ForTeam(team), entry.Owner, u)
	}

	body, mediaType, err := sniff(u, MaxFile, errFileTooLarge)
	if err != nil {
		return partition.Blob{}, err
	}

	hasMetadata := mediafile.IsPicture(mediaType) || mediafile.IsRecording(mediaType)
	var cleaning *compiled.Hunt
	if hasMetadata {
		cleaning = s.cleaningHunt(ctx, session, u)
	}
	if cleaning != nil {
		r, clean, err := s.receiveDownload(cleaning, body)
		if err != nil {
			return partition.Blob{}, err
		}
		defer r.close()
		body, u.Clean = r.reader(), clean
	}

	u.Picture = u.Picture || (u.Clean && hasMetadata)
	write := func(w io.Writer) error { return u.copyFile(w, body, mediaType) }
	if u.Picture && mediaType == mediafile.SVG {
		cleaned, err := s.receiveDrawing(ctx, body)
		if err != nil {
			return partition.Blob{}, err
		}
		write = func(w io.Writer) error {
			_, err := w.Write(cleaned)
			return err
		}
	}
	if u.Picture && mediafile.IsMovie(mediaType) {
		r, err := s.receiveRecording(body, mediaType)
		if errors.Is(err, mediafile.ErrMalformed) {
			err = fsm.Errorf(fsm.Invalid, "the file cannot be used: %v", mediafile.ErrCannotClean)
		}
		if err != nil {
			return partition.Blob{}, err
		}
		defer r.close()

		body = r.reader()
		if r.movie.HEVC && u.FoundHEVC != nil {
			u.FoundHEVC()
		}
	}

	limit, _ := s.byteLimits(session.Ref())
	b, err := s.engine.Blobs().Put(context.WithoutCancel(ctx), engine.Upload{
		Hunt:  session.Ref(),
		Type:  mediaType,
		Quota: partition.BlobUsage{Files: fileQuota.Files, Bytes: limit},
		Payer: entry.Owner,
		Act:   uploadAct(session, u),
		Write: write,
	})

	// The partition's message names only what the owner's other files have left of the quota.
	sharesQuota := entry.Owner != "" && limit < ownerQuota
	if sharesQuota && fsm.KindOf(err) == fsm.TooLarge && !errors.Is(err, errFileTooLarge) {
		err = engine.ErrFileQuota(ownerQuota)
	}
	return b, err
}

// sniff returns an upload's media type, and its body, which fails with tooLarge beyond limit bytes.
func sniff(u Upload, limit int64, tooLarge error) (body io.Reader, mediaType string, err error) {
	if u.Size > limit {
		return nil, "", tooLarge
	}
	buffered := bufio.NewReader(&limitedReader{u.Body, limit, tooLarge})
	head, err := buffered.Peek(mediafile.SniffLen)
	switch {
	case err != nil && err != io.EOF: //nolint:errorlint // io.Reader returns it unwrapped
		return nil, "", err
	case len(head) == 0:
		return nil, "", fsm.Errorf(fsm.Invalid, "the request's body is empty; it must be the file")
	}
	return buffered, mediafile.Type(head), nil
}

// limitedReader fails beyond its limit, where an io.LimitedReader would silently truncate the file.
type limitedReader struct {
	r        io.Reader
	left     int64
	exceeded error
}

func (l *limitedReader) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	l.left -= int64(n)
	if l.left < 0 {
		return 0, l.exceeded
	}
	return n, err
}

// drawingReader reserves the memory for cleaning an SVG file, as its bytes arrive.
type drawingReader struct {
	ctx  context.Context
	r    io.Reader
	read int
}

func (d *drawingReader) Read(p []byte) (int, error) {
	const copies = 6 // that mediafile.Clean holds at most

	n, err := d.r.Read(p)
	d.read += n
	return n, cmp.Or(admission.Reserve(d.ctx, copies*min(d.read, mediafile.MaxSVG)), err)
}

var errFileTooLarge = fsm.Errorf(fsm.TooLarge, "a file may have at most %d MiB", MaxFile>>20)

// copyFile writes the stored form of a file of the hunt. It returns Invalid for a secret, and for
// a picture or a recording that cannot be cleaned.
func (u Upload) copyFile(w io.Writer, body io.Reader, mediaType string) (err error) {
	if u.Picture {
		err = mediafile.Clean(w, body, mediaType)
	} else {
		err = secrets.Copy(w, body)
	}

	if _, found := errors.AsType[secrets.Error](err); found {
		err = fsm.Errorf(fsm.Invalid, "the file %v", err)
	} else if mediafile.IsRejection(err) {
		err = fsm.Errorf(fsm.Invalid, "the file cannot be used: %v", err)
	} else if err != nil {
		return err
	}

	// A client may not read the response before it has sent everything, so the rest of the body is consumed even
	// if the file is rejected.
	if _, err := io.Copy(io.Discard, body); err != nil {
		return err
	}
	return err
}

// CleanedID returns the id that the file with the given id has without its metadata. A file that is no picture or
// recording keeps its id. So does a recording that cannot be cleaned, because an earlier version may have stored it,
// and the archive of its hunt must remain usable. WarnOfPositions then reports its position.
func CleanedID(id string, content io.Reader) (string, error) {
	original := sha256.New()
	u := Upload{Size: -1, Body: io.TeeReader(content, original), Picture: true}
	body, mediaType, err := sniff(u, MaxFile, errFileTooLarge)
	if err != nil {
		return id, err
	}

	cleaned := sha256.New()
	switch {
	case mediafile.IsPicture(mediaType):
		err = u.copyFile(cleaned, body, mediaType)
	case mediafile.IsRecording(mediaType):
		if err = cleanRecording(cleaned, body, mediaType); mediafile.IsRejection(err) {
			return id, nil
		}
	default:
		return id, nil
	}

	if err != nil {
		return "", err
	}
	if hex.EncodeToString(original.Sum(nil)) != id {
		return id, nil // its upload reports that it has been changed
	}
	return hex.EncodeToString(cleaned.Sum(nil)), nil
}
