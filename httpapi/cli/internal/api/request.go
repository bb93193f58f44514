package api

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// Limits of what is read into memory, in bytes. The node applies the operation's own, lower limit.
const (
	maxBody      = max(rest.MaxHuntBody, rest.MaxBatch)
	maxPipedFile = 512 << 20 // an upload that is not a regular file, and must be kept for retries
)

var (
	// headerLine matches NAME:VALUE, with a name as in RFC 9110.
	headerLine = regexp.MustCompile("^([\\w!#$%&'*+.^`|~-]+):([^\\x00-\\x1f\\x7f]*)$")
	// tokenSecret matches the secret of any kind of token. Unlike an id, it has capital letters.
	tokenSecret = regexp.MustCompile(`cairn_[a-z]_\S*[A-Z]`)
)

// newRequest builds a request to op from the flags, except for the body that --input supplies.
func newRequest(a *command.App, op *rest.Operation, opts options) (client.Request, error) {
	header, err := parseHeaders(op, opts)
	if err != nil {
		return client.Request{}, err
	}

	stdinIsTaken := opts.input == "-"
	values := fieldValues{op: op, params: map[string]string{}, body: map[string]any{}}
	for i, arg := range slices.Concat(opts.rawFields, opts.typedFields) {
		name, value, ok := strings.Cut(arg, "=")
		if !ok || tokenSecret.MatchString(name) { // the message omits the argument, which may be a secret
			return client.Request{}, command.Usagef("-f and -F need NAME=VALUE")
		}
		typed := i >= len(opts.rawFields)
		if path, fromFile := strings.CutPrefix(value, "@"); typed && fromFile {
			if path == "-" && stdinIsTaken {
				return client.Request{}, command.Usagef("standard input can supply only one value; use @FILE")
			}
			stdinIsTaken = stdinIsTaken || path == "-"

			data, err := a.ReadFile(path, maxBody)
			if err != nil {
				return client.Request{}, err
			}
			value = string(data)
		}
		if err := values.set(name, value, typed); err != nil {
			return client.Request{}, err
		}
	}

	for _, p := range op.Params {
		if p.Required && values.params[p.Name] == "" {
			return client.Request{}, command.Usagef("%s needs -f %s=VALUE", op.ID, p.Name)
		}
	}
	body, err := values.encodeBody(opts.input != "")
	return client.Request{Params: values.params, Header: header, Body: body}, err
}

// parseHeaders returns the headers of -H and --key.
func parseHeaders(op *rest.Operation, opts options) (http.Header, error) {
	header := http.Header{}
	for _, line := range opts.headers {
		match := headerLine.FindStringSubmatch(line)
		if match == nil {
			return nil, command.Usagef("-H needs NAME:VALUE, on one line")
		}
		header.Add(match[1], strings.TrimSpace(match[2]))
	}

	if opts.key != "" {
		header.Set(rest.KeyHeader, opts.key)
	}
	if header.Get(rest.KeyHeader) != "" && !op.Keyed {
		return nil, command.Usagef("%s takes no idempotency key; send it without one", op.ID)
	}
	return header, nil
}

// fieldValues sorts the values of -f and -F into the parameters and the body of an operation.
type fieldValues struct {
	op     *rest.Operation
	params map[string]string
	body   map[string]any
}

// set sets the parameter with the given name, or else the body's field. Any other name is an error and never
// becomes a query parameter, because its value may be a secret, and proxies log URLs.
func (v fieldValues) set(name, value string, typed bool) error {
	_, inParams := v.params[name]
	_, inBody := v.body[name]
	if inParams || inBody {
		return command.Usagef(`%s is set twice; give a list as JSON, as in -F 'NAME=["a","b"]'`, name)
	}
	if !utf8.ValidString(value) { // encoding it as JSON would alter it
		return command.Usagef("the value of %s is not UTF-8; upload a file with --input", name)
	}

	var known []string
	for _, p := range v.op.AllParams() {
		if p.Name == name {
			return v.setParam(p, value)
		}
		known = append(known, p.Name)
	}
	for _, f := range bodyFields(v.op) {
		if f.name == name {
			return v.setBodyField(f, value, typed)
		}
		known = append(known, f.name)
	}

	if len(known) == 0 {
		return command.Usagef("%s has no parameters or fields; remove %q", v.op.ID, name)
	}
	return command.Usagef("%s has no parameter or field %q; it has %s", v.op.ID, name, strings.Join(known, ", "))
}

func (v fieldValues) setParam(p rest.Param, value string) error {
	if tokenSecret.MatchString(value) {
		return command.Usagef("%s is part of the URL, so it must not be a token's secret; use its id, or --token",
			p.Name)
	}
	if p.InPath && slices.ContainsFunc(strings.Split(value, "/"), isDotSegment) {
		return command.Usagef("%s must not be %q", p.Name, value) // a proxy may resolve it, and reach another resource
	}
	v.params[p.Name] = value
	return nil
}

func isDotSegment(segment string) bool { return segment == "." || segment == ".." }

func (v fieldValues) setBodyField(f bodyField, value string, typed bool) error {
	switch {
	case f.jsonType == "string", f.jsonType == anyJSON && !typed:
		v.body[f.name] = value
	case !typed:
		return command.Usagef("%s has the type %s, so set it with -F", f.name, f.jsonType)
	case !json.Valid([]byte(value)) && f.jsonType == anyJSON:
		return command.Usagef("the value of %s is not valid JSON; set a string with -f", f.name)
	case !json.Valid([]byte(value)):
		return command.Usagef("%s has the type %s, and its value is not valid JSON", f.name, f.jsonType)
	default:
		v.body[f.name] = json.RawMessage(value)
	}
	return nil
}

// encodeBody returns the fields as a JSON object. It returns nil if the request has no body, or gets it from --input.
func (v fieldValues) encodeBody(hasInput bool) ([]byte, error) {
	op := v.op
	switch {
	case hasInput && op.In == nil:
		return nil, command.Usagef("%s has no body; remove --input", op.ID)
	case hasInput && len(v.body) > 0:
		return nil, command.Usagef("--input is the whole body, so -f and -F can only set parameters")
	case hasInput, op.In == nil, op.OptionalBody && len(v.body) == 0:
		return nil, nil
	case wholeBody(op) != "":
		return nil, command.Usagef("%s needs --input FILE with %s", op.ID, wholeBody(op))
	}
	return json.Marshal(v.body)
}

// setInput makes the file at path, or standard input for "-", the body of req. Call closeInput after the request.
func setInput(a *command.App, op *rest.Operation, path string, req *client.Request) (closeInput func(), err error) {
	if !op.TakesFile {
		req.Body, err = a.ReadFile(path, maxBody)
		return func() {}, err
	}

	if info, err := os.Stat(path); path != "-" && err == nil && info.Mode().IsRegular() {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		req.File = io.NewSectionReader(f, 0, info.Size())
		return func() { f.Close() }, nil
	}

	data, err := a.ReadFile(path, maxPipedFile)
	req.File = io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
	return func() {}, err
}
