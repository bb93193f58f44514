//go:build full

package simulated

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"

	"cairn/httpapi/rest"
)

// TestSignInsCountUnderTheirOwner lets one owner use up its rate of changes with sign-ins, and then the rate of the
// address that all clients of this test share.
func TestSignInsCountUnderTheirOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSchool(t)
		defer s.cluster.Close()
		signIn := func(token string) int {
			status, _ := s.try("", "POST /v1/session", object{"token": token})
			return status
		}
		var neighbor rest.TokenCreated
		s.send(s.cluster.AdminToken(), "POST /v1/tokens", object{"role": "creator", "name": "Mr. Okafor"}, &neighbor)

		judges := make([]rest.TokenCreated, 150)
		for i := range judges {
			s.send(s.teacher, "POST "+s.path+"/judges", object{"name": fmt.Sprint(i)}, &judges[i])
		}
		status := http.StatusOK
		for i := 0; i < 60*len(judges) && status == http.StatusOK; i++ {
			status = signIn(judges[i%len(judges)].Secret)
		}
		if status != http.StatusServiceUnavailable {
			t.Fatalf("the owner's sign-ins ended with status %d", status)
		}

		for i := 0; i < 100_000 && status != http.StatusTooManyRequests; i++ {
			status = signIn("wrong")
		}
		if status != http.StatusTooManyRequests {
			t.Fatalf("wrong tokens got status %d", status)
		}

		for range 10 {
			for name, token := range map[string]string{"admin": s.cluster.AdminToken(), "neighbor": neighbor.Secret} {
				for i := 0; i < 100 && signIn("wrong") != http.StatusTooManyRequests; i++ {
				}
				if status := signIn(token); status != http.StatusOK {
					t.Errorf("the %s got status %d", name, status)
				}
			}
		}
	})
}
