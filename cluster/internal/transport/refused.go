package transport

import (
	"errors"
	"runtime"
	"syscall"
)

// wsaConnRefused is WSAECONNREFUSED. Package syscall defines ECONNREFUSED on Windows too, but the
// system never returns it.
const wsaConnRefused = syscall.Errno(10061)

// IsRefused reports whether err means that the host is up and nothing listens on the port.
func IsRefused(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || (runtime.GOOS == "windows" && errors.Is(err, wsaConnRefused))
}
