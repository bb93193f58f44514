package transport

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"
)

const testSecret = "0123456789abcdef0123456789abcdef"

func newTestKey() []byte {
	key, _, err := NewKey()
	return must(key, err)
}

func listenLoopback(t *testing.T) net.Listener {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { l.Close() })
	return l
}

// serveSecret runs a server that echoes requests, and returns its address and its rejections.
func serveSecret(t *testing.T, secret string) (addr string, rejected chan error) {
	l, rejected := Share(listenLoopback(t)), make(chan error, 1)
	server := SecretServer{
		Secret: secret,
		Handle: func(_ context.Context, _ string, _ *ecdsa.PublicKey, req []byte) ([]byte, error) { return req, nil },
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		err := server.Serve(t.Context(), l, newTestKey(), func(_ string, err error) { rejected <- err })
		if err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(func() { wg.Wait(); l.Close() })
	return l.Addr().String(), rejected
}

// callImpostor accepts one client without knowing the secret, and responds to its proof with forge's
// result. It returns what the client sent in all, and the client's error.
func callImpostor(t *testing.T, forge func(proof []byte) []byte) (sent []byte, err error) {
	l := listenLoopback(t)
	var wg sync.WaitGroup
	wg.Go(func() {
		tc := tls.Server(must(l.Accept()), secretTLS(must(selfSigned(newTestKey()))))
		defer tc.Close()
		sent = must(readRequest(tc, MaxJoinRequest))
		tc.Write(appendFrame(nil, header{typ: typeResponse}, forge(sent)))
		rest, _ := io.ReadAll(tc)
		sent = append(sent, rest...)
	})
	_, err = CallWithSecret(within(t, time.Minute), DialTCP, l.Addr().String(), testSecret, newTestKey(),
		[]byte("request"))
	wg.Wait()
	return sent, err
}

func TestSecretCall(t *testing.T) {
	for _, tt := range []struct {
		client, server string
		want           error
	}{
		{testSecret, testSecret, nil},
		{testSecret + "x", testSecret, ErrWrongSecret},
		{testSecret, "", ErrWrongSecret},
		{"", "", ErrWrongSecret},
	} {
		addr, rejected := serveSecret(t, tt.server)
		resp, err := CallWithSecret(within(t, time.Minute), DialTCP, addr, tt.client, newTestKey(), []byte("request"))
		if !errors.Is(err, tt.want) || (err == nil && string(resp) != "request") {
			t.Fatalf("%+v: the client got %q, %v", tt, resp, err)
		}
		if err != nil && !errors.Is(<-rejected, tt.want) {
			t.Errorf("%+v: the server reported another error", tt)
		}
	}
}

func TestSecretReflection(t *testing.T) {
	sent, err := callImpostor(t, func(proof []byte) []byte { return proof })
	if !errors.Is(err, ErrWrongSecret) || bytes.Contains(sent, []byte("request")) ||
		bytes.Contains(sent, []byte(testSecret)) {
		t.Errorf("the client sent %q and got %v", sent, err)
	}
}

// TestSecretRelay passes a valid proof to a real server, over the relay's own TLS session.
func TestSecretRelay(t *testing.T) {
	addr, _ := serveSecret(t, testSecret)
	_, err := callImpostor(t, func(proof []byte) []byte {
		tc := must(dialTLS(within(t, time.Minute), DialTCP, addr, secretTLS(must(selfSigned(newTestKey())))))
		defer tc.Close()
		tc.Write(appendFrame(nil, header{typ: typeRequest}, proof))
		resp, rejection, err := readJoinResponse(tc)
		if err != nil || rejection == nil || resp != nil {
			t.Errorf("the server responded to a relayed proof with %x, %v", resp, err)
		}
		return resp
	})
	if !errors.Is(err, ErrWrongSecret) {
		t.Errorf("the client got %v", err)
	}
}
