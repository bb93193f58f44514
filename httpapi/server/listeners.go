package server

import (
	"errors"
	"fmt"
	"net"
	"syscall"

	"cairn/cluster/admission"
)

// listen opens a TCP port. what names its purpose in the error.
func listen(addr, what string) (net.Listener, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("listen for %s: %w", what, explainListen(err))
	}
	return l, nil
}

// explainListen adds the remedy to the error for a privileged port.
func explainListen(err error) error {
	if errors.Is(err, syscall.EACCES) {
		return fmt.Errorf("%w; to use ports below 1024, run: sudo setcap cap_net_bind_service=+ep PATH/TO/cairn", err)
	}
	return err
}

// connectionLimit caps the configured limit at three quarters of the open file limit, and at what fits into the
// node's memory.
func connectionLimit(configured int) int {
	if memory := availableMemory(); memory > 0 {
		configured = min(configured, int(memory/admission.ConnectionBytes))
	}
	return max(1, int(min(uint64(configured), openFileLimit()/4*3)))
}

// advertised returns the address to advertise: configured if it is set, and otherwise bound. Port
// 0 is replaced by the bound port, and a wildcard address by host.
func advertised(configured string, bound net.Addr, host string) string {
	h, port, _ := net.SplitHostPort(bound.String())
	if configured != "" {
		var p string
		if h, p, _ = net.SplitHostPort(configured); p != "0" {
			port = p
		}
	}
	if ip := net.ParseIP(h); h == "" || (ip != nil && ip.IsUnspecified()) {
		h = host
	}
	return net.JoinHostPort(h, port)
}

// externalIP returns the host's first global unicast IPv4 address, or the loopback address.
func externalIP() string {
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if ip, ok := a.(*net.IPNet); ok && ip.IP.IsGlobalUnicast() && ip.IP.To4() != nil {
			return ip.IP.String()
		}
	}
	return "127.0.0.1"
}
