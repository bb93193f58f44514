package desktop

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
)

func minute(n int64) fsm.Time { return fsm.TimeOf(time.Unix(n*60, 0)) }

func TestDetectSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var offset atomic.Int64
		now := func() fsm.Time { return fsm.TimeOf(time.Now().Add(time.Duration(offset.Load()))) }
		gaps := make(chan gap, maxOutages)
		defer background(func(ctx context.Context) { detectSleep(ctx, now, gaps) })()

		for _, jump := range []time.Duration{0, 5 * time.Second, -time.Hour, 40 * time.Minute} {
			offset.Add(int64(jump))
			time.Sleep(time.Minute)
		}

		if len(gaps) != 1 || (<-gaps).length() != 40*time.Minute+watchInterval {
			t.Error("the sleep of 40 minutes is not the only gap")
		}
	})
}

func TestOutages(t *testing.T) {
	pause := func(from, until int64) fsm.Pause { return fsm.Pause{From: minute(from), Until: minute(until)} }
	sleeps := fsm.Pauses{pause(10, 20), pause(21, 50), pause(60, 70)}
	both := fsm.Pauses{pause(10, 50), pause(60, 70)}

	for name, tt := range map[string]struct {
		during openHunt
		later  catalog.Hunt
		want   fsm.Pauses
	}{
		"a brief wake":      {want: both},
		"a scheduled start": {during: openHunt{starts: minute(65)}, want: fsm.Pauses{pause(65, 70)}},
		"a scheduled end":   {during: openHunt{ends: minute(30)}, want: both[:1]},
		"given back":        {later: catalog.Hunt{Pauses: fsm.Pauses{pause(5, 65)}}, want: both[1:]},
		"paused afterward":  {later: catalog.Hunt{Pauses: fsm.Pauses{{From: minute(80)}}}, want: both},
		"started anew":      {later: catalog.Hunt{Opened: minute(80)}},
	} {
		var log outageLog
		for _, sleep := range sleeps {
			log.add(gap{sleep.From, sleep.Until, true}, tt.during)
		}
		log.prune(func(fsm.HuntID) (catalog.Hunt, bool) { return tt.later, true })

		var got fsm.Pauses
		for _, o := range log.Outages {
			got = append(got, fsm.Pause{From: o.From, Until: o.Until})
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestNewAddress(t *testing.T) {
	var out strings.Builder
	w := watcher{session: &session{out: &out, folder: t.TempDir()}}

	for _, step := range []struct {
		network      string
		inCodes      bool
		says, former string
	}{
		{"http://home", true, "is now http://home", ""},
		{"", true, "lost its network", ""},
		{"http://home", true, "is now http://home", ""},
		{"", true, "lost its network", ""},
		{"http://school", true, "http://home no longer work", "http://home"},
		{"http://park", false, "is now http://park", ""},
	} {
		out.Reset()
		w.networkURL = func() string { return step.network }
		w.checkAddress(step.inCodes)
		w.checkAddress(step.inCodes)

		if strings.Count(out.String(), step.says) != 1 || w.address.FormerURL != step.former {
			t.Errorf("%+v: the former address is %q, and the window says %q", step, w.address.FormerURL, &out)
		}
	}
}
