//go:build full

package main

import (
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

func TestRepair(t *testing.T) {
	// Each letter is a node, and the first replica leads.
	partition := func(replicas, target string, preferred fsm.NodeID) []rest.Partition {
		p := rest.Partition{State: "ok", Leader: fsm.NodeID(replicas[:1]), Preferred: preferred}
		for i := range replicas {
			replica := rest.ReplicaInfo{Node: fsm.NodeID(replicas[i]), Role: "voter", CaughtUp: true}
			p.Replicas = append(p.Replicas, replica)
			p.Target = append(p.Target, fsm.NodeID(target[i]))
		}
		return []rest.Partition{p}
	}

	r := &repair{dead: "x"}
	for _, poll := range []struct {
		at         time.Duration
		partitions []rest.Partition
	}{
		{1 * time.Second, partition("abx", "abx", "a")}, // the cluster has not noticed the loss
		{30 * time.Second, partition("abx", "abx", "a")},
		{40 * time.Second, partition("abx", "abc", "a")},
		{45 * time.Second, partition("abc", "abc", "a")},
		{50 * time.Second, partition("abc", "abc", "c")},
		{55 * time.Second, partition("cab", "abc", "c")},
		{60 * time.Second, partition("bca", "abc", "b")}, // the leader has moved between two polls
		{59*time.Second + stableFor, partition("bca", "abc", "b")},
	} {
		if r.observe(poll.partitions, poll.at); r.isOver() || r.report() == nil {
			t.Fatalf("the repair is over after %v", poll.at)
		}
	}

	r.observe(partition("bca", "abc", "b"), time.Minute+stableFor)
	got, want := [3]float64{r.reassigned.Seconds(), r.replicated.Seconds(), r.settled.Seconds()}, [3]float64{40, 45, 60}
	if err := r.report(); err != nil || got != want {
		t.Errorf("got the times %v and the error %v, want %v", got, err, want)
	}
}
