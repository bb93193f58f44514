package admin

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"cairn/cluster/condition"
	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/placement"
	"cairn/fsm/controller/table"
	"cairn/store"
)

// StoreView is a bucket or a backup directory, as the running nodes report it.
type StoreView struct {
	Use, URL string
	Checked  bool     // by at least one node
	Failing  []string // names of the nodes that cannot use it
	Error    string   // of one of them
}

// diagnose adds the times, the stores and the warnings to a filled view.
func (s *Service) diagnose(v *View, heartbeats heartbeat.Table) {
	v.Now = s.clock.Time()
	for _, leader := range heartbeats.Leaders() {
		v.LogTime = max(v.LogTime, leader.LogTime)
	}
	v.checkQuorums()
	v.checkDisks(heartbeats)
	v.checkCPU(heartbeats)
	v.checkNodes(heartbeats)
	v.checkReplicas(heartbeats)
	v.checkStores(heartbeats)
	v.checkSettings(heartbeats, "backups", condition.BackupSettingsDiffer)
	v.checkSettings(heartbeats, "media", condition.MediaSettingsDiffer)
	v.checkUpgrade()
	v.checkLimits()
}

// Warnings reports for an hour that a consistency check of this node has found a difference.
func (s *Service) Warnings() []condition.Warning {
	if at := s.divergedAt.Load(); at == nil || time.Since(*at) > time.Hour {
		return nil
	}
	return []condition.Warning{
		condition.ReplicasDiverged.Warn("Within the last hour, a check found replicas with different states."),
	}
}

func (v *View) warn(c condition.Condition, format string, args ...any) {
	v.Warnings = append(v.Warnings, c.Warn(format, args...))
}

// checkQuorums warns of lost quorums, and of the nodes that are down.
func (v *View) checkQuorums() {
	// A node without a leader cannot tell whether the others are down, or whether it is cut off from them.
	if l := v.Local; l != nil {
		v.warn(condition.ControllerUnreachable, "No leader responds to this node, which reaches %d of the "+
			"controller's %d voters. Its view may be out of date.", l.Reachable, l.Voters)
		return
	}

	members, lost := 0, 0
	var down []string
	for _, n := range v.Nodes {
		if n.Status != StatusLeft {
			members++
		}
		if n.Status == StatusDown {
			down = append(down, n.Name)
		}
	}
	for _, p := range v.Partitions {
		if p.State == PartitionQuorumLost {
			lost++
		}
	}

	if lost > 0 {
		v.warn(condition.QuorumLost, "The quorum of %d of %d partitions is lost.", lost, len(v.Partitions))
	} else if members > 1 && v.FailureTolerance() == 0 { // a single server is a choice, and no fault
		v.warn(condition.NoRedundancy, "There is no redundancy: the failure of one more node can stop teams. %s",
			v.redundancyRemedy(members))
	}
	if len(down) > 0 {
		v.warn(condition.NodeDown, "No heartbeats come from %s. Replicas are rebuilt after --reassign-after, or "+
			"%.0f minutes for a drained node, if another node can take them.",
			joinWords(down), placement.RebootGrace.Minutes())
	}
}

// redundancyRemedy says what restores the redundancy of a cluster with that many members.
func (v *View) redundancyRemedy(members int) string {
	var stopped []string
	for _, n := range v.Nodes {
		if n.Status != StatusLeft && !n.running() {
			stopped = append(stopped, n.Name)
		}
	}

	switch {
	case members < table.DefaultReplicas:
		return `Add a third node ("cairn join --help").`
	case len(stopped) > 0:
		return "Start " + joinWords(stopped) + "."
	}
	return "That ends once the replicas have caught up."
}

// maxCPUShare is the share of its cores that a cluster can use before requests queue.
const maxCPUShare = 0.9

// checkCPU warns if the running nodes could not bear their lasting load without the largest of them. A single node
// cannot be lost in any case, so its load is compared with its own cores.
func (v *View) checkCPU(heartbeats heartbeat.Table) {
	var used, capacity, largest float64
	nodes := 0
	for _, n := range v.Nodes {
		h := heartbeats[n.ID]
		if !n.running() || !h.Fresh() {
			continue
		}
		nodes++
		cores := cmp.Or(h.Message.Capacity, float64(h.Message.Cores)) // version 2.1.0 sends only Cores
		used += h.Message.SustainedCPU
		capacity += cores
		largest = max(largest, cores)
	}

	// Right after an election, the controller's leader lacks the heartbeats of nodes whose cores would count.
	isUnknown := func(n NodeView) bool { return n.Status == StatusSuspect }
	if v.Local != nil || slices.ContainsFunc(v.Nodes, isUnknown) {
		return
	}

	minutes := heartbeat.SustainedWindow.Minutes()
	switch remaining := capacity - largest; {
	case nodes == 1 && used > maxCPUShare*capacity:
		v.warn(condition.NoSpareCPU, "The node has used %.1f of its %.1f cores for %.0f minutes.",
			used, capacity, minutes)
	case nodes > 1 && used > maxCPUShare*remaining:
		v.warn(condition.NoSpareCPU, "The nodes have used %.1f of their %.1f cores for %.0f minutes. The loss of a "+
			"node can leave %.1f, and overload the others.", used, capacity, minutes, remaining)
	}
}

// fillingDisk is the free space in bytes below which operators are warned, well before uploads fail.
const fillingDisk = 1e9

func (v *View) checkDisks(heartbeats heartbeat.Table) {
	full := heartbeats.FullNodes()
	readOnly := 0
	for _, p := range v.Partitions {
		if heartbeat.OutOfSpace(v.State, heartbeat.TargetVoters(p.Partition), full) {
			readOnly++
		}
	}
	if readOnly > 0 {
		v.warn(condition.ReadOnly, "Teams in %d of %d partitions cannot play until there is disk space.",
			readOnly, len(v.Partitions))
	}

	names := map[store.Space][]string{}
	for _, n := range v.Nodes {
		enough := n.Space == store.SpaceOK && (n.Free >= fillingDisk || n.Free == 0) // 0 is unknown
		if heartbeats[n.ID].Fresh() && !enough {
			names[n.Space] = append(names[n.Space], n.Name)
		}
	}
	if nodes := names[store.SpaceFull]; len(nodes) > 0 {
		v.warn(condition.DiskFull, "The disk is full on %s. It lacks bytes or inodes.", joinWords(nodes))
	}
	if nodes := names[store.SpaceLow]; len(nodes) > 0 {
		v.warn(condition.DiskLow, "The disk is nearly full on %s, so uploads fail there. It lacks bytes or inodes.",
			joinWords(nodes))
	}
	if nodes := names[store.SpaceOK]; len(nodes) > 0 {
		v.warn(condition.DiskFilling, "Less than 1 GB is free on %s.", joinWords(nodes))
	}
}

// checkNodes adds corrupt replicas and the nodes' own warnings, of which equal ones are merged.
func (v *View) checkNodes(heartbeats heartbeat.Table) {
	var corrupt []string
	var distinct []condition.Warning
	names := map[condition.Warning][]string{}
	for _, n := range v.Nodes {
		h := heartbeats[n.ID]
		if !h.Fresh() {
			continue
		}
		if len(h.Message.Damaged) > 0 {
			corrupt = append(corrupt, n.Name)
		}
		for _, w := range h.Message.Warnings {
			if names[w] == nil {
				distinct = append(distinct, w)
			}
			names[w] = append(names[w], n.Name)
		}
	}

	if len(corrupt) > 0 {
		v.warn(condition.CorruptReplica, "Replicas are corrupt on %s.", joinWords(corrupt))
	}
	for _, w := range distinct {
		w.Message = joinWords(names[w]) + ": " + w.Message
		v.Warnings = append(v.Warnings, w)
	}
}

// checkReplicas warns if the partitions do not get the number of replicas that an operator asked for.
func (v *View) checkReplicas(heartbeats heartbeat.Table) {
	replicas := v.State.Replicas()
	members := 0
	var differing []string
	for _, n := range v.Nodes {
		if n.State == table.Left || n.AdminState == table.Leaving {
			continue
		}
		members++
		if want := heartbeats[n.ID].Message.WantReplicas; want != 0 && want != replicas {
			differing = append(differing, n.Name)
		}
	}

	switch {
	case len(differing) > 0:
		v.warn(condition.ReplicasUnmet, "--replicas on %s differs from the cluster's %d. The highest value applies. "+
			"Lowering it needs all nodes running, and 3 replicas survive 1 failure instead of 2.",
			joinWords(differing), replicas)
	case replicas > max(members, table.DefaultReplicas):
		v.warn(condition.ReplicasUnmet, "%d replicas need as many nodes, and the cluster has %d, so it does not "+
			"tolerate two failures.", replicas, members)
	}
}

func (v *View) checkStores(heartbeats heartbeat.Table) {
	for _, n := range v.Nodes {
		if h := heartbeats[n.ID]; h.Fresh() {
			for _, s := range h.Message.Stores {
				v.addStore(n.Name, s)
			}
		}
	}
	for _, s := range v.Stores {
		if len(s.Failing) > 0 {
			v.warn(condition.StoreFailing, "The store for %s fails on %s: %s.", s.Use, joinWords(s.Failing), s.Error)
		}
	}
}

// checkSettings warns if the running nodes use different stores for the same purpose, or use one store differently.
func (v *View) checkSettings(heartbeats heartbeat.Table, use string, differ condition.Condition) {
	byURL, bySettings := map[string][]string{}, map[string][]string{}
	for _, n := range v.Nodes {
		h := heartbeats[n.ID]
		if !h.Fresh() || n.Status == StatusLeft {
			continue
		}

		url := "none"
		for _, s := range h.Message.Stores {
			if s.Use == use {
				url = s.URL
				bySettings[s.Settings] = append(bySettings[s.Settings], n.Name)
			}
		}
		byURL[url] = append(byURL[url], n.Name)
	}

	for _, names := range []map[string][]string{byURL, bySettings} {
		var groups []string
		for _, value := range slices.Sorted(maps.Keys(names)) {
			groups = append(groups, value+" on "+joinWords(names[value]))
		}
		if len(groups) > 1 {
			v.warn(differ, "The settings for %s differ: %s.", use, strings.Join(groups, "; "))
		}
	}
}

func (v *View) addStore(node string, reported heartbeat.Store) {
	i := slices.IndexFunc(v.Stores, func(s StoreView) bool { return s.Use == reported.Use && s.URL == reported.URL })
	if i < 0 {
		i = len(v.Stores)
		v.Stores = append(v.Stores, StoreView{Use: reported.Use, URL: reported.URL})
	}
	s := &v.Stores[i]
	s.Checked = s.Checked || reported.Checked
	if reported.Error != "" {
		s.Failing = append(s.Failing, node)
		s.Error = reported.Error
	}
}

func (v *View) checkUpgrade() {
	u := v.State.Upgrade()
	left := table.FinalizeAfter - u.Waited
	switch {
	case u.Level == 0:
	case !u.Ready():
		v.warn(condition.UpgradePending, "The upgrade to feature level %d is waiting for the new version on %s.",
			u.Level, joinWords(u.Behind))
	case left <= 0:
		v.warn(condition.UpgradePending,
			"The upgrade to feature level %d is finalized as soon as every member responds.", u.Level)
	default:
		v.warn(condition.UpgradePending,
			`The upgrade to feature level %d is finalized in %dh%02dm, or by "cairn operator finalize".`,
			u.Level, int(left.Hours()), int(left.Minutes())%60)
	}
}

// limitWarningPercent is the use of a cluster-wide limit from which operators are warned.
const limitWarningPercent = 80

func (v *View) checkLimits() {
	for _, use := range v.State.Uses() {
		if use.Used*100 >= use.Limit*limitWarningPercent {
			v.warn(condition.LimitNear, "The cluster has %d of at most %d %s. %s",
				use.Used, use.Limit, use.What, use.Remedy)
		}
	}
}
