package s3

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cairn/store/blob"
)

type version struct {
	key, id string
	marker  bool
}

// versionedBucket follows DeleteObject and ListObjectVersions in Amazon's S3 API Reference, and "S3-Compatible API
// Bucket Versions" of Backblaze B2. It does not decode signed chunks, so it stores a key as its own content.
type versionedBucket struct {
	mu       sync.Mutex
	versions []version // the oldest first
	made     int
	// intercept, if it returns a status, responds in the bucket's place.
	intercept func(*http.Request) (status int, body string)
}

func errorDocument(code string) string { return "<Error><Code>" + code + "</Code></Error>" }

func (b *versionedBucket) add(key string, marker bool) {
	b.made++
	b.versions = append(b.versions, version{key, fmt.Sprint("v", b.made), marker})
}

func (b *versionedBucket) isLatest(i int) bool {
	return !slices.ContainsFunc(b.versions[i+1:], func(v version) bool { return v.key == b.versions[i].key })
}

func (b *versionedBucket) serve(w http.ResponseWriter, r *http.Request) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.intercept != nil {
		if status, body := b.intercept(r); status != 0 {
			w.WriteHeader(status)
			io.WriteString(w, body)
			return
		}
	}

	key, query := strings.TrimPrefix(r.URL.Path, "/bucket/"), r.URL.Query()
	switch {
	case r.Method == http.MethodPut:
		b.add(key, false)
	case query.Has("versionId"):
		b.versions = slices.DeleteFunc(b.versions, func(v version) bool { return v.id == query.Get("versionId") })
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodDelete:
		b.add(key, true)
		w.Header().Set("x-amz-delete-marker", "true")
		w.WriteHeader(http.StatusNoContent)
	case query.Has("versions"), query.Has("list-type"):
		b.list(w, query.Get("prefix"), query.Has("versions"))
	case query.Has("lifecycle"):
		http.Error(w, errorDocument("NoSuchLifecycleConfiguration"), http.StatusNotFound)
	case query.Has("versioning"): // credentials for objects alone
		http.Error(w, errorDocument("AccessDenied"), http.StatusForbidden)
	default:
		w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
		io.WriteString(w, key)
	}
}

func (b *versionedBucket) list(w io.Writer, prefix string, versions bool) {
	var entries string
	for i, v := range slices.Backward(b.versions) {
		element := map[bool]string{false: "Version", true: "DeleteMarker"}[v.marker]
		switch {
		case !strings.HasPrefix(v.key, prefix):
		case versions:
			entries += fmt.Sprintf("<%s><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%t</IsLatest></%[1]s>",
				element, v.key, v.id, b.isLatest(i))
		case b.isLatest(i) && !v.marker:
			entries += "<Contents><Key>" + v.key + "</Key></Contents>"
		}
	}
	root := map[bool]string{false: "ListBucketResult", true: "ListVersionsResult"}[versions]
	fmt.Fprintf(w, "<%s>%s</%[1]s>", root, entries)
}

// contents returns the keys of all versions that are not markers.
func (b *versionedBucket) contents() (keys []string) {
	for _, v := range b.versions {
		if !v.marker {
			keys = append(keys, v.key)
		}
	}
	return keys
}

// respondTo intercepts the requests that have a query parameter.
func respondTo(parameter string, status int, body string) func(*http.Request) (int, string) {
	return func(r *http.Request) (int, string) {
		if r.URL.Query().Has(parameter) {
			return status, body
		}
		return 0, ""
	}
}

func serveErasing(t *testing.T, handler http.HandlerFunc) *Store {
	s := serve(t, handler)
	s.eraseVersions = true
	return s
}

func keysOf(t *testing.T, s *Store) (keys []string) {
	for key, err := range s.List(t.Context(), "") {
		if err != nil {
			t.Fatal(err)
		}
		keys = append(keys, key)
	}
	return keys
}

func TestDeleteErasesEveryVersion(t *testing.T) {
	var b versionedBucket
	for _, key := range []string{"photo", "photo", "photo2", "hidden"} {
		b.add(key, false)
	}
	b.add("hidden", true)
	s := serveErasing(t, b.serve)

	if err := errors.Join(s.Check(t.Context()), s.Delete(t.Context(), "photo")); err != nil || s.Retention() != "" {
		t.Fatal(err, s.Retention())
	}
	if len(b.versions) != 3 || !slices.Equal(b.contents(), []string{"photo2", "hidden"}) {
		t.Errorf("the bucket has %v", b.versions)
	}
	if keys := keysOf(t, s); !slices.Equal(keys, []string{"photo2", "hidden"}) {
		t.Errorf("the collection would find %q", keys)
	}
}

func TestVersionsThatRemain(t *testing.T) {
	const partial = "<ListVersionsResult><Version><Key>photo</Key><VersionId>v1</VersionId></Version><Vers"
	for name, tt := range map[string]struct {
		intercept func(*http.Request) (int, string)
		retained  bool
	}{
		"Object Lock":                {respondTo("versionId", 403, errorDocument("AccessDenied")), true},
		"no permission to list":      {respondTo("versions", 403, errorDocument("AccessDenied")), true},
		"listing is not implemented": {respondTo("versions", 501, errorDocument("NotImplemented")), true},
		"an empty listing":           {respondTo("versions", 200, "<ListVersionsResult/>"), true},
		"a partial listing":          {respondTo("versions", 200, partial), true},
		"an outage":                  {respondTo("versions", 503, errorDocument("SlowDown")), false},
		"a proxy without a route":    {respondTo("versionId", 404, "404 page not found"), false},
	} {
		b := versionedBucket{intercept: tt.intercept}
		b.add("photo", false)
		s := serveErasing(t, b.serve)

		err := s.Delete(t.Context(), "photo")
		if err == nil || errors.Is(err, blob.ErrRetained) != tt.retained || (s.Retention() != "") != tt.retained {
			t.Errorf("%s: %v, and the retention is %q", name, err, s.Retention())
		}
		b.versions = slices.DeleteFunc(b.versions, func(v version) bool { return v.key == retainedPrefix+"photo" })
		if len(b.versions) != 2 {
			t.Errorf("%s: the photo must stay behind its marker, but the bucket has %v", name, b.versions)
		}
	}
}

func TestProbeFindsRetention(t *testing.T) {
	b := versionedBucket{intercept: respondTo("versionId", 403, errorDocument("AccessDenied"))}
	s := serveErasing(t, b.serve)
	if err := s.Check(t.Context()); err != nil || !strings.Contains(s.Retention(), "cannot delete a version") {
		t.Fatalf("%v, and the retention is %q", err, s.Retention())
	}

	b.intercept = nil
	s.retention.Load().found = time.Now().Add(-retentionInterval)
	if err := s.Check(t.Context()); err != nil || s.Retention() != "" {
		t.Errorf("with the permission: %v, and the retention is %q", err, s.Retention())
	}
}

// TestLegalHoldOutlastsTheProcess follows "Legal holds" in the Amazon S3 User Guide: one version cannot be deleted.
func TestLegalHoldOutlastsTheProcess(t *testing.T) {
	b := versionedBucket{intercept: func(r *http.Request) (int, string) {
		if r.URL.Query().Get("versionId") == "v1" {
			return http.StatusForbidden, errorDocument("AccessDenied")
		}
		return 0, ""
	}}
	b.add("photo", false)
	if err := serveErasing(t, b.serve).Delete(t.Context(), "photo"); !errors.Is(err, blob.ErrRetained) {
		t.Fatal(err)
	}

	restarted, other := serveErasing(t, b.serve), serveErasing(t, b.serve)
	if err := restarted.Check(t.Context()); err != nil || restarted.Retention() == "" {
		t.Errorf("after a restart: %v, and the retention is %q", err, restarted.Retention())
	}
	if err := other.DeleteRetained(t.Context()); !errors.Is(err, blob.ErrRetained) {
		t.Errorf("another node: %v", err)
	}

	b.intercept = nil
	if err := other.DeleteRetained(t.Context()); err != nil || other.Retention() != "" || len(b.versions) > 0 {
		t.Errorf("without the hold: %v, the retention is %q, and the bucket has %v", err, other.Retention(), b.versions)
	}
}

func TestVersionsOfBackupsStay(t *testing.T) {
	const (
		enabled = "<Status>Enabled</Status>"
		expiry  = "<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>"
	)
	for rule, expires := range map[string]bool{
		"":               false,
		enabled + expiry: true,
		enabled + expiry + "<Filter><Prefix>back</Prefix></Filter>":                   true,
		enabled + expiry + "<Filter><Prefix>logs/</Prefix></Filter>":                  false,
		enabled + expiry + "<Filter><Tag><Key>a</Key><Value>b</Value></Tag></Filter>": false,
		enabled + "<Expiration><Days>7</Days></Expiration>":                           false,
		"<Status>Disabled</Status>" + expiry:                                          false,
	} {
		var b versionedBucket
		if rule != "" {
			b.intercept = respondTo("lifecycle", 200,
				"<LifecycleConfiguration><Rule>"+rule+"</Rule></LifecycleConfiguration>")
		}
		s := serve(t, b.serve)
		if err := s.Check(t.Context()); err != nil {
			t.Fatal(err)
		}

		s.prefix = "backups/"
		if err := s.Check(t.Context()); err != nil || (s.Retention() == "") != expires {
			t.Errorf("%s: %v, and the retention is %q", rule, err, s.Retention())
		}
		if len(b.contents()) != 1 || keysOf(t, s) != nil {
			t.Errorf("%s: the probe must stay as an old version, but the bucket has %v", rule, b.versions)
		}
	}
}

// Cloudflare R2 has no versions ("S3 API compatibility"). Google Cloud Storage responds to the deletion of a missing
// object with NoSuchKey ("Delete an object" in the reference of its XML API).
func TestDeleteWithoutVersioning(t *testing.T) {
	for _, tt := range []struct {
		status int
		body   string
		ok     bool
	}{
		{204, "", true},
		{404, errorDocument("NoSuchKey"), true},
		{404, errorDocument("NoSuchBucket"), false},
		{404, "", false},
	} {
		s := serveErasing(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodDelete || r.URL.RawQuery != "" {
				t.Errorf("a needless request: %s %s", r.Method, r.URL)
			}
			w.WriteHeader(tt.status)
			io.WriteString(w, tt.body)
		})
		if err := s.Delete(t.Context(), "photo"); (err == nil) != tt.ok || s.Retention() != "" {
			t.Errorf("%+v: %v", tt, err)
		}
	}
}

// Google Cloud Storage adds no delete markers, and lists versions in a format of its own ("List objects" in the
// reference of its XML API).
func TestVersioningWithoutMarkers(t *testing.T) {
	b := versionedBucket{intercept: func(r *http.Request) (int, string) {
		switch query := r.URL.Query(); {
		case r.Method == http.MethodDelete:
			return 204, ""
		case query.Has("versioning"):
			return 200, "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
		case query.Has("versions"):
			return 200, "<ListBucketResult><Marker/><Version><Generation>1</Generation></Version></ListBucketResult>"
		}
		return 0, ""
	}}
	s := serveErasing(t, b.serve)
	if err := s.Check(t.Context()); err != nil || s.Retention() == "" || len(keysOf(t, s)) != 1 {
		t.Errorf("%v, and the retention is %q", err, s.Retention())
	}
}
