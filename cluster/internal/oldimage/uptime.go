package oldimage

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"time"

	"cairn/cluster/internal/heartbeat"
	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/wire"
	"cairn/store"
)

const uptimeFileName = "uptime"

// uptimeTolerance is by how many ticks a disk may be behind what a peer has seen. The images of a whole cluster are
// never taken at exactly one moment, and the newest image must not lock out the other nodes.
const uptimeTolerance = uint64(45 * time.Second / SaveInterval)

// uptime counts the ticks, one per SaveInterval, for which a node has run as part of a working cluster. It depends on
// no wall clock. Peers remember it, so a disk with fewer ticks than a peer has seen is an old image: an older copy of
// the data directory. An incarnation names the node's replica of the controller, and rises when that replica is
// replaced.
type uptime = heartbeat.Uptime

// uptimeRecord is the content of the file.
type uptimeRecord struct {
	Ticks uint64                `cbor:"1,keyasint,omitempty"`
	Peers map[fsm.NodeID]uptime `cbor:"2,keyasint,omitempty"` // the last durable uptime that each peer reported
}

var errOldImage = fsm.Errorf(fsm.Unavailable, "the data directory is an old image")

// loadUptime reads the uptime file. An image from before the first tick has no such file, so a missing file counts as
// zero ticks. An unreadable file sets uptimeUnknown.
func (c *Checker) loadUptime() {
	raw, err := c.conf.Dir.ReadFile(uptimeFileName)
	if err == nil {
		err = wire.Unmarshal(raw, &c.record)
	}
	c.uptimeUnknown = err != nil && !errors.Is(err, fs.ErrNotExist)
	if c.record.Peers == nil {
		c.record.Peers = map[fsm.NodeID]uptime{}
	}
}

// Tick advances this node's uptime by one tick, and saves it with the uptimes of its peers. It must be called every
// SaveInterval. It does nothing if the node has no peers, has not reached the controller yet, or has a full disk.
func (c *Checker) Tick() {
	// An old image that waits alone for its peers must not make up for the time that it lacks.
	isAlone := len(c.conf.Book.Peers(c.conf.Identity.Node)) == 0
	if isAlone || !c.conf.Meta.Synced() || c.conf.Dir.Space() == store.SpaceFull {
		return
	}

	c.mu.Lock()
	maps.DeleteFunc(c.record.Peers, func(peer fsm.NodeID, _ uptime) bool { return !c.conf.Book.Allows(peer) })
	maps.DeleteFunc(c.sawAt, func(_ fsm.NodeID, at time.Time) bool { return time.Since(at) > SaveInterval })
	next := uptimeRecord{Ticks: c.record.Ticks + 1, Peers: maps.Clone(c.record.Peers)}
	c.mu.Unlock()

	// Peers learn only of ticks that are durable.
	if c.conf.Dir.WriteFile(uptimeFileName, wire.Marshal(&next)) == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.record.Ticks = next.Ticks
	}
}

// Uptime implements heartbeat.Config.Uptime. It returns this node's uptime, or the zero value until the node has
// reached the controller. An old image must not lower the uptime that its peers remember before they have checked it.
func (c *Checker) Uptime() heartbeat.Uptime {
	if !c.conf.Meta.Synced() {
		return uptime{}
	}
	return c.ownUptime()
}

// SawUptimes implements heartbeat.Config.SawUptimes. It remembers the uptimes of a few peers, which the controller's
// leader has sent in response to a heartbeat. The next Tick saves them.
func (c *Checker) SawUptimes(seen map[fsm.NodeID]heartbeat.Uptime) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for peer, u := range seen {
		c.record.Peers[peer] = u
		c.sawAt[peer] = time.Now()
	}
}

func (c *Checker) seenOf(peer fsm.NodeID) uptime {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.record.Peers[peer]
}

func (c *Checker) ownUptime() uptime {
	c.mu.Lock()
	defer c.mu.Unlock()
	return uptime{Incarnation: c.conf.Identity.Incarnation, Ticks: c.record.Ticks}
}

// lacksUptime reports whether seen, a peer's record of this node's uptime, shows a later state of the disk than the
// node has now: a later incarnation, or more than uptimeTolerance further ticks.
func (c *Checker) lacksUptime(seen uptime) bool {
	own := c.ownUptime()
	if seen.Incarnation != own.Incarnation {
		return seen.Incarnation > own.Incarnation
	}
	return seen.Ticks > own.Ticks+uptimeTolerance && !c.uptimeUnknown
}

// restartIfBehind restarts this node as an old image if it lacks the uptime that a peer has seen. It returns
// errOldImage if this call or an earlier call has begun that restart.
//
// Once the node has been part of a working cluster, it is too late for a restart. Its replicas may then be needed for
// writes that it has acknowledged since, so only the comparison of logs (raftgroup.Terms) can still reject them.
func (c *Checker) restartIfBehind(seen uptime) error {
	if !c.conf.Meta.Synced() && c.lacksUptime(seen) {
		c.restarting.Store(true)
		c.conf.Meta.RestartAsOldImage()
	}
	if c.restarting.Load() {
		return errOldImage
	}
	return nil
}

// CheckVoter implements raftgroup.Config.CheckVoter, so it runs before this node asks a peer for a vote. The two nodes
// exchange what each has seen of the other's uptime. CheckVoter returns an error if the peer does not respond, or if
// either node is an old image, which then restarts.
//
// The check by Ask at the start is not enough: two nodes that start together, or cannot reach each other at first, both
// get no response.
func (c *Checker) CheckVoter(ctx context.Context, peer fsm.NodeID) error {
	// An ordinary election is among nodes that were part of a working cluster a moment ago, and needs no call.
	c.mu.Lock()
	isRecent := time.Since(c.sawAt[peer]) < SaveInterval
	c.mu.Unlock()
	if isRecent && c.conf.Meta.Synced() {
		return nil
	}

	req := watermarksRequest{Incarnation: c.conf.Identity.Incarnation, Seen: c.seenOf(peer), OnlyUptime: true}
	resp, err := watermarksMethod.Send(ctx, c.conf.Router, peer, rpc.ControllerGroup, req)
	if err != nil {
		return err
	}
	return c.restartIfBehind(resp.Seen)
}
