//go:build !linux

package local

import "errors"

var errCPUs = errors.New("CPU pinning is supported only on Linux")

// CPUs is not supported on this system.
func CPUs() ([]int, error) { return nil, errCPUs }

// Pin is not supported on this system.
func Pin(int, []int) error { return errCPUs }

func pinThread(int, []int) error { return errCPUs }
