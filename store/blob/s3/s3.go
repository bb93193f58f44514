// Package s3 stores files in a bucket of an S3-compatible object store.
package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"cairn/store/blob"
)

// maxURL is the length limit of Config.URL, which is stored with every reference.
const maxURL = 512

// Config names a bucket. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the
// shared credentials file, or the role of the instance, task or pod, in this order.
type Config struct {
	// URL is s3://BUCKET or s3://BUCKET/PREFIX.
	URL string
	// Endpoint is the server's http or https URL. It defaults to AWS_ENDPOINT_URL_S3, to
	// AWS_ENDPOINT_URL, and then to Amazon S3. If the host begins with "{bucket}.", requests name the bucket there
	// instead of in the path.
	Endpoint string
	// Region defaults to AWS_REGION, to AWS_DEFAULT_REGION, and then to what the server reports.
	Region string
	// EraseVersions makes Delete remove an object's old versions too. Otherwise they are left to the bucket's rules.
	EraseVersions bool
}

// bucketInHost marks an endpoint of a store that accepts only virtual-hosted-style requests.
const bucketInHost = "://{bucket}."

func (c Config) endpoint() string {
	return cmp.Or(c.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"),
		"https://s3.amazonaws.com")
}

// Validate checks the syntax of URL and Endpoint.
func (c Config) Validate() error {
	_, _, _, err := c.parse()
	return err
}

func (c Config) parse() (bucket, prefix string, endpoint *url.URL, err error) {
	rest, ok := strings.CutPrefix(c.URL, "s3://")
	bucket, prefix, _ = strings.Cut(strings.TrimRight(rest, "/"), "/")
	validPrefix := prefix == "" || (fs.ValidPath(prefix) && !strings.ContainsAny(prefix, "?#"))
	if !ok || len(c.URL) > maxURL || s3utils.CheckValidBucketNameStrict(bucket) != nil || !validPrefix {
		return "", "", nil, errors.New(
			"the store must be s3://BUCKET or s3://BUCKET/PREFIX, without credentials or parameters",
		)
	}

	endpoint, err = url.Parse(strings.Replace(c.endpoint(), bucketInHost, "://", 1))
	if err != nil || (endpoint.Scheme != "http" && endpoint.Scheme != "https") || endpoint.Host == "" ||
		endpoint.User != nil {
		return "", "", nil, errors.New(
			"the endpoint must be http://HOST[:PORT], https://HOST[:PORT] or https://{bucket}.HOST",
		)
	}

	// The path is part of a request's signature. The client library cannot sign a base path, and stores disagree on
	// whether it should be signed: Signature Version 4 covers the whole path, but "rclone serve s3 --baseurl" 1.73
	// removes the base before it checks the signature.
	if strings.Trim(endpoint.Path, "/") != "" {
		return "", "", nil, errors.New("the endpoint has a path, and Cairn cannot use a store that is served under " +
			"one. If the path is the bucket, name that only in s3://BUCKET. Otherwise serve the store at the root of " +
			"a host name or port")
	}
	return bucket, prefix, endpoint, nil
}

// Store is a prefix in a bucket. It is safe for concurrent use. Its methods take as long as the link requires, and
// fail with os.ErrDeadlineExceeded if the store stalls. Every request that stores bytes has a Content-MD5, which the
// store verifies, and which a bucket with Object Lock requires.
type Store struct {
	client *minio.Client
	bucket string
	prefix string // empty, or ends with a slash

	eraseVersions bool

	probed    atomic.Bool               // the last Check succeeded
	versioned atomic.Bool               // the store has said that it keeps versions
	retention atomic.Pointer[retention] // see Retention
}

// New returns a Store without accessing the network.
func New(c Config) (*Store, error) {
	bucket, prefix, endpoint, err := c.parse()
	if err != nil {
		return nil, err
	}

	transport, err := minio.DefaultTransport(endpoint.Scheme == "https")
	if err != nil {
		return nil, err
	}
	transport.ResponseHeaderTimeout = 0 // progressTransport replaces it

	lookup := minio.BucketLookupAuto
	if strings.Contains(c.endpoint(), bucketInHost) {
		lookup = minio.BucketLookupDNS
	}

	client, err := minio.New(endpoint.Host, &minio.Options{
		Transport:    markerTransport{progressTransport{transport}},
		BucketLookup: lookup,
		Creds: credentials.NewChainCredentials([]credentials.Provider{
			&credentials.EnvAWS{}, &credentials.FileAWSCredentials{}, &credentials.IAM{},
		}),
		Secure:     endpoint.Scheme == "https",
		Region:     cmp.Or(c.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		MaxRetries: 3,
	})
	if err != nil {
		return nil, err
	}

	s := &Store{client: client, bucket: bucket, eraseVersions: c.EraseVersions}
	if prefix != "" {
		s.prefix = prefix + "/"
	}
	return s, nil
}

// Check returns an error unless it can write, read, list and delete an object. If the previous Check succeeded, it only
// lists, so that periodic checks cost one request and add no versions to the bucket. It also updates Retention.
func (s *Store) Check(ctx context.Context) error {
	// Only a probe shows that a store has begun to allow the deletion of versions.
	retained := s.retention.Load()
	retentionIsOld := s.eraseVersions && retained != nil && time.Since(retained.found) >= retentionInterval

	check := s.probe
	if s.probed.Load() && !retentionIsOld {
		check = s.listProbes
	}
	err := check(ctx)
	s.probed.Store(err == nil)
	if err == nil {
		s.checkLifecycle(ctx)
	}

	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s at %s is not usable: it does not respond in time; check the endpoint and the network",
			s.URL(), s.client.EndpointURL().Host)
	}
	if err != nil {
		const advice = "check that the bucket exists, and the endpoint, region and credentials. " +
			"If the store needs the bucket in the host name, write the endpoint as https://{bucket}.HOST"
		return fmt.Errorf("%s at %s is not usable: %w; %s", s.URL(), s.client.EndpointURL().Host, err, advice)
	}
	return nil
}

const probePrefix = "probe-"

func (s *Store) listProbes(ctx context.Context) error {
	for _, err := range s.list(ctx, probePrefix, false) {
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) probe(ctx context.Context) error {
	// Some servers create a missing bucket on the first write, which would hide a typing error.
	if exists, err := s.client.BucketExists(ctx, s.bucket); err == nil && !exists {
		return errors.New("there is no such bucket")
	}

	s.askVersioning(ctx)
	retained := s.retention.Load()

	key := probePrefix + rand.Text()
	if err := s.Put(ctx, key, strings.NewReader(key), int64(len(key))); err != nil {
		return fmt.Errorf("write an object: %w", err)
	}

	var content bytes.Buffer
	err := s.Get(ctx, key, &content)
	listed := false
	for _, listErr := range s.list(ctx, key, false) {
		listed = true
		if err == nil {
			err = listErr
		}
	}
	if err == nil && (!listed || content.String() != key) {
		err = errors.New("an object that was just written is missing or differs")
	}

	// The object is deleted even if a check has failed. A store that keeps its version is usable nonetheless.
	deleteErr := s.Delete(ctx, key)
	if deleteErr == nil && s.eraseVersions && s.versioned.Load() {
		deleteErr = s.retryRetained(ctx)
	}
	if errors.Is(deleteErr, blob.ErrRetained) {
		deleteErr = nil
	} else if deleteErr == nil && s.eraseVersions {
		s.retention.CompareAndSwap(retained, nil)
	}
	if err = errors.Join(err, deleteErr); err != nil {
		return fmt.Errorf("read, list and delete an object: %w", err)
	}
	return nil
}

// URL returns the canonical form of Config.URL.
func (s *Store) URL() string { return "s3://" + path.Join(s.bucket, s.prefix) }

const contentType = "application/octet-stream"

// putPartSize is the size of the parts of a Put. A smaller object is sent in one request.
const putPartSize = 16 << 20

// Put stores an object, from the start of content. It holds at most one part in memory.
//
// Put retries the parts of an object above putPartSize, but never the single request for a smaller object. A store may
// notice that such a request has broken off only after its repetition has succeeded, and some stores then remove the
// object. The caller should retry with another key.
func (s *Store) Put(ctx context.Context, key string, content io.ReadSeeker, size int64) error {
	if _, err := content.Seek(0, io.SeekStart); err != nil {
		return err
	}
	opts := minio.PutObjectOptions{ContentType: contentType, PartSize: putPartSize, SendContentMd5: true}
	if size > putPartSize {
		_, err := s.client.PutObject(ctx, s.bucket, s.prefix+key, content, size, opts)
		return err
	}

	// The HTTP client may go on reading a body after the request has failed, so it gets a copy.
	body := make([]byte, size)
	if _, err := io.ReadFull(content, body); err != nil {
		return err
	}
	once := struct{ io.Reader }{bytes.NewReader(body)} // the library retries only if it can seek
	core := minio.Core{Client: s.client}
	_, err := core.PutObject(ctx, s.bucket, s.prefix+key, once, size, contentMD5(body), "", opts)

	// Amazon S3 is never full. These are the responses of MinIO and Ceph.
	response := minio.ToErrorResponse(err)
	if response.StatusCode == http.StatusInsufficientStorage || strings.HasSuffix(response.Code, "QuotaExceeded") {
		return fmt.Errorf("%w: %w", syscall.ENOSPC, err)
	}
	return err
}

const (
	// partSize is the size of the parts of an Upload.
	partSize = 32 << 20
	// maxParts is S3's limit of one multipart upload.
	maxParts = 10_000
	// abortTimeout bounds the removal of the parts of a failed Upload.
	abortTimeout = time.Minute
)

// Upload stores an object of unknown size, up to 312 GiB. It holds one part in memory. The object
// appears only if content is read to its end, and the server has verified each part's checksum.
//
// The library's PutObject would do this for most stores. But it never sends parts to storage.googleapis.com, and
// cannot compute the checksum of a single request of unknown size.
func (s *Store) Upload(ctx context.Context, key string, content io.Reader) error {
	core := minio.Core{Client: s.client}
	key = s.prefix + key
	id, err := core.NewMultipartUpload(ctx, s.bucket, key, minio.PutObjectOptions{ContentType: contentType})
	if err != nil {
		return err
	}

	parts, err := s.putParts(ctx, key, id, content)
	if err == nil {
		_, err = core.CompleteMultipartUpload(ctx, s.bucket, key, id, parts, minio.PutObjectOptions{})
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = core.AbortMultipartUpload(ctx, s.bucket, key, id) // the first error is the cause
	}
	return err
}

// putParts sends all of content as the parts of the multipart upload with the given id.
func (s *Store) putParts(ctx context.Context, key, id string, content io.Reader) (parts []minio.CompletePart, _ error) {
	buffer := bytes.NewBuffer(make([]byte, 0, partSize+bytes.MinRead)) // large enough never to grow
	for {
		buffer.Reset()
		size, err := buffer.ReadFrom(io.LimitReader(content, partSize))
		switch {
		case err != nil:
			return nil, err
		case size == 0 && len(parts) > 0: // an empty object needs one part too
			return parts, nil
		case len(parts) == maxParts:
			return nil, fmt.Errorf("an object may have at most %d GiB", maxParts*partSize>>30)
		}

		part, err := minio.Core{Client: s.client}.PutObjectPart(ctx, s.bucket, key, id, len(parts)+1,
			bytes.NewReader(buffer.Bytes()), size, minio.PutObjectPartOptions{Md5Base64: contentMD5(buffer.Bytes())})
		if err != nil {
			return nil, err
		}
		parts = append(parts, minio.CompletePart{PartNumber: part.PartNumber, ETag: part.ETag})
		if size < partSize {
			return parts, nil
		}
	}
}

// contentMD5 returns the value of the header Content-MD5 (RFC 1864).
func contentMD5(body []byte) string {
	sum := md5.Sum(body)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// Stat returns the size of an object, or fs.ErrNotExist.
func (s *Store) Stat(ctx context.Context, key string) (size int64, _ error) {
	info, err := s.client.StatObject(ctx, s.bucket, s.prefix+key, minio.StatObjectOptions{})
	return info.Size, translate(err)
}

// Get copies an object's content to the writer to, or returns fs.ErrNotExist.
func (s *Store) Get(ctx context.Context, key string, to io.Writer) error {
	// Unlike the library's Object, this body reports every response that breaks off.
	body, _, _, err := minio.Core{Client: s.client}.GetObject(ctx, s.bucket, s.prefix+key, minio.GetObjectOptions{})
	if response := minio.ToErrorResponse(err); response.Code == minio.NoSuchKey && !hasErrorDocument(response) {
		return errBareNotFound
	} else if err != nil {
		return translate(err)
	}

	defer body.Close()
	_, err = io.Copy(to, body)
	return err
}

// Open returns an object, or fs.ErrNotExist. Sequential reads share one request. They fail once ctx
// has ended, or after a Seek if the object has been replaced.
func (s *Store) Open(ctx context.Context, key string) (io.ReadSeekCloser, error) {
	object, err := s.client.GetObject(ctx, s.bucket, s.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	if _, err := object.Stat(); err != nil {
		object.Close()
		return nil, translate(err)
	}
	return object, nil
}

// List yields the keys that have the prefix, in any order. It ends with an error unless it has yielded all of them.
// With Config.EraseVersions it also yields the keys of old versions, so a key may occur more than once.
func (s *Store) List(ctx context.Context, prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for object, err := range s.list(ctx, prefix, false) {
			if !yield(object.Key, err) || err != nil {
				return
			}
		}
		s.hiddenKeys(ctx, prefix)(yield)
	}
}

// list yields the objects, or the versions, whose keys have the prefix. It ends with an error unless it is complete.
func (s *Store) list(ctx context.Context, prefix string, versions bool) iter.Seq2[minio.ObjectInfo, error] {
	return func(yield func(minio.ObjectInfo, error) bool) {
		opts := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true, WithVersions: versions}
		for object := range s.client.ListObjectsIter(ctx, s.bucket, opts) {
			object.Key = strings.TrimPrefix(object.Key, s.prefix)
			if !yield(object, object.Err) || object.Err != nil {
				return
			}
		}
		if err := ctx.Err(); err != nil { // the library stops between two pages without an error
			yield(minio.ObjectInfo{}, err)
		}
	}
}

func translate(err error) error {
	if err != nil && minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return fs.ErrNotExist
	}
	return err
}

// errBareNotFound is a 404 response without an S3 error document. It may come from a proxy, such as Traefik, that has
// dropped its route to a store that is down.
var errBareNotFound = fmt.Errorf("%w (status 404 without an error document)", fs.ErrNotExist)

// hasErrorDocument reports whether an error was decoded from an S3 error document in the response's body. Otherwise the
// client library has made the error up from the status code.
func hasErrorDocument(response minio.ErrorResponse) bool { return response.XMLName.Local != "" }

// Failure is the kind of a failed read.
type Failure int

// The kinds of failures.
const (
	Rejected    Failure = iota // the store will give this response again, as for wrong credentials or a missing key
	Unavailable                // the store or its proxy asks for a later attempt
	Unreachable                // no complete response has come from a store: it is down, or the endpoint is wrong
)

// Classify returns the kind of an error of Get, List or Open, by which the caller can decide whether to try again.
func Classify(err error) Failure {
	response, responded := errors.AsType[minio.ErrorResponse](err)
	status := response.StatusCode
	switch {
	case errors.Is(err, errBareNotFound):
		return Unreachable
	case errors.Is(err, fs.ErrNotExist), status == http.StatusNotImplemented:
		return Rejected
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests,
		status == http.StatusRequestTimeout, response.Code == "RequestTimeout":
		return Unavailable
	case !responded, status < http.StatusMultipleChoices, status == http.StatusNotFound && !hasErrorDocument(response):
		return Unreachable
	}
	return Rejected
}
