//go:build full

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/procfs"
)

func TestFindCgroup(t *testing.T) {
	cpuMount := &procfs.MountInfo{
		Root: "/", MountPoint: "/cg/cpu", FSType: "cgroup", SuperOptions: map[string]string{"cpu": ""},
	}
	unifiedMount := &procfs.MountInfo{Root: "/", MountPoint: "/cg", FSType: "cgroup2"}
	containerMount := &procfs.MountInfo{Root: "/docker/c1", MountPoint: "/cg", FSType: "cgroup2"}
	cpu := procfs.Cgroup{HierarchyID: 3, Controllers: []string{"cpu", "cpuacct"}, Path: "/user"}
	unified := procfs.Cgroup{Path: "/docker/c1/job"}

	for _, tt := range []struct {
		name   string
		groups []procfs.Cgroup
		mounts []*procfs.MountInfo
		want   cgroup // zero for an error
	}{
		{
			"both versions",
			[]procfs.Cgroup{unified, cpu},
			[]*procfs.MountInfo{unifiedMount, cpuMount},
			cgroup{"/cg/cpu/user", 1},
		},
		{"version 2", []procfs.Cgroup{unified}, []*procfs.MountInfo{unifiedMount}, cgroup{"/cg/docker/c1/job", 2}},
		{"a part is mounted", []procfs.Cgroup{unified}, []*procfs.MountInfo{containerMount}, cgroup{"/cg/job", 2}},
		{"another part is mounted", []procfs.Cgroup{{Path: "/other"}}, []*procfs.MountInfo{containerMount}, cgroup{}},
		{"cpu is not mounted", []procfs.Cgroup{unified, cpu}, []*procfs.MountInfo{unifiedMount}, cgroup{}},
	} {
		if got, err := findCgroup(tt.groups, tt.mounts); got != tt.want || (err == nil) != (tt.want != cgroup{}) {
			t.Errorf("%s: got %v, %v, want %v", tt.name, got, err, tt.want)
		}
	}
}

// TestQuotaThrottles limits a busy process with the cgroups of this machine.
func TestQuotaThrottles(t *testing.T) {
	q, err := newQuotas(1)
	if err != nil {
		t.Skip("SKIPPED:", err)
	}
	t.Log("cgroups of version", q.parent.version)

	busy := exec.Command("sh", "-c", "i=0; while [ $i -lt 100000000 ]; do i=$((i+1)); done")
	if err := busy.Start(); err != nil {
		t.Fatal(err)
	}
	if err := q.add([]int{busy.Process.Pid}); err != nil {
		t.Error(err)
	}
	if err := q.limit(minShare); err != nil {
		t.Error(err)
	}

	throttled := 0
	for end := time.Now().Add(time.Minute); throttled == 0 && time.Now().Before(end); time.Sleep(quotaPeriod) {
		stat, _ := os.ReadFile(filepath.Join(q.groups[0].dir, "cpu.stat"))
		_, count, _ := strings.Cut(string(stat), "nr_throttled ")
		count, _, _ = strings.Cut(count, "\n")
		throttled, _ = strconv.Atoi(count)
	}
	if throttled == 0 {
		t.Error("the kernel has never stopped the process")
	}

	busy.Process.Kill()
	busy.Wait()
	if err := q.close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(q.groups[0].dir); err == nil {
		t.Error("the group remains")
	}
}
