package transport

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
)

func TestWireVersions(t *testing.T) {
	cert := must(selfSigned(must(x509.MarshalPKCS8PrivateKey(must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))))))
	speaking := func(r versionRange) *tls.Config {
		conf := secretTLS(cert)
		conf.NextProtos = r.names(protoSecret)
		return conf
	}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	for _, tt := range []struct {
		client, server versionRange
		chosen, advice string
	}{
		{client: versionRange{2, 4}, server: versionRange{1, 3}, chosen: "cairn-secret/3"},
		{client: versionRange{1, 3}, server: versionRange{2, 4}, chosen: "cairn-secret/3"},
		{client: versionRange{3, 4}, server: versionRange{5, 6}, advice: "upgrade this node"},
		{client: versionRange{5, 6}, server: versionRange{4, 4}, advice: "upgrade the peer"},
	} {
		dialed := must(net.Dial("tcp", listener.Addr().String()))
		defer dialed.Close()
		accepted := must(listener.Accept())
		defer accepted.Close()
		done := make(chan error)
		go func() {
			_, err := acceptTLS(accepted, func(string) *tls.Config { return speaking(tt.server) })
			done <- err
		}()
		tc, clientErr := connectTLS(dialed, speaking(tt.client))
		serverErr := <-done
		if tt.chosen != "" {
			got := tc.ConnectionState().NegotiatedProtocol
			if got != tt.chosen || clientErr != nil || serverErr != nil {
				t.Errorf("%+v: chose %q: %v, %v", tt, got, clientErr, serverErr)
			}
			continue
		}
		if !errors.Is(clientErr, ErrWireVersion) || !strings.Contains(clientErr.Error(), tt.advice) {
			t.Errorf("%+v: the client got %v", tt, clientErr)
		}
		logged := tt.server.String() + " and the peer " + tt.client.String()
		if !errors.Is(serverErr, ErrWireVersion) || !strings.Contains(serverErr.Error(), logged) {
			t.Errorf("%+v: the server got %v", tt, serverErr)
		}
	}
}
