package term

import (
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestBar(t *testing.T) {
	for _, tt := range []struct {
		name          string
		columns, done int
		total         int
		elapsed       time.Duration
		want          string
	}{
		{
			"half", 80, 50, 100, 10 * time.Second,
			"[####################....................]  50 %  50/100  5/s  10s left",
		},
		{"nothing yet", 80, 0, 100, 0, "[........................................]   0 %  0/100  0/s"},
		{
			"finished", 80, 41649, 41649, 60 * time.Second,
			"[########################################] 100 %  41,649/41,649  694/s",
		},
		{"narrow", 50, 50, 100, 10 * time.Second, "[#########.........]  50 %  50/100  5/s  10s left"},
		{"too narrow for a bar", 40, 50, 100, 10 * time.Second, "50 %  50/100  5/s  10s left"},
		{"no terminal", 0, 50, 100, 10 * time.Second, "50 %  50/100  5/s  10s left"},
		{"unknown total", 80, 1234, 0, 10 * time.Second, "1,234 done  123/s"},
		{
			"more than expected", 80, 101, 100, 10 * time.Second,
			"[########################################] 100 %  100/100  10/s",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := Bar(tt.columns, tt.done, tt.total, tt.elapsed); got != tt.want {
				t.Errorf("got  %q\nwant %q", got, tt.want)
			}
		})
	}
}

// TestBarFits: on a terminal wide enough for the figures, a bar never reaches
// the last column, where some terminals wrap.
func TestBarFits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		columns := rapid.IntRange(60, 300).Draw(t, "columns")
		total := rapid.IntRange(1, 1e9).Draw(t, "total")
		done := rapid.IntRange(0, total).Draw(t, "done")
		elapsed := time.Duration(rapid.Int64Range(0, int64(100*time.Hour)).Draw(t, "elapsed"))
		line := Bar(columns, done, total, elapsed)
		if Width(line) >= columns && strings.HasPrefix(line, "[") {
			t.Fatalf("%d cells in %d columns: %q", Width(line), columns, line)
		}
	})
}

func TestThousands(t *testing.T) {
	for n, want := range map[int]string{
		0: "0", 999: "999", 1000: "1,000", -1000: "-1,000", -999: "-999", 1234567: "1,234,567",
	} {
		if got := Thousands(n); got != want {
			t.Errorf("thousands(%d) = %q, want %q", n, got, want)
		}
	}
}

// TestFit checks that no line wraps, which would leave remnants on each redraw.
func TestFit(t *testing.T) {
	s := &Screen{Color: true}
	text := s.Bold("NAME  ADDRESS") + "\nn1    10.0.0.1:7400\nn2    日本\n\nas of now\n"
	for _, tt := range []struct {
		columns, rows int
		want          string
	}{
		{0, 0, text},
		{19, 6, text},
		{9, 24, s.Bold("NAME  AD") + "…\nn1    10…\nn2    日…\n\nas of now\n"},
		{80, 4, s.Bold("NAME  ADDRESS") + "\nn1    10.0.0.1:7400\nn2    日本\n"},
	} {
		if got := fit(text, tt.columns, tt.rows); got != tt.want {
			t.Errorf("%d columns, %d rows:\n%q, want\n%q", tt.columns, tt.rows, got, tt.want)
		}
	}
}

func TestTable(t *testing.T) {
	table := NewTable("NAME", ">SCORE", "NOTE")
	table.Add("Ünïcödé", "1", "one combining: e\u0301.")
	table.Add("灯台クラブ", "1,000", "")
	table.Add("evil \x1b[31m\u202e\u2028", "22", "tab\there")
	table.Add("👩\u200d🚀", "3", "x") // four cells, as Width explains
	for _, tt := range []struct {
		limit int
		want  string
	}{
		{0, `NAME          SCORE  NOTE
Ünïcödé           1  one combining: é.
灯台クラブ    1,000
evil �[31m��     22  tab�here
👩‍🚀              3  x
`},
		{33, `NAME          SCORE  NOTE
Ünïcödé           1  one combini…
灯台クラブ    1,000
evil �[31m��     22  tab�here
👩‍🚀              3  x
`},
	} {
		var b strings.Builder
		if err := table.Write(&b, tt.limit, func(s string) string { return s }); err != nil {
			t.Fatal(err)
		}
		if want := strings.ReplaceAll(tt.want, ": é.", ": e\u0301."); b.String() != want {
			t.Errorf("limit %d, got:\n%s\nwant:\n%s\nthat is %q, want %q", tt.limit, b.String(), want, b.String(), want)
		}
	}
}

// TestSecretsAreWhole checks that tokens are never truncated.
func TestSecretsAreWhole(t *testing.T) {
	const secret = "cairn_o_0123456789abcdefghijklmnopqrstuvwxyz"
	table := NewTable("NAME", "=TOKEN")
	table.Add("a name that takes room", secret)
	var b strings.Builder
	if err := table.Write(&b, 40, func(s string) string { return s }); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(b.String(), secret) || !strings.Contains(b.String(), "…") {
		t.Errorf("on 40 columns:\n%s", b.String())
	}
}

// TestCut checks that truncated text fits, and that text that fits is unchanged.
func TestCut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.String().Draw(t, "s")
		n := rapid.IntRange(1, 40).Draw(t, "n")
		got := cut(s, n)
		if Width(got) > n || (Width(s) <= n && got != s) {
			t.Fatalf("cut(%q, %d) = %q of %d cells", s, n, got, Width(got))
		}
	})
}

func TestWrap(t *testing.T) {
	got := (&Screen{}).Wrap("  one two three unbreakable end", "  ", 10)
	if want := "  one two\n  three\n  unbreakable\n  end"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
