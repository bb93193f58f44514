//go:build linux

// Package relay replaces package netns where network namespaces are unavailable. Hosts are
// processes on loopback that connect through TCP relays, which apply the netns.Link between the
// two hosts.
//
// A relay sees a byte stream, so it emulates the effect of packet faults on TCP. Dropped data,
// including the end of a connection, arrives once the link heals. Lost data is delayed by a
// retransmission, and nothing is duplicated. Unlike on a real network, a connection attempt
// succeeds across a link that drops.
//
// HostVariable in a process's environment assigns it to a host. A relay finds the owner of a
// connection in /proc, so all processes must belong to the same user.
package relay
