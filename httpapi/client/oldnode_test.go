package client

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// harmlessParams are the parameters without which a node of version 2.1 gives the same result.
var harmlessParams = []string{
	rest.ConfirmParam,  // it asks for no confirmation where it lacks the parameter
	"keep_metadata",    // it keeps the metadata of every file that it is not asked to clean
	rest.LanguageParam, // it reads that in every request for a hunt's texts
}

// TestOldNodeIgnoresNoParameter sends each query parameter that 2.1.0 lacks to a server that, like 2.1.0, checks only
// Cairn-Timeout.
func TestOldNodeIgnoresNoParameter(t *testing.T) {
	old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if timeout := r.Header.Get("Cairn-Timeout"); timeout != "" {
			if _, err := time.ParseDuration(timeout); err != nil {
				w.WriteHeader(http.StatusBadRequest)
				fmt.Fprint(w, `{"code": "invalid", "errors": [{"path": "Cairn-Timeout", "detail": "must be a duration"}]}`)
			}
		}
	}))
	defer old.Close()
	c, err := New([]string{old.URL}, "")
	if err != nil {
		t.Fatal(err)
	}

	known, rejected := paramsOfRelease(t, "2.1.0"), 0
	for _, op := range rest.Operations() {
		had, existed := known[op.Method+" "+op.Path]
		for _, p := range op.AllParams() {
			if !existed || p.InPath {
				continue
			}
			req := Request{Params: map[string]string{"hunt": "h", p.Name: "true"}}
			err := c.Send(t.Context(), op, req, func(Response) error { return nil })

			isRejected := fsm.ReasonOf(err) == fsm.ReasonUpgradePending
			switch isKnown := slices.Contains(had, p.Name); {
			case isKnown && err != nil:
				t.Errorf("%s %s with %s: %v", op.Method, op.Path, p.Name, err)
			case isRejected:
				rejected++
			case !isKnown && !slices.Contains(harmlessParams, p.Name):
				t.Errorf("%s %s: an old node ignores %s", op.Method, op.Path, p.Name)
			}
		}
	}
	if rejected < 11 {
		t.Errorf("only %d parameters were rejected", rejected)
	}
}

// paramsOfRelease returns the names of each operation's parameters, by its method and path.
func paramsOfRelease(t *testing.T, version string) map[string][]string {
	t.Helper()
	data, err := os.ReadFile("../../testdata/compat/" + version + "/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	type parameter struct {
		Name string
		Ref  string `json:"$ref"`
	}
	var doc struct {
		Paths      map[string]map[string]struct{ Parameters []parameter }
		Components struct{ Parameters map[string]parameter }
	}
	if err := json.Unmarshal(data, &doc); err != nil {
		t.Fatal(err)
	}

	params := map[string][]string{}
	for path, methods := range doc.Paths {
		for method, op := range methods {
			names := []string{}
			for _, p := range op.Parameters {
				if name, isRef := strings.CutPrefix(p.Ref, "#/components/parameters/"); isRef {
					p = doc.Components.Parameters[name]
				}
				names = append(names, p.Name)
			}
			params[strings.ToUpper(method)+" "+path] = names
		}
	}
	return params
}
