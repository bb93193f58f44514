//go:build linux

package relay

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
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
	if hasOpen("/proc/self", socket) {
		return self, nil
	}

	environments, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		return 0, err
	}
	for _, path := range environments {
		host, ok := hostIn(path)
		if ok && hasOpen(filepath.Dir(path), socket) {
			return host, nil
		}
	}
	return 0, errNoOwner
}

// socketOf looks up a connection in /proc/net/tcp (proc_pid_net(5)) and returns the link target of
// its file descriptors.
func socketOf(from, to netip.AddrPort) (string, error) {
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return "", err
	}

	const local, remote, inode = 1, 2, 9 // columns
	wantLocal := kernelAddress(from)
	wantRemote := kernelAddress(to)
	for line := range strings.Lines(string(table)) {
		f := strings.Fields(line)
		matches := len(f) > inode && f[local] == wantLocal && f[remote] == wantRemote
		if matches && f[inode] != "0" { // 0 means that no process has it open, as in TIME_WAIT
			return "socket:[" + f[inode] + "]", nil
		}
	}
	return "", errNoOwner
}

// kernelAddress formats an IPv4 address as /proc/net/tcp does, in native byte order.
func kernelAddress(a netip.AddrPort) string {
	ip := a.Addr().Unmap().As4()
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(ip[:]), a.Port())
}

// hostIn returns the host in a process's environment, or false if it has none or is unreadable.
func hostIn(environ string) (int, bool) {
	raw, err := os.ReadFile(environ)
	if err != nil {
		return 0, false
	}
	for kv := range bytes.SplitSeq(raw, []byte{0}) {
		if value, ok := bytes.CutPrefix(kv, []byte(HostVariable+"=")); ok {
			host, err := strconv.Atoi(string(value))
			return host, err == nil
		}
	}
	return 0, false
}

// hasOpen reports whether a process has a file open.
func hasOpen(process, file string) bool {
	list, err := os.ReadDir(process + "/fd")
	if err != nil {
		return false
	}
	for _, fd := range list {
		if is, err := os.Readlink(process + "/fd/" + fd.Name()); err == nil && is == file {
			return true
		}
	}
	return false
}
