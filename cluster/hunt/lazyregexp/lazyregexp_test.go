package lazyregexp

import "testing"

func panics(f func()) (panicked bool) {
	defer func() { panicked = recover() != nil }()
	f()
	return false
}

func TestProgramCompilesAtFirstUse(t *testing.T) {
	inTest = false
	defer func() { inTest = true }()

	invalid := New(`(`)
	if !panics(func() { invalid.MatchString("") }) {
		t.Error("an invalid pattern was used")
	}
	if got := New(`\d+`).FindString("clue 12"); got != "12" {
		t.Errorf("got %q", got)
	}
}

func TestTestsCompileAtOnce(t *testing.T) {
	if !panics(func() { New(`(`) }) {
		t.Error("an invalid pattern was not noticed")
	}
}
