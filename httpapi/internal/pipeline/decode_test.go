package pipeline

import (
	"bytes"
	"encoding/json"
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
		{"no colon", `{"name" "x"}`, `not valid JSON at byte 9: invalid character '"' after object key`},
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
		`{"meta":{"a":[{"b":1,"b":2}]}}`:                                                           "meta.a[0].b: is given twice, or nests too deep",
		`{"meta":` + strings.Repeat("[", 70) + strings.Repeat("]", 70) + `}`:                       "meta" + strings.Repeat("[0]", 65) + ": is given twice, or nests too deep",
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

// decodeFlat agrees with decodeFields on the body of every endpoint, or declines.
func FuzzDecodeFlat(f *testing.F) {
	for _, s := range []string{
		`{"key":"k","team":"t","clue":"c","answer":"a"}`,
		`{"key":"k","team":"t","clue":"c","answer":"ä","at":"2022-08-26T22:03:28.028089Z"}`,
		`{"key":"k","team":"t","clue":"c","answer":"a","at":""}`,
		`{"key":"k","team":"t","clue":"c","answer":"a","at":"-"}`,
		`{"Name":"n"}`, `{"name":""}`, `{"name":"\ud800"}`, `{"at":1.0}`, `{"at":-0}`, `{"at":"1"}`, `{"meta": 1 }`,
		`{"id":"i","name":"n","kind":"k","division":"d"}`, `{"id":"i"}`, `{"name":"n","position":2}`,
		` { "clue" : "c" , "answer" : "a\n" } `, `{"clue":"c","answer":"a","player":"p"}`, `{"clue":"c","answer":"a",}`,
		`{"clue":"c","clue":"d","answer":"a"}`, `{"answer":"a"}`, `{}`, `{`, ``, `{"clue":"c","answer":"a"}x`, "{\"clue\":\"\x7f\",\"answer\":\"\xff\"}",
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, op := range rest.Operations() {
			if op.In == nil || op.In.Kind() != reflect.Struct {
				continue
			}
			got := reflect.New(op.In).Interface()
			want := reflect.New(op.In).Interface()
			err := DecodeStrict(b, got)
			wantErr := decodeFields(b, want)
			if (err == nil) != (wantErr == nil) || (err == nil && !reflect.DeepEqual(got, want)) {
				t.Fatalf("%q: got %+v, %v; want %+v, %v", b, got, err, want, wantErr)
			}
		}
	})
}

// What the strict decoder accepts, encoding/json decodes identically.
func FuzzDecodeStrict(f *testing.F) {
	for _, s := range []string{
		`{"name":"x","meta":{"a":1},"status":"hidden"}`, `{"meta":[1,{"b":{}}]}`, `{"name":null}`, `{"name":"\ud800"}`,
		`{"reason":"x","reason":"y"}`, `{"a":{"b":1,"b":2}}`, `[`, `{"name":"x"}{"name":"y"}`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var got, want rest.TeamPatch
		if DecodeStrict(b, &got) != nil {
			return
		}
		dec := json.NewDecoder(bytes.NewReader(b))
		dec.DisallowUnknownFields()
		if err := dec.Decode(&want); err != nil {
			t.Fatalf("%q: taken, but %v", b, err)
		}
		g, err1 := json.Marshal(got)
		w, err2 := json.Marshal(want)
		if err1 != nil || err2 != nil || !bytes.Equal(g, w) {
			t.Fatalf("%q: read as %s, want %s (%v, %v)", b, g, w, err1, err2)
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
