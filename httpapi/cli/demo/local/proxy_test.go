package local

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"cairn/httpapi/rest"
)

func TestProxyFollowsTheNodeCookie(t *testing.T) {
	c, err := start(t)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Stop()

	expect := func(cookie string, node int) {
		t.Helper()
		req, resp := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
		req.AddCookie(&http.Cookie{Name: rest.NodeCookie, Value: cookie})
		c.Proxy().ServeHTTP(resp, req)
		if got, want := resp.Body.String(), fmt.Sprint(c.PIDs()[node]); got != want {
			t.Errorf("with the cookie %q, process %q responds, want %s", cookie, got, want)
		}
	}

	expect(c.Name(2), 2)
	expect(c.Name(1), 1)
	expect("example.org", 0)
	c.Kill(2)
	expect(c.Name(2), 0)
}
