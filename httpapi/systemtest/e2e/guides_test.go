//go:build full

package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/procfs"

	"cairn/httpapi/systemtest/doctest"
)

// TestGuides runs the shell blocks of each document in one shell, as a reader with a release binary
// would: in an empty directory, with cairn there and on the PATH. Every command must succeed and
// print what the document shows.
func TestGuides(t *testing.T) {
	parallel(t)
	var ran []string
	for _, d := range doctest.Load(t) {
		if len(d.Steps()) > 0 {
			ran = append(ran, d.Path)
			t.Run(strings.ReplaceAll(strings.TrimPrefix(d.Path, "docs/"), "/", "-"),
				func(t *testing.T) { runGuide(t, d) })
		}
	}
	for _, guide := range []string{
		"docs/develop/api.md", "docs/organize/first-hunt.md", "docs/organize/organizing.md",
		"docs/operate/operations.md",
	} {
		if !slices.Contains(ran, guide) {
			t.Errorf("%s has no shell block to run", guide)
		}
	}
}

// needsMachines reports whether a step works on several machines. TestRoutineWork runs those steps.
func needsMachines(step doctest.Step) bool { return strings.Contains(step.Text, " ssh ") }

// stepMarker is printed before each step, to split the output.
const stepMarker = "-- next step --"

// tools matches the programs that guides use, and that a system may lack.
var tools = regexp.MustCompile(`\b(jq|openssl|age-keygen) `)

func runGuide(t *testing.T, d *doctest.Document) {
	dir, ports := t.TempDir(), portMap{}
	if err := os.Symlink(binary, filepath.Join(dir, "cairn")); err != nil {
		t.Fatal(err)
	}
	for name, text := range d.Files() {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(ports.replace(t, text)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// The variables replace the default ports, for commands that name no port.
	script := "export CAIRN_HTTP=127.0.0.1:8080 CAIRN_CLUSTER=127.0.0.1:7400 CAIRN_ADDR=http://127.0.0.1:8080\n"
	steps := slices.DeleteFunc(d.Steps(), needsMachines)
	for _, step := range steps {
		for _, tool := range tools.FindAllStringSubmatch(step.Text, -1) {
			if _, err := exec.LookPath(tool[1]); err != nil {
				t.Skipf("SKIPPED: %s needs %s. Run: make deps", d.Path, tool[1])
			}
		}
		script += "echo '" + stepMarker + "'\n" + inBackground(step.Text)
	}
	out, err := runScript(t, dir, ports.replace(t, script))
	outputs := strings.Split(out, stepMarker+"\n")[1:]
	if err != nil {
		t.Fatalf("%s: %v\n%s", d.At(steps[max(len(outputs), 1)-1].Line), err, out)
	}
	for i, step := range steps {
		output := outputs[i]
		if foregroundNode.MatchString(step.Text) { // it keeps printing during later steps
			output = strings.Join(outputs[i:], "")
		}
		for _, want := range step.Expect {
			if !doctest.Prints(output, ports.replace(t, want)) {
				t.Errorf("%s: the output lacks %q:\n%s", d.At(step.Line), want, output)
			}
		}
	}
}

var (
	foregroundNode = regexp.MustCompile(`cairn serve (?:[^\n#&]|\\\n)*\n$`)
	httpFlag       = regexp.MustCompile(`--http (\S+)|$`)
)

// inBackground changes a step that ends by running a node in the foreground, after which a reader
// continues in another terminal. The node runs in the background, and the step waits until it is ready.
func inBackground(step string) string {
	command := foregroundNode.FindString(step)
	if command == "" {
		return step
	}
	addr := cmp.Or(httpFlag.FindStringSubmatch(command)[1], "127.0.0.1:8080")
	return fmt.Sprintf("%s &\nuntil curl -fs -o /dev/null http://%s/readyz; do kill -0 $!; sleep 0.1; done\n",
		strings.TrimSpace(step), addr)
}

// portMap maps the loopback addresses of a document to addresses with free ports.
type portMap map[string]string

var loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// replace maps the addresses in text. The ports are below the ephemeral range, so that other tests
// cannot take them in the meantime.
func (m portMap) replace(t *testing.T, text string) string {
	t.Helper()
	const least, most, tries = 15_000, 30_000, 1000
	return loopbackAddress.ReplaceAllStringFunc(text, func(addr string) string {
		for n := 0; m[addr] == ""; n++ {
			free := fmt.Sprintf("127.0.0.1:%d", least+rand.IntN(most-least))
			ln, err := net.Listen("tcp", free)
			if err == nil {
				ln.Close()
			}
			if err == nil && m[free] == "" {
				m[addr], m[free] = free, free // the second entry reserves it
			} else if n == tries {
				t.Fatalf("no free port: %v", err)
			}
		}
		return m[addr]
	})
}

// runScript runs a script in a new session, kills any processes that remain, and returns the output.
func runScript(t *testing.T, dir, script string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	// Unlike a pipe, a file does not make Run wait for background jobs.
	log, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	// -m enables job control, so that %1 works as in a terminal.
	cmd := exec.CommandContext(ctx, "bash", "-emc", `trap 'echo "failed: $BASH_COMMAND"' ERR`+"\n"+script)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, log, log
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	failure := cmd.Wait()
	endSession(cmd.Process.Pid)
	out, err := os.ReadFile(log.Name())
	return string(out), cmp.Or(failure, err)
}

// endSession kills every process of a session. With job control, each job has its own process
// group.
func endSession(session int) {
	processes, _ := procfs.AllProcs()
	for _, process := range processes {
		if stat, err := process.Stat(); err == nil && stat.Session == session {
			syscall.Kill(process.PID, syscall.SIGKILL)
		}
	}
}
