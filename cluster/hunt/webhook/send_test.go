package webhook

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cairn/cluster/hunt/timeline"
	"cairn/cluster/internal/atrest"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/wire"
)

func TestCheckURL(t *testing.T) {
	s := NewSender(parsePrefixes("10.1.0.0/16"))
	for url := range strings.FieldsSeq(
		"https://example.org/a?b http://8.8.8.8:81 https://[2606:4700::1]/ http://10.1.2.3",
	) {
		if err := s.CheckURL(url); err != nil {
			t.Errorf("%s: %v", url, err)
		}
	}
	for host := range strings.FieldsSeq(`localhost 127.0.0.1 0.0.0.0 10.2.0.1 172.16.0.1 192.168.1.1 169.254.169.254 100.64.0.1 224.0.0.1
		255.255.255.255 [::1] [::] [fd00::1] [fe80::1%25eth0] [::ffff:10.2.0.1] [64:ff9b::a02:1] [2002:a02:1::]`) {
		if err := s.CheckURL("http://" + host + "/"); !errors.Is(err, errPrivate) {
			t.Errorf("%s: %v", host, err)
		}
	}
	for _, url := range []string{
		"", "example.org", "ftp://example.org", "https:///a", "https://example.org/" + strings.Repeat("a", MaxURL),
	} {
		if s.CheckURL(url) == nil {
			t.Errorf("%.40s was accepted", url)
		}
	}
}

func TestSendChecksTheResolvedAddressAndFollowsNoRedirect(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	}))
	defer server.Close()
	w := &Webhook{URL: strings.Replace(server.URL, "127.0.0.1", "localhost", 1) + "/private"}

	if err := NewSender(nil).send(t.Context(), w, event{}, time.Now()); err != errPrivate || requests.Load() != 0 {
		t.Errorf("error %v after %d requests", err, requests.Load())
	}
	allowed := NewSender(parsePrefixes("127.0.0.0/8 ::1/128"))
	if err := allowed.send(t.Context(), w, event{}, time.Now()); err == nil || requests.Load() != 1 {
		t.Errorf("error %v after %d requests", err, requests.Load())
	}
	server.Close()
	err := allowed.send(t.Context(), w, event{}, time.Now())
	if err == nil || strings.Contains(err.Error(), "private") {
		t.Errorf("the error must not have the URL: %v", err)
	}
}

func TestErrorsDoNotQuoteTheReceiver(t *testing.T) {
	for _, response := range []string{
		"INTERNAL service ready",
		"INTERNAL",
		"HTTP/1.1 500 INTERNAL",
		"HTTP/1.1 200 OK\r\nINTERNAL",
		"HTTP/1.1 200 OK\r\nContent-Length: INTERNAL",
		"HTTP/1.1 302 Found\r\nLocation: ://INTERNAL",
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()
			conn.Write([]byte(response + "\r\n\r\n"))
		}))
		err := NewSender(parsePrefixes("127.0.0.0/8")).send(t.Context(), &Webhook{URL: server.URL}, event{}, time.Now())
		if err == nil || strings.Contains(err.Error(), "INTERNAL") {
			t.Errorf("%q: got the error %v", response, err)
		}
		server.Close()
	}
}

func FuzzDecode(f *testing.F) {
	c := atrest.New([32]byte{})
	stored := (&Webhook{URL: "https://example.org", Types: Types, Key: []byte("key"), Created: 1}).Stored(c,
		catalog.Hunt{Incarnation: 1})
	config, _ := c.Open(configPurpose, stored.Config)
	f.Add(config, stored.Progress)
	f.Fuzz(func(t *testing.T, config, progress []byte) {
		stored.Config, stored.Progress = c.Seal(configPurpose, config), progress
		if w, err := Decode(c, stored); err == nil {
			stored.Progress = wire.Marshal(w.Progress)
			again, err := Decode(c, stored)
			if err != nil || !bytes.Equal(wire.Marshal(again.Progress), stored.Progress) {
				t.Errorf("progress %x changes when it is encoded again: %v", progress, err)
			}
		}
	})
}

func TestWebhookAddedUnderWrongClock(t *testing.T) {
	w := Webhook{Created: 180 * fsm.MaxLead}
	w.Cursors = make(timeline.Cursors, 2)
	w.Cursors[0].After.At = w.Created
	w.Cursors[1].After.At = w.Created + 1 // it has delivered events, and follows the hunt's rewind
	after := w.startBy(w.Cursors, fsm.MaxLead+7)
	if after[0].After.At != 7 || after[1].After.At != w.Created+1 {
		t.Errorf("the cursors are %v", after)
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 5, 1, 8, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		value, date string
		want        time.Duration
	}{
		{"2", "", 2 * time.Second},
		{"Fri, 01 May 2026 08:01:30 GMT", "", 90 * time.Second},
		{"Fri, 01 May 2026 07:00:05 GMT", "Fri, 01 May 2026 07:00:00 GMT", 5 * time.Second}, // its clock is behind
		{"Fri, 01 May 2026 07:00:05 GMT", "", 0},
		{"99999999999999999999", "", maxRetryAfter},
		{"", "", 0},
		{"-1", "", 0},
		{"soon", "", 0},
	} {
		if got := retryAfter(http.Header{"Retry-After": {c.value}, "Date": {c.date}}, now); got != c.want {
			t.Errorf("%q: %v, want %v", c.value, got, c.want)
		}
	}
}
