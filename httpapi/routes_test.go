package httpapi

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cairn/cluster/hunt/play"
	"cairn/cluster/hunt/standings"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

// TestTableIsTheAPI: the endpoints, the OpenAPI document and the table name the same
// routes, and every row is complete.
func TestTableIsTheAPI(t *testing.T) {
	a := &api{Config: Config{}.WithDefaults(), site: &site.Site{}}
	table := routes(a)
	var want, documented []string
	for _, rt := range table {
		want = append(want, rt.Method+" "+rt.Path)
		switch {
		case rt.handle == nil || len(rt.Statuses) == 0:
			t.Errorf("%s %s has no handler or no status", rt.Method, rt.Path)
		case rt.Summary == "" && !rt.page:
			t.Errorf("%s %s has no summary", rt.Method, rt.Path)
		}
	}
	for _, op := range rest.Operations() {
		if !slices.ContainsFunc(table, func(rt route) bool { return rt.Operation == op }) {
			t.Errorf("endpoint %s has no handler", op.ID)
		}
	}
	var doc struct {
		Paths map[string]map[string]struct {
			OperationID string                     `json:"operationId"`
			Responses   map[string]json.RawMessage `json:"responses"`
		} `json:"paths"`
	}
	if err := json.Unmarshal(a.openAPI(), &doc); err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{}
	for path, item := range doc.Paths {
		for method, op := range item {
			documented = append(documented, strings.ToUpper(method)+" "+path)
			if ids[op.OperationID] {
				t.Errorf("operation %s occurs twice", op.OperationID)
			}
			ids[op.OperationID] = true
			if len(op.Responses) == 0 {
				t.Errorf("%s has no responses", op.OperationID)
			}
		}
	}
	for _, rt := range table {
		if rt.page {
			documented = append(documented, rt.Method+" "+rt.Path)
		}
	}
	slices.Sort(documented)
	slices.Sort(want)
	if !slices.Equal(documented, want) {
		t.Errorf("the document has\n%s\nthe table\n%s", strings.Join(documented, "\n"), strings.Join(want, "\n"))
	}
}

// TestRejectedLineIsShort checks that a rejected line retains only a prefix of its key while its
// result is queued.
func TestRejectedLineIsShort(t *testing.T) {
	long := strings.Repeat("k", 60<<10)
	l, _ := submissionLines{}.Prepare(1, &rest.BatchLine{Key: long, Team: "t", Clue: "c", Answer: long}, nil)
	if l.Err == nil || *l != (play.ImportedSubmission{Key: long[:maxEchoedKey], Err: l.Err}) {
		t.Errorf("%v; kept %d bytes of the key, %d of the answer", l.Err, len(l.Key), len(l.Answer))
	}
}

// TestDocumentedLimits checks the limits that package rest states but cannot import.
func TestDocumentedLimits(t *testing.T) {
	for _, tt := range []struct {
		op     *rest.Operation
		format string
		limit  any
	}{
		{rest.CreateJudge.Operation, "have %d judges", catalog.MaxDelegated},
		{rest.InviteColleague.Operation, "have %d invited", catalog.MaxInvitedOrganizers},
		{rest.CreateDisplay.Operation, "have %d,", catalog.MaxDelegated},
		{rest.AskQuestion.Operation, "have %d unanswered", game.MaxOpenQuestions},
		{rest.AskQuestion.Operation, "and %d in all", game.MaxQuestions},
		{rest.ClaimInboxItem.Operation, "For %v minutes", game.ClaimTTL.Minutes()},
		{rest.GetProgress.Operation, "exceed %d.", standings.MaxProgressCells},
		{rest.GetProgress.Operation, `max:"%d"`, standings.MaxProgressTeams},
		{rest.GetLeaderboardHistory.Operation, `max:"%d"`, standings.MaxHistoryTeams},
	} {
		declared := tt.op.Doc
		for _, p := range tt.op.Params {
			declared += string(p.Field.Tag)
		}
		if want := fmt.Sprintf(tt.format, tt.limit); !strings.Contains(declared, want) {
			t.Errorf("%s does not say %s", tt.op.ID, want)
		}
	}
}
