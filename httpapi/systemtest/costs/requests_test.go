//go:build full && !race

package costs

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// In the samples and the tables below, $NAME is one of hunt.values, and $N a number that differs for each request.

// queryValues are the expensive values of the query parameters that are texts or times. A search is most
// expensive if it finds nothing. Numbers, flags and enumerations need no entry.
var queryValues = map[string][]string{
	"version":       {"$current_version", "$outdated_version"},
	"last_event_id": {"0"},
	"team":          {"$team"},
	"clue":          {"text", "photo"},
	"hunt":          {"$hunt"},
	"lang":          {"de"},
	"search":        {"absent"},
	"series":        {"absent"},
	"meta":          {"booking:absent"},
	"owner":         {"$hunt_owner"},
	"answer":        {"absent"},
	"division":      {"absent"},
	"category":      {"open"},
	"action":        {"absent"},
	"actor":         {"absent"},
	"target":        {"absent"},
	"since":         {"2020-01-01T00:00:00Z"},
	"from":          {"2020-05-01T14:10:00Z"}, // the pause in the sample of addPause
	"until":         {"2020-05-01T14:25:00Z"},
	"name":          {"clues.csv"},
	"columns":       {"B=option"},
	"id":            {"copy"},

	"page_token": nil, "time_zone": nil, "verbose": nil, "reason": nil, "course": nil, "q": nil, "claimed_at": nil,
	"making": nil, "occasion": nil, "order": nil, "language": nil, "kind": nil, "yes": nil, "no": nil,
	"sheet": nil, "header_row": nil, "skip": nil, "separator": nil, "first_start": nil, "teams": nil,
}

// pathValues replace the value of a parameter in the path of one operation.
var pathValues = map[*rest.Operation]map[string]string{
	rest.PreviewPage.Operation:      {"media": "$bundle"},
	rest.ImportResults.Operation:    {"hunt": "copy"},
	rest.DeleteMedia.Operation:      {"media": "$unused"},
	rest.AcceptPhoto.Operation:      {"item": "$good_photo"},
	rest.RejectInboxItem.Operation:  {"item": "$bad_photo"},
	rest.AnswerQuestion.Operation:   {"item": "$question"},
	rest.ClaimInboxItem.Operation:   {"item": "$question"},
	rest.ReleaseInboxItem.Operation: {"item": "$question"},
}

// expensiveBodies replace the samples that cost less than another body, or that do their work only the first time.
var expensiveBodies = map[*rest.Operation]string{
	rest.ImportHunt.Operation:        "title,answer\n" + numbered(1000, "Clue %d,yes\n"),
	rest.ReadRoster.Operation:        "Name,Start\n" + numbered(1000, "Team %d,10:30\n"),
	rest.ImportTeams.Operation:       numbered(200, `{"id":"b$N-%d","name":"Team"}`+"\n"),
	rest.ImportSubmissions.Operation: numbered(200, `{"key":"$N","team":"t%d","clue":"text","answer":"no"}`+"\n"),
	rest.SetPageState.Operation:      `{"version":0,"state":"` + prose(8000) + `"}`,
	rest.FindRun.Operation:           `{"join_code":"$join_code"}`,
	rest.RejudgeHunt.Operation:       `{"revoke":true}`,
	rest.PreviewResults.Operation:    `{"rejudge":{"clue":"text","accept":"no"}}`,
	rest.DecideLatePlay.Operation:    `{"decision":"accept","actions":[2,3,4]}`,
	rest.WithdrawPhoto.Operation:     `{"clue":"bad-photo","media":"$media"}`,
	rest.CheckConsistency.Operation:  `{}`, // all partitions

	rest.ImportTexts.Operation:   "key,de\ntitle,Titel $N\n",
	rest.SetHuntState.Operation:  `{"state":"open","reason":"Reason $N"}`, // a pause would stop the later requests
	rest.ReportPhone.Operation:   `{"phone":"$N"}`,
	rest.CreateWebhook.Operation: `{"url":"https://example.org/$N"}`,
	rest.CreateTeam.Operation:    `{"name":"Team $N"}`,
	rest.UpdateTeam.Operation:    `{"name":"Heavy $N"}`,
	rest.UpdateOwner.Operation:   `{"name":"Bo $N"}`,
}

// last are the operations that remove what others need, in the order in which they are called.
var last = []*rest.Operation{
	rest.ChangeHunt.Operation, // its sample pauses the hunt
	rest.AcceptClaimedTimes.Operation, rest.ReplaceHunt.Operation, rest.ImportTexts.Operation,
	rest.RevokePrize.Operation, rest.RevokeJudge.Operation, rest.RevokeDisplay.Operation,
	rest.RevokeColleague.Operation, rest.WithdrawPhoto.Operation, rest.DeleteMedia.Operation, rest.EraseHunt.Operation,
	rest.ReplaceJoinCode.Operation, rest.RotateTeamToken.Operation, rest.ResetTeam.Operation, rest.DeleteTeam.Operation,
	rest.TrashHunt.Operation, rest.UntrashHunt.Operation, rest.DeleteHunt.Operation,
}

// neverSucceed are the operations that this test can only make fail, each with the reason.
var neverSucceed = map[*rest.Operation]string{
	rest.StartSignIn.Operation:  "it needs an identity provider, and reads no hunt",
	rest.FinishSignIn.Operation: "it needs an identity provider, and reads no hunt",
	rest.RestoreHunt.Operation:  "it needs a backup, and only admins may call it",
	rest.ResetHunt.Operation:    "it needs a draft, and does what resetTeam does in the steps of eraseHunt",
}

// wholeNode are an operator's requests that must work during an overload, and whose cost is that of the whole node.
var wholeNode = map[*rest.Operation]string{
	rest.GetMetrics.Operation:       "it reports on every partition",
	rest.CheckConsistency.Operation: "it hashes every partition",
}

// numbered returns count lines, each with its number in a format.
func numbered(count int, format string) string {
	var b strings.Builder
	for i := range count {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

// operations returns all operations in the order in which they are called: reads, writes, and then last.
func operations() []*rest.Operation {
	rank := func(op *rest.Operation) int {
		switch {
		case op.Method == "GET":
			return -4
		case op == rest.ImportArchive.Operation: // it creates the hunt of ImportResults
			return -3
		case op.Method == "DELETE":
			return max(slices.Index(last, op), -1)
		}
		if i := slices.Index(last, op); i >= 0 {
			return i
		}
		return -2
	}
	all := rest.Operations()
	slices.SortStableFunc(all, func(a, b *rest.Operation) int { return rank(a) - rank(b) })
	return all
}

// urlsOf returns the URLs with which an operation is called. The first has each number at its maximum and each
// flag set. For a read, the others change one parameter each.
func (n *node) urlsOf(op *rest.Operation) (urls []string) {
	path := op.Path
	base := url.Values{}
	if op == rest.AddPause.Operation { // the pause of its sample precedes the hunt
		base.Set(rest.ConfirmParam, "true")
	}
	variants := []url.Values{{}}
	for _, p := range op.Params {
		values, listed := queryValues[p.Name]
		switch kind := p.Field.Type.Kind(); {
		case p.InPath:
			value := "${" + p.Name + "}"
			if other, ok := pathValues[op][p.Name]; ok {
				value = other
			}
			path = strings.Replace(path, "{"+p.Name+"}", value, 1)
			continue
		case p.Name == "number": // it selects a winner, and is no size
			continue
		case p.Name == "copy": // it cannot be combined with results
			variants = append(variants, url.Values{"copy": {"true"}, "results": {"false"}})
			continue
		case p.Name == "labels": // only the report has them
			variants = append(variants, url.Values{"labels": {"de"}, "format": {"report"}})
			continue
		case p.Name == "type" && op == rest.GetResults.Operation: // the report is the widest table
			variants = append(variants, url.Values{"type": {"xlsx"}, "format": {"report"}})
			values = p.Enum
		case kind == reflect.Int:
			base.Set(p.Name, strconv.Itoa(p.Max))
			continue
		case kind == reflect.Bool:
			base.Set(p.Name, "true")
			continue
		case kind == reflect.Pointer:
			values = []string{"false"}
		case p.Enum != nil:
			values = p.Enum
		case !listed:
			n.t.Errorf("%s: add the expensive values of the parameter %s to queryValues", op.ID, p.Name)
		}

		for _, value := range values {
			if op.Method == "GET" {
				variants = append(variants, url.Values{p.Name: {value}})
			} else if p.Field.Type.Kind() == reflect.Struct || p.Name == "name" || p.Name == "id" {
				// A write cannot do without these.
				base.Set(p.Name, value)
			}
		}
	}

	for _, variant := range variants {
		query := maps.Clone(base)
		if variant.Has("format") || variant.Has("paginate") { // these ask for all rows instead of a page
			query.Del("page_size")
		}
		maps.Copy(query, variant)
		urls = append(urls, path+"?"+strings.ReplaceAll(query.Encode(), "%24", "$"))
	}
	return urls
}

// bodyOf returns the body with which an operation is called.
func (n *node) bodyOf(op *rest.Operation) string {
	if err := apitest.CheckSample(op); err != nil {
		n.t.Error(err)
	}
	return cmp.Or(expensiveBodies[op], op.Sample)
}

// expand replaces the names in a URL or a body.
func (n *node) expand(h *hunt, text string) string {
	n.keys++
	return os.Expand(text, func(name string) string {
		switch value, known := h.values[name]; {
		case name == "N":
			return strconv.Itoa(n.keys)
		case name == "document":
			return h.document
		case name == "photo":
			return logo
		case name == "extract": // see neverSucceed
			return h.values["archive"]
		case !known:
			n.t.Errorf("add a value of the parameter %s to hunt.values", name)
			fallthrough
		default:
			return value
		}
	})
}
