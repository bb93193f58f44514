package heartbeat

import (
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"testing"

	"cairn/cluster/internal/history"
	"cairn/fsm"
	"cairn/fsm/wire"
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

	// A heartbeat with any other event is rejected.
	for _, sample := range m.History.Samples {
		for i := range sample.Elections {
			sample.Elections[i].Kind = history.Election
			sample.Elections[i].From = ""
		}
	}
	return m
}

// TestRoundTrip checks that every field survives the encoding, and that truncated input is rejected.
func TestRoundTrip(t *testing.T) {
	for _, want := range []Message{fullMessage(), {}, {Node: "A", Replicas: []Replica{{}}}} {
		raw := wire.Marshal(want)
		if got, err := decode(raw); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v\nwant %+v", got, err, want)
		}
		for n := range raw {
			if _, err := decode(raw[:n]); err == nil {
				t.Errorf("the first %d of %d bytes were accepted", n, len(raw))
			}
		}
	}
}

func FuzzDecode(f *testing.F) {
	m := fullMessage()
	f.Add(wire.Marshal(m))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if m, err := decode(raw); err == nil {
			if _, err := json.Marshal(m); err != nil {
				t.Error(err)
			}
		}
	})
}

func decode(raw []byte) (m Message, err error) {
	if err := wire.Unmarshal(raw, &m); err != nil {
		return m, err
	}
	err = m.Validate()
	return m, err
}

func TestLimits(t *testing.T) {
	long := strings.Repeat("x", 2*maxTextLen)
	for i, m := range []Message{
		{CPU: math.NaN()},
		{History: history.Report{Samples: []history.Sample{{Elections: []history.Event{{Kind: long}}}}}},
		{Salvageable: []Replica{{Rate: math.Inf(1)}}},
		{Replicas: make([]Replica, maxListLen+1)},
		{Replicas: []Replica{{Voters: []fsm.Replica{{Node: fsm.NodeID(long)}}}}},
	} {
		if _, err := decode(wire.Marshal(m)); err == nil {
			t.Errorf("message %d was accepted", i)
		}
	}
	m, err := decode(wire.Marshal(Message{Stores: []Store{{Error: long}}}))
	if err != nil || len(m.Stores[0].Error) != maxTextLen {
		t.Errorf("a long text was not truncated: %v", err)
	}
}
