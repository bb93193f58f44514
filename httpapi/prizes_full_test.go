//go:build full

package httpapi_test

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
	s := newServer(t)
	s.must(unchecked{t}, nil, "POST", "/v1/hunts", apitest.Organizer, testDocument(withPrize(`"codes":[`+codes.String()[1:]+`]`)))
	h := prizeHunt{&testHunt{server: s, t: t, tokens: map[string]string{"red": s.team(t, "h", "red")}}}
	h.solve("red", "won VOUCHER-00000000")
}
