package hunt

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/media/picture"
	"cairn/cluster/hunt/query"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// Size limits of one upload, in bytes. Exceeding one, or a quota, is TooLarge.
const (
	MaxPhoto = partition.MaxTemporaryBytes // of a team
	MaxFile  = 512 << 20                   // of an organizer
)

// DefaultPhotoQuota is the default of Config.PhotoQuota.
const DefaultPhotoQuota = 10 << 30

// Quotas of one owner. A self-registered team has the small one until an organizer issues it a new token.
var (
	fileQuota     = partition.BlobUsage{Files: 10_000, Bytes: 4 << 30}
	teamQuota     = partition.BlobUsage{Files: 1000, Bytes: 512 << 20}
	openTeamQuota = partition.BlobUsage{Files: 200, Bytes: 64 << 20}
)

// maxTeamUploads bounds one team's uploads in progress on a node. More are RateLimited.
const maxTeamUploads = 4

// uploads is the service's state for admitting photos.
type uploads struct {
	quota int64 // see Config.PhotoQuota
	usage *recent[fsm.Incarnation, *photoUsage]

	mu     sync.Mutex
	active map[engine.Key]int
}

func newUploads(conf Config) *uploads {
	return &uploads{
		quota: cmp.Or(conf.PhotoQuota, DefaultPhotoQuota), active: map[engine.Key]int{},
		usage: newRecent[fsm.Incarnation, *photoUsage](conf.Rejected),
	}
}

func (u *uploads) begin(key engine.Key) (end func(), err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.active[key] >= maxTeamUploads {
		return nil, &fsm.Error{
			Kind: fsm.RateLimited, After: 2 * time.Second,
			Msg: "the team is uploading several photos already; try again when they are done",
		}
	}
	u.active[key]++
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.active[key]--
		if u.active[key] == 0 {
			delete(u.active, key)
		}
	}, nil
}

// Upload is a file to be stored.
type Upload struct {
	// Team owns the file, which must then be a photo. It defaults to the calling team. An organizer
	// leaves it empty to store a file of the hunt, which may be anything but a secret.
	Team fsm.TeamID
	Size int64 // announced by the client; negative if unknown
	Body io.Reader
	// Picture removes the metadata from a file of the hunt, which is otherwise kept byte for byte.
	Picture bool

	bulk *audit.Act // of the import that the file belongs to, if any
}

// act returns the engine.Upload.Act of u. The act is dated when the file has been received.
func (s Media) act(u Upload) func(partition.Blob) *audit.Act {
	return func(b partition.Blob) *audit.Act {
		act := s.teamAct()
		if act == nil || u.bulk != nil {
			return u.bulk
		}
		return new(act.Describe("media.upload", "media/"+hex.EncodeToString(b.Hash[:]),
			details(labeled("team", b.Owner), b.Type, fmt.Sprint(b.Size, " bytes"))))
	}
}

// Upload stores a file and returns once it is durable. Repeating it has no effect. A photo is
// stored without its metadata. ctx bounds only the checks before the body is read. It needs
// AccessMember.
func (s Media) Upload(ctx context.Context, u Upload) (partition.Blob, error) {
	if err := s.require(AccessMember); err != nil {
		return partition.Blob{}, err
	}
	s.req.Team = cmp.Or(u.Team, s.req.Who.Team)
	if s.req.Team != "" {
		return s.uploadPhoto(ctx, u)
	}
	body, mediaType, err := sniff(u, MaxFile, errFileTooLarge)
	if err != nil {
		return partition.Blob{}, err
	}
	return s.store.engine.Blobs().Put(context.WithoutCancel(ctx), engine.Upload{
		Hunt: s.ref, Type: mediaType, Quota: fileQuota, Act: s.act(u),
		Write: func(w io.Writer) error { return u.copyFile(w, body, mediaType) },
	})
}

func (s Media) uploadPhoto(ctx context.Context, u Upload) (b partition.Blob, err error) {
	if err := s.requireTeam(AccessTeam); err != nil {
		return b, err
	}
	end, err := s.service.uploads.begin(engine.Key{Hunt: s.ref.ID, Team: s.req.Team})
	if err != nil {
		return b, err
	}
	defer end()
	quota, used, err := s.admitPhoto(ctx)
	if err != nil {
		return b, err
	}
	closed := s.requirePhotoClue(ctx)
	if fsm.KindOf(closed) == fsm.ClueClosed {
		quota = partition.BlobUsage{} // admits only a repeated upload, such as that of the photo that solved the clue
	} else if closed != nil {
		return b, closed
	}
	body, mediaType, err := sniff(u, MaxPhoto,
		fsm.Errorf(fsm.TooLarge, "a photo may have at most %d MiB; choose a lower resolution", MaxPhoto>>20))
	switch {
	case err != nil:
		return b, err
	case mediaType == picture.HEIC:
		return b, fsm.Errorf(fsm.Invalid,
			"HEIC photos are not supported; send a JPEG (on an iPhone: Settings, Camera, Formats, Most Compatible)")
	case !picture.CanStrip(mediaType):
		return b, fsm.Errorf(fsm.Invalid, "the file is not a photo; send a JPEG, PNG or WebP picture")
	}
	b, err = s.store.engine.Blobs().Put(context.WithoutCancel(ctx), engine.Upload{
		Hunt: s.ref, Owner: s.req.Team, Type: mediaType, Quota: quota, Expires: s.photoExpiry, Act: s.act(u),
		Write: func(w io.Writer) error {
			err := picture.Strip(w, body, mediaType)
			if err == nil {
				_, err = io.Copy(io.Discard, body) // a client may not read the response before it has sent everything
			}
			return err
		},
	})
	switch {
	case closed != nil && fsm.KindOf(err) == fsm.TooLarge:
		err = closed
	case errors.Is(err, picture.ErrMalformed):
		err = fsm.Errorf(fsm.Invalid, "%v; take the photo again", err)
	case errors.Is(err, picture.ErrTooManyPixels):
		err = fsm.Errorf(fsm.TooLarge, "%v; choose a lower resolution", err)
	case err == nil:
		used.add(b)
	}
	return b, err
}

// admitPhoto returns the team's quota, and the hunt's usage, to which the caller adds. The hunt's
// quota can be exceeded by the uploads in progress, by temporary ones that guesses name later, and by
// what other nodes admit in recentAge.
func (s Media) admitPhoto(ctx context.Context) (quota partition.BlobUsage, used *photoUsage, err error) {
	restricted, _, err := query.Team(ctx, s.store.engine, view.Scope{Hunt: s.ref}, s.req.Team, engine.Default,
		view.CheckUploader{Team: s.req.Team, Generation: s.generation()})
	if err != nil {
		return quota, nil, err
	}
	store := s.store
	ref := s.ref
	read := func(ctx context.Context) (*photoUsage, error) { return store.photoUsage(ctx, ref) }
	f, _, err := s.service.uploads.usage.get(ctx, store.huntHolder(ref.ID), ref.Incarnation, read)
	if err != nil {
		return quota, nil, err
	}
	quota = teamQuota
	limit := s.service.uploads.quota
	if restricted { // anyone may have created such teams, so they cannot use up the others' space
		quota = openTeamQuota
		limit = limit / 2
	}
	if f.value.kept.Load() >= limit || s.req.Who.isTeam() && f.value.temporary.Load() >= limit {
		return quota, nil, fsm.Errorf(fsm.TooLarge, "the hunt has no space left for photos; tell the organizers")
	}
	return quota, f.value, nil
}

// sniff returns an upload's media type, and its body, which fails with tooLarge beyond limit bytes.
func sniff(u Upload, limit int64, tooLarge error) (body io.Reader, mediaType string, err error) {
	if u.Size > limit {
		return nil, "", tooLarge
	}
	buffered := bufio.NewReader(&limitedReader{u.Body, limit, tooLarge})
	head, err := buffered.Peek(picture.SniffLen)
	switch {
	case err != nil && err != io.EOF: //nolint:errorlint // io.Reader returns it unwrapped
		return nil, "", err
	case len(head) == 0:
		return nil, "", fsm.Errorf(fsm.Invalid, "the request's body is empty; it must be the file")
	}
	return buffered, picture.Type(head), nil
}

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
