package document

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"cairn/fsm/message"
)

// foldCode returns the form in which the codes of different runs are compared. Whoever redeems a code is likely to
// ignore its case and the spaces around it.
func foldCode(code string) string { return strings.ToLower(strings.TrimSpace(code)) }

// StoredPrizeCodes returns the folded voucher codes in a result of [Document.Stored], in a fraction of the time of
// parsing it. The error is Internal.
func StoredPrizeCodes(data []byte) (codes []string, _ error) {
	var stored struct {
		Prizes []struct {
			Codes []string `json:"codes"`
		} `json:"prizes"`
	}
	if json.Unmarshal(data, &stored) != nil {
		return nil, errors.New("the prizes of a stored hunt cannot be read") // the cause may quote the document
	}

	for _, p := range stored.Prizes {
		for _, code := range p.Codes {
			codes = append(codes, foldCode(code))
		}
	}
	return codes, nil
}

// PrizeCodesAddedSince returns the folded voucher codes that no prize of before has. before may be nil.
func (d *Document) PrizeCodesAddedSince(before *Document) map[string]bool {
	added := map[string]bool{}
	for i := range d.Prizes {
		// Most edits leave the codes as they are.
		if before != nil && i < len(before.Prizes) && slices.Equal(d.Prizes[i].Codes, before.Prizes[i].Codes) {
			continue
		}
		for _, code := range d.Prizes[i].Codes {
			added[foldCode(code)] = true
		}
	}

	for i := 0; len(added) > 0 && before != nil && i < len(before.Prizes); i++ {
		for _, code := range before.Prizes[i].Codes {
			delete(added, foldCode(code))
		}
	}
	return added
}

// RejectTakenPrizeCodes returns an *Error if a prize has one of the folded codes that other runs have taken.
//
// The author may have access to this run only, and could use the error to test guesses at the codes of the others.
// It therefore reports only the first such code, by its position, and neither the run nor whether the code was issued.
func (d *Document) RejectTakenPrizeCodes(taken map[string]bool) error {
	isTaken := func(code string) bool { return taken[foldCode(code)] }
	for i := range d.Prizes {
		if j := slices.IndexFunc(d.Prizes[i].Codes, isTaken); j >= 0 {
			return Problems{{
				Path: at(under(at("prizes", i), "codes"), j),
				Detail: message.Plain("belongs to another run of this hunt, so two teams could get it; " +
					"give this run new codes, or first remove the unused ones from the other run"),
			}}.err()
		}
	}
	return nil
}
