//go:build linux

package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

const (
	device = "tun0"
	// mtu is large because every packet costs the switch CPU time.
	mtu = 9000
	// txQueueLen is the number of packets from a host that may wait for the switch.
	txQueueLen = 4096
)

// Host is one network namespace. It is safe for concurrent use.
type Host struct {
	Addr netip.Addr

	ns  *os.File // keeps the namespace alive; used by Enter
	tun *os.File
}

// newHost creates a namespace with a loopback device and a TUN device at addr.
func newHost(addr netip.Addr) (*Host, error) {
	h := &Host{Addr: addr}

	// A namespace is entered by one thread, which must not run other goroutines afterwards.
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		done <- h.setUp()
	}()
	if err := <-done; err != nil {
		h.close()
		return nil, err
	}
	return h, nil
}

// setUp moves the calling thread into a new namespace, and sets up its devices.
func (h *Host) setUp() error {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("create a network namespace: %w", err)
	}

	var err error
	if h.ns, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return err
	}
	if h.tun, err = openTUN(); err != nil {
		return err
	}
	return h.configure()
}

// openTUN creates the device. The descriptor is pollable only after TUNSETIFF.
func openTUN() (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}

	req, err := unix.NewIfreq(device)
	if err != nil {
		return nil, err
	}
	req.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, req); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	return os.NewFile(uintptr(fd), device), nil
}

// configure assigns addresses to the devices in the calling thread's namespace and brings them up.
func (h *Host) configure() error {
	// The ioctls need any socket of the namespace.
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(socket)

	addr := h.Addr.As4()
	for _, step := range []struct {
		device string
		ioctl  uint
		set    func(*unix.Ifreq)
	}{
		{device, unix.SIOCSIFADDR, func(r *unix.Ifreq) { must(r.SetInet4Addr(addr[:])) }},
		{device, unix.SIOCSIFNETMASK, func(r *unix.Ifreq) { must(r.SetInet4Addr([]byte{255, 255, 255, 0})) }},
		{device, unix.SIOCSIFMTU, func(r *unix.Ifreq) { r.SetUint32(mtu) }},
		{device, unix.SIOCSIFTXQLEN, func(r *unix.Ifreq) { r.SetUint32(txQueueLen) }},
		{device, unix.SIOCSIFFLAGS, func(r *unix.Ifreq) { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING) }},
		{"lo", unix.SIOCSIFFLAGS, func(r *unix.Ifreq) { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING) }},
	} {
		req, err := unix.NewIfreq(step.device)
		if err != nil {
			return err
		}
		step.set(req)

		err = unix.IoctlIfreq(socket, step.ioctl, req)
		if step.ioctl == unix.SIOCSIFTXQLEN && errors.Is(err, unix.EPERM) {
			continue // not permitted in a user namespace; the default of 500 applies
		}
		if err != nil {
			return fmt.Errorf("configure %s (ioctl %#x): %w", step.device, step.ioctl, err)
		}
	}
	return nil
}

// must panics on an error that a valid IPv4 address cannot cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// Enter moves the calling thread, and its future sockets and child processes, to the host. The
// thread must be locked and never unlocked.
func (h *Host) Enter() error {
	if err := unix.Setns(int(h.ns.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("enter the namespace of %s: %w", h.Addr, err)
	}
	return nil
}

// Dial is like net.Dialer.DialContext from the host. The address must be numeric.
func (h *Host) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	type dialed struct {
		conn net.Conn
		err  error
	}
	done := make(chan dialed, 1)
	go func() {
		runtime.LockOSThread() // never unlocked; a socket belongs to the namespace of the thread that creates it
		if err := h.Enter(); err != nil {
			done <- dialed{nil, err}
			return
		}
		var d net.Dialer
		conn, err := d.DialContext(ctx, network, address)
		done <- dialed{conn, err}
	}()
	d := <-done
	return d.conn, d.err
}

func (h *Host) close() {
	for _, f := range []*os.File{h.ns, h.tun} {
		if f != nil {
			f.Close()
		}
	}
}
