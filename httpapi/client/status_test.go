package client_test

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/client"
)

// statusNodes is a transport whose hosts behave as they are named.
type statusNodes struct{}

func (statusNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	status, body, delay := http.StatusOK, `{"id":"controller"}`, time.Duration(0)
	switch r.URL.Host {
	case "dead":
		return nil, syscall.ECONNREFUSED
	case "frozen":
		delay = time.Hour
	case "proxy":
		status, body = http.StatusBadGateway, ""
	case "alone":
		body, delay = `{"id":"local","local":{"quorum_lost":true}}`, 1500*time.Millisecond
	case "slow":
		delay = 1800 * time.Millisecond
	}
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-time.After(delay):
	}
	if strings.HasSuffix(r.URL.Path, "partitions") {
		body = "{}"
	}
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

// TestStatus checks that Status returns the best response within 2 s, whatever the other nodes do.
func TestStatus(t *testing.T) {
	for hosts, want := range map[string]string{
		"frozen dead healthy": "controller",
		"alone slow":          "controller",
		"frozen dead alone":   "local",
		"proxy alone":         "local",
		"dead proxy frozen":   "error",
		"dead dead":           "unreachable",
	} {
		synctest.Test(t, func(t *testing.T) {
			c, err := client.New(strings.Fields(hosts), "")
			if err != nil {
				t.Fatal(err)
			}
			c.HTTP.Transport = statusNodes{}
			start := time.Now()
			s, err := c.Status(t.Context())
			got := "error"
			if err == nil {
				got = s.Cluster.ID
			} else if errors.Is(err, client.ErrUnreachable) {
				got = "unreachable"
			}
			if took := time.Since(start); got != want || took > 2*time.Second {
				t.Errorf("%s: %s (%v) after %v, want %s", hosts, got, err, took, want)
			}
		})
	}
}
