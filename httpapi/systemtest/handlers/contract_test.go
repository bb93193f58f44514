package handlers

import (
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"cairn/httpapi"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// contract is the served OpenAPI document. Every response in this package's tests is checked
// against it, so the document cannot promise what the handlers do not do.
type contract struct {
	document   map[string]any
	operations []*operation

	mu       sync.Mutex
	compiler *jsonschema.Compiler
}

type operation struct {
	method, path string
	pattern      *regexp.Regexp

	ID          string `json:"operationId"`
	Tags        []string
	RequestBody struct{ Content map[string]json.RawMessage }
	Responses   map[string]struct {
		Ref     string `json:"$ref"`
		Content map[string]json.RawMessage
	}
}

var theContract = sync.OnceValue(func() *contract {
	w := httptest.NewRecorder()
	httpapi.New(httpapi.Config{Cluster: apitest.New()}).ServeHTTP(w, httptest.NewRequest("GET", "/openapi.json", nil))
	c := &contract{compiler: jsonschema.NewCompiler()}
	var typed struct {
		Paths map[string]map[string]*operation
	}
	if err := errors.Join(json.Unmarshal(w.Body.Bytes(), &c.document), json.Unmarshal(w.Body.Bytes(), &typed),
		c.compiler.AddResource("openapi.json", c.document)); err != nil {
		panic(err)
	}
	for path, item := range typed.Paths {
		for method, op := range item {
			op.method, op.path = method, path
			op.pattern = regexp.MustCompile("^" + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "[^/]+") + `(\?.*)?$`)
			c.operations = append(c.operations, op)
		}
	}
	return c
})

// find returns the operation of a request, or nil.
func (c *contract) find(method, target string) *operation {
	for _, op := range c.operations {
		if strings.EqualFold(op.method, method) && op.pattern.MatchString(target) {
			return op
		}
	}
	return nil
}

// check returns how a response departs from the document.
func (c *contract) check(method, target string, a response) error {
	op := c.find(method, target)
	if op == nil || a.status == 416 { // net/http rejects a range itself
		return nil
	}
	documented, ok := op.Responses[fmt.Sprint(a.status)]
	media, _, _ := mime.ParseMediaType(a.header.Get("Content-Type"))
	switch {
	case !ok:
		return fmt.Errorf("%s does not document status %d: %.300s", op.ID, a.status, a.body)
	case media == "application/problem+json":
		var p struct{ Code string }
		if err := json.Unmarshal([]byte(a.body), &p); err != nil || !regexp.MustCompile(`[./]`+p.Code+`(\.|$)`).MatchString(documented.Ref) {
			return fmt.Errorf("%s does not document the error %s", op.ID, a.body)
		}
		return nil
	case a.status >= 300 || a.body == "" || documented.Content["*/*"] != nil:
		return nil
	case documented.Content[media] == nil: // a generated client would reject the response
		return fmt.Errorf("%s does not document the media type %q", op.ID, media)
	case a.header.Get("Content-Encoding") != "" || len(a.body) >= 32<<10:
		return nil
	}
	return c.checkBody(op, target, media, a)
}

// checkBody returns how the JSON in a successful response departs from its schema.
func (c *contract) checkBody(op *operation, target, media string, a response) error {
	// This older way to get the feed has the response of another operation, as its parameter's description says.
	if op.ID == rest.GetLeaderboard.ID && strings.Contains(target, "format=ctftime") {
		op = c.find("GET", rest.GetCTFtimeFeed.Path)
	}
	content := []string{"paths", op.path, op.method, "responses", fmt.Sprint(a.status), "content", media}

	switch media {
	case "application/json":
		return c.validate(a.body, append(content, "schema")...)
	case "application/x-ndjson":
		for line := range strings.Lines(a.body) {
			if err := c.validate(line, append(content, "x-oai-itemSchema")...); err != nil {
				return err
			}
		}
	}
	return nil
}

// validate checks JSON against the schema at a path of the document.
func (c *contract) validate(body string, path ...string) error {
	pointer := ""
	for _, step := range path {
		pointer += "/" + url.PathEscape(strings.ReplaceAll(step, "/", "~1"))
	}
	c.mu.Lock()
	schema, err := c.compiler.Compile("openapi.json#" + pointer)
	c.mu.Unlock()
	value, malformed := jsonschema.UnmarshalJSON(strings.NewReader(body))
	if err := errors.Join(err, malformed); err != nil {
		return err
	}
	return schema.Validate(value)
}

// TestEverythingIsDescribed walks the document. Descriptions of fields are their comments in
// package rest.
func TestEverythingIsDescribed(t *testing.T) {
	fields := 0
	require := func(what string, object any) {
		if text, _ := object.(map[string]any)["description"].(string); len(text) < 5 {
			t.Errorf("%s has no description", what)
		}
	}
	var walk func(at string, value any)
	walk = func(at string, value any) {
		if list, ok := value.([]any); ok {
			for _, element := range list {
				walk(at, element)
				if strings.HasSuffix(at, " parameters") {
					require(fmt.Sprint(at, " ", element.(map[string]any)["name"]), element)
				}
			}
		}
		object, _ := value.(map[string]any)
		for key, child := range object {
			if strings.HasSuffix(at, " properties") || at == " components schemas" || at == " components headers" {
				fields++
				require(at+" "+key, child)
			}
			if key != "example" {
				walk(at+" "+key, child)
			}
		}
	}
	walk("", theContract().document)
	t.Logf("%d operations; %d schemas, fields and headers", len(theContract().operations), fields)

	for _, op := range theContract().operations {
		if !regexp.MustCompile(`^[a-z]+[A-Z][A-Za-z]*$`).MatchString(op.ID) || op.Tags[0] == "Other" {
			t.Errorf("%s %s has the id %q and the tag %q", op.method, op.path, op.ID, op.Tags[0])
		}
	}
	for line := range strings.Lines(theContract().document["info"].(map[string]any)["description"].(string)) {
		if strings.HasSuffix(line, "|  |\n") {
			t.Errorf("an error is not explained: %s", line)
		}
	}
}
