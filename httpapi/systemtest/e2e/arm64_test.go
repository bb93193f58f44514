//go:build full

package e2e

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/rogpeppe/go-internal/txtar"

	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/worker"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// The indexes of the arm64 node and of an amd64 node in a mixed cluster. Helpers such as mustSend use the first node.
const armNode, amdNode = 0, 1

// arm64Binary returns the release's program for arm64. It skips the test outside "make test-arm64", which arranges
// that such a program runs under emulation.
func arm64Binary(t *testing.T) string {
	if os.Getenv("CAIRN_ARM64") != "1" {
		t.Skip("runs in make test-arm64")
	}
	return noError(buildARM64())(t)
}

// buildARM64 builds the program as a release does.
var buildARM64 = sync.OnceValues(func() (string, error) {
	program := binary + "-arm64"
	cmd := exec.Command(moduleRoot+"/.ci/package/program.sh", "linux/arm64", program)
	cmd.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -tags=turncheck")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the program for arm64: %w\n%s", err, out)
	}
	return program, nil
})

// startMixed starts three amd64 nodes, and moves the data directory of armNode to arm64.
func startMixed(t *testing.T, flags ...string) *cluster {
	program := arm64Binary(t)
	c := start(t, 3, append(flags, local.NoRateLimits()...)...)
	c.http.Transport = longTimeout{c.http.Transport.(*http.Transport)}

	c.Terminate(armNode)
	c.Use(armNode, program)
	c.restart(armNode)
	c.settle()

	if exe := noError(os.Readlink(fmt.Sprintf("/proc/%d/exe", c.PID(armNode))))(t); !strings.Contains(exe, "aarch64") {
		t.Fatalf("the node runs as %s, which is not an emulator of arm64", exe)
	}
	return c
}

// longTimeout gives each request the longest timeout. On a busy machine, an emulated worker may need more than the
// default only to start.
type longTimeout struct{ *http.Transport }

func (l longTimeout) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.Header.Set("Cairn-Timeout", pipeline.MaxTimeout.String())
	return l.Transport.RoundTrip(req)
}

// TestARM64RealHunt replays a real hunt, which the two architectures lead in turns. A backup then takes it to a cluster
// with only arm64, and another backup takes it back to amd64. The ranks must be the published ranks throughout.
func TestARM64RealHunt(t *testing.T) {
	c := startMixed(t, append(exactly(1), smallHunts)...)
	h := loadRealHunt(t)
	h.create(c)

	// The node that receives a guess matches its answer, and the leader decides the verdict, so one node does both.
	// A cluster takes the leadership from a slow node, and an emulated node may be slow. Such a part does not count.
	led := map[int]int{}
	for i, part := range splitSubmissions(t, h, 8) {
		node := []int{armNode, amdNode}[i%2]
		c.transferOnlyPartition(node)
		sum := c.replay(h.id, part, "--addr", c.URLs()[node])
		if c.leader(h.id, "") == node {
			led[node] += sum.Lines
		}
	}
	t.Logf("of %d submissions, arm64 led %d and amd64 led %d", h.total(), led[armNode], led[amdNode])
	if led[armNode] == 0 || led[amdNode] == 0 {
		t.Error("an architecture has led no part from its start to its end")
	}

	c.settle()
	want := h.check(c)
	c.wantAllReplicasAgree()

	// Without the arm64 node, all of the first backup comes from amd64.
	c.Terminate(armNode)
	for _, program := range []string{arm64Binary(t), binary} {
		dir := t.TempDir()
		backup := filepath.Join(dir, "backup")
		c.mustCLI("backup", "create", backup)
		c.KillAll()

		out, err := runBinary(t, program, "backup", "restore", "--data", filepath.Join(dir, "n1"), backup)
		if err != nil {
			t.Fatalf("%s: restore: %v: %s", program, err, out)
		}
		c = launchWith(t, local.Config{Binary: program, Dir: dir, Nodes: 1, Flags: local.NoRateLimits()})
		if got := h.check(c); !bytes.Equal(got, want) {
			t.Errorf("%s has restored the leaderboard\n%.2000s\nwhich was\n%.2000s", program, got, want)
		}
	}
}

// splitSubmissions writes the hunt's submissions to a number of files, in order, and returns their paths.
func splitSubmissions(t *testing.T, h *recordedHunt, parts int) (paths []string) {
	compressed := noError(os.ReadFile(h.file("submissions.ndjson.gz")))(t)
	text := noError(io.ReadAll(noError(gzip.NewReader(bytes.NewReader(compressed)))(t)))(t)
	lines := slices.Collect(bytes.Lines(text))

	for part := range slices.Chunk(lines, (len(lines)+parts-1)/parts) {
		path := filepath.Join(t.TempDir(), "submissions.ndjson")
		failOn(t, os.WriteFile(path, slices.Concat(part...), 0o600))
		paths = append(paths, path)
	}
	return paths
}

// transferOnlyPartition makes a node the leader. It retries, because a node that was slow may not lead for a while.
func (c *cluster) transferOnlyPartition(node int) {
	c.t.Helper()
	eventually(c.t, 3*settleWithin, c.Name(node)+" leads", func() error {
		_, err := client.Call(c.t.Context(), c.admin(), rest.TransferLeadership,
			rest.PartitionPath{Partition: 0}, rest.NewLeader{To: c.Name(node)})
		return err
	})
}

// wantAllReplicasAgree runs the consistency check. That check passes without the hash of a replica that is late, so it
// is repeated until every node has taken part.
func (c *cluster) wantAllReplicasAgree() {
	c.t.Helper()
	eventually(c.t, settleWithin, "every replica reports its hash", func() error {
		check, err := client.Call(c.t.Context(), c.admin(), rest.CheckConsistency, nil, rest.NewConsistencyCheck{})
		if err != nil {
			return err
		}

		for _, p := range check.Partitions {
			hashes := 0
			for _, replica := range p.Replicas {
				if replica.Differs {
					c.t.Fatalf("the replicas differ: %s", show(p))
				}
				if replica.Hash != "" {
					hashes++
				}
			}
			if hashes != c.Nodes() {
				return errors.New(show(p))
			}
		}
		return nil
	})
}

// TestARM64Features uses every command of the game through the arm64 node. Both architectures must give the same
// responses and verdicts, store the same documents, and encode the same state.
func TestARM64Features(t *testing.T) {
	c := startMixed(t, append(exactly(3), smallHunts, "--unload-after=5s")...)
	b := &baselineRun{cluster: c, files: baselineFiles(t)}

	reads := c.playScript(moduleRoot, "mixed")
	recorded := b.record(amdNode, reads)
	recorded.compare(c, everyPath)

	// To unload a hunt, its replicas compare the hashes of their encodings. The reads then load it from its state file.
	c.awaitUnloading(c.createIdleHunt("idle"))
	recorded.compare(c, everyPath)
	if c.huntLoads() == "0" {
		t.Error("the arm64 node has loaded no hunt")
	}

	// These files have settings without an effect, and repeat guesses at a choice. Both need the first defaults.
	const first = `"defaults": 1, `
	b.files["documents"] = first + strings.ReplaceAll(b.files["documents"], "\n", "\n"+first)
	b.files["answers"] = strings.Replace(b.files["answers"], `"attempts"`, first+`"attempts"`, 1)

	c.mustSend("POST", "/v1/hunts", b.files["answers"])
	printed := b.generatedCodes("answers")
	b.compareDocuments(printed)
	b.compareVerdicts("answers", printed)
	c.wantAllReplicasAgree()
}

// TestARM64Places compares what the two architectures compute from coordinates. On arm64, Go fuses a multiplication
// and an addition into one instruction, which rounds once instead of twice.
func TestARM64Places(t *testing.T) {
	c := startMixed(t, exactly(1)...)
	rng := rand.New(rand.NewPCG(1, 0)) // fixed, because about one distance in a million does round differently

	// A second import of a file recognizes its clues by their exact positions.
	t.Run("pins of fences", func(t *testing.T) {
		table := "name,wkt\n"
		for i := range 200 {
			table += fmt.Sprintf("Park %d,%q\n", i, randomFence(rng))
		}
		wantSameResponse(t, c, "/v1/imports?name=parks.csv", table)
	})

	// Positions are stored to about 11 cm, so these fall on both sides of the edge. A miss records its distance.
	t.Run("check-ins at the edge", func(t *testing.T) {
		const trial = `{"clue": "a", "position": {"lat": %f, "lon": %f, "accuracy_m": 0},
			"document": {"id": "edge", "misses": "charged", "clues": [{"id": "a", "location": {"show": "exact"},
			"answers": [{"kind": "geo", "lat": %f, "lon": %f, "radius_m": 25}]}]}}`
		verdicts := map[string]int{}
		for range 500 {
			center := randomPoint(rng)
			p := center.Move(25, 360*rng.Float64())
			resp := wantSameResponse(t, c, "/v1/hunts:try", fmt.Sprintf(trial, p.Lat, p.Lon, center.Lat, center.Lon))
			verdicts[firstString(resp, "verdict")]++
		}
		if verdicts["correct"] == 0 || verdicts["incorrect"] == 0 {
			t.Errorf("the verdicts are %v, want both correct and incorrect", verdicts)
		}
	})
}

func randomPoint(rng *rand.Rand) geo.Point {
	return geo.Point{Lat: 160*rng.Float64() - 80, Lon: 340*rng.Float64() - 170}.Round(4)
}

// randomFence returns, as WKT, a polygon in the shape of an L or a rectangle with a hole. Both have many points that
// are equally far from the edges, among which rounding could choose.
func randomFence(rng *rand.Rand) string {
	origin := randomPoint(rng)
	ring := func(corners ...[2]int) string {
		var positions []string
		for _, corner := range corners {
			lon, lat := origin.Lon+float64(corner[0])/1e4, origin.Lat+float64(corner[1])/1e4
			positions = append(positions, fmt.Sprintf("%.4f %.4f", lon, lat))
		}
		return "(" + strings.Join(positions, ",") + ")"
	}

	type xy = [2]int
	arm := 2 + rng.IntN(8)
	width, height := 8*arm+rng.IntN(20), 4*arm
	if rng.IntN(2) == 0 {
		return "POLYGON(" + ring(xy{0, 0}, xy{width, 0}, xy{width, arm}, xy{1, arm}, xy{1, height}, xy{0, height}) + ")"
	}
	outer := ring(xy{0, 0}, xy{width, 0}, xy{width, height}, xy{0, height})
	hole := ring(xy{1, arm}, xy{width - 1, arm}, xy{width - 1, height - arm}, xy{1, height - arm})
	return "POLYGON(" + outer + "," + hole + ")"
}

// wantSameResponse posts a body to both architectures, and returns the response.
func wantSameResponse(t *testing.T, c *cluster, path, body string) string {
	t.Helper()
	armStatus, arm := c.trySend(armNode, "POST", path, body)
	amdStatus, amd := c.trySend(amdNode, "POST", path, body)
	if armStatus != http.StatusOK || amdStatus != http.StatusOK {
		t.Fatalf("%s: arm64 responds with %d %.500s, and amd64 with %d %.500s", path, armStatus, arm, amdStatus, amd)
	}

	if arm != amd {
		same := 0
		for same < min(len(arm), len(amd)) && arm[same] == amd[same] {
			same++
		}
		from := max(same-100, 0)
		t.Errorf("%s: the responses differ at byte %d:\narm64 %.200s\namd64 %.200s", path, same, arm[from:], amd[from:])
	}
	return arm
}

// TestARM64Workers converts files in workers of the arm64 node. The emulator ignores RLIMIT_DATA, so .ci/arm64.sh
// tests the limits of memory under an arm64 kernel.
func TestARM64Workers(t *testing.T) {
	c := startMixed(t, exactly(1)...)

	confined := false
	imported := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() { confined = awaitConfinedWorker(c.PID(armNode), imported) })
	stopWatcher := sync.OnceFunc(func() {
		close(imported)
		watcher.Wait()
	})
	defer stopWatcher()

	for _, path := range noError(filepath.Glob(moduleRoot + "/testdata/imports/*.txtar"))(t) {
		files := noError(txtar.ParseFile(path))(t).Files
		files = slices.DeleteFunc(files, func(f txtar.File) bool { return strings.HasPrefix(f.Name, "want ") })
		name, source := files[0].Name, files[0].Data
		if len(files) > 1 {
			dir := t.TempDir()
			failOn(t, txtar.Write(&txtar.Archive{Files: files}, dir))
			name, source = "source.zip", zipDirectory(t, dir)
		}
		wantSameResponse(t, c, "/v1/imports?name="+url.QueryEscape(name), string(source))
	}

	stopWatcher()
	if !confined {
		t.Error("the arm64 node had no worker with a low priority and the highest oom_score_adj")
	}

	// A worker also decodes an archive. This one is from a release for amd64.
	release := fixturesDir + "/2.0.0"
	readFixture(t, release).importArchive(t, release, local.Config{Binary: arm64Binary(t), Nodes: 1})
}

// awaitConfinedWorker reports whether a node has a worker that has confined itself, before stop is closed.
func awaitConfinedWorker(node int, stop <-chan struct{}) bool {
	for {
		// Reading a process fails if it has exited, and the zero values then do not match.
		processes, _ := procfs.AllProcs()
		for _, process := range processes {
			stat, _ := process.Stat()
			if stat.PPID != node {
				continue
			}
			args, _ := process.CmdLine()
			score, _ := os.ReadFile(fmt.Sprintf("/proc/%d/oom_score_adj", process.PID))
			if slices.Contains(args, worker.Flag) && stat.Nice > 0 && string(score) == "1000\n" {
				return true
			}
		}

		select {
		case <-stop:
			return false
		case <-time.After(pollEvery):
		}
	}
}
