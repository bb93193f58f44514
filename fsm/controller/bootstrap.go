package controller

import (
	"bytes"

	"cairn/fsm"
)

// bootstrap initializes a single-node cluster.
func (t *tx) bootstrap(c *Bootstrap) Result {
	if t.Bootstrapped() {
		return reject(fsm.Conflict, "the cluster is already bootstrapped with ID %s", t.cluster)
	}
	if err := c.validate(); err != nil {
		return rejected(err)
	}
	m := c.Member
	m.Level = max(m.Level, 1)
	m.State = Alive
	m.Since = c.Now
	m.Joined = c.Now
	m.Incarnation = t.replica()
	m.AdminState = Serving

	t.cluster = c.Cluster
	t.created = c.Now
	t.settings = c.Settings
	t.slotVersion = fsm.SlotVersion
	t.level = m.Level
	t.keys = InitialKeys(c.Now, bytes.Clone(c.CA), bytes.Clone(c.Secrets))
	t.members = t.members.with(m.ID, &m)
	for i, r := range fsm.SplitSlots(c.Partitions) {
		t.partitions = append(t.partitions, Partition{
			ID: fsm.PartitionID(i), Range: r, Epoch: 1, Preferred: m.ID,
			Target: []TargetReplica{{fsm.Replica{Node: m.ID, Incarnation: t.replica()}, true}},
		})
	}
	t.slots = slotTable(t.partitions)
	for _, token := range c.Tokens {
		if res := t.createToken(&CreateToken{Now: c.Now, Token: token}); res.Err != nil {
			return res
		}
	}
	t.tableVersion = t.version
	t.membersVersion = t.version
	return Result{Incarnation: m.Incarnation, Changed: true}
}

func (c *Bootstrap) validate() *fsm.Error {
	switch {
	case c.Now <= 0:
		return errNoTime
	case !validName(c.Cluster):
		return fsm.Errorf(fsm.Invalid, "cluster ID %.80q must be 1 to %d letters, digits, - or _", c.Cluster, MaxName)
	case c.Partitions < 1 || c.Partitions > MaxPartitions:
		return fsm.Errorf(fsm.Invalid, "the number of partitions must be 1 to %d, got %d", MaxPartitions, c.Partitions)
	case c.Settings.NodeTimeout <= 0 || c.Settings.ReassignAfter <= 0:
		return fsm.Errorf(fsm.Invalid, "the node timeout and the reassignment delay must be positive")
	case len(c.CA) > MaxSecret || len(c.Secrets) > MaxSecret:
		return fsm.Errorf(fsm.TooLarge, "the CA certificate and the sealed secrets are limited to %d bytes each",
			MaxSecret)
	}
	return c.Member.validate()
}

// setFeatureLevel checks the members' levels and never FeatureLevel, because replicas running
// different builds must return the same result.
func (t *tx) setFeatureLevel(c *SetFeatureLevel) Result {
	if c.Level <= t.level {
		return Result{}
	}
	for id, m := range t.members.all() {
		if m.State != Left && m.Level < c.Level {
			return reject(fsm.Conflict,
				"node %s (%s) supports only feature level %d: upgrade it before raising the cluster to %d",
				m.Name, id, m.Level, c.Level)
		}
	}
	t.level = c.Level
	return Result{Changed: true}
}
