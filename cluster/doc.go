// Package cluster assembles a node from the packages below it. [Node] only wires them together,
// starts and stops them, and reports readiness; no component refers back to it.
//
//	application <-- engine.Hooks ------------------+
//	    | engine.Engine                            |
//	    v                                          |
//	admission --> replica.Client --> rpc --> replica.Set --> raftgroup --> store
//	                                  |
//	                                  +--> transport --> other nodes
//
//	membership, auth, admin, coordinator --> meta (the controller group)
//	meta --> replica.Manager, replica.Reconciler
//	replica.Set --> heartbeat --> coordinator (on the controller's leader)
//
// A node serves Raft traffic as soon as its groups are open, because it may be needed for a quorum.
// It serves partition requests only after it has announced its address and seen a current
// controller state.
//
// The tests of this package run whole clusters in virtual time.
package cluster
