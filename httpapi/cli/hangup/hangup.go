// Package hangup receives the process's SIGHUP, whose default action would end the process.
//
// Importing the package installs the handler, because the program's other packages take most of the time before main.
// Go initializes a package as soon as its imports are initialized, so this package must import nothing large.
package hangup

import (
	"context"
	"os"
	"os/signal"
	"syscall"
)

// signals keeps a signal until Until receives it. ignored is set if the process was started as by nohup.
var signals, ignored = listen()

// listen installs the handler. When a terminal closes, both the shell and the kernel may send the signal. The handler
// is never removed, because the second signal would then kill the process during its shutdown.
func listen() (received chan os.Signal, wasIgnored bool) {
	wasIgnored = signal.Ignored(syscall.SIGHUP) // read first: Notify stops ignoring the signal
	received = make(chan os.Signal, 1)
	signal.Notify(received, syscall.SIGHUP)
	return received, wasIgnored
}

// Until returns a context that is canceled when a SIGHUP asks the process to stop. It must be called only once.
//
// By convention SIGHUP means either "reload the configuration" or "the terminal has closed". So each one is
// first passed to reload, which returns true if the running command has handled it. Otherwise the context
// is canceled, unless the process was started with the signal ignored.
func Until(reload func() bool) context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		for range signals {
			if !reload() && !ignored {
				return
			}
		}
	}()
	return ctx
}
