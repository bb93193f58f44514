package e2e

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"testing"
)

// initBudget is how many bytes the initializers of Cairn's own packages may allocate. Every command and every worker
// process runs them all. Their time follows the bytes, but is too noisy to test.
const initBudget = 1500 << 10

func TestInitializersDoLittle(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), binary, "version")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	total := 0
	for _, match := range regexp.MustCompile(`init cairn/\S+ .* (\d+) bytes`).FindAllSubmatch(out, -1) {
		bytes, _ := strconv.Atoi(string(match[1]))
		total += bytes
	}
	if total == 0 || total > initBudget {
		t.Errorf("initializers allocate %d bytes, at most %d: use lazyregexp or sync.OnceValue\n%s",
			total, initBudget, out)
	}
}
