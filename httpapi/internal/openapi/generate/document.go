package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/rest"
)

// anyVersion stands in the file where a node puts its version.
const anyVersion = "any"

// body is the content of a request or a response.
type body struct {
	Media string
	// Value has the type of the body, or of each line of a batch. It is a type of package rest, events or socket.
	// If it is nil, the body is opaque.
	Value any
}

// events is the Value of a stream of server-sent events: the data of each, by its type.
type events map[string]any

// socket is the Value of a WebSocket.
type socket struct{ sends, receives any }

const ndjson = "application/x-ndjson"

//go:embed introduction.md
var introduction string

// generate returns the document as JSON. module is the directory of go.mod. It panics if the declarations are
// inconsistent.
func generate(module string) []byte {
	source := newSource(module)
	g := &generator{
		source:    source,
		schemas:   newSchemas(source),
		responses: map[string]*huma.Response{},
		examples:  readExamples(),
	}

	doc := &huma.OpenAPI{
		OpenAPI: "3.1.0",
		Info: &huma.Info{
			Title: "Cairn", Version: anyVersion, Description: introduction + errorTable(),
			License: &huma.License{Name: "Apache 2.0", Identifier: "Apache-2.0"},
		},
		Servers: []*huma.Server{{URL: "/", Description: "This node."}},
		Components: &huma.Components{
			Schemas: g.schemas.registry, Responses: g.responses, Headers: responseHeaders,
			SecuritySchemes: map[string]*huma.SecurityScheme{
				"bearer": {
					Type: "http", Scheme: "bearer", Description: "An admin, organizer, judge, display or team token.",
				},
				"cookie": {
					Type: "apiKey", In: "cookie", Name: rest.StaffCookie,
					Description: "A browser's session: " + rest.StaffCookie +
						", or cairn_team_HUNT for a team. With both, the team's is used where it suffices, unless the query has " +
						"session=staff. With session=screen, a big screen's or the staff's session is preferred. " +
						"Under HTTPS the names begin with __Host-. Requests must come from the same origin.",
				},
			},
		},
	}

	for _, op := range rest.Operations() {
		doc.AddOperation(g.operation(op))
	}
	doc.Webhooks = map[string]*huma.PathItem{"event": {Post: g.delivery()}}
	for _, t := range tags {
		if slices.ContainsFunc(rest.Operations(), func(op *rest.Operation) bool { return tagOf(op) == t.name }) {
			doc.Tags = append(doc.Tags, &huma.Tag{Name: t.name, Description: t.description})
		}
	}
	g.schemas.finish()

	out, err := json.MarshalIndent(doc, "", "  ")
	if err != nil {
		panic(err)
	}
	return append(out, '\n')
}

type generator struct {
	schemas   *schemas
	responses map[string]*huma.Response // problems, by their codes
	source    *source
	examples  map[string]openapi.Example
}

func (g *generator) operation(op *rest.Operation) *huma.Operation {
	access, security := describeAccess(op)
	doc := op.Doc
	if op.Stepwise {
		doc += "\n\nIn a large hunt this takes several steps, and up to 10 minutes. `Cairn-Timeout` applies to each step."
	}
	out := &huma.Operation{
		OperationID: op.ID,
		Method:      op.Method,
		Path:        op.Path,
		Summary:     op.Summary,
		Description: strings.TrimSpace(doc + "\n\n**Access:** " + access),
		Tags:        []string{tagOf(op)},
		Parameters:  g.params(op),
		Responses:   map[string]*huma.Response{},
		Security:    security,
	}

	example := g.examples[op.ID]
	if op.In != nil {
		bodies := requestBodies(op)
		g.schemas.markRequest(bodies[0].Value)
		required := !op.OptionalBody || op == rest.FreezeHunt.Operation // as published; the server is more lenient
		out.RequestBody = &huma.RequestBody{Required: required, Content: g.content(bodies, example.Request)}
	}

	for _, status := range op.Statuses {
		r := &huma.Response{Description: http.StatusText(status), Headers: headerRefs(successHeaders(op)...)}
		if status == http.StatusOK && slices.Contains(op.Statuses, http.StatusCreated) {
			r.Description = "An earlier request has created it."
		}
		if status != http.StatusNotModified && status != http.StatusNoContent {
			r.Content = g.content(responseBodies(op), example.Response)
		}
		if op.Events != nil {
			// It has X-Request-Id too, but ogen writes code that does not compile for a stream that declares a header.
			r.Headers = nil
		}
		out.Responses[strconv.Itoa(status)] = r
	}

	// OpenAPI has one response for each status, which several kinds of error may share.
	byStatus := map[int][]fsm.KindInfo{}
	for _, kind := range errorKinds(op) {
		e := kind.Info()
		byStatus[e.Status] = append(byStatus[e.Status], e)
	}
	for status, errors := range byStatus {
		out.Responses[strconv.Itoa(status)] = g.problem(errors)
	}
	return out
}

// delivery describes the request that a webhook's receiver gets.
func (g *generator) delivery() *huma.Operation {
	op := &huma.Operation{
		OperationID: "receiveEvent", Tags: []string{"Events"}, Summary: "Receive a solve, a finish or an inbox item",
		Description: "Sent to the URL of each of the hunt's webhooks, in the format of [Standard Webhooks](https://www.standardwebhooks.com).",
		Security:    []map[string][]string{},
		RequestBody: &huma.RequestBody{
			Required: true, Content: g.content([]body{{"application/json", rest.WebhookEvent{}}}, nil),
		},
		Responses: map[string]*huma.Response{
			"2XX": {Description: "Confirms the event."},
			"4XX": {
				Description: "Like every other response and a timeout, this has the event sent again, after at most a minute.",
			},
		},
	}

	for _, h := range [][2]string{
		{
			"webhook-id",
			"Identifies the event. It is the same in every attempt, so ignore a request whose id you have handled.",
		},
		{"webhook-timestamp", "When the attempt was made, in seconds since 1970."},
		{
			"webhook-signature",
			"`v1,` and the HMAC-SHA256 of the id, the timestamp and the body, joined by dots, in base64.",
		},
	} {
		op.Parameters = append(op.Parameters, &huma.Param{
			Name: h[0], In: "header", Required: true, Description: h[1], Schema: &huma.Schema{Type: "string"},
		})
	}
	return op
}

// content describes alternative bodies. The example belongs to the first.
func (g *generator) content(bodies []body, example json.RawMessage) map[string]*huma.MediaType {
	content := map[string]*huma.MediaType{}
	for i, b := range bodies {
		content[b.Media] = g.mediaType(b)
		if i > 0 || example == nil {
			continue
		}

		content[b.Media].Example = example
		if b.Media == ndjson { // the recorded batches have one line
			var line bytes.Buffer
			_ = json.Compact(&line, example) // it was decoded as JSON
			content[b.Media].Example = line.String() + "\n"
		}
	}
	return content
}

// mediaType describes one body. OpenAPI 3.1 has no keywords for the parts of a stream, so these need extensions.
func (g *generator) mediaType(b body) *huma.MediaType {
	switch value := b.Value.(type) {
	case nil:
		return &huma.MediaType{Schema: opaqueSchema(b.Media)}
	case events:
		// Without the extension, ogen would take the schema for that of an event's data.
		return &huma.MediaType{
			Schema: g.schemas.ofEvents(value), Extensions: map[string]any{"x-ogen-sse-event-shape": "full"},
		}
	case socket:
		return &huma.MediaType{
			Schema:     g.schemas.of(value.sends),
			Extensions: map[string]any{"x-client-message": g.schemas.of(value.receives)},
		}
	}

	schema := g.schemas.of(b.Value)
	if b.Media != ndjson {
		return &huma.MediaType{Schema: schema}
	}

	// A batch is text. If its schema were that of a line, a generated client would send and expect one object.
	// The extension stands for the keyword itemSchema of OpenAPI 3.2.
	text := &huma.Schema{
		Type:        "string",
		Description: "Lines of JSON, each of which is a " + strings.Join(refNames(schema), " or a ") + ".",
	}
	return &huma.MediaType{Schema: text, Extensions: map[string]any{"x-oai-itemSchema": schema}}
}

// opaqueSchema returns the schema of a body that has no type in package rest.
func opaqueSchema(media string) *huma.Schema {
	switch {
	case media == "application/json":
		return &huma.Schema{Type: "object", AdditionalProperties: true}
	case strings.HasPrefix(media, "text/"):
		return &huma.Schema{Type: "string"}
	}
	return &huma.Schema{Type: "string", Format: "binary"}
}

// problem returns a reference to the response for errors of one status.
func (g *generator) problem(errors []fsm.KindInfo) *huma.Response {
	var codes, lines []string
	for _, e := range errors {
		codes = append(codes, e.Code)
		lines = append(lines, "- `"+e.Code+"`: "+e.Help)
	}
	first := errors[0]
	name := strings.Join(codes, ".")
	example, _ := json.Marshal(rest.Problem{
		Type: "urn:cairn:problem:" + first.Code, Title: first.Title, Status: first.Status, Code: first.Code,
	})
	g.responses[name] = &huma.Response{
		Description: strings.Join(lines, "\n"), Headers: headerRefs(problemHeaders[first.Status]...),
		Content: g.content([]body{{"application/problem+json", rest.Problem{}}}, example),
	}
	return &huma.Response{Ref: "#/components/responses/" + name}
}

func errorTable() string {
	var errors []fsm.KindInfo
	for _, kind := range fsm.Kinds() {
		if !kind.Redirects() { // those are reported as Unavailable
			errors = append(errors, kind.Info())
		}
	}
	slices.SortStableFunc(errors, func(a, b fsm.KindInfo) int { return a.Status - b.Status })
	table := "\n<details><summary>All error codes</summary>\n\n| code | status | meaning |\n|---|---|---|\n"
	for _, e := range errors {
		table += "| `" + e.Code + "` | " + strconv.Itoa(e.Status) + " | " + e.Help + " |\n"
	}
	return table + "\n</details>\n"
}

func header(description string) *huma.Header {
	return &huma.Header{Description: description, Schema: &huma.Schema{Type: "string"}}
}

var (
	responseHeaders = map[string]*huma.Header{
		"Cairn-Backup-Id": header("The backup's id in the backup history."),
		"Cairn-Staleness": header(
			"With consistency=stale: a duration that bounds the age of the state that was read.",
		),
		"Content-Range":   header("In a 206 response: the bytes that the body holds, and the file's size."),
		"ETag":            header("Identifies this version, for If-Match and If-None-Match."),
		"Idempotency-Key": header("The request's key, or the one that was generated for it. Send it with a retry."),
		"Location":        header("In a 201 response: the path of what was created."),
		"RateLimit": header(
			"What remains of the caller's rate limit, in the format of draft-ietf-httpapi-ratelimit-headers.",
		),
		"RateLimit-Policy": header("The quota and the window of that limit."),
		"Retry-After":      header("Seconds to wait before a retry."),
		"Set-Cookie":       header("Stores or deletes the browser's session."),
		"WWW-Authenticate": header("Names the Bearer scheme."),
		"X-Request-Id":     header("Identifies the request in the node's log. A request may supply its own."),
	}
	problemHeaders = map[int][]string{
		http.StatusUnauthorized:       {"WWW-Authenticate"},
		http.StatusTooManyRequests:    {"Retry-After", "RateLimit", "RateLimit-Policy"},
		http.StatusServiceUnavailable: {"Retry-After"},
	}
)

// headerRefs returns references to the named headers, and to the one that every response has.
func headerRefs(names ...string) map[string]*huma.Header {
	refs := map[string]*huma.Header{}
	for _, name := range slices.Concat(names, []string{"X-Request-Id"}) {
		if responseHeaders[name] == nil {
			panic("openapi: header " + name + " is not described")
		}
		refs[name] = &huma.Header{Ref: "#/components/headers/" + name}
	}
	return refs
}

// tags are the sections of the reference, in order. No path matches two of them.
var tags = []struct{ name, paths, description string }{
	{"Hunts", `/v1/(hunts(:\w+)?|hunts/\{hunt\}(/state|/changes|/reset|/pauses|/texts|/budget|/runs|/copies)?|templates.*|addresses)`, "Create and edit hunts."},
	{"Trash", `.*/(un)?trash`, "Delete hunts so that they can be restored."},
	{"Teams", `.*/starts|.*/teams(:batch|:shift|/\{team\}(/token|/join_code|/reset)?)?|.*/(print|sheets).*`, "Register and manage teams."},
	{"Sessions", `.*/(join|runs:find|session|session/oidc.*|whoami|colleagues.*|invitations.*)`, "Sign players and staff in."},
	{"Play", "", "What a player's app calls."},
	{"Leaderboards", `.*/(leaderboard.*|stats|visits|freeze|reveal|displays.*|screen)`, "Ranks, scores and counts."},
	{"Events", `.*/(events|notices|webhooks.*)`, "Follow a hunt as it happens."},
	{"Prizes", `.*/prizes.*`, "List winners, hand prizes over and take them back."},
	{"Inbox", `.*/(inbox|judges).*`, "Judge photos and answer questions."},
	{"Oversight", `.*/\{hunt\}/(submissions|.*_answers|progress|report|rejudge|results/preview|time.*)|.*/adjustments.*|.*/(late_play|claimed_times)`, "Watch all teams, and repair mistakes."},
	{"Media", `.*/(brand/.*|media.*|gallery|photos.*|feed)`, "A hunt's files and the teams' photos."},
	{"Import and export", `.*/((team-)?imports|archives|export|erase|retention|submissions:batch|results.*)`, "Bring hunts and results in and out."},
	{"Owners", `/v1/(owners.*|cluster/quota|hunts/\{hunt\}/transfer)`, "Creators, their hunts and their quotas."},
	{"Cluster", `/v1/(cluster.*|routing|tokens.*|audit)`, "Nodes, partitions, the address, tokens, keys, backups and the audit log."},
	{"Node", `/[^/]+`, "Probes, metrics and this reference."},
}

// tagOf returns the section that matches an operation's path. Without one, it is "Play" for a team's own
// operations, and else "Other".
func tagOf(op *rest.Operation) string {
	for _, t := range tags {
		if matched, _ := regexp.MatchString("^("+t.paths+")$", op.Path); matched {
			return t.name
		}
	}
	if op.Access == permission.Team || op.Access == permission.TeamResults || op.Access == permission.Play {
		return "Play"
	}
	return "Other"
}
