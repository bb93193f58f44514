//go:build full && linux

package process

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"cairn/cluster/clustertest"
)

// clockVariable names the file that holds the offset of a node's wall clock, in nanoseconds. The variable lacks the
// prefix CAIRN_, because it is not a setting of the product.
const clockVariable = "FAULTS_CLOCK"

// clockChanges add an adjustable offset to time.Now for the whole program, including the standard
// library. As with a real clock step, the monotonic clock is unaffected.
var clockChanges = []clustertest.Change{
	{
		File: clustertest.Goroot + "src/time/time.go",
		Old:  "	sec, nsec, mono := runtimeNow()\n	if mono == 0 {",
		New: `	sec, nsec, mono := runtimeNow()
	if skew := FaultSkew.Load(); skew != 0 {
		sec, nsec = sec+skew/1e9, nsec+int32(skew%1e9)
		if nsec < 0 {
			sec, nsec = sec-1, nsec+1e9
		} else if nsec >= 1e9 {
			sec, nsec = sec+1, nsec-1e9
		}
	}
	if mono == 0 {`,
	},
	{
		File: clustertest.Goroot + "src/time/faultskew.go", New: `package time

import "sync/atomic"

// FaultSkew is the offset of Now, in nanoseconds.
var FaultSkew atomic.Int64
`,
	},
	{
		File: "faultclock.go", New: `package main

import (
	"os"
	"strconv"
	"time"
)

// Apply the offset before main starts, then poll the file for changes.
func init() {
	file := os.Getenv("` + clockVariable + `")
	if file == "" {
		return // a worker does not inherit its node's environment
	}
	move := func() {
		text, err := os.ReadFile(file)
		if err != nil {
			panic(err)
		}
		skew, err := strconv.ParseInt(string(text), 10, 64)
		if err != nil {
			panic(err)
		}
		time.FaultSkew.Store(skew)
	}
	move()
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			move()
		}
	}()
}
`,
	},
}

func (r *rig) clockFile(i int) string { return filepath.Join(r.dir, "clock-"+strconv.Itoa(i)) }

// setClock sets a node's wall clock offset. It affects only binaries built with clockChanges.
func (r *rig) setClock(i int, off time.Duration) {
	path := r.clockFile(i)
	err := os.WriteFile(path+".tmp", []byte(strconv.FormatInt(int64(off), 10)), 0o600)
	if err == nil {
		err = os.Rename(path+".tmp", path)
	}
	if err != nil {
		r.t.Error(err)
	}
}
