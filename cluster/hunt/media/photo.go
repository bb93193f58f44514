package media

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// MaxTeamUploads bounds one team's uploads in progress on a node. More are RateLimited.
const MaxTeamUploads = 4

// uploadPhoto stores a team's photo or video without its metadata. payer is the hunt's owner, if any.
func (s *Service) uploadPhoto(
	ctx context.Context, session *access.Session, payer string, u Upload,
) (b partition.Blob, err error) {
	if err := session.RequireTeam(permission.Team); err != nil {
		return b, err
	}
	end, err := s.beginUpload(engine.Key{Hunt: session.Ref(), Team: session.Team()})
	if err != nil {
		return b, err
	}
	defer end()

	quota, claim, err := s.admitPhoto(ctx, session)
	if err != nil {
		return b, err
	}

	// A phone that has missed a response uploads its photo again, even if that photo has solved the last photo
	// clue. A file that the team already has needs no quota, so an empty one admits exactly such repetitions.
	closedErr := s.requirePhotoClue(ctx, session, u.ClaimedAt)
	if fsm.KindOf(closedErr) == fsm.ClueClosed {
		quota = partition.BlobUsage{}
	} else if closedErr != nil {
		return b, closedErr
	}

	// From here on the request waits for its client, and must not keep the hunt in memory. The session is a copy
	// that Upload has made, so its caller's is not affected.
	session.Unload()
	body, mediaType, err := sniff(u, MaxPhoto,
		fsm.Errorf(fsm.TooLarge,
			"a photo or video may have at most %d MiB; choose a lower resolution, or record a shorter video",
			MaxPhoto>>20))
	switch {
	case err != nil:
		return b, err
	case mediaType == mediafile.HEIC:
		return b, fsm.Errorf(fsm.Invalid,
			"HEIC photos are not supported; send a JPEG (on an iPhone: Settings, Camera, Formats, Most Compatible)")
	case !mediafile.CanStrip(mediaType):
		return b, fsm.Errorf(fsm.Invalid,
			"the file is not a photo or video; send a JPEG, PNG or WebP picture, or an MP4, MOV or WebM video")
	}

	b, err = s.storePhoto(ctx, body, claim, engine.Upload{
		Hunt:    session.Ref(),
		Team:    session.Team(),
		Type:    mediaType,
		Quota:   quota,
		Payer:   payer,
		Act:     uploadAct(session, u),
		Expires: func() fsm.Time { return s.photoExpiry(session) },
	})

	switch {
	case err == nil && session.Who().IsTeam(): // an import of thousands of photos must not wait for their thumbnails
		s.drawAtUpload(ctx, session, b)
	case closedErr != nil && fsm.KindOf(err) == fsm.TooLarge:
		err = closedErr // the file is new, so the empty quota has rejected it
	case errors.Is(err, mediafile.ErrMalformed) && mediafile.IsVideo(mediaType):
		err = fsm.Errorf(fsm.Invalid, "the video is damaged, or has more than picture and sound; record it again")
	case errors.Is(err, mediafile.ErrMalformed):
		err = fsm.Errorf(fsm.Invalid, "%v; take the photo again", err)
	case errors.Is(err, mediafile.ErrTooLong):
		err = fsm.Errorf(fsm.TooLarge, "%v; record a shorter one", err)
	case errors.Is(err, mediafile.ErrTooManyPixels):
		err = fsm.Errorf(fsm.TooLarge, "%v; choose a lower resolution", err)
	}
	return b, err
}

// storePhoto stores body without its metadata, as an upload that lacks only Write. It passes the size to claim,
// whose error rejects the upload.
func (s *Service) storePhoto(
	ctx context.Context, body io.Reader, claim func(size int64) error, u engine.Upload,
) (partition.Blob, error) {
	mediaType := u.Type
	if mediaType == mediafile.QuickTime {
		u.Type = mediafile.MP4 // browsers play it under that type
	}

	content := func() io.Reader { return body }
	if mediafile.IsVideo(mediaType) {
		video, err := s.receiveRecording(body, mediaType)
		if err != nil {
			return partition.Blob{}, err
		}
		defer video.close()
		content = video.reader
	}

	var stored byteCounter
	u.Write = func(w io.Writer) error {
		stored = 0
		err := mediafile.Strip(io.MultiWriter(w, &stored), content(), mediaType)
		if err == nil {
			_, err = io.Copy(io.Discard, body) // a client may not read the response before it has sent everything
		}
		if err != nil {
			return err
		}
		return claim(int64(stored))
	}
	b, err := s.engine.Blobs().Put(context.WithoutCancel(ctx), u)

	// Uploads that no guess names, such as one clip or many small photos, would block the team's next upload until they
	// expire. A photo cannot be read again, so it is stored when its phone retries.
	blocked := fsm.KindOf(err) == fsm.RateLimited
	if blocked && s.replaceAbandoned(ctx, u.Hunt, u.Team, int64(stored)) && mediafile.IsVideo(mediaType) {
		return s.engine.Blobs().Put(context.WithoutCancel(ctx), u)
	}
	return b, err
}

type byteCounter int64

func (n *byteCounter) Write(p []byte) (int, error) {
	*n += byteCounter(len(p))
	return len(p), nil
}

// beginUpload counts an upload against its team's MaxTeamUploads, until end is called.
func (s *Service) beginUpload(key engine.Key) (end func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.active[key] >= MaxTeamUploads {
		return nil, &fsm.Error{
			Kind: fsm.RateLimited, After: 2 * time.Second,
			Msg: "the team is uploading several photos already; try again when they are done",
		}
	}

	s.active[key]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.active[key]--
		if s.active[key] == 0 {
			delete(s.active, key)
		}
	}, nil
}

var errNoPhotoSpace = fsm.Errorf(fsm.TooLarge, "the hunt has no space left for photos; tell the organizers")

// admitPhoto returns the team's quota, and a function that counts the received photo against the hunt's quota. The
// hunt's quota can be exceeded by the uploads in progress of invited teams, by their temporary uploads that guesses
// name later, and by what other nodes admit in cache.MaxAge.
func (s *Service) admitPhoto(
	ctx context.Context, session *access.Session,
) (quota partition.BlobUsage, claim func(size int64) error, err error) {
	restricted, _, err := call.ReadTeam(ctx, s.engine, session.Scope(), session.Team(), engine.Default,
		view.CheckUploader{Team: session.Team(), Generation: session.Generation()})
	if err != nil {
		return quota, nil, err
	}

	h, err := s.huntCache.Load(ctx, session.Ref())
	if err != nil {
		return quota, nil, err
	}
	used, err := s.usage.Get(ctx, h, struct{}{})
	if err != nil {
		return quota, nil, err
	}

	// Anyone may have registered a restricted team, and could begin many uploads at once, or name its temporary
	// uploads only after the last was admitted. So both kinds count, and the space is checked again at the end.
	if restricted {
		limit := s.openPhotoLimit(h.Ref(), used.Invited)
		if used.total() >= limit {
			return quota, nil, errNoPhotoSpace
		}
		ref := h.Ref()
		return openTeamQuota, func(size int64) error { return s.claimOpenSpace(ctx, ref, size, limit) }, nil
	}

	// An organizer's upload is never temporary.
	count := &used.Kept
	if session.Who().IsTeam() {
		count = &used.Temporary
	}
	_, limit := s.byteLimits(h.Ref())
	if atomic.LoadInt64(&used.Kept) >= limit || atomic.LoadInt64(count) >= limit {
		return quota, nil, errNoPhotoSpace
	}
	return teamQuota, func(size int64) error {
		atomic.AddInt64(count, size)
		return nil
	}, nil
}

// claimOpenSpace adds the photo of a restricted team to the hunt's usage, unless that would then exceed limit.
func (s *Service) claimOpenSpace(ctx context.Context, hunt fsm.HuntRef, size, limit int64) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout) // an upload outlasts ctx
	defer cancel()
	h, err := s.huntCache.Load(ctx, hunt)
	if err != nil {
		return err
	}
	used, err := s.usage.Get(ctx, h, struct{}{})
	if err != nil {
		return err
	}

	if atomic.AddInt64(&used.Temporary, size)+atomic.LoadInt64(&used.Kept) > limit {
		atomic.AddInt64(&used.Temporary, -size)
		return errNoPhotoSpace
	}
	return nil
}

// claimTimeout bounds the read of a hunt's usage at the end of an upload.
const claimTimeout = 5 * time.Second

// UploadLifetime is how long a team's upload is kept unless a guess names it.
const UploadLifetime = 15 * time.Minute

// photoUsage is the bytes of all teams' photos in a hunt. For invited teams, the quota applies to each count
// separately, so uploads that no guess names do not use the space of those that one does.
type photoUsage struct {
	Kept      int64 `cbor:"1,keyasint,omitempty"` // accessed atomically once it is cached
	Temporary int64 `cbor:"2,keyasint,omitempty"` // likewise
	Invited   int64 `cbor:"3,keyasint,omitempty"` // see view.PhotoUsage
}

func (u *photoUsage) total() int64 { return atomic.LoadInt64(&u.Kept) + atomic.LoadInt64(&u.Temporary) }

// usageWait is how long an upload waits for the hunt's aggregator.
const usageWait = time.Second

// readPhotoUsage reads any replica, so that a partition without a leader does not block the uploads of
// the others.
func (s *Service) readPhotoUsage(ctx context.Context, h *compiled.Hunt, _ struct{}) (*photoUsage, error) {
	parts, _, err := call.ReadAll(ctx, s.engine, view.Scope{Hunt: h.Ref()}, engine.Stale, view.GetPhotoUsage{})
	total := new(photoUsage)
	for _, p := range parts {
		total.Kept += p.Kept
		total.Temporary += p.Temporary
		total.Invited = min(total.Invited+p.Invited, view.MaxInvited)
	}
	return total, err
}

// photoExpiry returns the partition.Blob.Expires of a photo that has just been received. An
// organizer's is permanent, because an import stores guesses and photos separately.
func (s *Service) photoExpiry(session *access.Session) fsm.Time {
	if !session.Who().IsTeam() {
		return 0
	}
	return s.meta.Now() + fsm.Time(UploadLifetime.Microseconds())
}

// requirePhotoClue returns an error if the caller is a team that has no open photo clue.
func (s *Service) requirePhotoClue(ctx context.Context, session *access.Session, claimedAt fsm.Time) error {
	if !session.Who().IsTeam() {
		return nil
	}
	if err := session.Load(ctx); err != nil {
		return err
	}

	version := session.Hunt().Version
	rejection := s.checkPhotoClues(ctx, session, claimedAt)
	if rejection == nil {
		return nil
	}

	// This node may lack the version of the hunt that added the clue.
	if err := session.Refresh(ctx); err != nil {
		return err
	}
	if session.Hunt().Version == version {
		return rejection
	}
	return s.checkPhotoClues(ctx, session, claimedAt)
}

func (s *Service) checkPhotoClues(ctx context.Context, session *access.Session, claimedAt fsm.Time) error {
	check := view.CheckAnyClueOpen{Team: session.Team(), Generation: session.Generation(), ClaimedAt: claimedAt}
	for i := range session.Hunt().Document.Clues {
		if c := &session.Hunt().Document.Clues[i]; c.TakesUpload() {
			check.Clues = append(check.Clues, c.ID)
		}
	}
	_, _, err := call.ReadTeam(ctx, s.engine, session.ScopeNow(), session.Team(), engine.Default, check)
	return err
}

// Maintain removes the expired uploads of the partitions that this node leads, and the thumbnails of erased photos.
func (s *Service) Maintain(ctx context.Context) {
	s.dropErasedThumbnails()
	for _, r := range s.engine.Replicas() {
		if r.Leads() {
			s.expireUploads(ctx, r)
		}
	}
}

// expireUploads removes the uploads of a partition that no guess has named in time. Their content is
// collected like any other without a reference.
func (s *Service) expireUploads(ctx context.Context, r engine.Replica) {
	ctx, cancel := context.WithTimeout(ctx, compiled.MaintainTimeout)
	defer cancel()

	st, now := s.meta.State(), s.meta.Now()
	for ref, h := range compiled.LoadedHunts(r, st) {
		var cmd *partition.Command
		r.View(func(m *partition.Machine) { cmd = m.ExpireBlobs(ref, now) })
		if cmd == nil {
			continue
		}

		// Correcting a clock that was behind must not end the lifetime of a photo that was just uploaded. Until the
		// correction, uploads expire as usual, because a team may have only a few of them.
		restarted := now-st.PeriodStart(ref.ID, now) < fsm.Time(UploadLifetime.Microseconds())
		if restarted && !st.ClockBehind(now) {
			continue
		}
		if _, err := r.Propose(ctx, cmd); err != nil {
			s.log.Warn("failed to delete unused uploads; will retry", "hunt", h.ID, "partition", r.ID(), "err", err)
			return
		}
	}
}
