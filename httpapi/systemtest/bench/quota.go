package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/procfs"
)

// A CPU quota makes each node a small machine, so that a large cluster can be saturated on a few cores. The kernel lets
// a process run for its share of every period, and then stops it until the next. See "CFS Bandwidth Control" and
// "Control Group v2" in the documentation of Linux.

// quotaPeriod is short compared with the timeouts of a node. With 6 % of it, a node runs for 3 ms at a time.
const quotaPeriod = 50 * time.Millisecond

// minShare is the least quota that the kernel accepts, which is 1 ms.
const minShare = float64(time.Millisecond) / float64(quotaPeriod)

// cgroup is the directory of a control group that has the CPU controller.
type cgroup struct {
	dir     string
	version int
}

// ownCgroup returns the control group of this process.
func ownCgroup() (cgroup, error) {
	self, err := procfs.Self()
	if err != nil {
		return cgroup{}, err
	}
	groups, errGroups := self.Cgroups()
	mounts, errMounts := self.MountInfo()
	if err := errors.Join(errGroups, errMounts); err != nil {
		return cgroup{}, err
	}
	return findCgroup(groups, mounts)
}

// findCgroup prefers version 1. A system can mount both versions, and a controller then belongs to version 2 only if no
// hierarchy of version 1 has it.
func findCgroup(groups []procfs.Cgroup, mounts []*procfs.MountInfo) (cgroup, error) {
	for _, version := range []int{1, 2} {
		i := slices.IndexFunc(groups, func(g procfs.Cgroup) bool {
			if version == 1 {
				return slices.Contains(g.Controllers, "cpu")
			}
			return g.HierarchyID == 0
		})
		if i < 0 {
			continue
		}

		for _, mount := range mounts {
			_, hasCPU := mount.SuperOptions["cpu"]
			isVersion := (version == 1 && mount.FSType == "cgroup" && hasCPU) ||
				(version == 2 && mount.FSType == "cgroup2")

			// A container may have mounted only a part of the hierarchy.
			below, err := filepath.Rel(mount.Root, groups[i].Path)
			if isVersion && err == nil && !strings.HasPrefix(below, "..") {
				return cgroup{filepath.Join(mount.MountPoint, below), version}, nil
			}
		}
		return cgroup{}, fmt.Errorf("the cgroup %s of version %d is not mounted", groups[i].Path, version)
	}
	return cgroup{}, errors.New("this process is in no cgroup with the CPU controller")
}

func (g cgroup) write(file string, value any) error {
	return os.WriteFile(filepath.Join(g.dir, file), fmt.Append(nil, value), 0o644)
}

// quotas has a control group for each node, below that of this process.
type quotas struct {
	parent     cgroup
	groups     []cgroup
	enabledCPU bool // in the parent, which only version 2 needs
}

// newQuotas creates groups without a limit. It must be closed, after their processes have ended.
func newQuotas(n int) (*quotas, error) {
	parent, err := ownCgroup()
	q := &quotas{parent: parent}
	if err == nil {
		err = q.create(n)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("this benchmark limits the nodes' CPU time with Linux cgroups, and may "+
			"not create them (%w); run it in a cgroup of its own that has the cpu controller: "+
			"sudo systemd-run --scope -p Delegate=cpu COMMAND (or without sudo, with --user)", err), q.close())
	}
	return q, nil
}

func (q *quotas) create(n int) error {
	for i := range n {
		dir, err := os.MkdirTemp(q.parent.dir, fmt.Sprintf("cairn-bench-%d-%d-", os.Getpid(), i))
		if err != nil {
			return err
		}
		g := cgroup{dir, q.parent.version}
		q.groups = append(q.groups, g)

		// In version 2, a group with processes can pass a controller only to threaded children. The parent has this
		// process and its callers, which are not ours to move.
		if g.version == 2 {
			if err := g.write("cgroup.type", "threaded"); err != nil {
				return err
			}
		}
	}

	if q.parent.version == 2 {
		enabled, err := os.ReadFile(filepath.Join(q.parent.dir, "cgroup.subtree_control"))
		if err == nil && !slices.Contains(strings.Fields(string(enabled)), "cpu") {
			err = q.parent.write("cgroup.subtree_control", "+cpu")
			q.enabledCPU = err == nil
		}
		if err != nil {
			return fmt.Errorf("enable the CPU controller: %w", err)
		}
	}
	return q.lift()
}

// add moves each process into its group, with all of its threads.
func (q *quotas) add(pids []int) error {
	for i, pid := range pids {
		if err := q.groups[i].write("cgroup.procs", pid); err != nil {
			return fmt.Errorf("move a node into its cgroup: %w", err)
		}
	}
	return nil
}

// limit gives each group a share of one core.
func (q *quotas) limit(share float64) error {
	return q.set(strconv.Itoa(int(share * float64(quotaPeriod.Microseconds()))))
}

// lift removes the limits, so that setting up and auditing are quick.
func (q *quotas) lift() error {
	if q.parent.version == 1 {
		return q.set("-1")
	}
	return q.set("max")
}

func (q *quotas) set(quota string) (err error) {
	period := quotaPeriod.Microseconds()
	for _, g := range q.groups {
		if g.version == 1 {
			err = errors.Join(g.write("cpu.cfs_period_us", period), g.write("cpu.cfs_quota_us", quota))
		} else {
			err = g.write("cpu.max", fmt.Sprint(quota, " ", period))
		}
		if err != nil {
			return fmt.Errorf("set a CPU quota: %w", err)
		}
	}
	return nil
}

// close removes the groups, and restores the parent.
func (q *quotas) close() (err error) {
	for _, g := range q.groups {
		err = errors.Join(err, os.Remove(g.dir))
	}
	if q.enabledCPU {
		err = errors.Join(err, q.parent.write("cgroup.subtree_control", "-cpu"))
	}
	return err
}
