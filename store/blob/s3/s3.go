// Package s3 stores files in a bucket of an S3-compatible object store.
package s3

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"net/url"
	"os"
	"path"
	"strings"
	"sync/atomic"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// maxURL is the length limit of Config.URL, which is stored with every reference.
const maxURL = 512

// Config names a bucket. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, the
// shared credentials file, or the role of the instance, task or pod, in this order.
type Config struct {
	// URL is s3://BUCKET or s3://BUCKET/PREFIX.
	URL string
	// Endpoint is the server's http or https URL. It defaults to AWS_ENDPOINT_URL_S3, to
	// AWS_ENDPOINT_URL, and then to Amazon S3.
	Endpoint string
	// Region defaults to AWS_REGION, to AWS_DEFAULT_REGION, and then to what the server reports.
	Region string
}

// Validate checks the syntax of URL and Endpoint.
func (c Config) Validate() error {
	_, _, _, err := c.parse()
	return err
}

func (c Config) parse() (bucket, prefix string, endpoint *url.URL, err error) {
	rest, ok := strings.CutPrefix(c.URL, "s3://")
	bucket, prefix, _ = strings.Cut(strings.TrimRight(rest, "/"), "/")
	validPrefix := prefix == "" || fs.ValidPath(prefix) && !strings.ContainsAny(prefix, "?#")
	if !ok || len(c.URL) > maxURL || s3utils.CheckValidBucketNameStrict(bucket) != nil || !validPrefix {
		return "", "", nil, errors.New(
			"the store must be s3://BUCKET or s3://BUCKET/PREFIX, without credentials or parameters",
		)
	}

	endpoint, err = url.Parse(cmp.Or(c.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"),
		"https://s3.amazonaws.com"))
	if err != nil || endpoint.Scheme != "http" && endpoint.Scheme != "https" || endpoint.Host == "" ||
		endpoint.User != nil || strings.Trim(endpoint.Path, "/") != "" {
		return "", "", nil, errors.New("the endpoint must be http://HOST[:PORT] or https://HOST[:PORT]")
	}
	return bucket, prefix, endpoint, nil
}

// Store is a prefix in a bucket. It is safe for concurrent use.
type Store struct {
	client *minio.Client
	bucket string
	prefix string // empty, or ends with a slash

	probed atomic.Bool // the last Check succeeded
}

// New returns a Store without accessing the network.
func New(c Config) (*Store, error) {
	bucket, prefix, endpoint, err := c.parse()
	if err != nil {
		return nil, err
	}

	client, err := minio.New(endpoint.Host, &minio.Options{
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

	s := &Store{client: client, bucket: bucket}
	if prefix != "" {
		s.prefix = prefix + "/"
	}
	return s, nil
}

// Check returns an error unless it can write, read, list and delete an object. After a success it
// only lists, so that periodic checks cost one request and add no versions to the bucket.
func (s *Store) Check(ctx context.Context) error {
	check := s.probe
	if s.probed.Load() {
		check = s.listProbes
	}
	err := check(ctx)
	s.probed.Store(err == nil)
	if err != nil {
		const advice = "check that the bucket exists, and the endpoint, region and credentials"
		return fmt.Errorf("%s at %s is not usable: %w; %s", s.URL(), s.client.EndpointURL().Host, err, advice)
	}
	return nil
}

const probePrefix = "probe-"

func (s *Store) listProbes(ctx context.Context) error {
	for _, err := range s.List(ctx, probePrefix, "") {
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (s *Store) probe(ctx context.Context) error {
	// Some servers create a missing bucket on the first write, which would hide a typing error.
	if exists, err := s.client.BucketExists(ctx, s.bucket); err == nil && !exists {
		return errors.New("there is no such bucket")
	}

	key := probePrefix + rand.Text()
	if err := s.Put(ctx, key, strings.NewReader(key), int64(len(key))); err != nil {
		return fmt.Errorf("write an object: %w", err)
	}

	var content bytes.Buffer
	err := s.Get(ctx, key, &content)
	listed := false
	for _, listErr := range s.List(ctx, key, "") {
		listed = true
		if err == nil {
			err = listErr
		}
	}
	if err == nil && (!listed || content.String() != key) {
		err = errors.New("an object that was just written is missing or differs")
	}

	// The object is deleted even if a check has failed.
	if err = errors.Join(err, s.Delete(ctx, key)); err != nil {
		return fmt.Errorf("read, list and delete an object: %w", err)
	}
	return nil
}

// URL returns the canonical form of Config.URL.
func (s *Store) URL() string { return "s3://" + path.Join(s.bucket, s.prefix) }

// Put stores an object. It holds at most one part of 16 MiB in memory.
func (s *Store) Put(ctx context.Context, key string, content io.Reader, size int64) error {
	_, err := s.client.PutObject(ctx, s.bucket, s.prefix+key, content, size, minio.PutObjectOptions{
		ContentType: "application/octet-stream", NumThreads: 1,
	})
	return err
}

// partSize is the size of the parts of an Upload, of which S3 allows 10,000.
const partSize = 32 << 20

// Upload stores an object of unknown size, up to 312 GiB. It holds one part in memory. The object
// appears only if content is read to its end, and the server has verified each part's checksum.
func (s *Store) Upload(ctx context.Context, key string, content io.Reader) error {
	opts := minio.PutObjectOptions{ContentType: "application/octet-stream", PartSize: partSize, SendContentMd5: true}
	_, err := s.client.PutObject(ctx, s.bucket, s.prefix+key, content, -1, opts)
	return err
}

// Stat returns fs.ErrNotExist if there is no such object.
func (s *Store) Stat(ctx context.Context, key string) error {
	_, err := s.client.StatObject(ctx, s.bucket, s.prefix+key, minio.StatObjectOptions{})
	return translate(err)
}

// Get copies an object, or returns fs.ErrNotExist.
func (s *Store) Get(ctx context.Context, key string, to io.Writer) error {
	object, err := s.client.GetObject(ctx, s.bucket, s.prefix+key, minio.GetObjectOptions{})
	if err != nil {
		return translate(err)
	}
	defer object.Close()
	_, err = io.Copy(to, object)
	return translate(err)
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

// Delete deletes an object, if it exists.
func (s *Store) Delete(ctx context.Context, key string) error {
	return s.client.RemoveObject(ctx, s.bucket, s.prefix+key, minio.RemoveObjectOptions{})
}

// List yields the keys that have the prefix and are greater than after, in ascending order.
func (s *Store) List(ctx context.Context, prefix, after string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		opts := minio.ListObjectsOptions{Prefix: s.prefix + prefix, Recursive: true}
		if after != "" {
			opts.StartAfter = s.prefix + after
		}
		for object := range s.client.ListObjectsIter(ctx, s.bucket, opts) {
			if !yield(strings.TrimPrefix(object.Key, s.prefix), object.Err) {
				return
			}
		}
	}
}

func translate(err error) error {
	if err != nil && minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return fs.ErrNotExist
	}
	return err
}
