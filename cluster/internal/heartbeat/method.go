package heartbeat

import (
	"errors"
	"math"
	"strings"

	"cairn/cluster/internal/rpc"
	"cairn/fsm"
	"cairn/fsm/controller/table"
)

// The controller's leader serves these methods.
var (
	// SendMethod delivers a heartbeat.
	SendMethod = rpc.Method[Message, Response]{ID: rpc.IDHeartbeat}
	// TableMethod returns the latest heartbeat of every node.
	TableMethod = rpc.Method[struct{}, TableResponse]{ID: rpc.IDClusterView, Large: true}
)

// TableResponse is the response of TableMethod.
type TableResponse struct {
	Table Table `cbor:"1,keyasint,omitempty"`
}

// Limits of a Message, which the controller's leader retains.
const (
	maxListLen = table.MaxPartitions
	maxTextLen = 1024 // bytes
)

// Validate checks the limits of a received message. It truncates long texts instead of rejecting them, because a node
// whose heartbeats are rejected would be marked down.
func (m *Message) Validate() error {
	longestList := max(len(m.Replicas), len(m.Damaged), len(m.Salvageable), len(m.Stores), len(m.Warnings))
	longestID := max(len(m.Node), len(m.Against))
	for _, name := range m.Damaged {
		longestID = max(longestID, len(name.Node))
	}
	err := checkLimits(longestList, longestID, m.CPU, m.Load, m.RecentCPU, m.SustainedCPU, m.Capacity)
	if err != nil {
		return err
	}

	for _, replicas := range [][]Replica{m.Replicas, m.Salvageable} {
		for i := range replicas {
			if err := replicas[i].validate(); err != nil {
				return err
			}
		}
	}

	for i := range m.Stores {
		s := &m.Stores[i]
		truncate(&s.Use, &s.URL, &s.Error, &s.Settings)
	}
	for i := range m.Warnings {
		w := &m.Warnings[i]
		truncate(&w.Code, &w.Message, (*string)(&w.Hunt), (*string)(&w.Severity))
	}
	return m.History.Validate()
}

func (r *Replica) validate() error {
	longestID := max(len(r.Replica.Node), len(r.Leader.Node))
	for _, m := range r.Members {
		longestID = max(longestID, len(m.Replica.Node))
	}
	for _, v := range r.Voters {
		longestID = max(longestID, len(v.Node))
	}
	if r.Snapshot != nil {
		longestID = max(longestID, len(r.Snapshot.Replica.Node))
	}

	for _, list := range [][]Usage{r.Busiest.Hunts, r.Busiest.Owners} {
		for i := range list {
			truncate(&list[i].ID)
			if err := checkLimits(len(list), 0, list[i].Rate); err != nil {
				return err
			}
		}
	}
	return checkLimits(max(len(r.Members), len(r.Voters)), longestID, r.Rate, r.Steady, r.Reads, r.SustainedRate)
}

func checkLimits(longestList, longestID int, numbers ...float64) error {
	if longestList > maxListLen || longestID > fsm.MaxID {
		return errors.New("a list or a node's id is too long")
	}
	for _, n := range numbers {
		if math.IsNaN(n) || math.IsInf(n, 0) { // the API's JSON cannot represent it
			return errors.New("a number is not finite")
		}
	}
	return nil
}

func truncate(texts ...*string) {
	for _, text := range texts {
		if len(*text) > maxTextLen {
			*text = strings.Clone((*text)[:maxTextLen]) // a substring would retain the whole text
		}
	}
}
