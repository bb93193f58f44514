package rest

import (
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"cairn/fsm"
)

// Param describes a field of an endpoint's Params. The field has the tag path or query with the
// parameter's name, and may have the tags enum, max, default, required and nonempty. A query
// parameter is a string, bool, *bool, int or time.Time, and is absent if it is zero. The field's comment
// is its description in the OpenAPI document; the parameters that many endpoints share need none.
type Param struct {
	Name     string
	InPath   bool
	Required bool
	NonEmpty bool // an empty value is an error, instead of being absent
	Enum     []string
	Max      int    // of an int, whose minimum is 1
	Default  string // what the server assumes if it is absent

	Struct reflect.Type
	Field  reflect.StructField
}

// AllParams returns the operation's Params with ConfirmParam and RevokeParam if it takes them. Those two are no fields
// of a struct.
func (op *Operation) AllParams() []Param {
	if !op.Confirmable {
		return op.Params
	}
	flag := reflect.StructField{Type: reflect.TypeFor[bool]()}
	all := append(slices.Clip(op.Params), Param{Name: ConfirmParam, Field: flag})
	if op.Revocable {
		all = append(all, Param{Name: RevokeParam, Field: flag})
	}
	return all
}

// SinceSuffix may end the header Cairn-Timeout, and has no effect on this version. A node of version 2.1 ignores the
// query parameters that it does not know, but rejects a request with this suffix.
const SinceSuffix = ";since=2.2"

// Sizes of a page, in rows.
const (
	DefaultPage = 100
	MaxPage     = 1000
)

// Consistency is the guarantee that a read asks for.
type Consistency string

const (
	// Default reads are linearizable, except that leaderboards may be up to 1 s old.
	Default Consistency = ""
	// Strong leaderboards and statistics include every previously acknowledged write.
	Strong Consistency = "strong"
	// Stale reads may be served by any replica.
	Stale Consistency = "stale"
)

// HuntPath names a hunt.
type HuntPath struct {
	Hunt fsm.HuntID `path:"hunt"`
}

// TeamPath names a team.
type TeamPath struct {
	Hunt fsm.HuntID `path:"hunt"`
	Team fsm.TeamID `path:"team"`
}

// Read selects the consistency of a read of the cluster.
type Read struct {
	Consistency Consistency `query:"consistency"`
}

// HuntRead names a hunt to read from.
type HuntRead struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Consistency Consistency `query:"consistency"`
}

// TeamRead names a team to read from.
type TeamRead struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Team        fsm.TeamID  `path:"team"`
	Consistency Consistency `query:"consistency"`
}

// Page selects a page of a list. PageToken is the previous page's NextPageToken, or empty for the first.
type Page struct {
	PageSize  int    `query:"page_size"`
	PageToken string `query:"page_token"`
}

// HuntsParams are the parameters of ListHunts.
type HuntsParams struct {
	// Only hunts whose id or title contains this text, ignoring case. For organizers and readers, the name of a run
	// counts too.
	Search string `query:"search"`
	// Only hunts in this state.
	State string `query:"state" enum:"draft,open,paused,closed" nonempty:"true"`
	// Only the runs of this series, which has the id of its first run.
	Series fsm.HuntID `query:"series" nonempty:"true"`
	// KEY:VALUE. Only hunts that the caller organizes or reads, and whose meta has this string, number or boolean in
	// that field.
	Meta string `query:"meta" nonempty:"true"`
	// Only the hunts of the owner with this id. It needs the role admin.
	Owner string `query:"owner"`
	// By id, which is the default, or first the hunt that was last created or restored.
	Order     string `query:"order" enum:"id,newest"`
	PageSize  int    `query:"page_size"`
	PageToken string `query:"page_token"`
}

// TeamPage selects a page of one of a team's lists.
type TeamPage struct {
	Hunt        fsm.HuntID  `path:"hunt"`
	Team        fsm.TeamID  `path:"team"`
	PageSize    int         `query:"page_size"`
	PageToken   string      `query:"page_token"`
	Consistency Consistency `query:"consistency"`
}

// paramsOf describes the fields of an endpoint's Params, in their order.
func paramsOf(t reflect.Type) (params []Param) {
	if t == reflect.TypeFor[None]() {
		return nil
	} else if t.Kind() == reflect.Pointer { // all parameters are optional
		t = t.Elem()
	}

	for f := range t.Fields() {
		p := Param{
			Name:     f.Tag.Get("query"),
			Required: f.Tag.Get("required") == "true",
			NonEmpty: f.Tag.Get("nonempty") == "true",
			Default:  f.Tag.Get("default"),
			Struct:   t,
			Field:    f,
		}
		if name, ok := f.Tag.Lookup("path"); ok {
			p.Name = name
			p.InPath = true
			p.Required = true
		}
		if enum, ok := f.Tag.Lookup("enum"); ok {
			p.Enum = strings.Split(enum, ",")
		}
		p.Max, _ = strconv.Atoi(f.Tag.Get("max")) // 0 without the tag

		// These parameters mean the same on every endpoint, so their fields need no further tags.
		switch p.Name {
		case "page_size":
			p.Max = MaxPage
			p.Default = strconv.Itoa(DefaultPage)
		case "consistency":
			p.Enum = []string{string(Strong), string(Stale)}
		case "view":
			p.Enum = []string{"public"}
		}
		params = append(params, p)
	}
	return params
}

// URL returns the escaped path and query of a request.
func (e Endpoint[Params, In, Out]) URL(params Params) string { return URL(e.Operation, params) }

// URL is [Endpoint.URL] for code that is not generic. params is the endpoint's Params, or a pointer to them.
func URL(op *Operation, params any) string {
	fields := reflect.Indirect(reflect.ValueOf(params))
	if !fields.IsValid() { // a nil pointer
		return op.Path
	}

	path := op.Path
	query := url.Values{}
	for i, p := range op.Params {
		field := fields.Field(i)
		if p.InPath {
			path = strings.Replace(path, "{"+p.Name+"}", url.PathEscape(formatParam(field)), 1)
		} else if !field.IsZero() {
			query.Set(p.Name, formatParam(field))
		}
	}

	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

func formatParam(field reflect.Value) string {
	if field.CanUint() { // without the type's String method
		return strconv.FormatUint(field.Uint(), 10)
	}
	value := reflect.Indirect(field).Interface()
	if t, ok := value.(time.Time); ok {
		return t.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprint(value)
}
