package client_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/delay"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// slowNodes respond after the time that their host names, such as http://3m.
type slowNodes struct{}

func (slowNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	if wait, _ := time.ParseDuration(r.URL.Host); !delay.Sleep(r.Context(), wait) {
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: http.StatusOK, Request: r, Body: io.NopCloser(strings.NewReader("{}"))}, nil
}

func TestWaitsForAllSteps(t *testing.T) {
	shift := func(t *testing.T, c *client.Client) error {
		_, err := client.Call(t.Context(), c, rest.ShiftTeams, rest.HuntPath{Hunt: "h"}, rest.Shift{By: "5m"})
		return err
	}
	edit := func(options ...client.Option) func(*testing.T, *client.Client) error {
		return func(t *testing.T, c *client.Client) error {
			_, err := client.Call(t.Context(), c, rest.ReplaceHunt, rest.HuntPath{Hunt: "h"}, []byte("{}"), options...)
			return err
		}
	}

	for _, c := range []struct {
		name     string
		call     func(*testing.T, *client.Client) error
		addrs    []string
		succeeds bool
		within   time.Duration
	}{
		{"one node", shift, []string{"http://3m"}, true, 3 * time.Minute},
		{"several nodes", shift, []string{"http://3m", "http://3m"}, true, 4 * time.Minute},
		{"a silent node", shift, []string{"http://24h", "http://1s"}, true, 20 * time.Second},
		{"an edit that revokes", edit(client.Revoke()), []string{"http://3m", "http://3m"}, true, 3 * time.Minute},
		{"another edit", edit(), []string{"http://24h"}, false, 2 * time.Minute},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := c.call(t, &client.Client{Addrs: c.addrs, HTTP: &http.Client{Transport: slowNodes{}}})
			if took := time.Since(began); (err == nil) != c.succeeds || took > c.within {
				t.Errorf("%s: %v after %v", c.name, err, took)
			}
		})
	}
}
