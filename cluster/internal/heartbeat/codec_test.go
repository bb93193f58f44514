package heartbeat

import (
	"encoding/json"
	"reflect"
	"testing"
)

// fill sets every field of v to a nonzero value.
func fill(v reflect.Value, n *int) {
	*n++
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Struct:
		for i := range v.NumField() {
			fill(v.Field(i), n)
		}
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), n)
		fill(v.Index(1), n)
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range 2 {
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			fill(key, n)
			fill(value, n)
			v.SetMapIndex(key, value)
		}
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString(string(rune('A' + *n%26)))
	case reflect.Float64:
		v.SetFloat(float64(*n) / 3)
	case reflect.Int, reflect.Int64:
		v.SetInt(int64(-*n))
	default:
		v.SetUint(uint64(*n))
	}
}

func fullMessage() (m Message) {
	fill(reflect.ValueOf(&m).Elem(), new(int))
	return m
}

// TestRoundTrip checks that every field survives both encodings, and that truncated input is rejected.
func TestRoundTrip(t *testing.T) {
	for _, want := range []Message{fullMessage(), {}, {Node: "A", Replicas: []Replica{{}}}} {
		raw := want.Encode()
		if got, err := Decode(raw); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("binary: got %+v, %v\nwant %+v", got, err, want)
		}
		text, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got Message
		if err := json.Unmarshal(text, &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("JSON: got %+v, %v\nwant %+v", got, err, want)
		}
		if len(raw) > len(text)/2 {
			t.Errorf("the binary form has %d bytes, JSON %d", len(raw), len(text))
		}
		for n := range raw {
			if _, err := Decode(raw[:n]); err == nil {
				t.Errorf("the first %d of %d bytes were accepted", n, len(raw))
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	m := fullMessage()
	f.Add(m.Encode())
	f.Fuzz(func(t *testing.T, raw []byte) {
		if m, err := Decode(raw); err == nil {
			if _, err := json.Marshal(m); err != nil {
				t.Error(err)
			}
		}
	})
}
