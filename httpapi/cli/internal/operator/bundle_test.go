package operator

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/httpapi/client"
)

// TestCleanName checks that a node's name cannot escape its directory in a bundle.
func TestCleanName(t *testing.T) {
	for name, want := range map[string]string{
		"n1": "n1", "Rack-3_b": "Rack-3_b", "../../etc/passwd": "______etc_passwd",
		`a\b:c`: "a_b_c", "ä n\x00": "__n_", ".": "_", "": "",
	} {
		if got := safeFileName(name); got != want {
			t.Errorf("safeFileName(%q) = %q, want %q", name, got, want)
		}
	}
}

// TestCutToken checks that a token split by the start of the log's tail is left out.
func TestCutToken(t *testing.T) {
	name := filepath.Join(t.TempDir(), "log")
	rest := "a_SECRETSECRETSECRET\n"
	text := "line\n  admin token  cairn_" + rest + strings.Repeat("y", maxLog-len(rest)-1) + "\n"
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	b := &bundle{tar: tar.NewWriter(&out), logf: func(string, ...any) {}}
	if err := b.log(name); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), "SECRET") {
		t.Error("a token whose beginning was cut off is in the bundle")
	}
}

// hung fakes a cluster of eight unresponsive nodes and one that has left.
type hung struct{}

func (hung) RoundTrip(r *http.Request) (*http.Response, error) {
	if !strings.HasPrefix(r.URL.Path, "/v1/") {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	nodes := []string{`{"id":"9","name":"old","http":"10.0.0.9:8080","state":"left"}`}
	for i := range 8 {
		nodes = append(nodes, fmt.Sprintf(`{"id":"%d","name":"n%[1]d","http":"10.0.0.%[1]d:8080"}`, i))
	}
	body := io.NopCloser(strings.NewReader(`{"nodes":[` + strings.Join(nodes, ",") + `]}`))
	return &http.Response{
		StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: body, Request: r,
	}, nil
}

// TestHungNodes checks that the timeouts of unresponsive nodes overlap, and that former members
// are skipped.
func TestHungNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := client.New([]string{"10.0.0.1:8080"}, "")
		if err != nil {
			t.Fatal(err)
		}
		c.HTTP = &http.Client{Transport: hung{}}
		b := &bundle{tar: tar.NewWriter(io.Discard), logf: func(string, ...any) {}}
		began := time.Now()
		if err := b.cluster(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > entryTimeout || len(b.Missing) != 3*8 {
			t.Errorf("after %v these are missing: %v", took, b.Missing)
		}
	})
}
