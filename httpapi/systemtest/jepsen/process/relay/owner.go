//go:build linux

package relay

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/procfs"
)

// HostVariable is the environment variable that holds a process's host number.
const HostVariable = "FAULTS_HOST"

// errNoOwner means that the connection has ended or belongs to a process without a host.
var errNoOwner = errors.New("the connection has no known owner")

// hostOf returns the host of the local process that owns the connection between from and to. This
// process is on host self.
func hostOf(from, to netip.AddrPort, self int) (int, error) {
	socket, err := socketOf(from, to)
	if err != nil {
		return 0, err
	}
	if process, err := procfs.Self(); err == nil && hasOpen(process, socket) {
		return self, nil
	}

	processes, err := procfs.AllProcs()
	if err != nil {
		return 0, err
	}
	for _, process := range processes {
		if host, ok := hostIn(process); ok && hasOpen(process, socket) {
			return host, nil
		}
	}
	return 0, errNoOwner
}

// socketOf looks up an IPv4 connection, and returns the link target of its file descriptors.
func socketOf(from, to netip.AddrPort) (string, error) {
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return "", err
	}
	sockets, err := proc.NetTCP() //nolint:staticcheck // its successor, netlink, would be a module for this one call
	if err != nil {
		return "", err
	}

	for _, s := range sockets {
		matches := isAddress(from, s.LocalAddr, s.LocalPort) && isAddress(to, s.RemAddr, s.RemPort)
		if matches && s.Inode != 0 { // 0 means that no process has it open, as in TIME_WAIT
			return fmt.Sprintf("socket:[%d]", s.Inode), nil
		}
	}
	return "", errNoOwner
}

func isAddress(a netip.AddrPort, ip net.IP, port uint64) bool {
	return port == uint64(a.Port()) && ip.Equal(a.Addr().AsSlice())
}

// hostIn returns the host in a process's environment, or false if it has none or is unreadable.
func hostIn(process procfs.Proc) (int, bool) {
	variables, _ := process.Environ() // empty if it is unreadable
	for _, variable := range variables {
		if value, ok := strings.CutPrefix(variable, HostVariable+"="); ok {
			host, err := strconv.Atoi(value)
			return host, err == nil
		}
	}
	return 0, false
}

// hasOpen reports whether a process has a file open.
func hasOpen(process procfs.Proc, file string) bool {
	files, err := process.FileDescriptorTargets()
	return err == nil && slices.Contains(files, file)
}
