package view

import (
	"time"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/partition"
)

// Rewritten is the result of a command that replaces a journal.
type Rewritten struct {
	Records int `cbor:"1,keyasint,omitempty"` // that were erased or imported
	// Files are the references to photos that were removed. The caller should purge their content.
	// The response to a retry has no Files.
	Files []partition.Blob `cbor:"2,keyasint,omitempty"`
}

// Expiries summarizes when the personal data of a hunt's teams expires.
type Expiries struct {
	Scheduled int      `cbor:"1,keyasint,omitempty" json:"scheduled"`         // the number of teams that have a date
	Expired   int      `cbor:"2,keyasint,omitempty" json:"expired"`           // the number of teams whose data has expired
	First     fsm.Time `cbor:"3,keyasint,omitempty" json:"first_at,omitzero"` // the earliest date; absent if no team has one
	Last      fsm.Time `cbor:"4,keyasint,omitempty" json:"last_at,omitzero"`  // the latest date; absent if no team has one

	// Overdue counts the scheduled teams that an import or a restore has brought back after their date. Their data is
	// kept for seven days.
	Overdue int `cbor:"170,keyasint,omitempty" json:"overdue,omitempty"`
	// Closed is when the hunt was closed, or 0.
	Closed fsm.Time `cbor:"171,keyasint,omitempty" json:"-"`
}

// Add merges the summary of other teams into x.
func (x *Expiries) Add(other Expiries) {
	if x.Scheduled == 0 || (other.Scheduled > 0 && other.First < x.First) {
		x.First = other.First
	}
	x.Last = max(x.Last, other.Last)
	x.Scheduled += other.Scheduled
	x.Expired += other.Expired
	x.Overdue += other.Overdue
	if x.Closed == 0 || (other.Closed != 0 && other.Closed < x.Closed) { // a partition may have learned of it late
		x.Closed = other.Closed
	}
}

// TimeSurvey holds what fsm.PlanMoves needs to know of a hunt in one partition, in order to plan a rewind. A rewind
// moves the times back that a wrong clock has recorded after a horizon.
type TimeSurvey struct {
	Floor  fsm.Time   `cbor:"1,keyasint,omitempty"` // no recorded time, start or end lies between it and the horizon
	Future []fsm.Time `cbor:"2,keyasint,omitempty"` // the fsm.Breakpoints of the recorded times after the horizon
	Log    fsm.Time   `cbor:"3,keyasint,omitempty"` // the hunt's log time
}

// AddRecorded adds a time that the hunt has recorded. A time after the horizon goes to Future, because the rewind must
// move it. An earlier time raises Floor.
func (s *TimeSurvey) AddRecorded(t, horizon fsm.Time) {
	if t > horizon && t != fsm.Never {
		s.Future = append(s.Future, t)
	}
	s.AddScheduled(t, horizon)
}

// AddScheduled adds a time that a rewind never moves, such as the hunt's start or end. Unless it is after the horizon,
// it raises Floor: moving an event back across that time could change whether the event counts.
func (s *TimeSurvey) AddScheduled(t, horizon fsm.Time) {
	if t <= horizon {
		s.Floor = max(s.Floor, t)
	}
}

// GetUsage returns the use of the partition's share of the hunt's budget.
type GetUsage struct{}

func (GetUsage) Number() Number[partition.Usage] { return 29 }

// GetStorage returns what the partition holds of a hunt.
type GetStorage struct{}

func (GetStorage) Number() Number[Storage] { return 154 }

// Storage is the result of GetStorage, in bytes.
type Storage struct {
	State  int64 `cbor:"1,keyasint,omitempty"` // the memory that counts toward the budget
	Files  int64 `cbor:"2,keyasint,omitempty"` // of the organizers
	Photos int64 `cbor:"3,keyasint,omitempty"` // of the teams, including temporary uploads
}

// GetRuleHistory returns what the partition keeps of the earlier versions of a hunt, for game.CheckRules.
type GetRuleHistory struct{}

func (GetRuleHistory) Number() Number[[]byte] { return 36 }

// GetExpiries returns a summary of when the teams' personal data expires. It visits all teams of a hunt.
type GetExpiries struct {
	Restored fsm.Time `cbor:"1,keyasint,omitempty"` // no period begins earlier; see catalog.Catalog.RetentionStart
	// Until, unless it is 0, selects the teams that have not expired and are due by then. An unloaded hunt that has no
	// work by then has no such teams, and is not loaded.
	Until fsm.Time `cbor:"165,keyasint,omitempty"`

	// Unless Retain is 0, these two replace the hunt's own, to show what an edit would erase. Until must then be 0.
	Retain time.Duration `cbor:"2,keyasint,omitempty"`
	EndsAt fsm.Time      `cbor:"3,keyasint,omitempty"`
}

func (GetExpiries) Number() Number[Expiries] { return 30 }

// GetLogTime returns the hunt's log time, or 0 if it is not installed.
type GetLogTime struct{}

func (GetLogTime) Number() Number[fsm.Time] { return 31 }

// SurveyTimes divides a hunt's times at a horizon. It decodes all of the hunt's records.
type SurveyTimes struct {
	Horizon fsm.Time `cbor:"1,keyasint,omitempty"`
}

func (SurveyTimes) Number() Number[TimeSurvey] { return 32 }

// ListAudit returns a page of the partition's audit log. Its Scope needs no hunt.
type ListAudit struct {
	Query audit.Query `cbor:"1,keyasint,omitempty"`
}

func (ListAudit) Number() Number[audit.Page] { return 33 }
func (q ListAudit) InRange() bool            { return validLimit(q.Query.Limit) }
