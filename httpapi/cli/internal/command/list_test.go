package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// TestStream checks that JSON is printed while it is read, and that the parts of a list add up to the whole list.
func TestStream(t *testing.T) {
	const pageRows = 700
	for _, total := range []int{0, 1, rest.MaxPage, rest.MaxPage + 1, 5 * pageRows} {
		all := rest.AuditLog{Records: []rest.AuditRecord{}, DroppedUntil: new(fsm.Time(1))}
		for i := range total {
			all.Records = append(all.Records, rest.AuditRecord{ID: fmt.Sprint("id-", i), Detail: "[\n  ] <a>"})
		}

		var stdout, stderr bytes.Buffer
		maxHeld := 0 // rows that the command had, and had not printed, when it asked for more
		serve := func(r *http.Request) (*http.Response, error) {
			from, _ := strconv.Atoi(r.FormValue("page_token"))
			maxHeld = max(maxHeld, from-strings.Count(stdout.String(), "id-"))
			page := all
			page.Records = all.Records[from:min(from+pageRows, total)]
			if from+pageRows < total {
				page.NextPageToken = strconv.Itoa(from + pageRows)
			}
			w := httptest.NewRecorder()
			err := json.NewEncoder(w).Encode(page)
			response := w.Result()
			response.Request = r
			return response, err
		}
		stream := func(output string) string {
			stdout.Reset()
			noEnv := func(string) string { return "" }
			b := Builder{
				app:    &App{Stdout: &stdout, Stderr: &stderr, Getenv: noEnv, output: output},
				op:     rest.ListAuditRecords.Operation,
				Client: &client.Client{Addrs: []string{"http://node"}, HTTP: &http.Client{Transport: transport(serve)}},
			}
			part := new(rest.AuditLog)
			table := func() *term.Table { return tableOf(part.Records) }
			if err := b.stream(t.Context(), rest.AuditParams{}, part, table, func(*term.Page, bool) {}); err != nil {
				t.Fatal(err)
			}
			return stdout.String()
		}

		var want bytes.Buffer
		if err := writeJSON(&want, all); err != nil || stream("json") != want.String() {
			t.Errorf("%d rows: the JSON differs from that of the whole list: %v", total, err)
		}
		if maxHeld > rest.MaxPage {
			t.Errorf("%d rows: %d were held back", total, maxHeld)
		}

		want.Reset()
		err := tableOf(all.Records).Write(&want, 0, func(s string) string { return s })
		if text := stream("table"); err != nil || text != want.String() {
			t.Errorf("%d rows: the table is %.200q, want %.200q: %v", total, text, &want, err)
		}
	}
}

// tableOf has a column that is always empty, and a column that only one late row fills and widens.
func tableOf(records []rest.AuditRecord) *term.Table {
	rows := term.NewTable("EMPTY", "ID", "LATE", "ACTION")
	for _, r := range records {
		late := "-"
		if r.ID == "id-2500" {
			late = "a \"late\" cell, 漢字"
		}
		rows.Add("-", r.ID, late, "a")
	}
	return rows.WithoutEmpty("EMPTY", "LATE")
}

type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
