//go:build full

package traffic

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cairn/fsm"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// step is one line of a script, and stands for one request:
//
//	[*] CALLER OPERATION [NAME=VALUE ...] [BODY] [-> STATUS] [> NAME[=FIELD] ...]
//
// The star says that the request changes the controller's state. CALLER is the name of the value that holds the token.
// NAME=VALUE sets a parameter, or a value of the endpoint's Sample, which is the default body. Without a STATUS, the
// request must succeed. "> NAME=FIELD" saves the first field of that name in the response, and "> NAME" the whole
// response. Later lines use it as $NAME, or as the parameter NAME.
type step struct {
	line              string
	changesController bool
	caller            string
	op                *rest.Operation
	with              map[string]string
	body              string
	status            string // a prefix, such as 404, or 4 for any rejection
	save              []string
}

var stepSyntax = regexp.MustCompile(`^(\* )?(\w+) (\w+)((?: \w+=\S+)*) ?(.*?)(?: ?-> (\d+))?(?: ?> (.+))?$`)

// parse returns the steps of a script, in which # begins a line of comment. It panics at a malformed line.
func parse(script string) (steps []step) {
	operations := rest.Operations()
	for line := range strings.Lines(script) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		m := stepSyntax.FindStringSubmatch(line)
		at := slices.IndexFunc(operations, func(op *rest.Operation) bool { return m != nil && op.ID == m[3] })
		if at < 0 {
			panic("no operation in the line: " + line)
		}

		with := map[string]string{}
		for pair := range strings.FieldsSeq(m[4]) {
			name, value, _ := strings.Cut(pair, "=")
			with[name] = value
		}
		steps = append(steps, step{
			line:              line,
			changesController: m[1] != "",
			caller:            m[2],
			op:                operations[at],
			with:              with,
			body:              m[5],
			status:            cmp.Or(m[6], "2"),
			save:              strings.Fields(m[7]),
		})
	}
	return steps
}

// scriptRun holds the values of one run of a script.
type scriptRun struct {
	*sim
	values apitest.SampleValues
}

func (s *sim) newScriptRun(hunt string) *scriptRun {
	return &scriptRun{s, apitest.SampleValues{"admin": s.tokens.AdminToken, "stranger": "", "hunt": hunt}}
}

func (r *scriptRun) expand(text string) string {
	return os.Expand(text, func(name string) string {
		value, known := r.values[name]
		if !known {
			r.t.Fatalf("%s needs %q, which no earlier line has saved", text, name)
		}
		return value
	})
}

// remoteNodes returns the nodes that neither vote in the controller nor have a replica of a hunt's home partition. In a
// large cluster, most requests arrive at such a node.
func (s *sim) remoteNodes(id string) (remote []int) {
	meta := s.controllerLeader().Meta
	conf, err := meta.Raft().Configuration()
	s.check(err)
	votes := map[fsm.NodeID]bool{}
	for _, server := range conf.Servers {
		votes[server.Replica.Node] = server.Voter
	}

	st := meta.State()
	hunt, _ := st.Hunt(fsm.HuntID(id))
	home, _ := st.Partition(st.PartitionOf(hunt.Layout.Home))
	for i, n := range s.nodes {
		if !votes[n.ID()] && !home.HasTarget(n.ID()) {
			remote = append(remote, i)
		}
	}
	return remote
}

// request returns the request of a step for a node.
func (r *scriptRun) request(node int, st step) *http.Request {
	values := maps.Clone(r.values)
	for name, value := range st.with {
		values[name] = r.expand(value)
	}
	params, err := values.Params(st.op)
	r.check(err)
	body := r.expand(st.body)
	if body == "" {
		body, err = values.Body(st.op)
		r.check(err)
	}

	path, query := st.op.Path, url.Values{}
	for _, p := range st.op.Params {
		if p.InPath {
			path = strings.Replace(path, "{"+p.Name+"}", params[p.Name], 1)
		} else if p.Required || st.with[p.Name] != "" {
			query.Set(p.Name, values[p.Name])
		}
	}
	if confirm := st.with[rest.ConfirmParam]; confirm != "" {
		query.Set(rest.ConfirmParam, confirm)
	}

	target := r.client(node, "").Addrs[0] + path + "?" + query.Encode()
	req, err := http.NewRequestWithContext(r.t.Context(), st.op.Method, target, strings.NewReader(body))
	r.check(err)
	if token := r.expand("$" + st.caller); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("If-Match", "*")
	req.Header.Set(rest.KeyHeader, rand.Text())
	return req
}

// scalar matches a number in JSON, or a string such as an id without its quotes.
var scalar = regexp.MustCompile(`[^",}]+`)

// send sends a step to a node, checks the status, and returns the response. Of a stream it reads only the beginning.
func (r *scriptRun) send(node int, st step) string {
	resp, err := r.http.Do(r.request(node, st))
	r.check(err)
	defer resp.Body.Close()
	var from io.Reader = resp.Body
	if st.op.Events != nil {
		from = io.LimitReader(from, 1)
	}
	body, err := io.ReadAll(from)
	r.check(err)

	lineFailed := st.op.Batch && bytes.Contains(body, []byte(`"error":`))
	if lineFailed || !strings.HasPrefix(strconv.Itoa(resp.StatusCode), st.status) {
		r.t.Errorf("%s: %s %.300s", st.line, resp.Status, body)
	}

	for _, pair := range st.save {
		name, field, isField := strings.Cut(pair, "=")
		r.values[name] = string(body)
		if isField {
			_, after, _ := strings.Cut(string(body), fmt.Sprintf("%q:", field))
			r.values[name] = scalar.FindString(after)
		}
	}
	return string(body)
}
