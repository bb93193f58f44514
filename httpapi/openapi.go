package httpapi

import (
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/hunt"
	"cairn/fsm"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/rest"
)

// queryParams and headerParams describe the parameters that routes name. A key is a parameter's
// name, followed by a space and a qualifier if the name has several meanings.
var (
	queryParams = map[string]huma.Param{
		"page_size": {
			Description: "Maximum number of rows.",
			Schema: &huma.Schema{
				Type: "integer", Minimum: number(1), Maximum: number(MaxPage), Default: DefaultPage,
			},
		},
		"page_token": {
			Description: "The previous page's next_page_token. Omit it for the first page.", Schema: text(),
		},
		"consistency": {
			Description: "strong: includes everything acknowledged before; needs a token. stale: any replica's " +
				"state; Cairn-Staleness says how old at most. For views of the cluster, stale falls back to the " +
				"node's own view, marked by local, if the controller does not respond.",
			Schema: text("strong", "stale"),
		},
		"clue": {Description: "Only rows of this clue.", Schema: text()},
		"verdict": {
			Description: "Only submissions with this verdict.",
			Schema:      text("correct", "incorrect", "nudge", "duplicate", "already_solved", "partial", "pending"),
		},
		"answer": {
			Description: "Only submissions whose answer contains this text, ignoring case.", Schema: text(),
		},
		"since": {
			Description: "Only submissions at or after this time.",
			Schema:      &huma.Schema{Type: "string", Format: "date-time"},
		},
		"division": {Description: "Only teams of this division, ranked among themselves.", Schema: text()},
		"paginate": {
			Description: "false: return the whole leaderboard in one response, with every team exactly once. Pages " +
				"are read at different times, and can miss a team that moves up in between.",
			Schema: &huma.Schema{Type: "boolean", Default: true},
		},
		"view": {
			Description: "public: during a freeze, give an organizer the frozen scores that everyone else gets.",
			Schema:      text("public"),
		},
		"include": {
			Description: "all: also rank the competing teams that have neither a solve nor a score.",
			Schema:      text("all"),
		},
		"results": {
			Description: "Whether to include the teams, their events and photos, and the pauses.",
			Schema:      &huma.Schema{Type: "boolean"},
		},
		"id": {Description: "The id of the new hunt, instead of the one in the archive.", Schema: text()},
		"format": {
			Description: "csv: all rows, with a header line. ctftime: all rows, as the standings feed of CTFtime.",
			Schema:      text("json", "csv", "ctftime"),
		},
		"top": {
			Description: "Number of teams.",
			Schema: &huma.Schema{
				Type: "integer", Minimum: number(1), Maximum: number(hunt.MaxHistoryTeams), Default: defaultTop,
			},
		},
		"limit": {
			Description: "Maximum number of teams.",
			Schema: &huma.Schema{
				Type: "integer", Minimum: number(1), Maximum: number(hunt.MaxProgressTeams), Default: DefaultPage,
			},
		},
		"not_back": {
			Description: "true: only teams that have started and have not solved the finish clue.",
			Schema:      &huma.Schema{Type: "boolean"},
		},
		"last_event_id": {Description: "Used if the header Last-Event-ID is absent.", Schema: text()},
		"hunt": {
			Description: "Selects the cookie of the browser's team in this hunt, instead of the organizer's cookie.",
			Schema:      text(),
		},
		"rank": {
			Description: "Whether to add the team's rank and division_rank.", Schema: &huma.Schema{Type: "boolean"},
		},
		"course": {Description: "Import only the course with this name from IOF course data.", Schema: text()},
		"name": {
			Description: "Name of the file, from which the hunt gets its id if the content has no title. The " +
				"format is detected from the content.", Schema: text(),
		},
		"force": {
			Description: "Must be true. Data that only this node has is lost.", Required: true,
			Schema: &huma.Schema{Type: "boolean"},
		},
		"reason": {Description: "The reason, which the team sees in its timeline.", Schema: text()},
		"team":   {Description: "Only rows of this team.", Schema: text()},
		"team of a photo": {
			Description: "The team whose photo this is. It defaults to the team of the token. An organizer omits " +
				"it for a file of the hunt.", Schema: text(),
		},
		"picture": {
			Description: "Whether a file of the hunt is shown as a picture. It then loses its metadata, such as its position.",
			Schema:      &huma.Schema{Type: "boolean"},
		},
		"state inbox": {
			Description: "open: the items that await a decision. closed: all others.",
			Schema:      &huma.Schema{Type: "string", Enum: []any{"open", "closed"}, Default: "open"},
		},
		"kind inbox": {Description: "Only items of this kind.", Schema: text("question", "photo")},
		"search": {
			Description: "Only teams whose id, name or division contains this text, ignoring case.", Schema: text(),
		},
		"time_zone": {
			Description: "The IANA time zone in which times are printed, such as Europe/Zurich. The default is UTC.",
			Schema:      text(),
		},
		"hunt audit": {Description: "Only acts on hunts that have or had this id.", Schema: text()},
		"since audit": {
			Description: "Only acts at or after this time.", Schema: &huma.Schema{Type: "string", Format: "date-time"},
		},
		"action": {
			Description: "Only this action, such as team.adjust, or all actions of one noun, such as team.",
			Schema:      text(),
		},
		"target":  {Description: "Only acts on this target, such as team/red.", Schema: text()},
		"actor":   {Description: "Only acts of this role, or of the token or node with this id.", Schema: text()},
		"verbose": {Description: "List all checks.", Schema: text()},
	}
	headerParams = map[string]huma.Param{
		"Idempotency-Key": {
			Description: "Up to 64 printable ASCII characters, quoted or bare. A request with the key of an " +
				"earlier one is a retry, and gets the same response. A self-registration needs a key of at least " +
				"22 characters, and its retry returns the token for 10 minutes. Only the latest token rotation can " +
				"be retried. If the key is absent, one is generated and returned.", Schema: text(),
		},
		"Last-Event-ID": {
			Description: "Id of the last event received, from any node. The stream continues with the team events " +
				"and notices after it, or sends reset. 0 starts at the beginning. Without it, the stream starts " +
				"at the present.", Schema: text(),
		},
		sessionKeyHeader: {
			Description: "At least 22 random characters. The session then works only with this header, or in a GET " +
				"with the response's `proof` as a query parameter. Only such a session can create credentials.",
			Schema: text(),
		},
		"If-Match": {Description: "ETag of the version that was changed.", Required: true, Schema: text()},
		"If-None-Match": {
			Description: "ETag of a cached version. The response is 304 if it is current.", Schema: text(),
		},
		"Range": {Description: "One range of bytes, such as bytes=0-16383.", Schema: text()},
		"Cairn-Timeout": {
			Description: "Request timeout, such as 3s: 10s by default, at most 60s. In a batch it applies " +
				"to each line.", Schema: text(),
		},
	}
	pathParams = map[string]string{
		"hunt": "Id of a hunt.",
		"team": "Id of a team.",
		"id":   "Id of a token.",
		"node": "A node's id, a prefix of its id, or its name.",

		"media":      "Id of an uploaded file: the SHA-256 of its content, in hex.",
		"judge":      "Id of a judge's token.",
		"display":    "Id of a display token.",
		"item":       "Id of an inbox item.",
		"webhook":    "Id of a webhook.",
		"adjustment": "Id of an adjustment.",
		"partition":  "Number of a partition.",
	}
	pathExamples = map[string]any{"hunt": "old-town", "team": "red"} // those of the recorded examples
	pathParam    = regexp.MustCompile(`\{(\w+)\}`)
)

func number(n float64) *float64 { return &n }

func text(enum ...any) *huma.Schema { return &huma.Schema{Type: "string", Enum: enum} }

// openAPI generates the OpenAPI document of a route table.
func openAPI(table []route, version, prefix string) []byte {
	doc := openapi.API{Version: version, Prefix: prefix, Cookie: staffCookie}
	for i := range table {
		if !table[i].hidden {
			doc.Operations = append(doc.Operations, table[i].operation())
		}
	}
	for _, kind := range fsm.Kinds() {
		if !kind.Redirects() { // see problem
			doc.Errors = append(doc.Errors, describeError(kind))
		}
	}
	slices.SortStableFunc(doc.Errors, func(a, b openapi.Error) int { return a.Status - b.Status })
	return openapi.Generate(doc)
}

func (rt *route) operation() openapi.Operation {
	op := openapi.Operation{
		ID: rt.id, Method: rt.method, Path: rt.path, Summary: rt.summary,
		Description: strings.TrimSpace(rt.doc + "\n\n**Access:** " + accessText[rt.access]),
		Params:      rt.params(), OptionalBody: rt.optionalBody, Statuses: rt.status, Headers: rt.responseHeaders(),
		Anonymous:     slices.Contains([]access{listHunts, readHunt, preview, register}, rt.access),
		Authenticated: rt.access != open,
	}
	if rt.path == "/metrics" { // see authorizeMetrics
		op.Description = rt.doc + "\n\n**Access:** Admins, the node's own machine, and anyone on the port of `--admin`."
		op.Anonymous = true
		op.Authenticated = true
	}
	for _, kind := range rt.errorKinds() {
		op.Errors = append(op.Errors, describeError(kind))
	}
	media := "application/json"
	if rt.stream {
		media = "application/x-ndjson"
	}
	switch rt.in.(type) {
	case nil:
	case fileBody:
		op.Request = []openapi.Body{{Media: "application/octet-stream"}}
	case huntDocument:
		op.Request = []openapi.Body{
			{Media: media, Value: openapi.Document{}}, {Media: "application/yaml", Value: openapi.Document{}},
		}
	default:
		op.Request = []openapi.Body{{Media: media, Value: rt.in}}
	}
	if rt.out != nil {
		op.Response = append(op.Response, openapi.Body{Media: media, Value: rt.out})
	}
	if rt.events != nil {
		op.Response = append(op.Response, openapi.Body{Media: rt.plain, Value: openapi.OneOf(rt.events)})
	} else if rt.plain != "" {
		op.Response = append(op.Response, openapi.Body{Media: rt.plain})
	}
	return op
}

func (rt *route) params() (params []*huma.Param) {
	add := func(p huma.Param, in, key string) {
		p.In = in
		p.Name, _, _ = strings.Cut(key, " ")
		params = append(params, &p)
	}
	for _, m := range pathParam.FindAllStringSubmatch(rt.path, -1) {
		add(huma.Param{
			Required: true, Description: pathParams[m[1]], Schema: text(), Example: pathExamples[m[1]],
		}, "path", m[1])
	}
	for _, key := range rt.query {
		add(queryParams[key], "query", key)
	}
	for _, key := range rt.headers {
		add(headerParams[key], "header", key)
	}
	if rt.access != open {
		add(headerParams["Cairn-Timeout"], "header", "Cairn-Timeout")
	}
	return params
}

// responseHeaders returns the headers of a successful response.
func (rt *route) responseHeaders() (names []string) {
	_, isHunt := rt.out.(rest.Hunt)
	for name, present := range map[string]bool{
		"ETag":            isHunt || slices.Contains(rt.headers, "If-None-Match"),
		"Idempotency-Key": slices.Contains(rt.headers, keyHeader),
		"Content-Range":   slices.Contains(rt.headers, "Range"),
		"Cairn-Staleness": slices.Contains(rt.query, "consistency"),
		"Location":        rt.access == register || rt.access == createHunt && rt.status[0] == http.StatusCreated,
		"Set-Cookie":      rt.access == open && rt.method != http.MethodGet,
		"Cairn-Backup-Id": rt.in != nil && rt.plain == backupMedia,
	} {
		if present {
			names = append(names, name)
		}
	}
	return names
}

// errorKinds returns the route's own errors, and those that any request of its shape can get.
func (rt *route) errorKinds() []fsm.Kind {
	all := slices.Clone(rt.errors)
	if !rt.exempt {
		all = append(all, fsm.Invalid, fsm.RateLimited, fsm.Overloaded, fsm.Unavailable, fsm.Internal)
	}
	if rt.access != open {
		all = append(all, fsm.Unauthenticated, fsm.Forbidden)
	}
	if strings.Contains(rt.path, "{") {
		all = append(all, fsm.NotFound)
	}
	if rt.method != http.MethodGet {
		all = append(all, fsm.TooLarge, fsm.OutcomeUnknown)
	}
	if strings.Contains(rt.path, "{team}/") && slices.Equal(rt.headers, keyed) { // a key from before a reset
		all = append(all, fsm.Conflict)
	}
	if slices.Contains(budgeted, rt.id) {
		all = append(all, fsm.BudgetExceeded)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func describeError(kind fsm.Kind) openapi.Error {
	info := kind.Info()
	return openapi.Error{Code: info.Code, Status: info.Status, Title: info.Title, Help: info.Help}
}

// accessText describes who may use a route.
var accessText = [...]string{
	open:       "Public.",
	anyToken:   "Any token.",
	listHunts:  "Public: public hunts, and those of the token.",
	preview:    "Public if the hunt is public; else its teams and organizers. With open registration, others get its title.",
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
