package answer

import (
	"cmp"
	"slices"
)

// Part is one requirement of a clue that needs several answers.
type Part struct {
	ID      uint32 // not 0, and unique within the clue
	Answers []int  // indexes of the answers that fulfill it
}

// Parts groups answers into parts. Teams' progress refers to a part by its ID, which is the PartID
// of one of its answers, or else derived from the value of the first. It therefore survives a
// change of the order or of a setting; KeepParts makes it survive a change of the value.
func Parts(answers []Answer) []Part {
	var parts []Part
	named := map[string]int{}
	taken := map[uint32]bool{0: true}

	// Group the answers. A part takes the first PartID among its answers that no other part has.
	for i := range answers {
		a := &answers[i]
		n, exists := named[a.Part]
		if !exists || a.Part == "" {
			n = len(parts)
			named[a.Part] = n
			parts = append(parts, Part{})
		}
		parts[n].Answers = append(parts[n].Answers, i)
		if parts[n].ID == 0 && !taken[a.PartID] {
			parts[n].ID = a.PartID
			taken[a.PartID] = true
		}
	}

	// The other parts get derived IDs. That comes second, so that a derived ID never displaces a stored one.
	for n := range parts {
		if parts[n].ID != 0 {
			continue
		}
		id := answers[parts[n].Answers[0]].fingerprint()
		for taken[id] {
			id++
		}
		parts[n].ID = id
		taken[id] = true
	}
	return parts
}

// fingerprint is a hash of what a team must find.
func (a *Answer) fingerprint() uint32 {
	return uint32(digestf("%v %q %v %v", a.Kind, cmp.Or(a.Station, a.Value), a.Center, a.Polygon))
}

// KeepParts sets PartIDs in answers so that their parts keep the IDs that they had among the
// earlier answers. A part continues the earlier one with the same name, or else with a common
// value. The remaining parts are paired in order if their kinds agree, so a corrected value keeps
// its part. A PartID is set only where it is needed.
func KeepParts(answers, earlier []Answer) {
	parts := Parts(answers)
	old := Parts(earlier)
	kept := make([]uint32, len(parts)) // the ID of each part; 0 until it is paired

	// pair gives each unpaired part the ID of the first unpaired earlier one with which it has a same answer.
	pair := func(same func(a, b *Answer) bool) {
		shareAnswer := func(p, o Part) bool {
			return slices.ContainsFunc(p.Answers, func(i int) bool {
				return slices.ContainsFunc(o.Answers, func(j int) bool { return same(&answers[i], &earlier[j]) })
			})
		}
		for n, p := range parts {
			i := slices.IndexFunc(old, func(o Part) bool {
				return kept[n] == 0 && !slices.Contains(kept, o.ID) && shareAnswer(p, o)
			})
			if i >= 0 {
				kept[n] = old[i].ID
			}
		}
	}

	// A PartID that the document already has takes precedence.
	for n, p := range parts {
		for _, i := range p.Answers {
			kept[n] = cmp.Or(kept[n], answers[i].PartID)
		}
	}
	pair(func(a, b *Answer) bool { return a.Part != "" && a.Part == b.Part })
	pair((*Answer).sameValue)
	pair(func(a, b *Answer) bool { return a.Kind == b.Kind })
	for n, p := range parts {
		answers[p.Answers[0]].PartID = kept[n]
	}

	// Store an ID only where it differs from the derived one. That includes a new part whose derived ID is taken.
	for _, p := range Parts(answers) {
		first := &answers[p.Answers[0]]
		first.PartID = p.ID
		if p.ID == first.fingerprint() {
			first.PartID = 0
		}
	}
}

func (a *Answer) sameValue(b *Answer) bool {
	equalPoints := a.Center != nil && b.Center != nil && *a.Center == *b.Center
	sameCenter := a.Center == b.Center || equalPoints
	return a.Kind == b.Kind && a.Value == b.Value && a.Station == b.Station && sameCenter &&
		slices.EqualFunc(a.Polygon, b.Polygon, slices.Equal)
}
