package local

import (
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"
)

// spawner starts children from one dedicated thread. On Linux the parent-death signal is sent when
// the creating thread exits, and Go may end any thread that is not locked to a goroutine.
type spawner struct {
	requests chan func()
}

// newSpawner returns a spawner. enter, if set, runs first on its thread, whose settings the children inherit.
func newSpawner(enter func() error) (*spawner, error) {
	s := &spawner{requests: make(chan func())}
	ready := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		var err error
		if enter != nil {
			err = enter()
		}
		ready <- err
		for request := range s.requests {
			request()
		}
	}()
	if err := <-ready; err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// close ends the thread. All children must have exited.
func (s *spawner) close() { close(s.requests) }

// start runs a program with additional environment variables, appending its output to the file
// log.
func (s *spawner) start(binary string, args, env []string, log string) (*process, error) {
	out, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer out.Close()
	cmd := exec.Command(binary, args...)
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.Env = append(cleanEnv(os.Environ()), env...)
	cmd.SysProcAttr = attributes()

	started := make(chan error, 1)
	s.requests <- func() { started <- cmd.Start() }
	if err := <-started; err != nil {
		return nil, err
	}

	p := &process{cmd: cmd, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		p.err = cmd.Wait()
	}()
	return p, nil
}

// cleanEnv drops CAIRN_ variables: they are meant for the process that starts
// the cluster, and a CAIRN_DATA would put all nodes into one directory.
func cleanEnv(env []string) []string {
	return slices.DeleteFunc(env, func(kv string) bool { return strings.HasPrefix(kv, "CAIRN_") })
}

// process is a started child.
type process struct {
	cmd  *exec.Cmd
	done chan struct{} // closed after Wait returns
	err  error         // of Wait; read after done
}

func (p *process) pid() int { return p.cmd.Process.Pid }

func (p *process) exited() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// state describes the exit status. The process must have exited.
func (p *process) state() string {
	if p.err != nil {
		return p.err.Error()
	}
	return "exit status 0"
}

// stop asks the process to end, and kills it if it has not within grace.
func (p *process) stop(grace time.Duration) {
	p.terminate()
	timer := time.AfterFunc(grace, p.kill)
	<-p.done
	timer.Stop()
}
