package conventions

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A compiled package may have this size: an allowance for the few generic containers that it creates, and a
// multiple of its source. Plain code grows by a factor of 20 to 60.
const (
	compiledAllowance  = 4 << 20
	compiledPerByteMax = 120
)

// TestCompiledSizes guards the build time, which follows the compiled size but is too noisy to test.
//
// The compiler instantiates all methods of a generic type in every package that can reach a field of that type,
// even an unexported one. One such field in a widely used struct once made each of 38 packages ten times larger.
func TestCompiledSizes(t *testing.T) {
	const format = `{{if and .Module .Module.Main}}{{.Export}};{{.Dir}};{{join .GoFiles ","}};{{join .EmbedFiles ","}}{{end}}`
	list := exec.Command("go", "list", "-deps", "-export", "-f", format, "cairn")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}

	for line := range strings.Lines(string(out)) {
		fields := strings.Split(strings.TrimSpace(line), ";")
		archive, dir, goFiles, embedded := fields[0], fields[1], fields[2], fields[3]
		source := totalSize(t, dir, goFiles)
		compiled := totalSize(t, "", archive) - totalSize(t, dir, embedded)

		if limit := compiledAllowance + compiledPerByteMax*source; compiled > limit {
			t.Errorf("%s compiles to %d KiB, and its limit is %d. To find the generic type that it repeats, run "+
				"\"go tool nm -size -sort size %s\". Put that type behind an interface, as package ordered does.",
				dir, compiled>>10, limit>>10, archive)
		}
	}
}

// totalSize returns the bytes of the files in a list with commas.
func totalSize(t *testing.T, dir, list string) (total int64) {
	t.Helper()
	for name := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		total += info.Size()
	}
	return total
}
