//go:build full

package game

import (
	"reflect"
	"testing"

	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// TestImportOfMutatedEvents changes fields and moves events, which reaches further than changing bytes.
func TestImportOfMutatedEvents(t *testing.T) {
	accepted := 0
	for seed := range uint64(10) {
		h, pick := newHistory(seed).play(t, 500), seeded(seed)
		if h.hunt(h.ref.ID, h.ref.Incarnation) == nil {
			continue
		}
		for _, cmd := range exportAll(t, h.machine, h.ref, partition.MaxRecords) {
			for round := range uint64(15) {
				x, _ := DecodeResult[Excerpt](marshal(&cmd.Excerpt))
				mutate(x, pick)
				if importAndUse(t, h, x, round) {
					accepted++
				}
			}
		}
	}
	if accepted < 100 {
		t.Errorf("only %d mutations were accepted", accepted)
	}
}

// mutate changes one record, and drops those after the next few, which would often contradict it.
func mutate(x *Excerpt, pick func(int) int) {
	i := pick(len(x.Records))
	rec, other := &x.Records[i], x.Records[pick(len(x.Records))]
	x.Records = x.Records[:min(len(x.Records), i+1+pick(5))]
	switch pick(7) {
	case 3:
		amplify(x, pick)
	case 0:
		rec.Events = other.Events
	case 1:
		rec.Events = append(rec.Events[:1:1], other.Events[len(other.Events)-1])
	case 2:
		rec.Events = rec.Events[:1]
	default:
		_ = x.Visit(rec.Events[pick(len(rec.Events))], func(_ string, value any) {
			switch v := reflect.ValueOf(value).Elem(); {
			case pick(5) > 0:
			case v.CanInt():
				v.SetInt([]int64{-1, 0, 1, int64(rules.MaxTime), 1<<63 - 1}[pick(5)])
			case v.CanUint():
				v.SetUint([]uint64{0, 1, 2, uint64(i), 1<<32 - 1}[pick(5)])
			case v.Kind() == reflect.Bool:
				v.SetBool(!v.Bool())
			case v.Kind() == reflect.String:
				v.SetString([]string{"", "clue-1", "correct", "pending", "solve", "unsolve", "accepted"}[pick(7)])
			}
		})
	}
}
