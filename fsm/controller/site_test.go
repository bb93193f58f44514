package controller

import (
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/table"
)

func TestSetSite(t *testing.T) {
	m := bootstrapped(t)
	online, searching := catalog.Site{PublicURL: "https://a.example"}, catalog.Site{AddressSearch: true}
	if res := apply(t, m, &catalog.SetSite{To: online}); res.Err != nil || !res.Changed {
		t.Fatalf("the first change: %+v", res)
	}
	if res := apply(t, m, &catalog.SetSite{To: online}); res.Err != nil || res.Changed {
		t.Errorf("a retry: %+v", res)
	}

	for kind, c := range map[fsm.Kind]*catalog.SetSite{
		fsm.Conflict: {To: searching}, // its proposer has not seen the first change
		fsm.Invalid:  {From: online, To: catalog.Site{PublicURL: strings.Repeat("a", table.MaxAddress+1)}},
	} {
		if res := apply(t, m, c); res.Err == nil || res.Err.Kind != kind || m.State().Site() != online {
			t.Errorf("%+v: %+v, and the site is %+v", c, res, m.State().Site())
		}
	}
}
