//go:build full

package s3

import (
	"errors"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/lifecycle"

	"cairn/store/blob"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startMinIO returns the endpoint of a server that runs until the test ends.
func startMinIO(t *testing.T) string {
	program, err := exec.LookPath("minio")
	if err != nil {
		t.Skip("needs minio: make deps ARGS=interop")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	l.Close()

	t.Setenv("AWS_ACCESS_KEY_ID", "test-key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test-secret")
	cmd := exec.CommandContext(t.Context(), program,
		"server", t.TempDir(), "--address", l.Addr().String(), "--certs-dir", t.TempDir(), "--quiet")
	cmd.Env = append(os.Environ(),
		"MINIO_ROOT_USER=test-key", "MINIO_ROOT_PASSWORD=test-secret", "MINIO_BROWSER=off", "MINIO_UPDATE=off")
	must(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	return "http://" + l.Addr().String()
}

func TestInteropVersionedBuckets(t *testing.T) {
	ctx, endpoint := t.Context(), startMinIO(t)
	open := func(bucket string, erase, lock bool) *Store {
		url := "s3://" + bucket + "/a"
		s, err := New(Config{URL: url, Endpoint: endpoint, Region: "us-east-1", EraseVersions: erase})
		must(t, err)

		opts := minio.MakeBucketOptions{ObjectLocking: lock}
		poll := time.Tick(100 * time.Millisecond)
		for began := time.Now(); s.client.MakeBucket(ctx, bucket, opts) != nil; {
			if now := <-poll; now.Sub(began) > 2*time.Minute {
				t.Fatal("MinIO does not start")
			}
		}
		if lock {
			must(t, s.client.SetObjectLockConfig(ctx, bucket, new(minio.Governance), new(uint(1)), new(minio.Days)))
		}
		must(t, s.client.EnableVersioning(ctx, bucket))
		must(t, s.Check(ctx))
		for range 2 {
			must(t, s.Put(ctx, "photo", strings.NewReader("x"), 1))
		}
		return s
	}
	versions := func(s *Store) (count int) {
		for _, err := range s.list(ctx, "", true) {
			must(t, err)
			count++
		}
		return count
	}

	media := open("media", true, false)
	must(t, errors.Join(media.Delete(ctx, "photo"), media.Delete(ctx, "photo")))
	if n := versions(media); n != 0 || media.Retention() != "" {
		t.Errorf("media: %d versions remain, and the retention is %q", n, media.Retention())
	}

	locked := open("locked", true, true)
	if locked.Retention() == "" {
		t.Error("the probe has not noticed Object Lock")
	}
	err := locked.Delete(ctx, "photo")
	if _, statErr := locked.Stat(ctx, "photo"); !errors.Is(err, blob.ErrRetained) || statErr == nil {
		t.Errorf("a locked photo must be hidden and reported: %v, %v", err, statErr)
	}
	if keys := keysOf(t, locked); !slices.Contains(keys, "photo") {
		t.Errorf("the collection would find only %q", keys)
	}

	backups := open("backups", false, false)
	must(t, backups.Delete(ctx, "photo"))
	if n := versions(backups); n != 5 || backups.Retention() == "" { // with the probe, and two markers
		t.Errorf("backups: %d versions remain, and the retention is %q", n, backups.Retention())
	}
	must(t, backups.client.SetBucketLifecycle(ctx, "backups", &lifecycle.Configuration{Rules: []lifecycle.Rule{{
		ID: "versions", Status: "Enabled",
		NoncurrentVersionExpiration: lifecycle.NoncurrentVersionExpiration{NoncurrentDays: 1},
	}}}))
	if must(t, backups.Check(ctx)); backups.Retention() != "" {
		t.Errorf("despite a lifecycle rule: %s", backups.Retention())
	}
}
