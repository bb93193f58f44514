package pipeline

import (
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"testing"

	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/message"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

// namedBody has one required field.
type namedBody struct {
	ID   fsm.TeamID `json:"id,omitempty"`
	Name string     `json:"name"`
	Kind string     `json:"kind,omitempty"`
}

func TestFractionInIntegerField(t *testing.T) {
	var in struct {
		Points  *int64   `json:"points"`
		Limit   int      `json:"limit"`
		Version uint64   `json:"version"`
		Actions []uint32 `json:"actions"`
	}
	err := DecodeStrict([]byte(`{"points":0.5,"limit":0.5,"version":0.5,"actions":[1,0.5]}`), &in)
	if err == nil || strings.Count(err.Error(), ": must be a whole number") != 4 {
		t.Errorf("got %v", err)
	}

	for number, want := range map[string]string{
		"1.0":                    "bytes: must be a whole number, not 1.0",
		strings.Repeat("9", 100): "bytes: must be a whole number",
	} {
		var budget struct {
			Bytes int64 `json:"bytes"`
		}
		if err := DecodeStrict([]byte(`{"bytes":`+number+`}`), &budget); err == nil || err.Error() != want {
			t.Errorf("%s: got %v, want %q", number, err, want)
		}
	}
}

func TestDecodeStrict(t *testing.T) {
	for _, tt := range []struct{ name, body, want string }{
		{"all is well", `{"name":"x","kind":"test"}`, ""},
		{"spaces", " {\n\"name\" : \"x\" } \r\n\t", ""},
		{"empty", "  ", "the body is empty; send a JSON object"},
		{"no object", `["name"]`, "the body must be a JSON object"},
		{"null", `null`, "the body must be a JSON object"},
		{"unknown", `{"name":"x","colour":1}`, "colour: is not a field of this request"},
		{"other case", `{"Name":"x"}`, "Name: is not a field of this request; name: is missing"},
		{"twice", `{"name":"x","name":"y"}`, "name: is given twice"},
		{"twice, written differently", `{"name":"x","na\u006de":"y"}`, "name: is given twice"},
		{"missing", `{}`, "name: is missing"},
		{"wrong types", `{"id":1,"name":["x"],"kind":true}`, "id: must be a string, not number; name: must be a string, not array; kind: must be a string, not bool"},
		{"null value", `{"name":null}`, "name: must not be null: leave it out instead"},
		{"after it", `{"name":"x"} 1`, "there is something after the JSON object"},
		{"brace after it", `{"name":"x"}}`, "there is something after the JSON object"},
		{"cut off", `{"name":"x"`, "the JSON ends too early"},
		{"cut off in a string", `{"name":"x`, "the JSON ends too early"},
		{"no colon", `{"name" "x"}`, `not valid JSON at byte 9: invalid character '"' after object name (expecting ':')`},
		{"no JSON", `hello`, `not valid JSON at byte 1: invalid character 'h' at start of value`},
		{"half an emoji", `{"name":"\ud83d"}`, ""},
		{"not UTF-8", "{\"name\":\"\xff\"}", "the body is not valid UTF-8"},
	} {
		var in namedBody
		err := DecodeStrict([]byte(tt.body), &in)
		got := ""
		if err != nil {
			got = err.Error()
		}
		if got != tt.want || (err != nil && fsm.KindOf(err) != fsm.Invalid) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
	var patch rest.TeamPatch
	for body, want := range map[string]string{
		`{"meta":{"a":1e999}}`:           "meta.a: is too large a number",
		`{"meta":{"a":[{"b":1,"b":2}]}}`: "meta.a[0].b: is given twice",
		`{"meta":{"1":1,"1":2}}`:         "meta.1: is given twice",
		`{"meta":{"1":[0,1e999]}}`:       "meta.1[1]: is too large a number",
		`{"meta":` + strings.Repeat("[", 70) + strings.Repeat("]", 70) + `}`:                       "meta" + strings.Repeat("[0]", 64) + ": is nested too deeply; at most 64 levels",
		`{"meta":` + strings.Repeat("[", maxNesting) + "1" + strings.Repeat("]", maxNesting) + `}`: "",
	} {
		err := DecodeStrict([]byte(body), &patch)
		if (err == nil && want != "") || (err != nil && err.Error() != want) {
			t.Errorf("%.40s: %v", body, err)
		}
	}
}

// An object that is a request by itself elsewhere must mean the same inside another request.
func TestNestedRequestsAreStrict(t *testing.T) {
	for _, tt := range []struct {
		into       any
		body, want string
	}{
		{new(rest.NewResultsPreview), `{"rejudge":{"revok":true}}`, "rejudge.revok: is not a field of this request"},
		{new(rest.NewResultsPreview), `{"rejudge":{"mark":{"answer":"a"}}}`, "rejudge.mark.right: is missing"},
		{new(rest.OwnerPatch), `{"quota":{"webhook":false}}`, "quota.webhook: is not a field of this request"},
		{new(rest.NewDecisions), `{"decisions":[{"item":"a"},{"item":"b","accept":{"bonsu":1}}]}`, "decisions[1].accept.bonsu: is not a field of this request"},
		{new(rest.HuntChange), `{"add_teams":[{"name":"a","Kind":"test"}],"start":{}}`, "add_teams[0].Kind: is not a field of this request; start.at: is missing"},
		{new(rest.HuntChange), `{"reset_teams":["a",null,7],"pause":[{}],"freeze":{"a":[]},"add_teams":"a"}`, "reset_teams[1]: must not be null: leave it out instead; " +
			"reset_teams[2]: must be a string, not number; pause: must be an object, not array; freeze: must be true or false, not object; add_teams: must be a list, not string"},
	} {
		if err := DecodeStrict([]byte(tt.body), tt.into); err == nil || err.Error() != tt.want {
			t.Errorf("%s: got %v, want %q", tt.body, err, tt.want)
		}
	}

	var preview rest.NewResultsPreview
	err := DecodeStrict([]byte(`{"rejudge":{"mark":{"answer":"a","right":true}}}`), &preview)
	if err != nil || *preview.Rejudge.Mark != (rest.AnswerMark{Answer: "a", Right: true}) {
		t.Errorf("got %+v, %v", preview.Rejudge, err)
	}
	var owner rest.OwnerPatch
	if err := DecodeStrict([]byte(`{"quota":{"hunts":2}}`), &owner); err != nil || *owner.Quota.Hunts != 2 {
		t.Errorf("got %+v, %v", owner.Quota, err)
	}
}

func TestWhatIsNotStrict(t *testing.T) {
	var rehearsal rest.NewRehearsal
	const document = `{"any": [null, {"Thing": 1}]}`
	err := DecodeStrict([]byte(`{"document":`+document+`,"teams":[{"name":"Owls","division":"d"}]}`), &rehearsal)
	if err != nil || string(rehearsal.Document) != document || rehearsal.Teams[0].Division != "d" {
		t.Errorf("got %+v, %v", rehearsal, err)
	}

	var preview rest.NewResultsPreview
	err = DecodeStrict([]byte(`{"late_play":[{"team":"owls","actions":[1],"decision":"accept"}]}`), &preview)
	want := []rest.LateActions{{Team: "owls", Actions: []uint32{1}}}
	if err != nil || !reflect.DeepEqual(preview.LatePlay, want) {
		t.Errorf("got %+v, %v", preview, err)
	}
}

// A line of a batch gets its key back, also if a wrong field precedes the key.
func TestFieldsAfterAnErrorAreDecoded(t *testing.T) {
	var in namedBody
	if err := DecodeStrict([]byte(`{"id":{"a":[1]},"colour":[{}],"id":"","name":"x"}`), &in); err == nil || in.Name != "x" {
		t.Errorf("got %+v, %v", in, err)
	}
}

// TestEveryRequestCanBeDecoded fills each field of each endpoint's body, and sends that as the Go client does.
func TestEveryRequestCanBeDecoded(t *testing.T) {
	for _, op := range rest.Operations() {
		if op.In == nil || op.In.Kind() != reflect.Struct {
			continue
		}
		sent := reflect.New(op.In)
		fillBody(sent.Elem())
		body, err := json.Marshal(sent.Interface())
		if err != nil {
			t.Fatal(err)
		}

		got := reflect.New(op.In).Interface()
		if err := DecodeStrict(body, got); err != nil || !reflect.DeepEqual(got, sent.Interface()) {
			t.Errorf("%s: %s was read as %+v, %v", op.ID, body, got, err)
		}
	}
}

// fillBody gives v, and all that it holds, a value other than zero.
func fillBody(v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		v.SetBytes([]byte(`{"a":[null]}`))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fillBody(v.Elem())
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fillBody(v.Index(0))
	case v.Kind() == reflect.Struct:
		for _, f := range bodyFields(v.Type()) {
			fillBody(v.FieldByIndex(f.index))
		}
	case v.Kind() == reflect.String:
		v.SetString("ä<")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	default: // this panics for a map or an interface, within which the decoder would not be strict
		v.Set(reflect.ValueOf(7).Convert(v.Type()))
	}
}

func BenchmarkDecodeGuess(b *testing.B) {
	for name, body := range map[string]string{
		"answer":   `{"clue":"gate","answer":"an answer of usual length"}`,
		"position": `{"clue":"gate","position":{"lat":47.20575,"lon":8.5,"accuracy_m":12}}`,
	} {
		b.Run(name, func(b *testing.B) {
			data := []byte(body)
			b.ReportAllocs()
			for b.Loop() {
				if err := DecodeStrict(data, new(rest.NewSubmission)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// TestAllFieldErrorsAreReported checks that the errors of a body are reported together, with
// paths.
func TestAllFieldErrorsAreReported(t *testing.T) {
	err := DecodeStrict([]byte(`{"id":1,"colour":2}`), new(namedBody))
	e, ok := errors.AsType[*problem.InvalidError](err)
	if !ok {
		t.Fatal(err)
	}
	want := []rest.FieldError{
		show.NewFieldError("id", message.New("must be %s, not %s", "a string", "number")),
		{Path: "colour", Detail: "is not a field of this request"},
		{Path: "name", Detail: "is missing"},
	}
	if !reflect.DeepEqual(e.Fields, want) {
		t.Errorf("got %+v", e.Fields)
	}
}

// What the strict decoder accepts as the body of any endpoint, the library alone decodes identically.
func FuzzDecodeStrict(f *testing.F) {
	for _, s := range []string{
		`{"key":"k","team":"t","clue":"c","answer":"a"}`,
		`{"key":"k","team":"t","clue":"c","answer":"ä","at":"2022-08-26T22:03:28.028089Z"}`,
		`{"key":"k","team":"t","clue":"c","answer":"a","at":""}`,
		`{"key":"k","team":"t","clue":"c","answer":"a","at":"-"}`,
		`{"Name":"n"}`, `{"name":""}`, `{"name":"\ud800"}`, `{"at":1.0}`, `{"at":-0}`, `{"at":"1"}`, `{"meta": 1 }`,
		`{"id":"i","name":"n","kind":"k","division":"d"}`, `{"id":"i"}`, `{"name":"n","position":2}`,
		` { "clue" : "c" , "answer" : "a\n" } `, `{"clue":"c","answer":"a","player":"p"}`, `{"clue":"c","answer":"a",}`,
		`{"clue":"c","clue":"d","answer":"a"}`, `{"answer":"a"}`, `{}`, `{`, ``, `{"clue":"c","answer":"a"}x`, "{\"clue\":\"\x7f\",\"answer\":\"\xff\"}",
		`{"name":"x","meta":{"a":1},"status":"hidden"}`, `{"meta":[1,{"b":{}}]}`, `{"name":null}`, `{"a":{"b":1,"b":2}}`,
		`{"categories":[]}`, `{"add_teams":[{"name":"n"}],"start":{"at":"2022-08-26T22:03:28Z"}}`, `[`, `{}{}`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, op := range rest.Operations() {
			if op.In == nil || op.In.Kind() != reflect.Struct {
				continue
			}
			got := reflect.New(op.In).Interface()
			if err := DecodeStrict(b, got); err != nil {
				if fsm.KindOf(err) != fsm.Invalid {
					t.Fatalf("%q: %v", b, err)
				}
				continue
			}

			want := reflect.New(op.In).Interface()
			err := jsonv2.Unmarshal(b, want, jsontext.AllowInvalidUTF8(true))
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("%q: got %+v; want %+v, %v", b, got, want, err)
			}
		}
	})
}

// TestBadBodyIsCheap checks that a body full of errors, or with long names, costs bounded memory
// and gets a bounded response. Any team can send one.
func TestBadBodyIsCheap(t *testing.T) {
	var b strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&b, `,"%x":1`, i)
	}
	for name, body := range map[string]string{
		"mistakes":  `{"clue":"c","answer":"x"` + b.String() + `}`,
		"long name": `{"clue":{"` + strings.Repeat("k", 100_000) + `":[0` + strings.Repeat(",0", 50_000) + `]},"answer":"x"}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		err := DecodeStrict([]byte(body), new(rest.NewSubmission))
		bad := problem.Of(err)
		runtime.ReadMemStats(&after)
		took := int(after.TotalAlloc - before.TotalAlloc)
		if bad.Code != "invalid" || len(bad.Errors) > maxFieldErrors || took > 200*len(body) {
			t.Errorf("%s: %s with %d errors; %d bytes were allocated for %d",
				name, bad.Code, len(bad.Errors), took, len(body))
		}
	}
}
