package pipeline

import (
	"cmp"
	"net/url"
	"reflect"
	"strconv"
	"time"

	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// Param returns a parameter of the route's path, or "". It is valid until the handler returns.
func (c *Call) Param(name string) string { return c.params.URLParam(name) }

// DecodeParams reads the route's parameters into the struct that v points to. It checks types and ranges;
// the handler checks the values of strings.
func (c *Call) DecodeParams(v any) error {
	var query url.Values
	if c.R.URL.RawQuery != "" {
		query = c.R.URL.Query()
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
			continue
		}
		if err := decodeParam(p, text, fields.Field(i)); err != nil {
			return err
		}
	}
	return nil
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
