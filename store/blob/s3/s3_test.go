package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
)

// link is a store that moves rate bytes per second in either direction, and stalls after limit bytes.
type link struct {
	rate, limit int
	ctx         context.Context
}

func (l *link) Read(p []byte) (int, error) {
	if l.limit <= 0 {
		<-l.ctx.Done()
		return 0, l.ctx.Err()
	}
	time.Sleep(time.Second)
	n := min(len(p), l.rate)
	l.limit -= n
	return n, l.ctx.Err()
}

const linkObject = 1 << 20 // bytes

func (l *link) RoundTrip(req *http.Request) (*http.Response, error) {
	l.ctx = req.Context()
	if req.Method == http.MethodGet {
		return &http.Response{Body: io.NopCloser(io.LimitReader(l, linkObject))}, nil
	}

	for chunk := make([]byte, l.rate); ; {
		if _, err := l.Read(chunk); err != nil {
			return nil, err
		}
		if _, err := req.Body.Read(chunk); err != nil {
			return &http.Response{Body: http.NoBody}, nil
		}
	}
}

func TestTransfersAreJudgedByProgress(t *testing.T) {
	for name, tt := range map[string]struct {
		link link
		want error
	}{
		"slow":     {link{rate: 2 * minRate, limit: 2 * linkObject}, nil},
		"trickles": {link{rate: minRate / 2, limit: 2 * linkObject}, os.ErrDeadlineExceeded},
		"stalls":   {link{rate: 16 * minRate, limit: linkObject / 2}, os.ErrDeadlineExceeded},
		"silent":   {link{rate: minRate}, os.ErrDeadlineExceeded},
	} {
		for method, body := range map[string][]byte{http.MethodGet: nil, http.MethodPut: make([]byte, linkObject)} {
			synctest.Test(t, func(t *testing.T) {
				req, _ := http.NewRequestWithContext(t.Context(), method, "http://store/key", bytes.NewReader(body))
				resp, err := progressTransport{new(tt.link)}.RoundTrip(req)
				if err == nil {
					time.Sleep(time.Hour) // a pause of the caller is no stall
					_, err = io.Copy(io.Discard, resp.Body)
					resp.Body.Close()
				}
				if !errors.Is(err, tt.want) {
					t.Errorf("%s, %s: %v", name, method, err)
				}
			})
		}
	}
}

func serve(t *testing.T, handler http.HandlerFunc) *Store {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	s, err := New(Config{URL: "s3://bucket", Endpoint: server.URL, Region: "here"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestPutHasAChecksumAndIsSentOnce(t *testing.T) {
	sum := md5.Sum([]byte("photo"))
	var requests atomic.Int32
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if got := r.Header.Get("Content-MD5"); got != base64.StdEncoding.EncodeToString(sum[:]) {
			t.Errorf("Content-MD5 is %q", got)
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})

	if err := s.Put(t.Context(), "key", strings.NewReader("photo"), 5); err == nil || requests.Load() != 1 {
		t.Errorf("after %d requests: %v", requests.Load(), err)
	}
}

// multipartStore responds to the requests of a multipart upload, and records them.
type multipartStore struct{ requests []string }

func (m *multipartStore) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch query := req.URL.Query(); {
	case query.Has("uploads"):
		m.requests = append(m.requests, "begin")
		io.WriteString(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
	case query.Has("partNumber") && req.Header.Get("Content-MD5") != "":
		m.requests = append(m.requests, fmt.Sprint(req.ContentLength))
	case req.Method == http.MethodPost:
		m.requests = append(m.requests, "complete")
		io.WriteString(w, "<CompleteMultipartUploadResult><Bucket>bucket</Bucket></CompleteMultipartUploadResult>")
	case req.Method == http.MethodDelete:
		m.requests = append(m.requests, "abort")
		w.WriteHeader(http.StatusNoContent)
	default:
		w.WriteHeader(http.StatusBadRequest)
	}
	return w.Result(), nil
}

func TestUploadInParts(t *testing.T) {
	const other, google = "s3.example.org", "storage.googleapis.com" // the library recognizes the latter
	for _, tt := range []struct {
		host    string
		size    int
		failure error // of the reader, after size bytes
		want    string
	}{
		{other, 0, io.EOF, "begin 0 complete"},
		{other, partSize, io.EOF, "begin 33554432 complete"},
		{other, 5, io.ErrUnexpectedEOF, "begin abort"},
		{google, partSize + 5, io.EOF, "begin 33554432 5 complete"},
	} {
		var store multipartStore
		client, err := minio.New(tt.host, &minio.Options{Transport: &store, Secure: true, Region: "here"})
		if err != nil {
			t.Fatal(err)
		}

		content := io.MultiReader(bytes.NewReader(make([]byte, tt.size)), iotest.ErrReader(tt.failure))
		err = (&Store{client: client, bucket: "bucket"}).Upload(t.Context(), "key", content)
		if got := strings.Join(store.requests, " "); got != tt.want || !errors.Is(cmp.Or(err, io.EOF), tt.failure) {
			t.Errorf("%+v: the requests were %q: %v", tt, got, err)
		}
	}
}

func TestCanceledListingIsAnError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var last error
	for _, err := range serve(t, http.NotFound).List(ctx, "") {
		last = err
	}
	if !errors.Is(last, context.Canceled) {
		t.Errorf("the listing ended with %v", last)
	}
}

func TestEndpointWithAPath(t *testing.T) {
	err := Config{URL: "s3://bucket", Endpoint: "https://example.org/storage/v1/s3"}.Validate()
	if err == nil || !strings.Contains(err.Error(), "has a path") {
		t.Error(err)
	}
}

func TestFailuresAreClassified(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for _, tt := range []struct {
		status int
		body   string
		want   Failure
	}{
		{403, "<Error><Code>SignatureDoesNotMatch</Code></Error>", Rejected},
		{404, "<Error><Code>NoSuchKey</Code></Error>", Rejected},
		{404, "<Error><Code>NoSuchBucket</Code></Error>", Rejected},
		{404, "404 page not found", Unreachable},
		{200, "<html>Down for maintenance</html>", Unreachable},
		{503, "", Unavailable},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, tt.body, tt.status)
		}))
		t.Cleanup(server.Close)
		s, err := New(Config{URL: "s3://bucket", Endpoint: server.URL, Region: "r"})
		if err != nil {
			t.Fatal(err)
		}

		if err := s.Get(t.Context(), "key", io.Discard); err == nil || Classify(err) != tt.want {
			t.Errorf("%+v: %v is of kind %d", tt, err, Classify(err))
		}
	}
}

// Some stores accept only virtual-hosted-style requests; see "Set endpoints" in the documentation of CoreWeave.
func TestBucketInTheHostName(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "id")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	for endpoint, want := range map[string]string{
		"https://s3.example.org":               "s3.example.org/photos/key",
		"https://{bucket}.s3.example.org":      "photos.s3.example.org/key",
		"http://{bucket}.s3.example.org:9000/": "photos.s3.example.org:9000/key",
	} {
		s, err := New(Config{URL: "s3://photos", Endpoint: endpoint, Region: "r"})
		if err != nil {
			t.Fatal(err)
		}

		// Presigning builds a request as all methods do, and sends nothing.
		u, err := s.client.PresignedGetObject(t.Context(), s.bucket, "key", time.Minute, nil)
		if err != nil || u.Host+u.Path != want || s.URL() != "s3://photos" {
			t.Errorf("%s: a request goes to %v: %v", endpoint, u, err)
		}
	}
	if (Config{URL: "s3://photos", Endpoint: "https://s3.{bucket}.example.org"}).Validate() == nil {
		t.Error("the bucket is accepted inside the host name")
	}
}
