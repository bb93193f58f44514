//go:build full

package cli

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestNginx runs the clients through nginx with its defaults, and with compression of JSON.
func TestNginx(t *testing.T) {
	t.Run("defaults", func(t *testing.T) {
		proxy := startNginx(t, nodeWithHunt(t), "gzip on;") // as in Debian's nginx.conf
		checkBatches(t, proxy)
		checkETags(t, proxy)
		checkEvents(t, proxy)
		huge := strings.Replace(twoClues, `"id":"maze"`, `"id":"maze","description":"`+strings.Repeat("x", 2<<20)+`"`, 1)
		resp, _ := send(t, "PUT", proxy+"/v1/hunts/maze", strings.NewReader(huge), "Expect", "100-continue")
		if resp.StatusCode != http.StatusRequestEntityTooLarge {
			t.Errorf("nginx has no body limit, so this test shows less than it should: %s", resp.Status)
		}
	})
	t.Run("compressing", func(t *testing.T) {
		proxy := startNginx(t, nodeWithHunt(t), "gzip on; gzip_types application/json;")
		if resp, _ := send(t, "GET", proxy+"/v1/hunts/maze", nil); !strings.HasPrefix(resp.Header.Get("ETag"), "W/") {
			t.Errorf("nginx did not rewrite the ETag %s", resp.Header.Get("ETag"))
		}
		checkETags(t, proxy)
	})
}

// nginxConfig changes only paths and the process model, so that any user can run it.
const nginxConfig = `daemon off; master_process off; pid nginx.pid; error_log stderr;
events {}
http {
	access_log off;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
	%s
	server { listen %s; location / { proxy_pass %s; } }
}`

// startNginx starts nginx in front of a node and returns its address.
func startNginx(t *testing.T, node, settings string) string {
	t.Helper()
	program, err := exec.LookPath("nginx")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/nginx")
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "\n*** %s: SKIPPED because nginx is not installed. To install it: make deps\n\n",
			t.Name())
		t.Skip("nginx is not installed")
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := free.Addr().String()
	free.Close()
	config := written(t, "nginx.conf", fmt.Sprintf(nginxConfig, settings, addr, node))
	var log bytes.Buffer
	cmd := exec.Command(program, "-e", "stderr", "-p", filepath.Dir(config), "-c", config)
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
		if t.Failed() {
			t.Logf("nginx logged:\n%s", &log)
		}
	})
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		conn, err := net.Dial("tcp", addr)
		if err == nil {
			conn.Close()
			return "http://" + addr
		}
		if time.Now().After(deadline) {
			t.Fatalf("nginx does not listen: %v", err)
		}
	}
}
