// Command bench runs Cairn's benchmarks. It is not part of the product.
//
// Each benchmark starts a cluster of child processes from the cairn binary (--cairn), measures it
// with package crowd or load, and prints a table. The generator shares the
// machine with the nodes, and the speed of a shared machine varies from minute to minute, so every
// comparison is between measurements that alternate within one run.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := newRoot().ExecuteContext(ctx)
	stop()
	if err != nil {
		os.Exit(1)
	}
}

// options are the flags that all benchmarks share.
type options struct {
	cairn      string
	partitions int
	json       bool

	http *http.Client // for nodes with a self-signed certificate, and otherwise nil
}

func newRoot() *cobra.Command {
	var o options
	root := &cobra.Command{Use: "bench", Short: "Benchmarks of Cairn", SilenceUsage: true}
	root.CompletionOptions.DisableDefaultCmd = true
	f := root.PersistentFlags()
	f.StringVar(&o.cairn, "cairn", "./cairn", "`PATH` of the cairn binary")
	f.IntVar(&o.partitions, "partitions", 0, "at least `N` partitions (default: one per node)")
	f.BoolVar(&o.json, "json", false, "print JSON instead of a table")
	root.AddCommand(
		crowdCommand(&o), scaleCommand(&o), throughputCommand(&o), overloadCommand(&o), failureCommand(&o),
		watchedCommand(&o), serviceCommand(&o), backupCommand(&o), compareCommand(&o), featuresCommand(&o),
		baselineCommand(),
	)
	return root
}

// command returns a command that runs a benchmark and reports its results. The results of a
// benchmark that fails are reported as far as they go.
func (o *options) command(name, short, long string, run func(context.Context) (*table, error)) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Long: short + ".\n\n" + long, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			t, err := run(cmd.Context())
			if t == nil || len(t.rows) == 0 {
				return err
			}
			write := t.writeText
			if o.json {
				write = t.writeJSON
			}
			return errors.Join(err, write(cmd.OutOrStdout()))
		},
	}
}

// progress prints a line on stderr.
func progress(format string, args ...any) { fmt.Fprintf(os.Stderr, format+"\n", args...) }
