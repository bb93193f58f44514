package features

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cairn/httpapi/cli/demo/local"
)

// ErrUnsupported means that a build lacks the operation, the parameter, the command or the flag of a step.
var ErrUnsupported = errors.New("this build lacks the feature")

// exitUsage is the exit code of an invalid command line.
const exitUsage = 2

// Session performs the steps of one scenario with one build. It is not safe for concurrent use.
type Session struct {
	// RunCommand starts a command and waits for it. The caller can replace it, to measure the process.
	RunCommand func(*exec.Cmd) error

	cluster    *local.Cluster
	dir        string
	values     map[string][]string
	parameters map[string][]string // of the operations that the build has, by their ids
}

// NewSession writes the input's files into the empty directory dir.
func NewSession(ctx context.Context, cluster *local.Cluster, dir string, in *Input) (*Session, error) {
	for name, content := range in.files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return nil, err
		}
	}
	s := &Session{RunCommand: (*exec.Cmd).Run, cluster: cluster, dir: dir, values: maps.Clone(in.values)}
	return s, s.readOperations(ctx)
}

// Do performs a step with all its repetitions.
func (s *Session) Do(ctx context.Context, step Step) error {
	if step.action != nil {
		return step.action(ctx, s)
	}

	count := 1
	if step.over != "" {
		if count = len(s.values[step.over]); count == 0 {
			return fmt.Errorf("there is no %s", step.over)
		}
	}

	kept := make([]map[string][]string, count)
	repetitions, ctx := errgroup.WithContext(ctx)
	if !step.parallel {
		repetitions.SetLimit(1)
	}
	for i := range count {
		repetitions.Go(func() (err error) {
			if step.op == nil {
				return s.run(ctx, s.expand(step.command, i))
			}
			kept[i], err = s.call(ctx, step, i)
			return err
		})
	}
	if err := repetitions.Wait(); err != nil {
		return err
	}

	for name := range step.kept {
		s.values[name] = nil
		for _, values := range kept {
			s.values[name] = append(s.values[name], values[name]...)
		}
	}
	return nil
}

// expand replaces the names in a text by their values in the repetition i.
func (s *Session) expand(text string, i int) string {
	return os.Expand(text, func(name string) string {
		switch values := s.values[name]; {
		case name == "i":
			return strconv.Itoa(i)
		case name == "now":
			return time.Now().UTC().Format(time.RFC3339Nano)
		case len(values) == 0:
			return "$" + name // the request fails, and its error shows the name
		default:
			return values[i%len(values)]
		}
	})
}

// run runs a command, and discards its output.
func (s *Session) run(ctx context.Context, command string) error {
	var stderr bytes.Buffer
	cmd := s.cluster.Command(ctx, strings.Fields(command)...)
	cmd.Dir = s.dir
	cmd.Stderr = &stderr

	err := s.RunCommand(cmd)
	if err == nil {
		return nil
	}
	if cmd.ProcessState.ExitCode() == exitUsage {
		err = ErrUnsupported
	}
	const shown = 400
	return fmt.Errorf("%w: %s", err, cmp.Or(stderr.String()[max(0, stderr.Len()-shown):], "no message"))
}

// joinTwoNodes ends when both new nodes have a replica of every partition.
func joinTwoNodes(ctx context.Context, s *Session) error {
	for range 2 {
		if _, err := s.cluster.Add(ctx); err != nil {
			return err
		}
	}
	return s.cluster.Settled(ctx)
}

// restartNode ends when the first node serves again, and has caught up.
func restartNode(ctx context.Context, s *Session) error {
	s.cluster.Kill(0)
	if err := s.cluster.Restart(ctx, 0); err != nil {
		return err
	}
	return s.cluster.Settled(ctx)
}
