package partition

import (
	"slices"
	"strings"

	"cairn/fsm/wire"
)

// MaxCells limits the sum of Cell.Size over a team's cells of one kind. The game has two kinds, and must enforce it.
const MaxCells = 1 << 20

const maxAllCells = 2 * MaxCells

// MaxCellWrites limits Cell.Writes.
const MaxCellWrites = 16

// cellOverhead bounds the bytes of a cell without its name and data, both encoded and in memory.
const cellOverhead = 256

// Cell is durable state of a team that is overwritten, and so has no history. It is stored beside the
// team's journal, and moves with it. Its slices must not be modified.
type Cell struct {
	Name    string   `cbor:"1,keyasint,omitempty"`
	Version uint64   `cbor:"2,keyasint,omitempty"`
	Data    []byte   `cbor:"3,keyasint,omitempty"`
	Writes  []uint64 `cbor:"4,keyasint,omitempty"` // hashes of the latest writes' idempotency keys, oldest first
}

// Size returns the bytes that c is charged, which are 0 for an absent cell.
func (c Cell) Size() int {
	if c.Name == "" {
		return 0
	}
	return cellOverhead + len(c.Name) + len(c.Data)
}

// cells holds the cells of a team. It is immutable, so snapshots share it. A team without cells has a nil *cells.
type cells struct {
	list []Cell // ordered by name
	size int
}

func (s *cells) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.list, name, func(c Cell, name string) int { return strings.Compare(c.Name, name) })
}

// Cell returns the team's cell with that name, or the zero value.
func (j *Journal) Cell(name string) Cell {
	if j.cells != nil {
		if i, found := j.cells.find(name); found {
			return j.cells.list[i]
		}
	}
	return Cell{}
}

// Cells returns the team's cells, which must not be modified.
func (j *Journal) Cells() []Cell {
	if j.cells == nil {
		return nil
	}
	return j.cells.list
}

// CellsSize returns the sum of Cell.Size over the team's cells, in constant time.
func (j *Journal) CellsSize() int {
	if j.cells == nil {
		return 0
	}
	return j.cells.size
}

// bytes returns the team's part of Size.Bytes.
func (j *Journal) bytes() int64 { return int64(len(j.log) + j.CellsSize()) }

// SetCell stores a copy of c for the command's team, and replaces any cell of the same name. c must have a name, and
// the team must exist. SetCell checks neither MaxCells nor MaxCellWrites, and a snapshot beyond them cannot be
// restored. tags classify the change for subscribers; if tags is 0, no subscriber is notified.
func (tx *Tx) SetCell(c Cell, tags Tags) {
	j := tx.journal
	c = Cell{strings.Clone(c.Name), c.Version, slices.Clone(c.Data), slices.Clone(c.Writes)}

	// A snapshot may share the current cells, so they are replaced and not modified.
	next := &cells{size: j.CellsSize() - j.Cell(c.Name).Size() + c.Size()}
	if j.cells != nil {
		next.list = slices.Clone(j.cells.list)
	}
	if i, found := next.find(c.Name); found {
		next.list[i] = c
	} else {
		next.list = slices.Insert(next.list, i, c)
	}
	tx.setCells(next, tags)
}

// RemoveCells removes the team's cells for which remove returns true.
func (tx *Tx) RemoveCells(remove func(Cell) bool, tags Tags) {
	if !slices.ContainsFunc(tx.journal.Cells(), remove) {
		return
	}

	next := &cells{list: slices.DeleteFunc(slices.Clone(tx.journal.Cells()), remove)}
	for _, c := range next.list {
		next.size += c.Size()
	}
	if len(next.list) == 0 {
		next = nil
	}
	tx.setCells(next, tags)
}

func (tx *Tx) setCells(next *cells, tags Tags) {
	tx.hunt.bytes -= tx.journal.bytes()
	tx.journal.cells = next
	tx.hunt.bytes += tx.journal.bytes()
	tx.changed = true
	if tags != 0 {
		tx.Notify(tags)
	}
}

// readCells reads a team's cells, which fill the rest of the team's frame in a snapshot. It returns nil if the team has
// no cells, and fails r if the cells are out of order or exceed a limit.
func readCells(r *wire.Reader) *cells {
	if len(r.B) == 0 {
		return nil
	}
	s := new(cells)
	for last := ""; len(r.B) > 0; {
		var c Cell
		r.Tagged(&c)
		s.list = append(s.list, c)
		s.size += c.Size()
		if c.Name <= last || s.size > maxAllCells || len(c.Writes) > MaxCellWrites {
			r.Fail("cell %.64q is out of order or exceeds a limit", c.Name)
		}
		last = c.Name
	}
	return s
}
