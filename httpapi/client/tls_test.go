package client

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// The node's certificate has the name example.com and the address 127.0.0.1.
func TestDialAdvertisedAddress(t *testing.T) {
	node := httptest.NewTLSServer(nil)
	defer node.Close()
	conf := node.Client().Transport.(*http.Transport).TLSClientConfig
	for base, trusted := range map[string]bool{
		"https://example.com": true, "https://example.org": false, "https://192.0.2.1": true,
	} {
		conn, err := dialTLS(conf, []string{base})(t.Context(), "tcp", node.Listener.Addr().String())
		if err == nil {
			conn.Close()
		}
		if trusted != (err == nil) {
			t.Errorf("a client of %s: %v", base, err)
		}
	}
}
