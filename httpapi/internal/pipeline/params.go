package pipeline

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Param returns a parameter of the route's path, or "". It is valid until the handler returns.
func (c *Call) Param(name string) string { return c.params.URLParam(name) }

// DecodeParams reads the route's parameters into the struct that v points to. It checks names, types and ranges;
// the handler checks the values of strings.
func (c *Call) DecodeParams(v any) error {
	query, err := c.query()
	if err != nil {
		return err
	}

	// Route.Params has an entry for each field of the struct, in the same order.
	fields := reflect.ValueOf(v).Elem()
	if fields.Kind() == reflect.Pointer && len(c.Route.Params) > 0 {
		fields.Set(reflect.New(fields.Type().Elem()))
		fields = fields.Elem()
	}
	for i := range c.Route.Params {
		p := &c.Route.Params[i]
		text := cmp.Or(query.Get(p.Name), p.Default)
		if p.InPath {
			text = c.Param(p.Name)
		} else if text == "" {
			if p.NonEmpty && query.Has(p.Name) {
				return problem.Invalid(p.Name, "must not be empty")
			}
			continue
		}
		if err := decodeParam(p, text, fields.Field(i)); err != nil {
			return err
		}
	}
	return nil
}

// undeclaredParams do what a header does, for links and sockets, which cannot have headers. A client may add them to
// all of its requests, so every route accepts them. They select no data.
var undeclaredParams = []string{rest.LanguageParam, rest.SessionParam, rest.ProofParam}

// query returns the request's query. Under /v1, it rejects whatever the handler would not see: a filter that is
// misspelled, malformed or repeated would otherwise be ignored, and the caller would get more than it asked for.
// Other paths accept any query, because mail and chat programs add parameters to the links of pages.
func (c *Call) query() (url.Values, error) {
	if c.R.URL.RawQuery == "" {
		return nil, nil
	}
	query, err := url.ParseQuery(c.R.URL.RawQuery)
	if !strings.HasPrefix(c.Route.Path, "/v1/") {
		return query, nil
	}
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "the query is malformed; in a value, write %% as %%25 and ; as %%3B")
	}

	var valid []string
	for _, p := range c.Route.AllParams() {
		if !p.InPath {
			valid = append(valid, p.Name)
		}
	}
	if c.Route.Localized && !slices.Contains(valid, rest.LanguageParam) {
		valid = append(valid, rest.LanguageParam)
	}

	for _, name := range slices.Sorted(maps.Keys(query)) {
		known := slices.Contains(valid, name) || slices.Contains(undeclaredParams, name)
		switch {
		case !known:
			return nil, errUnknownParam(name, valid)
		case len(slices.Compact(query[name])) > 1:
			return nil, problem.Invalid(name, "must not be repeated with another value")
		}
	}
	return query, nil
}

func errUnknownParam(name string, valid []string) error {
	name = fmt.Sprintf("%.64s", name)
	if len(valid) == 0 {
		return problem.Invalid(name, "is not a parameter of this request, which takes no query")
	}
	return problem.Invalid(name, "is not a parameter of this request, which takes %s", strings.Join(valid, ", "))
}

// decodeParam parses the text of a parameter according to the type of its field.
func decodeParam(p *rest.Param, text string, field reflect.Value) error {
	if field.Kind() == reflect.Pointer {
		field.Set(reflect.New(field.Type().Elem()))
		field = field.Elem()
	}

	switch {
	case field.Kind() == reflect.String:
		field.SetString(text)
	case field.Kind() == reflect.Bool:
		if text != "true" && text != "false" {
			return problem.Invalid(p.Name, "must be true or false")
		}
		field.SetBool(text == "true")
	case field.CanInt():
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > p.Max {
			return problem.Invalid(p.Name, "must be a number from 1 to %d", p.Max)
		}
		field.SetInt(int64(n))
	case field.CanUint(): // an id in the path
		n, err := strconv.ParseUint(text, 10, field.Type().Bits())
		if err != nil {
			return fsm.Errorf(fsm.NotFound, "there is no %s %.20q", p.Name, text)
		}
		field.SetUint(n)
	default: // a time.Time
		t, err := time.Parse(time.RFC3339Nano, text)
		if err != nil {
			return problem.Invalid(p.Name, "must be a time like 2026-05-01T12:00:00Z; in a URL, write + as %%2B")
		}
		field.Set(reflect.ValueOf(t))
	}
	return nil
}
