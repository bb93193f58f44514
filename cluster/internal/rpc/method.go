package rpc

import (
	"context"
	"encoding/json"
	"fmt"

	"cairn/cluster/internal/raftgroup"
	"cairn/fsm"
	"cairn/fsm/wire"
)

// ID identifies a method on the wire. The values below raftgroup.KindEnd are Raft's own.
type ID uint8

// Method IDs. Append new ones at the end. Each method is declared by the package that handles it.
const (
	IDPropose         = ID(raftgroup.KindEnd) + iota // commit a controller command
	IDReadIndex                                      // obtain a read index of the controller's log
	IDCommands                                       // commit a batch of partition commands
	IDQuery                                          // read from a partition
	IDConfig                                         // read a partition's Raft configuration
	IDHeartbeat                                      // send a heartbeat to the controller's leader
	IDClusterView                                    // read the latest heartbeats of all nodes
	IDRenew                                          // obtain a new incarnation for a controller replica
	IDApplied                                        // wait until a controller entry is applied
	IDPing                                           // check that a process responds, and its fitness to lead
	IDNominate                                       // ask a replica to campaign
	IDCheckpoint                                     // commit a consistency checkpoint
	IDStateHash                                      // read a replica's state hash at a checkpoint
	IDMembers                                        // exchange addresses and member lists
	IDStatus                                         // read a node's status directly
	IDChanges                                        // wait for the changes of a partition
	IDBlobRead                                       // read a chunk of a file
	IDBlobStore                                      // make a file durable on a node
	IDBlobCommit                                     // store an upload and commit its reference
	IDBlobCatchUp                                    // fetch the files that a replica lacks
	IDShared                                         // read the value that a node offers to the other members
	IDBlobPurge                                      // delete files whose references were removed
	IDBackup                                         // stream a backup from the controller's leader
	IDBackupPartition                                // stream a partition's state from its leader
	IDBackupReference                                // check whether a partition still refers to a file
	IDKeys                                           // read the generation of keys that a node holds
	IDAddress                                        // read the address that a member has for the caller
	IDProcess                                        // compare two processes that run as the same node
	IDSplit                                          // split a partition
)

// Handler serves an encoded request from an authenticated member. It must not retain body.
type Handler func(ctx context.Context, from fsm.NodeID, group uint32, body []byte) ([]byte, error)

// method is an entry of the method table.
type method struct {
	serve Handler
	typed any // the handler given to Method.Handle, for calls that need no encoding
}

// Handle registers the handler of a method. All handlers must be registered before the first call.
func (r *Router) Handle(id ID, h Handler) {
	if r.methods[id].serve != nil {
		panic(fmt.Sprintf("rpc: method %d is registered twice", id))
	}
	r.methods[id].serve = h
}

// Serve dispatches a request from another node. It is the transport's handler.
func (r *Router) Serve(ctx context.Context, from fsm.NodeID, id uint8, group uint32, body []byte) ([]byte, error) {
	serve := r.methods[id].serve
	if serve == nil {
		return nil, fsm.Errorf(fsm.Invalid, "unknown method %d: this node may run an older release than the caller", id)
	}
	return serve(ctx, from, group, body)
}

// Method is a typed remote procedure.
type Method[Req, Resp any] struct {
	ID       ID
	Request  Codec[Req]
	Response Codec[Resp]
}

// Handle registers the method's handler. For a call from this node, from is Router.Self and the
// request and response are passed by value, without encoding. A handler of a method that is called
// with CallLeader returns NotLeader unless this node leads the group.
func (m Method[Req, Resp]) Handle(
	r *Router, h func(ctx context.Context, from fsm.NodeID, group uint32, req Req) (Resp, error),
) {
	r.Handle(m.ID, func(ctx context.Context, from fsm.NodeID, group uint32, body []byte) ([]byte, error) {
		req, err := m.Request.Decode(body)
		if err != nil {
			return nil, fsm.Errorf(fsm.Invalid, "malformed request for method %d: %v", m.ID, err)
		}
		resp, err := h(ctx, from, group, req)
		if err != nil {
			return nil, err
		}
		return m.Response.Encode(resp)
	})
	r.methods[m.ID].typed = h
}

// CallLeader calls the method on a group's leader, with the retries and errors of Router.Route.
// The method must be idempotent.
func (m Method[Req, Resp]) CallLeader(ctx context.Context, r *Router, group uint32, req Req) (resp Resp, err error) {
	c, err := m.call(r, group, req, &resp)
	if err == nil {
		err = r.Route(ctx, group, c)
	}
	return resp, err
}

// CallNode calls the method once on one node: directly if that is this node, otherwise through the
// circuit breaker and within AttemptTimeout.
func (m Method[Req, Resp]) CallNode(
	ctx context.Context, r *Router, to fsm.NodeID, group uint32, req Req,
) (resp Resp, err error) {
	c, err := m.call(r, group, req, &resp)
	if err == nil {
		err = r.try(ctx, group, to, c)
	}
	return resp, err
}

// Send calls the method once over the transport, bypassing the circuit breaker. Only ctx limits
// its duration.
func (m Method[Req, Resp]) Send(
	ctx context.Context, r *Router, to fsm.NodeID, group uint32, req Req,
) (resp Resp, err error) {
	body, err := m.Request.Encode(req)
	if err == nil {
		body, err = r.conf.Link.Call(ctx, to, uint8(m.ID), group, body)
	}
	if err != nil {
		return resp, err
	}
	return m.Response.Decode(body)
}

func (m Method[Req, Resp]) call(r *Router, group uint32, req Req, resp *Resp) (Call, error) {
	body, err := m.Request.Encode(req)
	return Call{
		Method: m.ID, Body: body,
		Local: func(ctx context.Context) (err error) {
			h := r.methods[m.ID].typed.(func(context.Context, fsm.NodeID, uint32, Req) (Resp, error))
			*resp, err = h(ctx, r.conf.Self, group, req)
			return err
		},
		Decode: func(body []byte) (err error) {
			*resp, err = m.Response.Decode(body)
			return err
		},
	}, err
}

// Codec converts a request or response to and from its wire format.
type Codec[T any] struct {
	Encode func(T) ([]byte, error)
	Decode func([]byte) (T, error)
}

// Bytes passes a body through unchanged.
var Bytes = Codec[[]byte]{
	Encode: func(b []byte) ([]byte, error) { return b, nil },
	Decode: func(b []byte) ([]byte, error) { return b, nil },
}

// Empty sends no body and ignores any that it receives.
var Empty = Codec[struct{}]{
	Encode: func(struct{}) ([]byte, error) { return nil, nil },
	Decode: func([]byte) (struct{}, error) { return struct{}{}, nil },
}

// JSON returns a codec that uses encoding/json.
func JSON[T any]() Codec[T] {
	return Codec[T]{
		Encode: func(v T) ([]byte, error) { return json.Marshal(v) },
		Decode: func(b []byte) (v T, err error) {
			err = json.Unmarshal(b, &v)
			return v, err
		},
	}
}

// Wire returns a codec that uses package wire. Trailing bytes are an error.
func Wire[T any](write func(*wire.Writer, T), read func(*wire.Reader) T) Codec[T] {
	return Codec[T]{
		Encode: func(v T) ([]byte, error) {
			var w wire.Writer
			write(&w, v)
			return w.B, nil
		},
		Decode: func(b []byte) (T, error) {
			r := wire.NewReader(b)
			v := read(r)
			return v, r.Done()
		},
	}
}

// maxReplicaName is the maximum length of an encoded replica name, in bytes.
const maxReplicaName = 128

// ReadReplica reads a replica name that was written as a string.
func ReadReplica(r *wire.Reader) fsm.Replica {
	name, err := fsm.ParseReplica(r.String(maxReplicaName))
	if err != nil && r.Err() == nil {
		r.Fail("%v", err)
	}
	return name
}
