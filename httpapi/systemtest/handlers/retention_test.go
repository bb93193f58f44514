package handlers

import (
	"strings"
	"testing"
	"time"

	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// forEachReturn runs a test with an import and with a restore, on a hunt that is closed after two days of play. save
// deletes the hunt, and returns a function that brings it back and reports the number of overdue teams.
func forEachReturn(t *testing.T, test func(t *testing.T, h *agingHunt, save func() func() int)) {
	ways := map[string]func(h *agingHunt) func() int{
		"import": func(h *agingHunt) func() int {
			archive := h.get(nil, "/export?results=true", apitest.Organizer).body
			return func() int {
				var out rest.ArchiveImport
				h.must(h.t, &out, "POST", "/v1/archives?results=true", apitest.Organizer, archive)
				return out.OverdueTeams
			}
		},
		"restore": func(h *agingHunt) func() int {
			extract := h.extract(h.t, "h")
			return func() int {
				var out rest.RestoredHunt
				h.must(h.t, &out, "POST", restores, apitest.Admin, extract)
				return out.OverdueTeams
			}
		},
	}

	for name, way := range ways {
		t.Run(name, func(t *testing.T) {
			withAgingHunt(t, tenDays, func(h *agingHunt) {
				h.wait(2 * day)
				h.post(nil, "/state", apitest.Organizer, `{"state":"closed"}`)
				h.wait(day)
				test(t, h, func() func() int {
					bringBack := way(h)
					h.must(h.t, nil, "DELETE", "/v1/hunts/h", apitest.Organizer, "")
					return bringBack
				})
			})
		})
	}
}

func (h *agingHunt) retention() (r rest.Retention) {
	h.get(&r, "/retention", apitest.Organizer)
	return r
}

func TestReturnKeepsAFutureDate(t *testing.T) {
	forEachReturn(t, func(t *testing.T, h *agingHunt, save func() func() int) {
		promised := h.retention()

		for range 2 { // a hunt that has returned may be saved again
			bringBack := save()
			h.wait(3 * day)
			if overdue := bringBack(); overdue != 0 || h.retention() != promised {
				t.Errorf("%d teams are overdue, and the retention is %+v, want %+v", overdue, h.retention(), promised)
			}
		}

		h.wait(3*day - time.Hour)
		h.wantErased("red", "none")
		h.wait(2 * time.Hour)
		h.wantErased("red", "all")
	})
}

func TestOverdueDataIsKeptForSevenDays(t *testing.T) {
	forEachReturn(t, func(t *testing.T, h *agingHunt, save func() func() int) {
		bringBack := save()
		h.wait(10 * day)
		if overdue := bringBack(); overdue != 2 {
			t.Errorf("%d teams are overdue, want 2", overdue)
		}

		h.wait(7*day - time.Hour)
		h.wantErased("red", "none")
		h.wait(2 * time.Hour)
		h.wantErased("red", "all")
	})
}

func TestOverdueDataIsErasedOnRequest(t *testing.T) {
	forEachReturn(t, func(t *testing.T, h *agingHunt, save func() func() int) {
		bringBack := save()
		h.wait(10 * day)
		bringBack()

		h.wantStatus(t, 400, "POST", "/v1/hunts/h/erase", apitest.Organizer, `{"overdue":true,"photos":true}`)
		h.post(nil, "/erase", apitest.Organizer, `{"overdue":true}`)
		h.wait(10 * time.Minute)
		h.wantErased("red", "all")
	})
}

func TestReopenedHuntGetsANewDate(t *testing.T) {
	forEachReturn(t, func(_ *testing.T, h *agingHunt, save func() func() int) {
		save()()
		for _, state := range []string{"open", "closed"} {
			h.post(nil, "/state?confirm=true", apitest.Organizer, `{"state":"`+state+`"}`)
		}

		h.wait(10*day - time.Hour)
		h.wantErased("red", "none")
	})
}

func TestIdleVisitorKeepsItsVoucher(t *testing.T) {
	withAgingHunt(t, tenDays, func(h *agingHunt) {
		h.must(t, nil, "POST", "/v1/hunts", apitest.Organizer, `{"id":"park","registration":"visitors",
			"privacy":{"retain":"1h"},"prizes":[{"id":"mug","clue":"a","codes":["VOUCHER-1"]}],
			"clues":[{"id":"a","answers":["yes"]}]}`)
		var visitor rest.TeamCreated
		h.must(t, &visitor, "POST", "/v1/hunts/park/teams", "", "{}")
		team := "/v1/hunts/park/teams/" + string(visitor.Team.ID)
		h.must(t, nil, "POST", team+"/submissions", visitor.Token, `{"clue":"a","answer":"yes","player":"Ada L"}`)

		h.wait(5 * time.Hour)
		state := h.must(t, nil, "GET", team+"/changes", visitor.Token, "").body
		if !strings.Contains(state, "VOUCHER-1") || strings.Contains(state, "Ada L") {
			t.Errorf("the phone must get its voucher and no nickname: %s", state)
		}

		collect := "/v1/hunts/park/prizes/mug/winners/" + string(visitor.Team.ID) + "/collect"
		h.must(t, nil, "POST", collect, apitest.Organizer, "")
		h.wait(2 * time.Hour)
		h.wantStatus(t, 401, "GET", team, visitor.Token, "")
	})
}
