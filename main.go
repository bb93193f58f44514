// Command cairn runs a node of a treasure-hunt cluster, and is also the command-line client of
// a running cluster. Start with "cairn help" or "cairn demo".
package main

import (
	"context"
	"embed"
	"io/fs"
	"os"
	"os/signal"
	"syscall"

	"cairn/httpapi/cli"
)

//go:embed docs/examples/*/*
var docs embed.FS

func main() {
	examples, _ := fs.Sub(docs, "docs/examples") // fails only for an invalid path
	app := cli.New(cli.Config{
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv, Examples: examples,
	})
	ctx, stop := signal.NotifyContext(untilHangup(app.Reload), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, func() {
		// Ctrl-C also terminates the reader of a pipe, such as tee. Catch SIGPIPE, which would
		// otherwise kill this process before it has shut down.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
		stop() // restore the default action, so that a second signal kills the process
	})
	os.Exit(app.Run(ctx, os.Args[1:]))
}

// untilHangup returns a context that is canceled by a SIGHUP that reload does not handle, unless the
// signal was ignored (nohup). The handler stays installed because both the shell and the kernel may
// send the signal.
func untilHangup(reload func() bool) context.Context {
	ignored := signal.Ignored(syscall.SIGHUP)
	ctx, cancel := context.WithCancel(context.Background())
	hangup := make(chan os.Signal, 1)
	signal.Notify(hangup, syscall.SIGHUP)
	go func() {
		defer cancel()
		for range hangup {
			if !reload() && !ignored {
				return
			}
		}
	}()
	return ctx
}
