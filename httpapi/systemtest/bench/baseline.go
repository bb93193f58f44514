package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/fsm"
	"cairn/httpapi/cli/demo/load"
	"cairn/httpapi/cli/demo/local"
	"cairn/httpapi/rest"
)

// bootstrapPath receives the addresses of the other peers of the Raft baseline.
const bootstrapPath = "/bootstrap"

// startBaseline runs this program as a baseline server until the cluster stops.
func (b *testbed) startBaseline(ctx context.Context, args ...string) (local.Ready, int, error) {
	self, err := os.Executable()
	if err != nil {
		return local.Ready{}, 0, err
	}
	return b.Helper(ctx, b.newID(), self, append([]string{"baseline"}, args...)...)
}

// noopBaseline starts a server that only decodes requests, and returns conf directed at it.
func (b *testbed) noopBaseline(ctx context.Context, conf load.Config) (load.Config, error) {
	ready, pid, err := b.startBaseline(ctx)
	conf.Addrs = []string{ready.HTTP}
	conf.PIDs = []int{pid}
	return conf, err
}

// raftBaseline starts a Raft group of n processes, and returns conf directed at its leader.
func (b *testbed) raftBaseline(ctx context.Context, conf load.Config, n int) (load.Config, error) {
	conf.PIDs = nil
	var followers []string
	for i := range n {
		ready, pid, err := b.startBaseline(ctx, "--raft")
		if err != nil {
			return conf, err
		}
		conf.PIDs = append(conf.PIDs, pid)
		if i == 0 {
			conf.Addrs = []string{ready.HTTP}
		} else {
			followers = append(followers, ready.Cluster)
		}
	}

	body := bytes.NewBufferString(strings.Join(followers, " "))
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, conf.Addrs[0]+bootstrapPath, body)
	if err != nil {
		return conf, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return conf, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(resp.Body) // only for the message
		return conf, fmt.Errorf("bootstrap the Raft baseline: %s", text)
	}
	return conf, nil
}

func baselineCommand() *cobra.Command {
	var readyFile string
	var withRaft bool
	cmd := &cobra.Command{
		Use: "baseline", Short: "Run a baseline server", Hidden: true, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return serveBaseline(cmd.Context(), readyFile, withRaft) },
	}
	cmd.Flags().StringVar(&readyFile,
		"ready-file", "", "write the bound addresses to this `FILE`, and keep data next to it")
	cmd.Flags().BoolVar(&withRaft, "raft", false, "commit each request to a Raft group")
	return cmd
}

func serveBaseline(ctx context.Context, readyFile string, withRaft bool) error {
	var ready local.Ready
	mux := http.NewServeMux()
	apply := func([]byte) (uint64, error) { return 1, nil }
	if withRaft {
		dir, err := os.MkdirTemp(filepath.Dir(readyFile), "raft-")
		if err != nil {
			return err
		}
		peer, err := openPeer(dir)
		if err != nil {
			return err
		}
		defer peer.Close()
		apply = peer.Apply
		ready.Cluster = peer.Addr()
		mux.HandleFunc(bootstrapPath, func(w http.ResponseWriter, r *http.Request) {
			addrs, err := io.ReadAll(r.Body)
			if err == nil {
				err = peer.Bootstrap(strings.Fields(string(addrs)))
			}
			if err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		})
	}
	mux.Handle("/", submissionHandler(apply))

	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	context.AfterFunc(ctx, func() { server.Close() })

	ready.HTTP = "http://" + l.Addr().String()
	if err := local.WriteReady(readyFile, ready); err != nil {
		return err
	}
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// submissionHandler does the work of any JSON API: it decodes a submission, passes the body to
// apply, and encodes a response of the usual size.
func submissionHandler(apply func([]byte) (uint64, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var in rest.NewSubmission
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, 1<<20))
		if err == nil {
			err = json.Unmarshal(body, &in)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}

		n, err := apply(body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(rest.Submission{ // fails only if the client has disconnected
			Submission: strconv.FormatUint(n, 10), Key: strings.Trim(r.Header.Get("Idempotency-Key"), `"`),
			Verdict: "incorrect", Clue: in.Clue, Unlocked: []fsm.ClueID{},
		})
	}
}
