package rpc

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cairn/cluster/internal/transport"
	"cairn/fsm"
)

// One message in three releases. The last has changed the type of a field, which is not allowed.
type (
	older struct {
		Text string `cbor:"1,keyasint,omitempty"`
	}
	newer struct {
		Text  string `cbor:"1,keyasint,omitempty"`
		Added int    `cbor:"2,keyasint,omitempty"`
	}
	incompatible struct {
		Text int `cbor:"1,keyasint,omitempty"`
	}
)

func (o *older) Validate() error {
	if o.Text == "invalid" {
		return fsm.Errorf(fsm.Invalid, "invalid")
	}
	return nil
}

// callAcrossReleases calls a leader that reads an older request and writes a newer response.
func callAcrossReleases[Resp, Req any](t *testing.T, id ID, req Req) (resp Resp, err error) {
	synctest.Test(t, func(t *testing.T) {
		net := newNetwork(t, "a", "b")
		Method[Req, Resp]{ID: id}.Handle(net["a"], func(context.Context, fsm.NodeID, uint32, Req) (none Resp, _ error) {
			return none, fsm.NotLeaderError("b")
		})
		Method[older, newer]{ID: IDSplit}.Handle(net["b"],
			func(_ context.Context, _ fsm.NodeID, _ uint32, req older) (newer, error) {
				return newer{req.Text, 1}, nil
			})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		resp, err = Method[Req, Resp]{ID: id}.CallLeader(ctx, net["a"], GroupOf(0), req)
	})
	return resp, err
}

func TestMessagesGainFields(t *testing.T) {
	if resp, err := callAcrossReleases[older](t, IDSplit, newer{"text", 1}); err != nil || resp.Text != "text" {
		t.Errorf("got %+v, %v", resp, err)
	}
}

// TestDecodingErrorsAreNotClientErrors matters because an app discards a guess that gets a 4xx.
func TestDecodingErrorsAreNotClientErrors(t *testing.T) {
	check := func(name string, err error, want fsm.Kind) {
		if err == nil || fsm.KindOf(err) != want {
			t.Errorf("%s: got %v (%s), want %s", name, err, fsm.KindOf(err), want)
		}
	}
	_, err := callAcrossReleases[older](t, 255, older{"text"})
	check("unknown method", err, fsm.Internal)
	_, err = callAcrossReleases[older](t, IDSplit, incompatible{1})
	check("undecodable request", err, fsm.Internal)
	_, err = callAcrossReleases[older](t, IDSplit, older{"invalid"})
	check("invalid request", err, fsm.Internal)
	_, err = callAcrossReleases[incompatible](t, IDSplit, older{"text"})
	check("undecodable response to a write", err, fsm.OutcomeUnknown)
	check("undecodable response to a read", ReadError(err), fsm.Unavailable)
}

func TestLargeResponse(t *testing.T) {
	r := newNetwork(t, "a")["a"]
	want := older{strings.Repeat("x", 2*transport.MaxBody)}
	m := Method[struct{}, older]{ID: IDStatus, Large: true}
	m.Handle(r, func(context.Context, fsm.NodeID, uint32, struct{}) (older, error) { return want, nil })
	body, err := r.Serve(t.Context(), "b", uint8(m.ID), 0, nil)
	if err != nil || len(body) > transport.MaxBody {
		t.Fatalf("%d bytes, %v", len(body), err)
	}
	if got, err := m.DecodeResponse(body); err != nil || got != want {
		t.Errorf("%d bytes, %v", len(got.Text), err)
	}
}
