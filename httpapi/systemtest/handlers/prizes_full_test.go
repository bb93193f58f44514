//go:build full

package handlers

import (
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

func TestPrizeWithMostCodes(t *testing.T) {
	var codes strings.Builder
	for i := range 100_000 {
		fmt.Fprintf(&codes, `,"VOUCHER-%08d"`, i)
	}
	document := testDocument(withPrize(`"codes":[` + codes.String()[1:] + `]`))

	// With the race detector, checking so many codes can take longer than the default timeout.
	s := newServer(t)
	s.must(unchecked{t}, nil, "POST", "/v1/hunts", apitest.Organizer, document, "Cairn-Timeout", "60s")
	h := prizeHunt{&testHunt{server: s, t: t, tokens: map[string]string{"red": s.team(t, "h", "red")}}}
	h.solve("red", "won VOUCHER-00000000")
}
