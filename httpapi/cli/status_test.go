package cli

import (
	"strings"
	"testing"
	"time"

	"cairn/fsm"
	"cairn/httpapi/rest"
)

// TestSlowNode checks that the node table marks slow nodes.
func TestSlowNode(t *testing.T) {
	p := &page{screen: &screen{}}
	nodesText(p, []rest.Node{{Name: "n1", State: "alive"}, {Name: "n2", State: "alive", Slow: true}})
	if text := p.String(); strings.Count(text, "alive") != 2 || strings.Count(text, "alive, slow") != 1 {
		t.Errorf("got\n%s", text)
	}
}

func TestStatusShowsStorage(t *testing.T) {
	now := time.Date(2030, 1, 10, 12, 0, 0, 0, time.UTC)
	p := &page{screen: &screen{}}
	statusText(p, &rest.Cluster{
		Time:       fsm.TimeOf(now),
		LogTime:    new(fsm.TimeOf(now.Add(3 * time.Hour))),
		LastBackup: &rest.Backup{Started: fsm.TimeOf(now.AddDate(0, 0, -9))},
		Nodes:      []rest.Node{{Name: "n1", State: "alive", Disk: &rest.Disk{FreeBytes: 12 << 20, State: "full"}}},
		Stores:     []rest.ExternalStore{{Use: "media", URL: "s3://photos", State: "failing"}},
		Warnings:   []rest.ClusterWarning{{Code: "disk_full", Message: "The disk is full."}},
	}, nil)
	for _, want := range []string{
		"(3h0m0s AHEAD", "(9 days ago)", "alive, disk full", "12 MiB", "s3://photos, failing",
		"Warning: The disk is full.",
	} {
		if !strings.Contains(p.String(), want) {
			t.Errorf("%q is missing from\n%s", want, p.String())
		}
	}
}
