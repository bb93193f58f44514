package local

import (
	"errors"
	"slices"
	"time"
)

// A slow node is stopped for SlowPause of every SlowPeriod, as a process under a low CPU quota is.
const (
	SlowPause  = 180 * time.Millisecond
	SlowPeriod = 200 * time.Millisecond
)

// SlowDown makes a node slow until done is closed. It needs CanThrottle.
func (c *Cluster) SlowDown(i int, done <-chan struct{}) error {
	return Throttle([]int{c.PID(i)}, SlowPause, SlowPeriod, done)
}

// Throttle stops processes for pause in every period, until done is closed. It needs CanThrottle.
func Throttle(pids []int, pause, period time.Duration, done <-chan struct{}) error {
	if slices.Contains(pids, 0) { // kill(0) would stop this process group
		return errors.New("a node is not running")
	}
	forAll := func(do func(pid int) error) (err error) {
		for _, pid := range pids {
			err = errors.Join(err, do(pid))
		}
		return err
	}

	for {
		pids = append(slices.Clone(pids[1:]), pids[0]) // the order of the signals affects a process's share

		err := forAll(suspend)
		time.Sleep(pause) // not interruptible: the processes must be resumed
		if err := errors.Join(err, forAll(resume)); err != nil {
			return err
		}
		select {
		case <-done:
			return nil
		case <-time.After(period - pause):
		}
	}
}
