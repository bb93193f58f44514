package document

import (
	"crypto/subtle"
	"slices"

	"cairn/cluster/hunt/document/answer"
)

// HasGeneratedStationCode reports whether a code is on one of the hunt's sheets. It is false for a code
// that an author chose, so the result does not help to guess one.
func (d *Document) HasGeneratedStationCode(code string) bool {
	if !answer.LooksGenerated(code) {
		return false
	}
	return slices.ContainsFunc(d.codes(), func(c string) bool {
		return subtle.ConstantTimeCompare([]byte(c), []byte(code)) == 1
	})
}

// codes returns the codes of all stations, answers and nudges.
func (d *Document) codes() (all []string) {
	for _, s := range d.Stations {
		all = append(all, s.Code)
	}
	for i := range d.Clues {
		for _, a := range d.Clues[i].codes() {
			all = append(all, a.Value)
		}
	}
	return all
}

// HasCodes reports whether the document has a code for a printed sheet, apart from those that are yet to be generated.
func (d *Document) HasCodes() bool {
	return slices.ContainsFunc(d.codes(), func(code string) bool { return code != "" })
}

// HasOldCodes reports whether the document has a generated code of the older form, which lacks a checksum.
func (d *Document) HasOldCodes() bool {
	isOld := func(code string) bool { return answer.LooksGenerated(code) && !answer.IsGenerated(code) }
	return slices.ContainsFunc(d.codes(), isOld)
}
