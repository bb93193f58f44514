//go:build full

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"cairn/cluster/clustertest"
	"cairn/fsm"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// s3Server is a running store with an empty bucket "media".
type s3Server struct {
	name, address string
	admin         *minio.Client
}

func unusedStoreAddress(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	failOn(t, err)
	defer l.Close()
	return l.Addr().String()
}

// runStore runs a program until the test ends.
func runStore(t *testing.T, name, address string, cmd *exec.Cmd) s3Server {
	var output bytes.Buffer
	cmd.Stdout, cmd.Stderr = &output, &output
	failOn(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Wait()
		if t.Failed() {
			t.Logf("%s:\n%s", name, output.Bytes()[max(output.Len()-2000, 0):])
		}
	})

	admin, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4(s3Key, s3Secret, ""), MaxRetries: 1})
	failOn(t, err)
	return s3Server{name, address, admin}
}

func (s s3Server) makeBucket(t *testing.T, opts minio.MakeBucketOptions) {
	eventually(t, 2*time.Minute, "create a bucket in "+s.name, func() error {
		return s.admin.MakeBucket(t.Context(), "media", opts)
	})
}

func startRclone(t *testing.T) s3Server {
	address := unusedStoreAddress(t)
	s := runStore(t, "rclone", address, exec.CommandContext(t.Context(), needProgram(t, "rclone"),
		"serve", "s3", t.TempDir(), "--addr", address, "--auth-key", s3Key+","+s3Secret, "--config", ""))
	s.makeBucket(t, minio.MakeBucketOptions{})
	return s
}

// startMinIO gives its bucket a default retention, under which MinIO rejects a PUT without a checksum.
func startMinIO(t *testing.T) s3Server {
	address := unusedStoreAddress(t)
	cmd := exec.CommandContext(t.Context(), needProgram(t, "minio"),
		"server", t.TempDir(), "--address", address, "--certs-dir", t.TempDir(), "--quiet")
	cmd.Env = append(os.Environ(),
		"MINIO_ROOT_USER="+s3Key, "MINIO_ROOT_PASSWORD="+s3Secret, "MINIO_BROWSER=off", "MINIO_UPDATE=off")
	s := runStore(t, "MinIO", address, cmd)
	s.makeBucket(t, minio.MakeBucketOptions{ObjectLocking: true})
	failOn(t, s.admin.SetObjectLockConfig(t.Context(), "media", new(minio.Governance), new(uint(1)), new(minio.Days)))
	return s
}

func startGarage(t *testing.T) s3Server {
	program, dir, address := needProgram(t, "garage"), t.TempDir(), unusedStoreAddress(t)
	config := filepath.Join(dir, "garage.toml")
	failOn(t, os.WriteFile(config, fmt.Appendf(nil, `metadata_dir = "%[1]s/meta"
data_dir = "%[1]s/data"
db_engine = "sqlite"
replication_factor = 1
rpc_bind_addr = %[2]q
rpc_public_addr = %[2]q
rpc_secret = %[3]q
[s3_api]
s3_region = "garage"
api_bind_addr = %[4]q
`, dir, unusedStoreAddress(t), s3Secret, address), 0o600))
	garage := func(args ...string) *exec.Cmd {
		return exec.CommandContext(t.Context(), program, append([]string{"-c", config}, args...)...)
	}
	s := runStore(t, "garage", address, garage("server"))

	var node []byte
	eventually(t, 2*time.Minute, "garage starts", func() (err error) {
		node, err = garage("node", "id", "-q").Output()
		return errors.Join(err, garage("status").Run())
	})
	for _, command := range []string{
		"layout assign -z here -c 1G " + string(node[:16]), "layout apply --version 1", "bucket create media",
		"key import --yes " + s3Key + " " + s3Secret, "bucket allow --read --write media --key " + s3Key,
	} {
		if out, err := garage(strings.Fields(command)...).CombinedOutput(); err != nil {
			t.Fatalf("garage %s: %v\n%s", command, err, out)
		}
	}
	return s
}

func (s s3Server) keys(t *testing.T, prefix string) (keys []string) {
	for object := range s.admin.ListObjectsIter(t.Context(), "media",
		minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		failOn(t, object.Err)
		keys = append(keys, object.Key)
	}
	slices.Sort(keys)
	return keys
}

func randomFile(seed byte, size int) []byte {
	content := make([]byte, size)
	rand.NewChaCha8([32]byte{seed}).Read(content)
	return content
}

// createWithFile creates a hunt whose clue has one file.
func (c *cluster) createWithFile(id string, content []byte) {
	dir := c.t.TempDir()
	hunt := "{id: " + id + ", clues: [{id: a, files: [file.bin], answers: [x]}]}"
	failOn(c.t, os.WriteFile(filepath.Join(dir, "hunt.yaml"), []byte(hunt), 0o600))
	failOn(c.t, os.WriteFile(filepath.Join(dir, "file.bin"), content, 0o600))
	c.mustCLI("hunt", "create", "-f", filepath.Join(dir, "hunt.yaml"))
}

// wantFile downloads a file through every node.
func (c *cluster) wantFile(hunt fsm.HuntID, content []byte) {
	c.t.Helper()
	for i := range c.Nodes() {
		node := c.at(i, c.AdminToken())
		failOn(c.t, node.DownloadMedia(c.t.Context(), hunt, clustertest.MediaID(content), io.Discard))
	}
}

// configure replaces the file of --config, and restarts a single node.
func (c *cluster) configure(config, text string) {
	c.Kill(0)
	failOn(c.t, os.WriteFile(config, []byte(text), 0o600))
	c.restart(0)
	c.settle()
}

// startConfigurable starts a single node, and returns the file of its --config.
func startConfigurable(t *testing.T, flags ...string) (_ *cluster, config string) {
	config = filepath.Join(t.TempDir(), "cairn.yaml")
	failOn(t, os.WriteFile(config, []byte("backup-to: none"), 0o600))
	return start(t, 1, append(flags, "--config", config)...), config
}

// backUpAndRestore schedules a backup to an endpoint, and restores it from there into a cluster without a store.
func (c *cluster) backUpAndRestore(config, endpoint string, hunt fsm.HuntID, file []byte) {
	t := c.t
	const prefix = "s3://media/backups"
	c.configure(config, fmt.Sprintf("{backup-to: %q, backup-endpoint: %q}", prefix, endpoint))
	eventually(t, 10*time.Minute, "a backup to "+endpoint, func() error {
		history, err := client.Call(t.Context(), c.admin(), rest.ListBackups, nil, nil)
		if err == nil && history.Failures > 0 {
			t.Fatalf("a backup failed: %+v", history.LastFailure)
		}
		if err == nil && len(history.Backups) == 0 {
			err = errors.New("there is none yet")
		}
		return err
	})

	c.mustCLI("backup", "verify", prefix, "--backup-endpoint", endpoint)
	restored := startRestored(t, 1, []string{prefix, "--backup-endpoint", endpoint})
	restored.wantFile(hunt, file)
	restored.Kill(0)
}

// TestInteropS3Stores takes a node through media, a backup, a restore and the deletion of hunts, with each store. The
// stores share one test, so that they wait for the collection together.
func TestInteropS3Stores(t *testing.T) {
	interop(t)
	stores := []s3Server{startGarage(t), startRclone(t), startMinIO(t)}
	needProgram(t, "weed")
	endpoint, admin := startSeaweedFS(t)
	stores = append(stores, s3Server{"SeaweedFS", strings.TrimPrefix(endpoint, "http://"), admin})

	large := randomFile(0, 40<<20) // several parts, both as a file and in a backup
	const deletedHunts = 8
	var want [][]string // for each store, its keys at the end
	for _, s := range stores {
		t.Log(s.name)
		endpoint := "http://" + s.address
		c, config := startConfigurable(t, append(exactly(3), "--media=s3://media/a/b", "--media-endpoint", endpoint)...)
		c.createWithFile("kept", large)
		keys := s.keys(t, "a/b/")
		if len(keys) != 1 {
			t.Fatalf("%s has %q", s.name, keys)
		}
		for i := range deletedHunts {
			c.createWithFile(fmt.Sprint("deleted", i), randomFile(byte(i+1), 1000))
		}

		// Only a listing finds what a crash has left. The first objects are written in descending order, and the
		// others fill more than one page.
		cluster := strings.Split(keys[0], "/")[2]
		var writers errgroup.Group
		writers.SetLimit(4)
		for i := range 1100 {
			key := fmt.Sprintf("a/b/%s/%04x/left-%d", cluster, max(0, 0xffff-i*0x7ff), i)
			writers.Go(func() error {
				_, err := s.admin.PutObject(t.Context(), "media", key, strings.NewReader("x"), 1,
					minio.PutObjectOptions{SendContentMd5: true})
				return err
			})
		}
		failOn(t, writers.Wait())

		// Object Lock refuses to delete a version. The object is then hidden, and an empty one records the refusal.
		if s.name == "MinIO" {
			for _, key := range s.keys(t, "a/b/") {
				if key != keys[0] {
					keys = append(keys, "a/b/retained/"+strings.TrimPrefix(key, "a/b/"))
				}
			}
		}
		want = append(want, keys)

		c.backUpAndRestore(config, endpoint, "kept", large) // its restart empties the cache
		c.wantFile("kept", large)
		for i := range deletedHunts {
			c.mustCLI("hunt", "delete", fmt.Sprint("deleted", i), "--yes")
		}
	}

	// The simulation checks the documented time. This deadline only ends a test that has failed.
	deleted := time.Now()
	poll := time.NewTicker(10 * time.Second)
	defer poll.Stop()
	for i, s := range stores {
		for keys := s.keys(t, "a/b/"); !slices.Equal(keys, want[i]); keys = s.keys(t, "a/b/") {
			if now := <-poll.C; now.Sub(deleted) > 15*time.Minute {
				t.Fatalf("%s has %d objects up to %q, want %d", s.name, len(keys), keys[len(keys)-1], len(want[i]))
			}
		}
		t.Logf("%s is clean %v after the last deletion", s.name, time.Since(deleted).Round(time.Second))
	}
}

// slowLink relays connections to a store. All of them share one rate in each direction.
type slowLink struct {
	endpoint string
	stalled  atomic.Bool // bytes are accepted and dropped
}

func startSlowLink(t *testing.T, to string, bitsPerSecond int) *slowLink {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	failOn(t, err)
	context.AfterFunc(t.Context(), func() { listener.Close() })
	link := &slowLink{endpoint: "http://" + listener.Addr().String()}

	const packet = 16 << 10
	relay := func(dst, src net.Conn, limit *rate.Limiter) {
		defer dst.Close()
		for buf := make([]byte, packet); ; {
			n, err := src.Read(buf)
			if err != nil || limit.WaitN(t.Context(), n) != nil {
				return
			}
			if !link.stalled.Load() {
				dst.Write(buf[:n])
			}
		}
	}

	up := rate.NewLimiter(rate.Limit(bitsPerSecond/8), 4*packet)
	down := rate.NewLimiter(rate.Limit(bitsPerSecond/8), 4*packet)
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", to)
			if err != nil {
				near.Close()
				continue
			}
			go relay(far, near, up)
			go relay(near, far, down)
		}
	}()
	return link
}

// TestInteropS3SlowBackup needs more than a minute for one part of the archive.
func TestInteropS3SlowBackup(t *testing.T) {
	interop(t)
	link := startSlowLink(t, startGarage(t).address, 4_000_000)
	large := randomFile(0, 34<<20)
	c, config := startConfigurable(t)
	c.createWithFile("kept", large)
	c.backUpAndRestore(config, link.endpoint, "kept", large)
}

func TestInteropS3SlowMedia(t *testing.T) {
	interop(t)
	link := startSlowLink(t, startGarage(t).address, 10_000_000)
	c := start(t, 3, "--media=s3://media", "--media-endpoint", link.endpoint)
	c.createWithFile("files", []byte("small"))

	// The requests are sent once, so that no retry hides a failure.
	upload := func(node int, content []byte) (status int, response string) {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, c.URLs()[node]+"/v1/hunts/files/media",
			bytes.NewReader(content))
		req.Header.Set("Authorization", "Bearer "+c.AdminToken())
		req.Header.Set("Content-Type", "application/octet-stream")
		resp, err := c.http.Do(req)
		if err != nil {
			return 0, err.Error()
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return resp.StatusCode, string(body)
	}

	const files = 12 // more than are sent at a time
	var uploads sync.WaitGroup
	for i := range files {
		uploads.Go(func() {
			if status, response := upload(i%c.Nodes(), randomFile(byte(i), 3_000_000)); status/100 != 2 {
				t.Errorf("upload %d: %d %s", i, status, response)
			}
		})
	}
	uploads.Wait()
	c.awaitStatus("The store for media is slow")
	c.KillAll() // empties the caches
	c.restartTogether()
	c.settle()
	c.wantFile("files", randomFile(0, 3_000_000))

	link.stalled.Store(true)
	status, response := upload(0, randomFile(files, 1000))
	if status != http.StatusServiceUnavailable || !strings.Contains(response, "stopped responding") {
		t.Errorf("an upload to a store that has stalled: %d %s", status, response)
	}
	c.awaitStatus("The store for media fails")

	link.stalled.Store(false)
	if status, response := upload(0, randomFile(files, 1000)); status/100 != 2 {
		t.Errorf("an upload after the stall: %d %s", status, response)
	}
}
