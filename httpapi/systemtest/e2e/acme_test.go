package e2e

import (
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"

	"cairn/httpapi/cli/demo/local"
)

// authority is Pebble, Let's Encrypt's test server, with a cluster whose challenges pass through a
// round-robin balancer.
type authority struct {
	*cluster
	plain      []string       // the nodes' ports for plain HTTP
	challenged []atomic.Int32 // by node
	next       atomic.Int32

	mu     sync.Mutex
	issued []time.Time
}

func startACME(t *testing.T, nodes int, lifetime time.Duration) *authority {
	skipShort(t)
	t.Setenv("PEBBLE_VA_NOSLEEP", "1")
	t.Setenv("PEBBLE_AUTHZREUSE", "0")
	a := &authority{challenged: make([]atomic.Int32, nodes)}
	for range nodes {
		a.plain = append(a.plain, unusedAddr(t))
	}
	balancer := httptest.NewServer(&httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true}, Rewrite: func(r *httputil.ProxyRequest) {
			i := int(a.next.Add(1)) % nodes
			for a.PID(i) == 0 {
				i = (i + 1) % nodes
			}
			a.challenged[i].Add(1)
			r.Out.URL.Scheme, r.Out.URL.Host = "http", a.plain[i]
		},
	})
	t.Cleanup(balancer.Close)

	logger, store := log.New(io.Discard, "", 0), db.NewMemoryStore()
	issuer := ca.New(logger, store, "", "ecdsa", 0, 1, map[string]ca.Profile{
		"default": {ValidityPeriod: uint64(lifetime.Seconds())},
	})
	validator := va.New(logger, balancer.Listener.Addr().(*net.TCPAddr).Port, 0, true, "", store)
	frontEnd := wfe.New(logger, store, validator, issuer, nil, true, false, 1, 1)
	pebble, started := frontEnd.Handler(), make(chan struct{})
	directory := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select { // the first node orders before the others have joined
		case <-started:
		case <-r.Context().Done():
			return
		}
		pebble.ServeHTTP(w, r)
		if strings.Contains(r.URL.Path, "certZ") && strings.Contains(w.Header().Get("Content-Type"), "pem") {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.issued = append(a.issued, time.Now())
		}
	}))
	t.Cleanup(directory.Close)

	roots := writeTo(t, filepath.Join(t.TempDir(), "roots"),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: directory.Certificate().Raw}))
	a.cluster = launchUnsettled(t, local.Config{
		Nodes: nodes,
		Flags: []string{
			"--acme-domain", "localhost", "--acme-email", "teacher@example.org", "--acme-directory",
			directory.URL + wfe.DirectoryPath, "--acme-ca-cert", roots,
		},
		Place: func(i int) local.Place {
			return local.Place{
				HTTP: unusedAddr(t), Cluster: "127.0.0.1:0", Env: []string{"CAIRN_REDIRECT_HTTP=" + a.plain[i]},
			}
		},
	})
	a.trust(issuer.GetRootCert(0).PEM())
	close(started)
	return a
}

func (a *authority) issues() []time.Time {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.issued)
}

func TestACME(t *testing.T) {
	a := startACME(t, 1, time.Hour)
	serial := a.awaitCertificate("", 0)
	a.Kill(0)
	a.restart(0)
	if again, err := a.certificate(0); again != serial || len(a.issues()) != 1 {
		t.Errorf("after a restart: certificate %s instead of %s, %d issued, %v", again, serial, len(a.issues()), err)
	}
	public := strings.Replace(a.URLs()[0], "127.0.0.1", "localhost", 1)
	resp, err := a.http.Get("http://" + a.plain[0] + "/v1/hunts")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK || resp.Request.URL.String() != public+"/v1/hunts" {
		t.Errorf("plain HTTP leads to %s: %s", resp.Request.URL, resp.Status)
	}
	text := a.logSince(0, 0)
	if !strings.Contains(text, "Players open "+public+"/\n") || strings.Contains(text, "PRIVATE KEY") {
		t.Errorf("the node printed:\n%s", text)
	}
}

// TestACMEInACluster checks that three nodes share one certificate, and that the others renew it
// when the node that ordered it is gone.
func TestACMEInACluster(t *testing.T) {
	const lifetime = 12 * time.Second
	a := startACME(t, 3, lifetime)
	serial := a.awaitCertificate("", 0, 1, 2)
	for i := range a.challenged {
		if a.challenged[i].Load() == 0 {
			t.Errorf("no challenge reached %s", a.Name(i))
		}
	}
	a.Kill(0)
	a.awaitCertificate(serial, 1, 2)
	issued := a.issues()
	for i := 1; i < len(issued); i++ {
		if gap := issued[i].Sub(issued[i-1]); gap < lifetime/4 {
			t.Errorf("two certificates were issued within %v, so nodes did not share one", gap)
		}
	}
	if len(issued) < 2 {
		t.Errorf("%d certificates were issued", len(issued))
	}
}
