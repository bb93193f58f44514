//go:build full

package e2e

import (
	"bytes"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"cairn/cluster/clustertest"
	"cairn/store/blob/s3"
)

// playWithFiles creates a hunt with a large file through the CLI and uploads a photo. It then
// kills the node that received both, deletes its data, and downloads them through the others.
func playWithFiles(t *testing.T, c *cluster) {
	dir, large := t.TempDir(), make([]byte, 20<<20) // more than one part of an S3 upload
	rand.NewChaCha8([32]byte{}).Read(large)
	photo := clustertest.Photo(random(t), 300)
	for name, content := range map[string][]byte{
		"hunt.yaml": []byte(`{id: files, clues: [{id: a, files: [large.bin], answers: [{kind: photo}]}]}`), "large.bin": large, "photo.png": photo,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	first := "--addr=" + c.at(0, "").Addrs[0]
	c.mustCLI("hunt", "create", "-f", filepath.Join(dir, "hunt.yaml"), first)
	c.mustCLI("team", "add", "files", "red")
	id := c.mustCLI("media", "upload", "files", filepath.Join(dir, "photo.png"), "--team", "red", first)
	if strings.TrimSpace(id) != clustertest.MediaID(photo) {
		t.Fatalf("the photo has the id %q", id)
	}
	c.Kill(0)
	if err := os.RemoveAll(c.Data(0)); err != nil {
		t.Fatal(err)
	}
	for i := 1; i < c.Nodes(); i++ {
		for _, content := range [][]byte{large, photo} {
			eventually(t, 2*electWithin, "download through "+c.Name(i), func() error {
				return c.at(i, c.AdminToken()).DownloadMedia(t.Context(), "files", clustertest.MediaID(content),
					new(bytes.Buffer))
			})
		}
	}
	if got := c.mustCLI("media", "get", "files", clustertest.MediaID(photo), "-f", "-"); got != string(photo) {
		t.Errorf("media get wrote %d bytes, want %d", len(got), len(photo))
	}
}

func TestFilesOnReplicas(t *testing.T) {
	parallel(t)
	playWithFiles(t, start(t, 3))
}

// startSeaweedFS runs an S3 server with an empty bucket "media", and returns its URL and a client.
func startSeaweedFS(t *testing.T) (string, *minio.Client) {
	weed, err := exec.LookPath("weed")
	if err != nil {
		t.Skip("SKIPPED: SeaweedFS (weed) is not installed; run make deps")
	}
	dir := t.TempDir()
	args := []string{
		"server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-s3.port.iceberg=0",
		"-master.volumeSizeLimitMB=64", "-master.raftHashicorp", "-master.electionTimeout=1s",
	}
	var address string
	for _, flag := range strings.Fields(
		"master.port master.port.grpc volume.port volume.port.grpc filer.port filer.port.grpc s3.port.grpc s3.port",
	) {
		address = unusedAddr(t) // the last address is that of S3
		_, port, _ := net.SplitHostPort(address)
		args = append(args, "-"+flag+"="+port)
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), weed, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Wait()
		if t.Failed() {
			t.Logf("SeaweedFS:\n%s", output.Bytes()[max(output.Len()-4000, 0):])
		}
	})
	admin, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(s3Key, s3Secret, ""), MaxRetries: 1})
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, 2*time.Minute, "create a bucket", func() error {
		return admin.MakeBucket(t.Context(), "media", minio.MakeBucketOptions{})
	})
	return "http://" + address, admin
}

func TestFilesInS3(t *testing.T) {
	parallel(t)
	endpoint, admin := startSeaweedFS(t)
	var bucket *s3.Store
	eventually(t, time.Minute, "open the bucket", func() (err error) {
		bucket, err = s3.New(s3.Config{URL: "s3://media/a/b/", Endpoint: endpoint})
		if err == nil {
			err = bucket.Check(t.Context())
		}
		return err
	})
	for _, tt := range []struct{ url, secret, want string }{
		{"s3://typo", s3Secret, "no such bucket"}, {"s3://media", "wrong", "signature"},
	} {
		res := runCommand(t, []string{"AWS_SECRET_ACCESS_KEY=" + tt.secret}, "serve", "--data", t.TempDir(),
			"--http=127.0.0.1:0", "--cluster=127.0.0.1:0", "--media", tt.url, "--media-endpoint", endpoint)
		if res.code != 1 || !strings.Contains(res.stderr, tt.want) {
			t.Errorf("%+v: %+v", tt, res)
		}
	}

	playWithFiles(t, start(t, 3, "--media", "s3://media/a/b", "--media-endpoint", endpoint))
	var keys []string
	for object := range admin.ListObjectsIter(t.Context(), "media", minio.ListObjectsOptions{Recursive: true}) {
		keys = append(keys, strings.TrimPrefix(object.Key, "a/b/"))
	}
	if len(keys) != 2 {
		t.Fatalf("the bucket has %q, want the file and the photo", keys)
	}
	// Garbage collection lists by prefixes that end within a slot's digits.
	cluster, _, _ := strings.Cut(keys[1], "/")
	prefix := keys[1][:len(cluster)+len("/000")]
	var listed []string
	for key, err := range bucket.List(t.Context(), prefix) {
		listed = append(listed, key)
		if err != nil {
			t.Fatal(err)
		}
	}
	want := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key, prefix) })
	if !slices.Equal(listed, want) {
		t.Errorf("listing %s of %q: %q", prefix, keys, listed)
	}
}
