package httpapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/game"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// queryParams and headerParams describe the parameters that routes name.
var (
	queryParams = map[string]huma.Param{
		"page_size":     {Description: "Maximum number of rows.", Schema: &huma.Schema{Type: "integer", Minimum: number(1), Maximum: number(MaxPage), Default: DefaultPage}},
		"page_token":    {Description: "The previous page's next_page_token. Omit it for the first page.", Schema: text()},
		"consistency":   {Description: "strong: includes everything acknowledged before; needs a token. stale: any replica's state; Cairn-Staleness says how old at most. For views of the cluster, stale falls back to the node's own view, marked by local, if the controller does not respond.", Schema: text("strong", "stale")},
		"clue":          {Description: "Only rows of this clue.", Schema: text()},
		"verdict":       {Description: "Only submissions with this verdict.", Schema: text("correct", "incorrect", "nudge", "duplicate", "already_solved", "partial", "pending")},
		"answer":        {Description: "Only submissions whose answer contains this text, ignoring case.", Schema: text()},
		"since":         {Description: "Only submissions at or after this time.", Schema: &huma.Schema{Type: "string", Format: "date-time"}},
		"division":      {Description: "Only teams of this division, ranked among themselves.", Schema: text()},
		"paginate":      {Description: "false: return the whole leaderboard in one response, with every team exactly once. Pages are read at different times, and can miss a team that moves up in between.", Schema: &huma.Schema{Type: "boolean", Default: true}},
		"include":       {Description: "all: also rank the competing teams that have neither a solve nor a score.", Schema: text("all")},
		"top":           {Description: "Number of teams.", Schema: &huma.Schema{Type: "integer", Minimum: number(1), Maximum: number(game.MaxHistoryTeams), Default: defaultTop}},
		"limit":         {Description: "Maximum number of teams.", Schema: &huma.Schema{Type: "integer", Minimum: number(1), Maximum: number(game.MaxProgressTeams), Default: DefaultPage}},
		"not_back":      {Description: "true: only teams that have started and have not solved the finish clue.", Schema: &huma.Schema{Type: "boolean"}},
		"last_event_id": {Description: "Used if the header Last-Event-ID is absent.", Schema: text()},
		"hunt":          {Description: "Selects the cookie of the browser's team in this hunt, instead of the organizer's cookie.", Schema: text()},
		"rank":          {Description: "Whether to add the team's rank and division_rank.", Schema: &huma.Schema{Type: "boolean"}},
		"name":          {Description: "Name of the file, from which the hunt gets its id if the content has no title. The format is detected from the content.", Schema: text()},
		"force":         {Description: "Must be true. Data that only this node has is lost.", Required: true, Schema: &huma.Schema{Type: "boolean"}},
		"reason":        {Description: "The reason, which the team sees in its timeline.", Schema: text()},
		"team":          {Description: "In a list: only rows of this team. In an upload: the team whose photo this is. It defaults to the team of the token, and an organizer omits it for a file of the hunt.", Schema: text()},
		"verbose":       {Description: "List all checks.", Schema: text()},
	}
	headerParams = map[string]huma.Param{
		"Idempotency-Key": {Description: "Up to 64 printable ASCII characters, quoted or bare. A request with the key of an earlier one is a retry, and gets the same response. A self-registration needs a key of at least 22 characters, and its retry returns the token for 10 minutes. Only the latest token rotation can be retried. If the key is absent, one is generated and returned.", Schema: text()},
		"Last-Event-ID":   {Description: "Id of the last event received, from any node. The stream continues with the team events and notices after it, or sends reset. 0 starts at the beginning. Without it, the stream starts at the present.", Schema: text()},
		"If-Match":        {Description: "ETag of the version that was changed.", Required: true, Schema: text()},
		"If-None-Match":   {Description: "ETag of a cached version. The response is 304 if it is current.", Schema: text()},
		"Range":           {Description: "One range of bytes, such as bytes=0-16383.", Schema: text()},
		"Cairn-Timeout":   {Description: "Request timeout, such as 3s: 10s by default, at most 60s. In a batch it applies to each line.", Schema: text()},
	}
	pathParams = map[string]string{
		"hunt": "Id of a hunt.",
		"team": "Id of a team.",
		"id":   "Id of a token.",
		"node": "A node's id, a prefix of its id, or its name.",

		"media":      "Id of an uploaded file: the SHA-256 of its content, in hex.",
		"judge":      "Id of a judge's token.",
		"item":       "Id of an inbox item.",
		"adjustment": "Id of an adjustment.",
		"partition":  "Number of a partition.",
	}
	pathParam = regexp.MustCompile(`\{(\w+)\}`)
)

func number(n float64) *float64 { return &n }

func text(enum ...any) *huma.Schema { return &huma.Schema{Type: "string", Enum: enum} }

// openAPI generates the OpenAPI document of a route table.
func openAPI(table []route, version, prefix string) []byte {
	reg := huma.NewMapRegistry("#/components/schemas/", huma.DefaultSchemaNamer)
	reg.RegisterTypeAlias(reflect.TypeFor[fsm.Time](), reflect.TypeFor[time.Time]())
	doc := &huma.OpenAPI{
		OpenAPI: "3.1.0",
		Info: &huma.Info{
			Title: "Cairn", Version: version,
			Description: "A treasure-hunt engine that runs as a cluster. Errors are application/problem+json with a stable code.",
		},
		Servers: []*huma.Server{{URL: cmp.Or(prefix, "/")}},
		Components: &huma.Components{
			Schemas: reg,
			SecuritySchemes: map[string]*huma.SecurityScheme{
				"bearer": {Type: "http", Scheme: "bearer", Description: "An admin, organizer or team token."},
				"cookie": {Type: "apiKey", In: "cookie", Name: staffCookie, Description: "A browser's session: cairn_staff, or cairn_team_HUNT for a team. " +
					"With both, the team's is used where it suffices, unless the query has session=staff. Writes must come from the same origin."},
			},
		},
	}
	for i := range table {
		if !table[i].hidden {
			doc.AddOperation(operation(reg, &table[i]))
		}
	}
	closed := map[string]bool{}
	for i := range table {
		if in := table[i].in; in != nil {
			closed[reflect.TypeOf(in).Name()] = true
		}
	}
	for name, s := range reg.Map() {
		tidySchema(s, closed[name])
	}
	out, err := json.MarshalIndent(doc, "", " ")
	if err != nil {
		panic(err) // the table is part of the program
	}
	return append(out, '\n')
}

func operation(reg huma.Registry, rt *route) *huma.Operation {
	op := &huma.Operation{
		Method: rt.method, Path: rt.path, OperationID: operationID(rt), Summary: rt.summary,
		Description: accessText[rt.access], Tags: []string{tag(rt.path)},
		Responses: map[string]*huma.Response{}, Security: security(rt.access),
	}
	for _, m := range pathParam.FindAllStringSubmatch(rt.path, -1) {
		op.Parameters = append(op.Parameters, &huma.Param{
			Name: m[1], In: "path", Required: true, Description: pathParams[m[1]], Schema: text(),
		})
	}
	for _, name := range rt.query {
		p := queryParams[name]
		p.Name, p.In = name, "query"
		op.Parameters = append(op.Parameters, &p)
	}
	headers := rt.headers
	if rt.access != open {
		headers = append(headers[:len(headers):len(headers)], "Cairn-Timeout")
	}
	for _, name := range headers {
		p := headerParams[name]
		p.Name, p.In = name, "header"
		op.Parameters = append(op.Parameters, &p)
	}
	media := "application/json"
	if rt.stream {
		media = "application/x-ndjson"
	}
	if _, file := rt.in.(fileBody); file {
		op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{
			"application/octet-stream": {Schema: &huma.Schema{Type: "string", Format: "binary"}},
		}}
	} else if rt.in != nil {
		op.RequestBody = &huma.RequestBody{Required: !rt.optionalBody, Content: map[string]*huma.MediaType{
			media: {Schema: schemaOf(reg, rt.in)},
		}}
	}
	for _, data := range rt.events {
		schemaOf(reg, data)
	}
	for _, status := range rt.status {
		r := &huma.Response{Description: http.StatusText(status)}
		switch {
		case rt.plain != "":
			r.Content = map[string]*huma.MediaType{rt.plain: {Schema: text()}}
		case rt.out != nil && status < 300:
			r.Content = map[string]*huma.MediaType{media: {Schema: schemaOf(reg, rt.out)}}
		}
		op.Responses[strconv.Itoa(status)] = r
	}
	if strings.HasPrefix(rt.path, "/v1/") {
		op.Responses["default"] = &huma.Response{
			Description: "An error, identified by code.",
			Content:     map[string]*huma.MediaType{"application/problem+json": {Schema: schemaOf(reg, rest.Problem{})}},
		}
	}
	return op
}

// schemaOf returns the schema of a body. Two are written by hand: a result line of
// submissions:batch is a union, and a hunt's document has its own parser.
func schemaOf(reg huma.Registry, v any) *huma.Schema {
	switch v.(type) {
	case rest.BatchResult:
		return &huma.Schema{OneOf: []*huma.Schema{schemaOf(reg, rest.Submission{}), schemaOf(reg, rest.BatchError{})}}
	case huntDocument:
		return &huma.Schema{Type: "object", Description: "A hunt's document.", AdditionalProperties: true}
	}
	return reg.Schema(reflect.TypeOf(v), true, "")
}

// tidySchema adjusts a generated schema: nothing is nullable, request bodies allow no further
// fields, and responses may gain fields.
func tidySchema(s *huma.Schema, closed bool) {
	if s == nil {
		return
	}
	s.Nullable = false
	if s.Type == "object" && s.Properties != nil {
		s.AdditionalProperties = nil
		if closed {
			s.AdditionalProperties = false
		}
	}
	for _, p := range s.Properties {
		tidySchema(p, closed)
	}
	tidySchema(s.Items, closed)
}

// accessText describes who may use a route.
var accessText = [...]string{
	open:       "Public.",
	anyToken:   "Any token.",
	listHunts:  "Public: public hunts, and those of the token.",
	readHunt:   "Public if the hunt is public; else its teams and organizers.",
	register:   "Organizers; anyone if the hunt's registration is open.",
	ownTeam:    "The team itself, and organizers.",
	submit:     "The team itself, and organizers.",
	organize:   "Organizers.",
	createHunt: "Organizers.",
	admin:      "Admins.",
	member:     "The hunt's teams and organizers.",
	judge:      "The hunt's judges and organizers.",
}

// security returns a route's security requirement: none, a token, or either.
func security(a access) []map[string][]string {
	bearer, cookie := map[string][]string{"bearer": {}}, map[string][]string{"cookie": {}}
	switch a {
	case open:
		return []map[string][]string{}
	case listHunts, readHunt, register:
		return []map[string][]string{{}, bearer, cookie}
	}
	return []map[string][]string{bearer, cookie}
}

// operationID is the method and the path's words: get-hunts-hunt-teams.
func operationID(rt *route) string {
	words := strings.FieldsFunc(rt.path, func(r rune) bool { return strings.ContainsRune("/{}:.", r) })
	if len(words) > 0 && words[0] == "v1" {
		words = words[1:]
	}
	return strings.ToLower(rt.method) + "-" + strings.Join(words, "-")
}

// tag returns the section of the documentation that a route appears in.
func tag(path string) string {
	switch {
	case strings.Contains(path, "submissions"):
		return "submissions"
	case strings.Contains(path, "/media"):
		return "media"
	case strings.Contains(path, "/teams"):
		return "teams"
	case strings.HasPrefix(path, "/v1/hunts"):
		return "hunts"
	case strings.HasPrefix(path, "/v1/cluster"), path == "/v1/routing":
		return "cluster"
	case strings.HasPrefix(path, "/v1/"):
		return "tokens"
	}
	return "node"
}
