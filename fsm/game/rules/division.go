package rules

import (
	"slices"
	"strings"

	"cairn/fsm"
)

// CheckDivision returns Invalid unless a team may be in a division. It may be in none unless that affects play.
func (r *Hunt) CheckDivision(id string) *fsm.Error {
	var ids []string
	optional := true
	for _, d := range r.Divisions {
		ids = append(ids, d.ID)
		optional = optional && len(d.Rounds) == 0 && d.Limit == 0
	}
	mayOmit := id == "" && optional
	if ids == nil || mayOmit || slices.Contains(ids, id) {
		return nil
	}
	return fsm.Errorf(fsm.Invalid, "division: must be one of the hunt's divisions: %s", strings.Join(ids, ", "))
}
