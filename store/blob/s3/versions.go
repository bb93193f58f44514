package s3

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"cairn/store/blob"
)

// In a bucket with versioning, a deletion by name only hides an object behind a delete marker. Backblaze B2 versions
// every bucket. Other stores, such as Cloudflare R2 and Garage, implement no request about versions, and credentials
// may not allow them. So a Store lists versions only after the store has said that it keeps some.
//
// See "Deleting object versions from a versioning-enabled bucket" in the Amazon S3 User Guide.

// retentionInterval is the time between two probes of a store that has refused to delete a version.
const retentionInterval = time.Hour

// retention is a finding that deleted objects remain in the bucket.
type retention struct {
	reason string
	found  time.Time
}

// Retention returns why the bucket keeps deleted objects, or "" if it is not known to. It makes no request: Check and
// Delete keep it current.
func (s *Store) Retention() string {
	if r := s.retention.Load(); r != nil {
		return r.reason
	}
	return ""
}

// Delete deletes an object, if it exists. With Config.EraseVersions it also deletes every version of the object, and
// returns blob.ErrRetained if the store hides the object but keeps a version.
func (s *Store) Delete(ctx context.Context, key string) error {
	var marked bool
	if err := s.remove(context.WithValue(ctx, markerKey{}, &marked), key, ""); err != nil {
		return err
	}
	if marked {
		s.versioned.Store(true)
	}
	if !s.eraseVersions || !s.versioned.Load() {
		return nil
	}

	err := s.noteRefusal(ctx, s.removeVersions(ctx, key, marked))
	if errors.Is(err, blob.ErrRetained) && !strings.HasPrefix(key, probePrefix) {
		err = errors.Join(err, s.Put(ctx, retainedPrefix+key, strings.NewReader(""), 0))
	}
	return err
}

// retainedPrefix, followed by a key, names an empty object which records that the store has refused to delete a version
// of that key. A probe cannot find such a refusal, because a legal hold applies to a single object.
const retainedPrefix = "retained/"

// DeleteRetained tries again to delete the versions that any Store of this bucket has failed to delete. It returns
// blob.ErrRetained at the first refusal, or if a probe has found that the bucket keeps all versions.
func (s *Store) DeleteRetained(ctx context.Context) error {
	err := s.retryRetained(ctx)
	if err == nil && s.Retention() != "" {
		err = s.probe(ctx) // the finding may be outdated
	}
	if err == nil && s.Retention() != "" {
		return blob.ErrRetained
	}
	return err
}

func (s *Store) retryRetained(ctx context.Context) error {
	for record, err := range s.list(ctx, retainedPrefix, false) {
		if err == nil {
			err = s.noteRefusal(ctx, s.removeVersions(ctx, strings.TrimPrefix(record.Key, retainedPrefix), false))
		}
		if err == nil {
			err = s.remove(ctx, record.Key, "")
		}
		if err != nil {
			return err
		}
		_ = s.removeVersions(ctx, record.Key, false) // an empty version may stay
	}
	return nil
}

// noteRefusal turns an error of removeVersions into blob.ErrRetained, unless it comes from an outage.
func (s *Store) noteRefusal(ctx context.Context, err error) error {
	if err == nil || mayPass(ctx, err) {
		return err
	}
	s.retention.Store(&retention{err.Error(), time.Now()})
	return fmt.Errorf("%w: %w", blob.ErrRetained, err)
}

// remove deletes one version of an object. Without a version, it deletes the object by name.
func (s *Store) remove(ctx context.Context, key, version string) error {
	err := s.client.RemoveObject(ctx, s.bucket, s.prefix+key, minio.RemoveObjectOptions{VersionID: version})

	// Unlike Amazon S3, Google Cloud Storage responds with 404 if the object is already gone.
	response := minio.ToErrorResponse(err)
	if hasErrorDocument(response) && (response.Code == minio.NoSuchKey || response.Code == minio.NoSuchVersion) {
		return nil
	}
	return err
}

// removeVersions deletes the versions and the delete markers of a key. marked means that it has at least a marker.
func (s *Store) removeVersions(ctx context.Context, key string, marked bool) error {
	var contents, markers []string
	for object, err := range s.list(ctx, key, true) {
		switch {
		case err != nil:
			return fmt.Errorf("cannot list versions: %w", err)
		case object.Key != key: // a longer key with the same beginning
		case object.VersionID == "":
			return errors.New("the store lists a version without an id")
		case object.IsDeleteMarker:
			markers = append(markers, object.VersionID)
		default:
			contents = append(contents, object.VersionID)
		}
	}
	if marked && len(contents)+len(markers) == 0 {
		return errors.New("the store adds delete markers, but lists no versions")
	}

	// The markers go last, because a version that remains would reappear without them.
	for _, version := range slices.Concat(contents, markers) {
		if err := s.remove(ctx, key, version); err != nil {
			return fmt.Errorf("cannot delete a version: %w", err)
		}
	}
	return nil
}

// mayPass reports whether an error comes from an outage, and so says nothing about what the store allows.
func mayPass(ctx context.Context, err error) bool {
	if _, responded := errors.AsType[minio.ErrorResponse](err); responded {
		return Classify(err) != Rejected
	}
	_, brokeOff := errors.AsType[net.Error](err)
	return brokeOff || errors.Is(err, io.ErrUnexpectedEOF) || ctx.Err() != nil
}

// hiddenKeys yields the keys with the prefix whose content the bucket keeps as an old version, if Delete would erase
// that version. It yields nothing if the store does not allow the listing, which Retention reports.
func (s *Store) hiddenKeys(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		if !s.eraseVersions || !s.versioned.Load() {
			return
		}
		for object, err := range s.list(ctx, prefix, true) {
			if err != nil && !mayPass(ctx, err) {
				return
			}
			hidden := !object.IsLatest && !object.IsDeleteMarker
			if (err != nil || hidden) && !yield(object.Key, err) {
				return
			}
		}
	}
}

// askVersioning finds the versioning of a store that adds no delete markers, such as Google Cloud Storage.
func (s *Store) askVersioning(ctx context.Context) {
	if conf, err := s.client.GetBucketVersioning(ctx, s.bucket); err == nil && conf.Enabled() {
		s.versioned.Store(true)
	}
}

// checkLifecycle updates Retention for a Store that leaves old versions to the bucket's lifecycle rules.
func (s *Store) checkLifecycle(ctx context.Context) {
	if s.eraseVersions || !s.versioned.Load() {
		return
	}

	conf, err := s.client.GetBucketLifecycle(ctx, s.bucket)
	switch {
	case err == nil && slices.ContainsFunc(conf.Rules, s.expiresVersions):
		s.retention.Store(nil)
	case err == nil, minio.ToErrorResponse(err).Code == "NoSuchLifecycleConfiguration":
		s.retention.Store(&retention{"no lifecycle rule expires noncurrent versions", time.Now()})
	case !mayPass(ctx, err):
		s.retention.Store(&retention{"cannot read its lifecycle rules: " + err.Error(), time.Now()})
	}
}

// expiresVersions reports whether a rule expires every noncurrent version below the Store's prefix.
func (s *Store) expiresVersions(rule lifecycle.Rule) bool {
	filter, expiration := rule.RuleFilter, rule.NoncurrentVersionExpiration
	covers := strings.HasPrefix(s.prefix, cmp.Or(filter.Prefix, filter.And.Prefix, rule.Prefix))
	byTag := !filter.Tag.IsEmpty() || len(filter.And.Tags) > 0
	bySize := cmp.Or(filter.ObjectSizeLessThan, filter.ObjectSizeGreaterThan,
		filter.And.ObjectSizeLessThan, filter.And.ObjectSizeGreaterThan) > 0

	// An object of a backup has only one version, which a rule that spares the newest versions would never expire.
	expiresAll := expiration.NoncurrentDays > 0 && expiration.NewerNoncurrentVersions == 0
	return rule.Status == "Enabled" && covers && !byTag && !bySize && expiresAll
}

// markerKey is the context key of a *bool, which markerTransport sets if the response announces a delete marker. The
// client library does not return that header.
type markerKey struct{}

type markerTransport struct{ next http.RoundTripper }

func (t markerTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := t.next.RoundTrip(req)
	if marked, ok := req.Context().Value(markerKey{}).(*bool); ok && err == nil {
		*marked = *marked || resp.Header.Get("X-Amz-Delete-Marker") == "true"
	}
	return resp, err
}
