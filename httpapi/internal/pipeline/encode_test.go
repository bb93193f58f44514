package pipeline

import (
	"bytes"
	"encoding/json"
	"math/rand"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/quick"

	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/rest"
)

// TestStreamedJSONIsTheSame checks that a client cannot tell whether a response was encoded in parts.
func TestStreamedJSONIsTheSame(t *testing.T) {
	rng := rand.New(rand.NewSource(1))
	document := `{"text":"` + strings.Repeat(`a\u003cé\n`, partSize) + `","points":[1.50,-0,1e3],"empty":{}}`
	for _, op := range rest.Operations() {
		if op.Out == nil {
			continue
		}
		for _, raw := range []string{`{"a": "<"}`, document} {
			v := reflect.New(op.Out)
			fill(v.Elem(), rng, raw, 6)

			want, wantErr := json.Marshal(v.Interface())
			var got bytes.Buffer
			err := streamJSON(&got, v.Interface())
			if err != nil || wantErr != nil || !bytes.Equal(got.Bytes(), want) {
				t.Errorf("%s: got %.300s, %v\nwant %.300s, %v", op.ID, &got, err, want, wantErr)
			}
		}
	}
}

// fill sets v to a random value, in which about a quarter of the fields stay zero.
func fill(v reflect.Value, rng *rand.Rand, raw string, depth int) {
	if !v.CanSet() || depth == 0 || rng.Intn(4) == 0 {
		return
	}
	switch t := v.Type(); {
	case t == rawMessageType:
		v.SetBytes([]byte(raw))
	case t == reflect.TypeFor[view.ClueIDs](): // its encoder relies on valid ids
		v.Set(reflect.ValueOf(view.ClueIDs{"gate", "tower-2"}[:rng.Intn(3)]))
	case t.Kind() == reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), rng, raw, depth-1)
		}
	case t.Kind() == reflect.Pointer:
		v.Set(reflect.New(t.Elem()))
		fill(v.Elem(), rng, raw, depth)
	case t.Kind() == reflect.Slice:
		n := rng.Intn(3)
		v.Set(reflect.MakeSlice(t, n, n))
		for i := range n {
			fill(v.Index(i), rng, raw, depth-1)
		}
	case t.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(t))
		for range rng.Intn(4) {
			key, _ := quick.Value(t.Key(), rng)
			v.SetMapIndex(key, reflect.Zero(t.Elem()))
		}
	case t.Kind() == reflect.String:
		v.SetString(string([]rune("<é>\u2028\x00\"")[rng.Intn(7):]))
	case v.CanInt():
		v.SetInt(rng.Int63n(100))
	case t.Kind() != reflect.Interface:
		value, _ := quick.Value(t, rng)
		v.Set(value)
	}
}

func TestSubmissionIsWrittenLikeAnyOtherBody(t *testing.T) {
	for _, reply := range []string{"", `<b> & "c"` + "\u2028\xff", strings.Repeat("long ", 400)} {
		s := &rest.Submission{Submission: "7", Key: "a<b", Reply: reply, Unlocked: []fsm.ClueID{"next"}, At: 1}
		recorder := httptest.NewRecorder()
		c := &Call{W: &Response{ResponseWriter: recorder}, leases: new(leases)}
		if err := c.Write(http.StatusOK, s); err != nil {
			t.Fatal(err)
		}

		want, err := json.Marshal(s)
		if got := recorder.Body.String(); err != nil || got != string(want)+"\n" {
			t.Errorf("got\n%swant\n%s (%v)", got, want, err)
		}
	}
}
