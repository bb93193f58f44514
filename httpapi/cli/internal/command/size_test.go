package command

import "testing"

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0MiB": 0, "512MiB": 512 << 20, "2 gib": 2 << 30, "1.5GiB": 3 << 29, "2GB": 2e9,
	} {
		if got, err := ParseSize(text); got != want || err != nil {
			t.Errorf("%q: %d, %v; want %d", text, got, err, want)
		}
	}

	for _, text := range []string{"", "512", "2G", "GiB", "1,5GiB", "-1MiB", "8EiB"} {
		if got, err := ParseSize(text); ExitCode(err) != ExitUsage {
			t.Errorf("%q: %d, %v; want a usage error", text, got, err)
		}
	}
}
