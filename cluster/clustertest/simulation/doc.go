// Package simulation tests clusters of whole nodes in virtual time, on an in-memory network.
//
// A file's name starts with its subject. The harness files build a cluster, and the fault files add
// power loss, random schedules and the checkers of package clustertest.
//
// All tests belong to the full tier: run them with "go test -tags full".
package simulation
