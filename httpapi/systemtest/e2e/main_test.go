package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"go.uber.org/goleak"
)

const moduleRoot = "../../.."

// binary is the program under test; TestMain builds it.
var binary string

// pebbleWorker ignores the goroutine of Pebble's validator, which cannot be stopped.
var pebbleWorker = goleak.IgnoreAnyFunction("github.com/letsencrypt/pebble/v2/va.VAImpl.processTasks")

// longForm selects the long form of each test, which "make test-extended" runs.
var longForm = os.Getenv("CAIRN_LONG") == "1"

// form returns the value of a parameter for the form that is running. For example, form(1, 20) kills a node once in
// the merge gate, and twenty times before a release.
func form[V any](short, long V) V {
	if longForm {
		return long
	}
	return short
}

// onlyLongForm skips a test that has no short form. The reason says what makes the test expensive, and which test of
// the merge gate covers its subject.
func onlyLongForm(t *testing.T, reason string) {
	t.Helper()
	if !longForm {
		t.Skip("CAIRN_LONG=1 (make test-extended) runs this test: " + reason)
	}
}

// interop skips a test unless the long forms are selected, as "make test-interop" does. Such a test runs Cairn with
// programs that the merge gate does not install.
func interop(t *testing.T) {
	t.Helper()
	if !longForm {
		t.Skip("runs in make test-interop")
	}
}

// minParallel is the minimum number of parallel tests. A test mostly waits for elections and heartbeats, so fewer
// tests would leave two cores idle.
const minParallel = 4

// setParallelism sets -parallel unless it was given.
func setParallelism() error {
	given := false
	flag.Visit(func(f *flag.Flag) { given = given || f.Name == "test.parallel" })
	if given {
		return nil
	}
	return flag.Set("test.parallel", strconv.Itoa(max(minParallel, runtime.GOMAXPROCS(0))))
}

// parallel marks a test as parallel. Do not use it in tests that saturate a cluster or measure
// latency. Long forms, which log timings, and tests under the race detector always run alone.
func parallel(t *testing.T) {
	t.Helper()
	if !longForm && !raceEnabled {
		t.Parallel()
	}
}

// environment is set for the whole run, because t.Setenv would keep a test from running in parallel.
var environment = map[string]string{
	// Without these, an S3 client looks for the role of a cloud instance. SeaweedFS reads them too, and then requires
	// signatures.
	"AWS_ACCESS_KEY_ID":     s3Key,
	"AWS_SECRET_ACCESS_KEY": s3Secret,

	// The ACME server validates each challenge at once, and never reuses a validation.
	"PEBBLE_VA_NOSLEEP": "1",
	"PEBBLE_AUTHZREUSE": "0",
}

// The credentials of all S3 stores have the form that Garage requires.
const (
	s3Key    = "GK000000000000000000000000"
	s3Secret = "0000000000000000000000000000000000000000000000000000000000000000"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if err := run(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// run builds the program, runs the tests, and checks that they have leaked no goroutine.
func run(m *testing.M) error {
	dir, err := os.MkdirTemp("", "cairn-e2e-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)

	binary = filepath.Join(dir, "cairn")
	if err := build(binary); err != nil {
		return err
	}
	if err := setParallelism(); err != nil {
		return err
	}
	for name, value := range environment {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}

	if m.Run() != 0 {
		return nil // the testing package exits with the status of m.Run
	}
	return goleak.Find(pebbleWorker)
}

// build compiles the program from this tree, and writes it to the path to.
func build(to string, flags ...string) error {
	args := []string{"build", "-tags=turncheck", "-buildvcs=false", "-o", to, "-ldflags=-w"}
	args = append(args, flags...)
	if raceEnabled {
		args = append(args, "-race")
	}
	out, err := exec.Command("go", append(args, "cairn")...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("build the program: %w\n%s", err, out)
	}
	return nil
}

// random returns a test's source of randomness. The seed is logged, and CAIRN_SEED sets it.
func random(t *testing.T) *rand.Rand {
	t.Helper()
	seed := rand.Uint64()
	if s := os.Getenv("CAIRN_SEED"); s != "" {
		var err error
		if seed, err = strconv.ParseUint(s, 10, 64); err != nil {
			t.Fatalf("CAIRN_SEED: %v", err)
		}
	}
	t.Logf("CAIRN_SEED=%d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

func failOn(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
