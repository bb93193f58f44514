package game

import (
	"slices"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm"
	"cairn/fsm/game/internal/state"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
	"cairn/fsm/wire"
)

func init() {
	registerCommand[ReportPhone](commandKind{
		number: 152,
		player: true,
		action: "team.report",
		result: new(view.PhoneReport),
	})
}

// MaxPhones limits the phones of one team whose reports are kept. The report of a further phone has no effect.
const MaxPhones = 32

// phonesCell is the name of the cell that holds a team's reports. No clue can have it as its id.
const phonesCell = "@phones"

// ReportPhone says that a phone is connected and has nothing left to send; its result is a PhoneReport. A phone without
// a signal cannot say that it is offline, so staff infer that from the age of its last report.
//
// A phone reports often, so only its latest report is kept, in a partition.Cell. The journal does not grow.
type ReportPhone struct {
	partition.Envelope `cbor:"-" json:"-"`

	Phone  string `cbor:"1,keyasint,omitempty" json:"phone"`            // as in a submission
	Player string `cbor:"2,keyasint,omitempty" json:"player,omitempty"` // whose phone it is; the default is the name given when joining
}

// MaxPhoneID limits the id of a phone, in bytes.
const MaxPhoneID = 64

// phoneReport is an element of the list in phonesCell.
type phoneReport struct {
	Phone  uint64   `cbor:"1,keyasint,omitempty"` // a hash, so that no cell shows that two teams used the same phone
	At     fsm.Time `cbor:"2,keyasint,omitempty"`
	Player string   `cbor:"3,keyasint,omitempty"`
}

// Inputs implements Move.
func (cmd *ReportPhone) Inputs() Inputs { return Inputs{Player: &cmd.Player} }

func (cmd *ReportPhone) validate() *fsm.Error {
	if cmd.Phone == "" || len(cmd.Phone) > MaxPhoneID {
		return fsm.Errorf(fsm.Invalid, "phone: must be a random id of 1 to %d bytes", MaxPhoneID)
	}
	return nil
}

func (cmd *ReportPhone) decide(h *hunt, t *state.Team, now fsm.Time) (record, *fsm.Error) {
	rec := newRecord(now)
	if t.IsVisitor() || t.Retention.Expired { // as in isLate
		return rec, nil
	}

	// The retention period may not begin until the team plays, so a player's name from before then might never be
	// erased. In a hunt with a retention period, the name is therefore stored only once the team has played.
	latest := phoneReport{Phone: xxhash.Sum64String(string(cmd.Hunt) + " " + string(t.ID) + " " + cmd.Phone), At: now}
	if h.Rules.Retain == 0 || t.Retention.Played {
		latest.Player = view.Abbreviate(cmd.Player)
	}

	others := slices.DeleteFunc(phoneReports(t), func(r phoneReport) bool { return r.Phone == latest.Phone })
	rec.cell = &partition.Cell{Name: phonesCell, Data: wire.Marshal(append(others, latest))}
	if len(others) >= MaxPhones || playCellsSize(t.Journal)+rec.cellGrowth(t) > partition.MaxCells {
		rec.cell = nil
	}
	return rec, nil
}

// phoneReports returns the latest report of each of t's phones, oldest first. It returns nil if no phone has reported,
// or if the reports cannot be decoded.
func phoneReports(t *state.Team) (reports []phoneReport) {
	if data := t.Journal.Cell(phonesCell).Data; data != nil && wire.Unmarshal(data, &reports) != nil {
		return nil // only a damaged backup can have restored such a cell
	}
	return reports
}

func (*ReportPhone) matches(*hunt, *record) bool { return false }

func (*ReportPhone) result(_ *hunt, _ *state.Team, rec *record) any {
	return &view.PhoneReport{At: rec.at}
}
