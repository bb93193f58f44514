package pipeline

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestRateUnknownSender checks that no quota is charged while tokens cannot be verified.
func TestRateUnknownSender(t *testing.T) {
	l := newRateLimits(Limits{Address: 1}, func(string) {})
	const quota = int(AddressWindow / time.Second)
	count := func(authErr error) (http.Header, error) {
		c := &Call{
			limits: l, leases: new(leases),
			R: httptest.NewRequest("GET", "/v1/hunts", nil), W: &Response{ResponseWriter: httptest.NewRecorder()},
		}
		err := c.Charge(authErr)
		return c.W.Header(), err
	}
	for range 10 * quota {
		if h, err := count(fsm.Errorf(fsm.Unavailable, "no leader")); err != nil || len(h) > 0 {
			t.Fatalf("%v, %v", err, h)
		}
	}
	for range quota {
		if _, err := count(fsm.Errorf(fsm.Unauthenticated, "no such token")); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := count(fsm.Errorf(fsm.Unauthenticated, "no such token")); fsm.KindOf(err) != fsm.RateLimited {
		t.Errorf("one guess more than the quota: %v", err)
	}
	team := &Call{
		limits: l, leases: new(leases),
		R:         httptest.NewRequest("POST", "/v1/hunts/h/teams", nil),
		W:         &Response{ResponseWriter: httptest.NewRecorder()},
		Principal: &access.Principal{Role: access.RoleTeam}, Route: &Route{Operation: rest.CreateTeam.Operation},
	}
	if err := team.Charge(nil); fsm.KindOf(err) != fsm.RateLimited {
		t.Errorf("a team registers another: %v", err)
	}
}

func TestStaffShareTheirOwnersRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		// A token is named OWNER-NAME. Each half of an owner's staff has 100 requests in a window.
		l := newRateLimits(Limits{Staff: 1000}, func(string) {})
		l.ownerRate = func(token string) (string, int) { return strings.Split(token, "-")[0], 40 }
		expect := func(role, token string, want int) {
			t.Helper()
			allowed := 0
			for range 200 {
				policy, key := l.ofToken(&access.Principal{Role: role, Token: token})
				if policy.limiter.Take(key).Allowed {
					allowed++
				}
			}
			if allowed != want {
				t.Errorf("%s has made %d requests, want %d", token, allowed, want)
			}
		}

		// An invitation brings no new requests.
		expect(access.RoleCreator, "ada-own", 100)
		for i := range 3 {
			expect(access.RoleOrganizer, "ada-colleague"+strconv.Itoa(i), 0)
		}
		expect(access.RoleCreator, "bo-own", 100)
		expect(access.RoleOrganizer, "-unowned", 200)

		// Neither the organizers nor one screen can stop a judge, but further judges bring nothing either.
		expect(access.RoleDisplay, "ada-hall", 50)
		expect(access.RoleJudge, "ada-judge", 50)
		expect(access.RoleJudge, "ada-another", 0)
	})
}

// TestRegistrationRate checks that an address may register a window's quota at once, and that
// refunded registrations do not count.
func TestRegistrationRate(t *testing.T) {
	l := newRateLimits(Limits{Register: 3}, func(string) {})
	register := func(from string) (func(), error) {
		c := &Call{
			limits: l, leases: new(leases),
			R: httptest.NewRequest("POST", "/v1/hunts/h/teams", nil),
			W: &Response{ResponseWriter: httptest.NewRecorder()},
		}
		c.Holder.Address = from
		return c.ChargeRegistration()
	}
	const here = "192.0.2.1:5"
	for i := range 6 {
		refund, err := register(here)
		if err != nil {
			t.Fatalf("team %d: %v", i+1, err)
		}
		refund()
		if _, err := register(here); err != nil {
			t.Fatalf("team %d, again: %v", i+1, err)
		}
	}
	_, err := register(here)
	e := new(fsm.Error)
	if !errors.As(err, &e) || e.Kind != fsm.RateLimited || e.After <= 0 || e.After > 20*time.Second {
		t.Errorf("one more: %v", err)
	}
	if _, err := register("192.0.2.2:5"); err != nil {
		t.Errorf("from elsewhere: %v", err)
	}
}

// TestClientAddr checks that X-Forwarded-For is trusted only from proxies.
func TestClientAddr(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8")}
	for _, c := range []struct {
		remote    string
		forwarded []string
		want      string
	}{
		{"192.0.2.1:5", nil, "192.0.2.1"},
		{"192.0.2.1:5", []string{"198.51.100.7"}, "192.0.2.1"},
		{"10.1.1.1:5", nil, "10.1.1.1"},
		{"10.1.1.1:5", []string{"198.51.100.7"}, "198.51.100.7"},
		{"10.1.1.1:5", []string{"203.0.113.9, 198.51.100.7"}, "198.51.100.7"},
		{"10.1.1.1:5", []string{"203.0.113.9", "198.51.100.7, 10.2.2.2"}, "198.51.100.7"},
		{"10.1.1.1:5", []string{"198.51.100.7, nonsense"}, "10.1.1.1"},
		{"10.1.1.1:5", []string{"10.9.9.9"}, "10.9.9.9"},
		{"[::ffff:10.1.1.1]:5", []string{"::ffff:198.51.100.7"}, "198.51.100.7"},
		{"[fd00::1]:5", []string{"2001:db8::1%eth0"}, "2001:db8::1"},
		{"10.1.1.1:5", []string{"198.51.100.7:50123"}, "198.51.100.7"},
		{"10.1.1.1:5", []string{"[2001:db8::1]:50123, 10.2.2.2:443"}, "2001:db8::1"},
		{"@", []string{"198.51.100.7"}, "invalid IP"},
	} {
		if got := ClientAddr(c.remote, c.forwarded, proxies); got.String() != c.want {
			t.Errorf("%s forwarded %q: %s, want %s", c.remote, c.forwarded, got, c.want)
		}
	}
}

// TestNetwork checks which addresses share a rate limit.
func TestNetwork(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"192.0.2.1", "192.0.2.1", true},
		{"192.0.2.1", "192.0.2.2", false},
		{"2001:db8:1:2::1", "2001:db8:1:2:ffff::9", true},
		{"2001:db8:1:2::1", "2001:db8:1:3::1", false},
	} {
		if same := network(netip.MustParseAddr(c.a)) == network(netip.MustParseAddr(c.b)); same != c.same {
			t.Errorf("%s and %s are one sender: %v", c.a, c.b, same)
		}
	}
}
