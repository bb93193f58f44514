// Package cluster assembles a node, which is one process of a Cairn cluster, from the packages below it.
//
// A cluster's state is divided among Raft groups. Each partition is a group that holds the teams of a
// range of slots. The controller is one more group, which holds the members, the partition table and the
// catalog of hunts. A node has a replica of the controller and of some partitions, and accepts requests
// for all of them. It replicates commands without interpreting them: the game is an application that is
// attached through package engine.
//
// Where to start reading:
//
//	the components, their start and stop   node.go, then wiring.go
//	the path of a submission               engine.go
//	what happens when a leader fails       internal/replica/failover.go
//	how a partition splits                 internal/replica/split.go
//	how replicas follow the table          internal/replica/doc.go
//
// Package clustertest/simulation tests whole clusters in virtual time.
package cluster
