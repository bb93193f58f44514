package shell

import (
	"os/exec"
	"testing"
)

func TestQuote(t *testing.T) {
	for _, c := range []struct{ system, word, want string }{
		{"linux", "trail/hunt.yaml", "trail/hunt.yaml"},
		{"linux", "http://[::1]:8080", "'http://[::1]:8080'"},
		{"linux", "wow!", "'wow!'"},
		{"windows", "hunt.zip", "hunt.zip"},
		{"windows", `my hunt & more\hunt.yaml`, `"my hunt & more\hunt.yaml"`},
		{"windows", `Ada's $(hunt)`, `'Ada''s $(hunt)'`},
	} {
		if got := quote(c.word, c.system); got != c.want {
			t.Errorf("%s on %s: got %s, want %s", c.word, c.system, got, c.want)
		}
	}
}

func TestShellReadsOneWord(t *testing.T) {
	sh, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("SKIPPED: there is no sh")
	}

	for _, word := range []string{"", "my hunt; echo hi", `Ada's "hunt"`, "$(echo hi) `echo hi`", "~/*", "a\nb", "#1"} {
		out, err := exec.CommandContext(t.Context(), sh, "-c", "printf '<%s>' "+quote(word, "linux")).Output()
		if err != nil || string(out) != "<"+word+">" {
			t.Errorf("%q: got %q, %v", word, out, err)
		}
	}
}
