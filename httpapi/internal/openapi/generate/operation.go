package main

import (
	"cmp"
	"encoding/json"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// sharedParams describes the parameters whose fields have no comment.
var sharedParams = map[string]string{
	"page_size":  "Maximum number of rows.",
	"page_token": "The previous page's next_page_token. Omit it for the first page.",
	"consistency": "strong: includes everything acknowledged before; needs a token. stale: any replica's state; " +
		"Cairn-Staleness says how old at most. For views of the cluster, stale falls back to the node's own " +
		"view, marked by local, if the controller does not respond.",
	"view":     "public: during a freeze, give an organizer the frozen scores that everyone else gets.",
	"division": "Only teams of this division, ranked among themselves.",
	"category": "Only teams of this category of the hunt, ranked among themselves. It can be combined with division.",
	"clue":     "Only rows of this clue.",
	"search":   "Only teams whose id, name or division contains this text, ignoring case.",
	"results":  "Whether to include the teams, their events and photos, and the pauses.",
	"hunt":     "Id of a hunt.",
	"team":     "Id of a team.",
	"node":     "A node's id, a prefix of its id, or its name.",
	"media":    "Id of an uploaded file: the SHA-256 of its content, in hex.",
	"item":     "Id of an inbox item.",
	"prize":    "Id of a prize.",
}

var requestHeaders = map[string]string{
	"Idempotency-Key": "Up to 64 printable ASCII characters, quoted or bare. A request with the key of an " +
		"earlier one is a " +
		"retry, and gets the same response. A self-registration needs a key of at least 22 characters, and " +
		"its retry returns the token for 10 minutes. Only the latest token rotation can be retried. If the " +
		"key is absent, one is generated and returned.",
	"Last-Event-ID": "Id of the last event received, from any node. The stream continues with the team " +
		"events and notices " +
		"after it, or sends reset. 0 starts at the beginning. Without it, the stream starts at the present.",
	rest.SessionKeyHeader: "At least 22 random characters. The session then works only with this header, or in a " +
		"GET with the " +
		"response's `proof` as a query parameter. Only such a session can create credentials.",
	rest.RestoredHeader: "The hunt's `restored_at` as the client last saw it, or `never`. If the hunt was restored " +
		"from a backup since, the request fails with `precondition_failed`, so that the client can first send what " +
		"was lost.",
	rest.StateHeader: "With `true`, the result of a join has the team's `state`, so that the client need not wait for " +
		"its socket.",
	rest.JoinHeader: "Joins the new team in the same request. The value is the player's name in the form of a query, " +
		"such as `player=Ada`, or `player=` for none.",
	rest.StartHeader: "A join also starts the team's clock if that is `ready`. The value is the idempotency key of " +
		"the start. If the start fails, the join still succeeds, and the clock in its result is still `ready`.",
	"Accept-Language": "The languages to choose the hunt's texts from. The default is the hunt's first.",
	"If-Match":        "ETag of the version that was changed.",
	"If-None-Match":   "ETag of a cached version. The response is 304 if it is current.",
	"Range":           "One range of bytes, such as bytes=0-16383.",
	"Cairn-Timeout": "Request timeout, such as 3s: 10s by default, at most 60s. In a batch it applies to each line. " +
		"With the suffix `" + rest.SinceSuffix + "`, an older node rejects the request, " +
		"instead of ignoring a new parameter.",
}

var pathExamples = map[string]any{"hunt": "old-town", "team": "red"} // those of the recorded examples

// accessText describes who may use a route.
var accessText = [...]string{
	permission.Open:  "Public.",
	permission.Token: "Any token.",
	permission.List:  "Public: public hunts, and those of the token.",
	permission.Preview: "Public if the hunt is public; else its teams and organizers. With open registration, " +
		"others get its title.",
	permission.Read:     "Public if the hunt is public; else its teams and organizers.",
	permission.Register: "Organizers; anyone if the hunt's registration is open.",
	permission.Team:     "The team itself, and organizers.",
	permission.Play:     "The team itself, and organizers.",
	permission.Organize: "Organizers.",
	permission.Create:   "Organizers and creators.",
	permission.Admin:    "Admins.",
	permission.Member:   "The hunt's teams and organizers.",
	permission.Judge:    "The hunt's judges and organizers.",

	permission.Results:     "Organizers.",
	permission.TeamResults: "The team itself, and organizers.",
}

// describeAccess returns who may use an operation, in words and as security requirements.
func describeAccess(op *rest.Operation) (string, []map[string][]string) {
	optional := []map[string][]string{{}, {"bearer": {}}, {"cookie": {}}}
	if op == rest.GetMetrics.Operation { // its handler authorizes
		return "Admins, and anyone who connects directly to the port of `--admin`.", optional
	}

	text := accessText[op.Access]
	if op.ForReaders {
		text += " Readers too."
	}
	switch op.Access {
	case permission.Open:
		return text, optional[:0]
	case permission.List, permission.Read, permission.Preview, permission.Register:
		return text, optional
	}
	return text, optional[1:]
}

func (g *generator) params(op *rest.Operation) (params []*huma.Param) {
	for _, p := range op.Params {
		out := &huma.Param{
			Name: p.Name, In: "query", Required: p.Required, Schema: paramSchema(p),
			Description: cmp.Or(g.source.fieldComment(p.Struct, p.Field.Name), sharedParams[p.Name]),
		}
		if p.InPath {
			out.In = "path"
			out.Example = pathExamples[p.Name]
		}
		params = append(params, out)
	}

	if op.Confirmable {
		params = append(params, &huma.Param{
			Name: rest.ConfirmParam, In: "query", Schema: &huma.Schema{Type: "boolean"},
			Description: "Apply the change even if it alters results, such as a rank. Without it, such a change " +
				"is a conflict with the reason `changes_results`, and the error's `results` has its effect.",
		})
	}
	if op.Revocable {
		params = append(params, &huma.Param{
			Name: rest.RevokeParam, In: "query", Schema: &huma.Schema{Type: "boolean"},
			Description: "The key was wrong: judge past guesses again, which gives solves and takes solves away. " +
				"With `confirm` alone, the key has changed, and no solve is taken away.",
		})
	}

	headers := slices.Clone(op.Headers)
	if op.Localized {
		params = append(params, &huma.Param{
			Name: rest.LanguageParam, In: "query", Schema: &huma.Schema{Type: "string"},
			Description: "The language of the hunt's texts, such as de. It overrides Accept-Language.",
		})
		headers = append(headers, "Accept-Language")
	}
	if op.Keyed {
		headers = append(headers, rest.KeyHeader)
	}
	if op.Access != permission.Open {
		headers = append(headers, "Cairn-Timeout")
	}
	for _, name := range headers {
		params = append(params, &huma.Param{
			Name: name, In: "header", Required: name == "If-Match", Description: requestHeaders[name],
			Schema: &huma.Schema{Type: "string"},
		})
	}

	for _, p := range params {
		if p.Description == "" {
			panic("openapi: parameter " + p.Name + " of " + op.ID + " is not described")
		}
	}
	return params
}

func paramSchema(p rest.Param) *huma.Schema {
	s := &huma.Schema{Type: "string"}
	switch reflect.Zero(p.Field.Type).Interface().(type) {
	case bool, *bool:
		s.Type = "boolean"
	case int:
		s.Type = "integer"
		s.Minimum = new(1.0)
		s.Maximum = new(float64(p.Max))
	case time.Time:
		s.Format = "date-time"
	}

	for _, value := range p.Enum {
		s.Enum = append(s.Enum, value)
	}
	if p.Default != "" {
		s.Default = p.Default
		if s.Type != "string" {
			s.Default = json.RawMessage(p.Default)
		}
	}
	return s
}

// jsonBody returns a body of type t, or of lines of that type.
func jsonBody(op *rest.Operation, t reflect.Type) body {
	if op.Batch {
		return body{ndjson, reflect.Zero(t).Interface()}
	}
	return body{"application/json", reflect.Zero(t).Interface()}
}

// requestBodies returns the alternatives of an operation that has a body.
func requestBodies(op *rest.Operation) []body {
	switch {
	case op.TakesFile:
		return []body{{Media: "application/octet-stream"}}
	case op.TakesDocument:
		return []body{jsonBody(op, op.In), {"application/yaml", rest.Document{}}}
	}
	return []body{jsonBody(op, op.In)}
}

func responseBodies(op *rest.Operation) (bodies []body) {
	switch {
	case op.Events != nil:
		return []body{{op.Media, events(op.Events)}}
	case op.Sends != nil:
		return []body{{op.Media, socket{op.Sends, op.Receives}}}
	case op.Out != nil:
		bodies = append(bodies, jsonBody(op, op.Out))
	}
	for media := range strings.FieldsSeq(strings.ReplaceAll(op.Media, ",", " ")) {
		bodies = append(bodies, body{Media: media})
	}
	return bodies
}

// successHeaders returns the headers of a successful response.
func successHeaders(op *rest.Operation) (names []string) {
	creates := op.Access == permission.Register || op.Access == permission.Create
	for name, present := range map[string]bool{
		"ETag":            op.Out == reflect.TypeFor[rest.Hunt]() || slices.Contains(op.Headers, "If-None-Match"),
		"Idempotency-Key": op.Keyed,
		"Content-Range":   slices.Contains(op.Headers, "Range"),
		"Cairn-Staleness": slices.ContainsFunc(op.Params, func(p rest.Param) bool { return p.Name == "consistency" }),
		"Location":        creates && op.Statuses[0] == http.StatusCreated,
		"Set-Cookie":      op.Access == permission.Open && op.Method != http.MethodGet,
		"Cairn-Backup-Id": op == rest.CreateBackup.Operation,
	} {
		if present {
			names = append(names, name)
		}
	}
	return names
}

// errorKinds returns the operation's own errors, and those that any request of its shape can get.
func errorKinds(op *rest.Operation) []fsm.Kind {
	all := slices.Clone(op.Errors)
	if !op.Exempt {
		all = append(all, fsm.Invalid, fsm.RateLimited, fsm.Overloaded, fsm.Unavailable, fsm.Internal)
	}
	if op.Access != permission.Open {
		all = append(all, fsm.Unauthenticated, fsm.Forbidden)
	}
	if strings.Contains(op.Path, "{") {
		all = append(all, fsm.NotFound)
	}
	if op.Method != http.MethodGet {
		all = append(all, fsm.TooLarge, fsm.OutcomeUnknown)
	}
	if strings.Contains(op.Path, "{team}/") && op.Keyed { // a key from before a reset
		all = append(all, fsm.Conflict)
	}

	slices.Sort(all)
	return slices.Compact(all)
}
