//go:build full

package e2e

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/client"
	"cairn/httpapi/internal/certs/certstest"
	"cairn/httpapi/rest"
)

const smallHunt = `{"id": "park", "title": "The park", "public": false, "clues": [
	{"id": "gate", "points": 10, "answers": ["iron"]},
	{"id": "selfie", "points": 5, "answers": [{"kind": "photo", "review": "after"}]}]}`

// launchUnsettled starts a cluster that may not be able to serve clients yet.
func launchUnsettled(t *testing.T, conf local.Config) *cluster {
	t.Helper()
	conf.Binary, conf.Dir, conf.Flags = binary, t.TempDir(), append(conf.Flags, "--partitions", "3")
	c := &cluster{t: t, dir: conf.Dir, http: &http.Client{Transport: &http.Transport{}}}
	conf.HTTP = c.http
	var err error
	if c.Cluster, err = local.Start(t.Context(), conf); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.end)
	return c
}

// trust makes the cluster's client use HTTP/2, and verify the name localhost with roots.
func (c *cluster) trust(roots []byte) {
	conf := &tls.Config{ServerName: "localhost", RootCAs: x509.NewCertPool()}
	conf.RootCAs.AppendCertsFromPEM(roots)
	c.http.CloseIdleConnections()
	c.http.Transport = &http.Transport{TLSClientConfig: conf, ForceAttemptHTTP2: true}
}

// certificate returns the serial number of the verified certificate of a new connection to a node.
func (c *cluster) certificate(i int) (serial string, err error) {
	tr := c.http.Transport.(*http.Transport).Clone()
	defer tr.CloseIdleConnections()
	resp, err := (&http.Client{Transport: tr, Timeout: electWithin}).Get(c.URLs()[i] + "/livez")
	if err != nil {
		return "", err
	}
	resp.Body.Close()
	if resp.ProtoMajor != 2 {
		return "", errors.New("the protocol is " + resp.Proto)
	}
	return resp.TLS.PeerCertificates[0].SerialNumber.String(), nil
}

// awaitCertificate waits until the nodes have the same certificate, other than old.
func (c *cluster) awaitCertificate(old string, nodes ...int) (serial string) {
	c.t.Helper()
	eventually(c.t, settleWithin, "a new certificate", func() (err error) {
		serials := make([]string, len(nodes))
		for i, node := range nodes {
			if serials[i], err = c.certificate(node); err != nil {
				return err
			}
		}
		if serial = serials[0]; serial == old || slices.Min(serials) != slices.Max(serials) {
			return fmt.Errorf("the certificates are %v", serials)
		}
		return nil
	})
	return serial
}

func writeTo(t *testing.T, path string, data []byte) string {
	t.Helper()
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

var portsTried atomic.Int32

// unusedAddr returns an address for a process that is not started yet. Its port is below the
// ephemeral range, where an outgoing connection could take it in the meantime.
func unusedAddr(t *testing.T) string {
	t.Helper()
	const first, ports = 20_000, 10_000
	for range 100 {
		port := first + (100*os.Getpid()+int(portsTried.Add(1)))%ports
		if l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			defer l.Close()
			return l.Addr().String()
		}
	}
	t.Fatal("found no free port")
	return ""
}

func TestHTTPSWithFiles(t *testing.T) {
	parallel(t)
	dir := t.TempDir()
	cert, key := certstest.New(t, time.Hour)
	certPath, keyPath := writeTo(t, filepath.Join(dir, "cert"), cert), writeTo(t, filepath.Join(dir, "key"), key)
	c := launchUnsettled(t, local.Config{Nodes: 3, Flags: []string{"--tls-cert", certPath, "--tls-key", keyPath}})
	c.trust(cert)
	c.settle()
	first := c.awaitCertificate("", 0, 1, 2)

	addr := strings.Replace(c.URLs()[0], "127.0.0.1", "localhost", 1)
	if r := c.cli("status", "--addr", addr); r.code != 5 || !strings.Contains(r.stderr, "--ca-cert") {
		t.Errorf("an unknown issuer: %+v", r)
	}
	r := c.cli("status", "--addr", strings.Replace(addr, "https", "http", 1))
	if r.code != 1 || !strings.Contains(r.stderr, "use "+addr) {
		t.Errorf("plain HTTP: %+v", r)
	}
	online := []string{"--addr", addr, "--ca-cert", certPath}
	c.mustCLI(append(online, "hunt", "create", "-f", writeTo(t, filepath.Join(dir, "hunt.json"), []byte(smallHunt)))...)
	imported := c.mustCLI(append(online, "team", "import", "park",
		writeTo(t, filepath.Join(dir, "teams.csv"), []byte("team,name\na,A\nb,B\nc,C\nd,D\ne,E\nf,F\n")))...)
	for _, line := range strings.Split(strings.TrimSpace(imported), "\n")[1:] {
		f := strings.Split(line, "\t")
		if f[5] != addr+"/h/park/join#"+f[4] {
			t.Errorf("the link of %s is %s", f[4], f[5])
		}
		joinAndSolve(t, addr, cert, fsm.TeamID(f[0]), f[4])
	}

	cert, key = certstest.New(t, 2*time.Hour)
	writeTo(t, certPath, cert)
	writeTo(t, keyPath, key)
	c.trust(cert)
	c.awaitCertificate(first, 0, 1, 2)
	scraping, _ := http.NewRequest("GET", strings.Replace(addr, "https", "http", 1)+"/metrics", nil)
	scraping.Header.Set("Authorization", "Bearer "+c.AdminToken())
	resp, err := c.http.Do(scraping)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var metrics bytes.Buffer
	metrics.ReadFrom(resp.Body)
	if !strings.Contains(metrics.String(), "\ncairn_tls_certificate_expiry_timestamp_seconds 1.") || resp.TLS != nil {
		t.Errorf("the metrics over plain HTTP lack the expiry: %s", resp.Status)
	}
}

// joinAndSolve submits through a node's advertised address, which is not in its certificate.
func joinAndSolve(t *testing.T, addr string, roots []byte, team fsm.TeamID, code string) {
	t.Helper()
	cl, err := client.New([]string{addr}, "")
	if err != nil || cl.TrustOnly(roots) != nil {
		t.Fatal(err)
	}
	defer cl.HTTP.CloseIdleConnections()
	joined, err := client.Call(t.Context(), cl, rest.JoinTeam, rest.HuntPath{Hunt: "park"},
		rest.Join{Code: code})
	if err != nil || joined.Team.ID != team {
		t.Fatalf("joining %s: %+v, %v", team, joined, err)
	}
	cl.Token = joined.Token
	routing, err := client.Call(t.Context(), cl, rest.GetRouting, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if leader := routing.Leader("park", team); leader != "" {
		cl.Addrs = []string{cl.Base(leader)}
	}
	if s, err := client.Call(t.Context(), cl, rest.SubmitGuess, rest.TeamPath{Hunt: "park", Team: team},
		rest.NewSubmission{Clue: "gate", Answer: "iron"}); err != nil || s.Verdict != "correct" {
		t.Errorf("%+v, %v", s, err)
	}
}
