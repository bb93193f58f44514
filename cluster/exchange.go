package cluster

import (
	"context"
	"sync"
	"sync/atomic"

	"cairn/cluster/internal/identity"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
)

var readShared = rpc.Method[struct{}, sharedValue]{ID: rpc.IDShared}

type sharedValue struct {
	Value []byte `cbor:"1,keyasint,omitempty"`
}

// Exchange lets each member offer one small value to the others, without a quorum. Values are
// neither replicated nor durable, and only members can read them.
type Exchange struct {
	router      *rpc.Router
	addressBook *identity.AddressBook
	value       atomic.Pointer[[]byte]
}

func newExchange(router *rpc.Router, book *identity.AddressBook) *Exchange {
	x := &Exchange{router: router, addressBook: book}
	x.Share(nil)
	readShared.Handle(router, func(context.Context, fsm.NodeID, uint32, struct{}) (sharedValue, error) {
		return sharedValue{*x.value.Load()}, nil
	})
	return x
}

// Share replaces this node's value. The caller must not modify it afterwards.
func (x *Exchange) Share(value []byte) { x.value.Store(&value) }

// Shared returns the values of the other members that respond within rpc.AttemptTimeout.
func (x *Exchange) Shared(ctx context.Context) map[fsm.NodeID][]byte {
	var mu sync.Mutex
	var wg sync.WaitGroup
	values := map[fsm.NodeID][]byte{}
	for _, id := range x.addressBook.Peers(x.router.Self()) {
		wg.Go(func() {
			if resp, err := readShared.CallNode(ctx, x.router, id, rpc.ControllerGroup, struct{}{}); err == nil {
				mu.Lock()
				defer mu.Unlock()
				values[id] = resp.Value
			}
		})
	}
	wg.Wait()
	return values
}
