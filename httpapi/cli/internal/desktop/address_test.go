package desktop

import (
	"net"
	"net/netip"
	"testing"
)

func TestChooseAddress(t *testing.T) {
	lan := func(name, addr string) interfaceAddress {
		return interfaceAddress{name, net.FlagBroadcast, netip.MustParseAddr(addr)}
	}
	var (
		docker     = lan("docker0", "172.17.0.1")
		hyperV     = lan("vEthernet (External)", "192.168.1.8")
		cable      = lan("eth0", "10.0.0.5")
		wifi       = lan("wlan0", "192.168.1.9")
		unassigned = lan("eth1", "169.254.3.4")
		vpn        = interfaceAddress{"utun3", net.FlagPointToPoint, netip.MustParseAddr("10.8.0.2")}
		none       interfaceAddress
	)

	for name, tt := range map[string]struct {
		all         []interfaceAddress
		route, want interfaceAddress
	}{
		"two networks":        {[]interfaceAddress{cable, wifi}, wifi, wifi},
		"a VPN":               {[]interfaceAddress{vpn, docker, wifi}, vpn, wifi},
		"no internet":         {[]interfaceAddress{docker, unassigned, wifi}, none, wifi},
		"only a virtual name": {[]interfaceAddress{hyperV}, hyperV, hyperV},
		"no network":          {[]interfaceAddress{docker}, none, none},
	} {
		if got := chooseAddress(tt.all, tt.route.addr); got != tt.want.addr {
			t.Errorf("%s: got %v, want %v", name, got, tt.want.addr)
		}
	}
}
