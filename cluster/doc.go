// Package cluster and its subpackages hold a node: replication, routing, membership and backups, and on top of those
// the game service with the hunt file. This package assembles the node, which is one process of a Cairn cluster.
//
// A cluster's state is divided among Raft groups. Each partition is a group that holds the teams of a
// range of slots. The controller is one more group, which holds the members, the partition table and the
// catalog of hunts. A node has a replica of the controller and of some partitions, and accepts requests
// for all of them. It replicates commands without interpreting them: the game is an application that is
// attached through package engine.
//
// Where to start reading:
//
//	membership, failures and splits        DESIGN.md
//	the components, their start and stop   wiring.go, then node.go
//	the path of a submission               engine.go
//	what happens when a leader fails       internal/replica/failover.go
//	how a partition splits                 internal/replica/split.go
//	how replicas follow the table          internal/replica/doc.go
//
// The files depend on each other in one direction. Node (node.go, gauges.go) uses Parts (wiring.go), which creates the
// types of the other files and gives each what it needs.
//
// # Subpackages
//
// Those marked with * are in the directory internal. The game is package hunt, with its own list.
//
// The path of a request:
//
//	engine       the two interfaces between the engine and the game
//	admission    rate limits, turns, the scheduler and fair pools
//	replica*     this node's replicas of partitions; routing and subscriptions
//	meta*        this node's replica of the controller
//	raftgroup*   connects the state machines to hashicorp/raft; the proposal queue
//	rpc*         typed calls to a node or a leader, forwarding and circuit breakers
//	transport*   mutual TLS and framing, for rpc and raftgroup
//	blobs*       uploaded files, on the replicas or in S3
//
// Members and their failures:
//
//	bootstrap*    elects the initial node among identical nodes
//	membership*   joining and leaving
//	identity*     a node's keys, and the list of members
//	oldimage*     detects a node that returns with an older copy of its data directory
//	heartbeat*    carries each node's load and state to the controller's leader
//	health*       the failure detector
//	placement*    decides where replicas and leaders belong
//	coordinator*  the control loops that act on health and placement
//
// Operation and security:
//
//	admin            drain, views of the cluster, the consistency check and unsafe recovery
//	history*         the last minutes of guesses, latency and elections, on every node
//	backup, restore  taking and restoring backups, in the format of package store/backup
//	upgrade          finalizes an upgrade
//	auth             tokens
//	rotation*        renews certificates, and rotates the cluster's keys
//	atrest*          encrypts documents, webhooks and join codes in replicated state
//
// Packages clock*, delay and tracing give all of these the cluster's time, backoff and spans.
// Package shell quotes the arguments of the commands that they print.
//
// Package clustertest/simulation tests whole clusters in virtual time.
package cluster
