package controller

import (
	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
)

// Bootstrap is the first command of a cluster; a second one returns Conflict. The initial node
// becomes the first member and the only voter of the controller group and of every partition. Its
// controller replica gets incarnation 1, and its replica of partition p gets 2+p. The cluster
// starts at the initial node's feature level.
type Bootstrap struct {
	Cluster string   `cbor:"1,keyasint,omitempty"` // ULID
	Now     fsm.Time `cbor:"2,keyasint,omitempty"`
	// Member has ID, Name, Address, HTTP, Zone, Version, PublicKey and Level (0 means 1); Apply sets the rest.
	Member     Member   `cbor:"3,keyasint,omitzero"`
	Partitions int      `cbor:"4,keyasint,omitempty"`
	Settings   Settings `cbor:"5,keyasint,omitempty"`
	CA         []byte   `cbor:"6,keyasint,omitempty"` // PEM certificate
	Secrets    []byte   `cbor:"7,keyasint,omitempty"` // CA key and token signing keys, sealed with the cluster key
	Tokens     []Token  `cbor:"8,keyasint,omitempty"`
}

// Settings are cluster-wide and fixed at bootstrap. Durations are in microseconds.
type Settings struct {
	NodeTimeout   int64 `cbor:"1,keyasint,omitempty"`
	ReassignAfter int64 `cbor:"2,keyasint,omitempty"`
}

func (c *Bootstrap) apply(t *tx) Result {
	if t.Bootstrapped() {
		return reject(fsm.Conflict, "the cluster is already bootstrapped with ID %s", t.meta.Cluster)
	}
	if err := c.validate(); err != nil {
		return rejected(err)
	}

	m := c.Member
	m.Level = max(m.Level, 1)
	m.State = Alive
	m.Since = c.Now
	m.Joined = c.Now
	m.Incarnation = t.allocateIncarnation()
	m.AdminState = Serving

	t.meta.Cluster = c.Cluster
	t.meta.Created = c.Now
	t.meta.Settings = c.Settings
	t.meta.SlotVersion = fsm.SlotVersion
	t.meta.Level = m.Level
	t.meta.Keys = InitialKeys(c.Now, c.CA, c.Secrets)
	t.members = sorted.With(t.members, m.ID, &m)

	for i, slots := range fsm.SplitSlots(c.Partitions) {
		replica := fsm.Replica{Node: m.ID, Incarnation: t.allocateIncarnation()}
		t.partitions = append(t.partitions, Partition{
			ID:        fsm.PartitionID(i),
			Range:     slots,
			Epoch:     1,
			Target:    []TargetReplica{{Replica: replica, Voter: true}},
			Preferred: m.ID,
		})
	}
	t.slots = slotTable(t.partitions)

	for _, token := range c.Tokens {
		if res := (&CreateToken{Now: c.Now, Token: token}).apply(t); res.Err != nil {
			return res
		}
	}

	t.meta.TableVersion = t.meta.Version
	t.meta.MembersVersion = t.meta.Version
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
