package worker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"strconv"
	"syscall"

	"cairn/cluster/worker/internal/confine"
)

// Flag is the first argument of a worker. It is a flag and not a command, so that a program which does not call Main,
// such as a test, rejects it.
const Flag = "--worker"

// Main runs one task for the node that has started this process, and returns the exit code. args are those after Flag.
// The task may still be running, so the process must exit.
func Main(args []string) int {
	if err := serve(args); err != nil {
		fmt.Fprintln(os.Stderr, "fatal error:", err) // as Go's runtime does; see outOfMemory
		return 1
	}
	return 0
}

// serve takes the name of a task, the bytes of memory, and optionally the descriptor of a file.
func serve(args []string) error {
	if len(args) < 2 || tasks[args[0]] == nil {
		return errors.New("only a node can start a worker")
	}
	memory, err := strconv.ParseInt(args[1], 10, 64)
	if err != nil {
		return err
	}
	var file *io.SectionReader
	if len(args) > 2 {
		if file, err = openInherited(args[2]); err != nil {
			return err
		}
	}

	// systemd sends SIGTERM to all processes of a service, but a node that stops still finishes its requests.
	signal.Ignore(syscall.SIGTERM)
	// The collector's limit is only a goal, which a large allocation overshoots. It keeps garbage from reaching the
	// real limit.
	debug.SetMemoryLimit(memory / 8 * 5)
	exceeded, err := confine.Self(memory)
	if err != nil {
		return fmt.Errorf("set the limits: %w", err)
	}

	done := make(chan error, 2)
	go func() {
		input, err := readMessage(os.Stdin, nil)
		if err != nil {
			done <- err
			return
		}

		// A node that has crashed cannot kill its worker, but its end of the pipe is closed.
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin) // an error means the same
			done <- errors.New("the node has exited")
		}()
		done <- respond(tasks[args[0]], input, file)
	}()

	select {
	case err := <-done:
		return err
	case <-exceeded:
		return errors.New("out of memory")
	}
}

func openInherited(descriptor string) (*io.SectionReader, error) {
	number, err := strconv.ParseUint(descriptor, 10, 64)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(number), "upload")
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	return io.NewSectionReader(file, 0, info.Size()), nil
}

// respond runs a task, and sends its output and its response.
func respond(t *task, input []byte, file *io.SectionReader) error {
	output := bufio.NewWriterSize(outputWriter{os.Stdout}, 256<<10)
	response, err := execute(context.Background(), t, input, Streams{File: file, Output: output})
	if err != nil {
		return err
	}
	if err := output.Flush(); err != nil {
		return err
	}
	return writeFrame(os.Stdout, false, response)
}
