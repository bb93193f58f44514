// Command cairn runs a node of a treasure-hunt cluster, and is also the command-line client of
// a running cluster. Start with "cairn help" or "cairn demo".
//
// This file only connects the process (arguments, standard streams, signals and the exit code) to
// package httpapi/cli, which has the commands. The command that runs a node passes its flags to package
// httpapi/server, which opens a [cairn/cluster.Node] and serves the REST API on top of it.
package main

import (
	"context"
	"embed"
	"io/fs"
	"os"
	"os/signal"
	"syscall"

	"cairn/httpapi/cli"
	"cairn/httpapi/cli/hangup"
)

// docs holds the example hunts and the help. They are embedded here because go:embed cannot name a file above its
// package.
//
//go:embed docs/examples/*/*
//go:embed docs/*.md docs/*/*.md docs/images docs/deploy/user-data.sh
var docs embed.FS

func main() {
	examples, _ := fs.Sub(docs, "docs/examples") // fails only for an invalid path
	help, _ := fs.Sub(docs, "docs")
	app := cli.New(cli.Config{
		Stdin:    os.Stdin,
		Stdout:   os.Stdout,
		Stderr:   os.Stderr,
		Getenv:   os.Getenv,
		Environ:  os.Environ,
		Program:  os.Args[0],
		Examples: examples,
		Help:     help,
	})

	// The first Ctrl-C, SIGTERM or hangup cancels ctx, which asks the command to shut down in order.
	ctx, stop := signal.NotifyContext(hangup.Until(app.Reload), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() {
		// Ctrl-C also terminates the reader of a pipe, such as tee. The next write to that pipe raises
		// SIGPIPE, which would kill this process before it has shut down.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)

		// Restore the default action, so that a second signal kills a shutdown that hangs.
		stop()
	})

	os.Exit(app.Run(ctx, os.Args[1:]))
}
