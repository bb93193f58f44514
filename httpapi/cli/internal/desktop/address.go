package desktop

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"sync"
	"time"

	"cairn/fsm"
)

const (
	defaultPort = 8080
	// portsTried is how many consecutive ports a start tries.
	portsTried = 100
	// networkCheckInterval is how soon links follow a change of the computer's address.
	networkCheckInterval = 2 * time.Second
)

// lastAddress is what earlier starts have used. Printed codes contain the address, so it should stay the same.
type lastAddress struct {
	Port int    `json:"port"`          // that of the first start, which later ones prefer
	URL  string `json:"url,omitempty"` // the latest address for phones

	// FormerURL and MovedAt are those of rest.Disruptions.
	FormerURL string   `json:"former_url,omitempty"`
	MovedAt   fsm.Time `json:"moved_at,omitzero"`
}

// readLastAddress returns the zero value if the file is missing or invalid.
func readLastAddress(path string) (last lastAddress) {
	text, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(text, &last) != nil || last.Port < 1 || last.Port > 65535 {
		return lastAddress{}
	}
	return last
}

// writeJSON replaces a file in Cairn's folder.
func writeJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return writePrivate(path, append(text, '\n'))
}

// freePort returns the first port from preferred on that no other program uses. Zero stands for defaultPort.
func freePort(preferred int) (port int, err error) {
	first := cmp.Or(preferred, defaultPort)
	for port = first; port < first+portsTried; port++ {
		if err = checkPort(port); err == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("none of the ports %d to %d can be used: %w", first, port-1, err)
}

func checkPort(port int) error {
	// On macOS and Windows, a program that listens on loopback does not keep another from listening on all addresses.
	// It would receive the browser's connection, and with it the secret. An open port accepts at once, but Windows
	// takes seconds to report a closed one.
	for _, loopback := range []string{"127.0.0.1", "[::1]"} {
		if conn, err := net.DialTimeout("tcp", fmt.Sprintf("%s:%d", loopback, port), 200*time.Millisecond); err == nil {
			conn.Close()
			return fmt.Errorf("another program listens on port %d", port)
		}
	}

	l, err := net.Listen("tcp", fmt.Sprintf(":%d", port))
	if err != nil {
		return err
	}
	return l.Close()
}

// cachedNetworkURL returns networkURL as a function that is cheap enough for every request. A laptop changes its
// network while the node runs.
func cachedNetworkURL(port int) func() string {
	var (
		mu      sync.Mutex
		url     string
		checked time.Time
	)
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(checked) >= networkCheckInterval {
			url = networkURL(port)
			checked = time.Now()
		}
		return url
	}
}

// networkURL returns the base URL at which phones on the local network reach a port of this computer, or "" if it
// is on no network.
func networkURL(port int) string {
	addr := chooseAddress(interfaceAddresses(), defaultRouteAddress())
	if !addr.IsValid() {
		return ""
	}
	return fmt.Sprintf("http://%s:%d", addr, port)
}

// interfaceAddress is an IPv4 address of a network interface that is up.
type interfaceAddress struct {
	name  string
	flags net.Flags
	addr  netip.Addr
}

// virtualInterface matches the usual names of the interfaces of containers, virtual machines and VPNs.
var virtualInterface = regexp.MustCompile(
	`(?i)^(docker|br-|veth|virbr|lxc|lxd|podman|cni|vmnet|vmware|vbox|virtualbox|tap|zt)|vpn|tailscale|wireguard|zerotier`,
)

// chooseAddress returns the address that phones most likely reach, or the zero value. That is the one of the default
// route, unless the route leads into a VPN, or the network has no way to the internet.
func chooseAddress(all []interfaceAddress, defaultRoute netip.Addr) (chosen netip.Addr) {
	for _, a := range all {
		isLAN := a.flags&net.FlagBroadcast != 0 && a.flags&net.FlagPointToPoint == 0 && a.addr.IsGlobalUnicast()
		switch {
		case !isLAN || virtualInterface.MatchString(a.name):
		case a.addr == defaultRoute:
			return a.addr
		case !chosen.IsValid():
			chosen = a.addr
		}
	}

	// The only connection may have a virtual name, as on Windows with an external switch of Hyper-V.
	if !chosen.IsValid() && defaultRoute.IsPrivate() {
		return defaultRoute
	}
	return chosen
}

// interfaceAddresses omits the interfaces that cannot be read.
func interfaceAddresses() (all []interfaceAddress) {
	interfaces, _ := net.Interfaces()
	for _, i := range interfaces {
		if i.Flags&net.FlagRunning == 0 {
			continue
		}
		addrs, _ := i.Addrs()
		for _, a := range addrs {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && prefix.Addr().Is4() {
				all = append(all, interfaceAddress{i.Name, i.Flags, prefix.Addr()})
			}
		}
	}
	return all
}

// defaultRouteAddress returns the address from which this computer reaches the internet, or the zero value.
func defaultRouteAddress() netip.Addr {
	conn, err := net.Dial("udp4", "192.0.2.1:9") // selects a route; nothing is sent
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	local, _ := netip.ParseAddrPort(conn.LocalAddr().String())
	return local.Addr()
}
