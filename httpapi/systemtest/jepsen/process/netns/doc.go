//go:build linux

// Package netns provides a network with fault injection, whose hosts are Linux network namespaces.
//
// Each host has its own address and one TUN device, whose other end this process holds. A switch
// reads every packet and forwards, drops, delays or duplicates it according to the Link between
// the two hosts. Real TCP is thus exposed to directional faults without a packet filter or traffic
// control in the kernel. The switch counts packets, so that a test can verify that a fault had an
// effect.
//
// Use Enter to start processes on a host, and Dial to connect from one. The package needs
// /dev/net/tun and root, or BeRoot. It needs no cleanup: a device ends with its file, and a
// namespace with its last process.
package netns
