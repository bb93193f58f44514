package doctest

import (
	"encoding/json"
	"flag"
	"maps"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "rewrite docs/reference/api.md")

// TestAPIReference generates the list of routes and errors from the golden OpenAPI document, which
// is also the one that a node serves.
func TestAPIReference(t *testing.T) {
	var api struct {
		Info  struct{ Description string }
		Tags  []struct{ Name, Description string }
		Paths map[string]map[string]struct {
			Summary, Description string
			Tags                 []string
		}
	}
	if err := json.Unmarshal([]byte(readFile(t, "httpapi/internal/openapi/openapi.json")), &api); err != nil {
		t.Fatal(err)
	}
	var r Reference
	r.Paragraph("# Routes and errors")
	r.Paragraph(
		"[Writing an app](../develop/api.md) explains how to use the API. Every node serves the parameters, bodies and examples at\n" +
			"`/docs`, and as OpenAPI 3.1 at `/openapi.json`. An admin may do everything that an organizer may.",
	)
	for _, tag := range api.Tags {
		r.Paragraph("## %s\n\n%s", tag.Name, tag.Description)
		r.Table("route", "purpose", "access")
		for _, path := range slices.Sorted(maps.Keys(api.Paths)) {
			for _, method := range []string{"GET", "POST", "PUT", "PATCH", "DELETE"} {
				if op := api.Paths[path][strings.ToLower(method)]; slices.Contains(op.Tags, tag.Name) {
					_, access, _ := strings.Cut(op.Description, "**Access:** ")
					r.Row(Spans(method+" "+path), op.Summary, strings.TrimSuffix(access, "."))
				}
			}
		}
	}
	_, table, _ := strings.Cut(api.Info.Description, "</summary>")
	table, _, found := strings.Cut(table, "</details>")
	if !found {
		t.Fatal("the OpenAPI document has no table of errors")
	}
	r.Paragraph("## Errors\n\nAn error is an RFC 9457 problem document with one of these codes.\n\n%s",
		strings.TrimSpace(table))
	r.Check(t, "api.md", *update)
}
