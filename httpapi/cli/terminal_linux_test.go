package cli_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/sys/unix"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/cli"
)

// hostile has an escape sequence of each kind, DEL, and an override of the direction.
const hostile = "a\x1b[2Jb\u009b2Jc\x7fd\u202ee"

// runWith runs a command whose standard output and standard error are out.
func runWith(t *testing.T, out io.Writer, args ...string) {
	t.Helper()
	conf := cli.Config{
		Stdin: strings.NewReader(""), Stdout: out, Stderr: out,
		Getenv:   func(name string) string { return map[string]string{"NO_COLOR": "1", "CAIRN_TOKEN": "t"}[name] },
		Examples: fstest.MapFS{"city-trail/hunt.yaml": {}},
	}
	if code := cli.New(conf).Run(t.Context(), args); code != 0 {
		t.Errorf("%q: exit code %d", args, code)
	}
}

// startOnTerminal starts a command on a pseudoterminal. Reading its output ends with an error once the command has.
func startOnTerminal(t *testing.T, args ...string) io.Reader {
	t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Skipf("SKIPPED: no pseudoterminals: %v", err)
	}
	t.Cleanup(func() { master.Close() })
	n, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
	if err = errors.Join(err, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", n), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}

	go func() {
		defer terminal.Close()
		runWith(t, terminal, args...)
	}()
	return master
}

// statusLines matches the progress of a command that has been slow, and its removal.
var statusLines = regexp.MustCompile(`(\r\x1b\[K(Working|Exporting)[ -~]*)+\r\x1b\[K`)

// runOnTerminal returns what a command sends to a pseudoterminal, without its progress.
func runOnTerminal(t *testing.T, args ...string) string {
	t.Helper()
	shown, _ := io.ReadAll(startOnTerminal(t, args...))
	return strings.ReplaceAll(statusLines.ReplaceAllString(string(shown), ""), "\r", "")
}

// TestSlowCommandsShowProgress runs commands against a node that responds only once the terminal shows progress.
func TestSlowCommandsShowProgress(t *testing.T) {
	for _, line := range []string{"hunt reset a --yes", "hunt submissions a", "hunt list -o json", "api listHunts"} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			progressShown := make(chan struct{})
			node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				<-progressShown
				w.Header().Set("Content-Type", "application/json")
				io.WriteString(w, `{"done": true}`) // or a reset would go on
			}))
			defer node.Close()

			terminal := bufio.NewReader(startOnTerminal(t, append(strings.Fields(line), "--addr", node.URL)...))
			first, err := terminal.ReadString('.')
			close(progressShown)
			rest, _ := io.ReadAll(terminal)
			if err != nil || first != "\r\x1b[KWorking ." {
				t.Errorf("the terminal got %q and then %q", first, rest)
			}

			if left := statusLines.ReplaceAllString(first+string(rest), ""); strings.Contains(left, "Working") {
				t.Errorf("the progress was not removed: %q", left)
			}
		})
	}
}

func TestControlCharactersReachNoTerminal(t *testing.T) {
	table := "clue,task\r\na," + hostile + "\r\n"
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/results") {
			io.WriteString(w, table)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(map[string]any{"hunts": []any{map[string]string{"id": "a", "title": hostile}}})
	}))
	defer node.Close()
	source := filepath.Join(t.TempDir(), "quiz.csv")
	if err := os.WriteFile(source, []byte("question,answer\nWhat is \u202ethis?,piano\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	shown := map[string]string{}
	for name, args := range map[string][]string{
		"CSV":   {"hunt", "results", "a", "--format", "clues", "--addr", node.URL},
		"table": {"hunt", "list", "--addr", node.URL},
		"JSON":  {"hunt", "list", "-o", "json", "--addr", node.URL},
		"API":   {"api", "listHunts", "--addr", node.URL},
		"YAML":  {"hunt", "import", source},
	} {
		shown[name] = runOnTerminal(t, args...)
		if shown[name] == "" || strings.ContainsAny(shown[name], "\x1b\u009b\x7f\u202e") {
			t.Errorf("%s: the terminal got %q", name, shown[name])
		}
	}

	// What is copied from the terminal is the same data.
	for _, name := range []string{"JSON", "API"} {
		var list struct{ Hunts []struct{ Title string } }
		if err := json.Unmarshal([]byte(shown[name]), &list); err != nil || list.Hunts[0].Title != hostile {
			t.Errorf("%s: %v in %s", name, err, shown[name])
		}
	}
	doc := &document.Document{ID: "a", Clues: []document.Clue{{ID: "a", Prompt: "two\nlines \u202e"}}}
	if text := string(doc.YAML()); !strings.Contains(text, `"two\nlines \u202e"`) {
		t.Errorf("an escape would not be valid in:\n%s", text)
	}

	var piped bytes.Buffer
	runWith(t, &piped, "hunt", "results", "a", "--format", "clues", "--addr", node.URL)
	if piped.String() != table {
		t.Errorf("a pipe got %q", &piped)
	}
}

func TestPrintedCommandQuotesItsPath(t *testing.T) {
	t.Chdir(t.TempDir())
	var out bytes.Buffer
	runWith(t, &out, "hunt", "init", "my hunt; echo hi")
	if want := "cairn hunt create -f 'my hunt; echo hi/hunt.yaml'\n"; !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %q", &out)
	}
}
