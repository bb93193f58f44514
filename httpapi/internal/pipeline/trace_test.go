package pipeline

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/rest"
)

const goodTrace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

// TestTraceID checks that only a valid traceparent header is used.
func TestTraceID(t *testing.T) {
	const id = "4bf92f3577b34da6a3ce929d0e0e4736"
	for v, want := range map[string]string{
		goodTrace:                               id,
		"cc" + goodTrace[2:]:                    id,
		"cc" + goodTrace[2:] + "-more":          id,
		"cc" + goodTrace[2:] + "more":           "",
		goodTrace + "-more":                     "",
		"ff" + goodTrace[2:]:                    "",
		strings.ToUpper(goodTrace):              "",
		strings.ReplaceAll(goodTrace, "-", "_"): "",
		strings.Replace(goodTrace, id, strings.Repeat("0", 32), 1):                 "",
		strings.Replace(goodTrace, "00f067aa0ba902b7", strings.Repeat("0", 16), 1): "",
		goodTrace[:54]: "", "": "", "00": "",
	} {
		if got := traceID(&http.Request{Header: http.Header{"Traceparent": {v}}}); got != want {
			t.Errorf("%q: %q, want %q", v, got, want)
		}
	}
	if traceID(&http.Request{Header: http.Header{"Traceparent": {goodTrace, goodTrace}}}) != "" ||
		traceID(&http.Request{}) != "" {
		t.Error("two headers, or none, name a trace")
	}
}

func FuzzTraceID(f *testing.F) {
	f.Add(goodTrace)
	f.Add("01-" + goodTrace[3:] + "-x")
	valid := regexp.MustCompile(`^(00-[0-9a-f]{32}-[0-9a-f]{16}-0[0-3]|([1-9a-e][0-9a-f]|0[1-9a-f]|f[0-9a-e])-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-(?s:.*))?)$`)
	f.Fuzz(func(t *testing.T, v string) {
		want := valid.MatchString(v) && v[3:35] != strings.Repeat("0", 32) && v[36:52] != strings.Repeat("0", 16)
		got := traceID(&http.Request{Header: http.Header{"Traceparent": {v}}})
		if (got != "") != want || (want && got != v[3:35]) {
			t.Errorf("%q: %q, valid %v", v, got, want)
		}
	})
}

// TestSlowRequests checks that slow requests are logged with their ids, at most once per
// second, with the number of skipped lines.
func TestSlowRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		logger := slog.New(slog.NewTextHandler(&out, nil))
		r := httptest.NewRequest("GET", "/v1/hunts", nil)
		r.Header.Set("Traceparent", goodTrace)
		c := &Call{
			W: &Response{status: 200}, R: r, Route: &Route{Operation: rest.ListHunts.Operation}, ID: "abc-1",
			logger: logger,
		}
		var s slowLog
		s.observe(c.Log, c.Route.Operation, 200, slowRequest-1)
		for range 5 {
			s.observe(c.Log, c.Route.Operation, 200, slowRequest)
		}
		time.Sleep(slowEvery)
		s.observe(c.Log, c.Route.Operation, 200, slowRequest)
		time.Sleep(slowEvery) // so that the rate limit does not hide the next line
		s.observe(c.Log, rest.ImportTeams.Operation, 200, time.Hour)
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		if len(lines) != 2 {
			t.Fatalf("%d lines:\n%s", len(lines), &out)
		}
		for i, want := range []string{"skipped=0", "skipped=4"} {
			for _, part := range []string{
				want, "level=WARN", "request=abc-1", "trace=4bf92f3577b34da6a3ce929d0e0e4736",
				"route=/v1/hunts", "took=2s",
			} {
				if !strings.Contains(lines[i], part) {
					t.Errorf("line %d lacks %s: %s", i, part, lines[i])
				}
			}
		}
	})
}
