package state

import (
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"

	"cairn/fsm/game/rules"
)

// On a spread route, each team has its own order of the stations. It is a row of a Williams design over the stations
// that the route had when the team registered. A station that was added later takes a position that depends on no other
// addition or removal, so an edit never changes the relative order of two stations.

// stopOrder is the order in which one team gets the stops of a route. The zero value is the order of the rules.
type stopOrder struct {
	design williamsRow // the order of the stations, unless an edit has changed them
	edited []uint16    // the order of the stations otherwise
}

// stop returns the position in route.Stops of the stop that the team gets at a step, from 0.
func (o *stopOrder) stop(step int) int {
	switch {
	case step < o.design.stations:
		return o.design.station(step)
	case step < len(o.edited):
		return int(o.edited[step])
	}
	return step
}

// orderOf returns t's order of the stops. It is computed for each guess, so it does not list the stations unless an
// edit has changed them.
func (r *route) orderOf(h *Ruleset, t *Team) stopOrder {
	if !r.Spread {
		return stopOrder{}
	}

	row := t.designRow()
	original := r.atRegistration(h, t)
	design := newWilliamsRow(len(original.stations()), row)
	if original == r || slices.Equal(original.stations(), r.stations()) {
		return stopOrder{design: design}
	}

	// unplaced has the stations that are not in the order yet: for each clue number, its position in Stops plus 1.
	CountSteps(len(r.Stops))
	unplaced := make([]uint16, len(h.Durable.Dict))
	for i, s := range r.stations() {
		unplaced[s.Clue] = uint16(i + 1)
	}
	added := r.addedStations(h, original, row)

	order := make([]uint16, 0, len(r.Stops))
	place := func(clue uint16) {
		if position := unplaced[clue]; position != 0 {
			order = append(order, position-1)
			unplaced[clue] = 0
		}
	}
	for step := 0; step <= design.stations; step++ {
		for ; len(added) > 0 && int(added[0]>>48) == step; added = added[1:] {
			place(uint16(added[0]))
		}
		if step < design.stations {
			place(original.Stops[design.station(step)].Clue)
		}
	}
	return stopOrder{edited: order}
}

// addedStations returns the stations of r that original lacks, in the order for a row of the design. Each consists of
// 16 bits for the step of the design that it precedes, 32 bits of a hash, and 16 bits for its clue number.
func (r *route) addedStations(h *Ruleset, original *route, row uint32) (added []uint64) {
	isOriginal := make([]bool, len(h.Durable.Dict))
	for _, s := range original.stations() {
		isOriginal[s.Clue] = true
	}

	gaps := uint64(len(original.stations()) + 1)
	text := make([]byte, 0, 128)
	for _, s := range r.stations() {
		if !isOriginal[s.Clue] {
			// Clue numbers differ between partitions, but ids do not.
			text = append(append(text[:0], h.ClueID(uint32(s.Clue))...), ' ')
			hash := xxhash.Sum64(strconv.AppendUint(text, uint64(row), 10))
			added = append(added, hash%gaps<<48|hash>>32<<16|uint64(s.Clue))
		}
	}
	slices.Sort(added)
	return added
}

// atRegistration returns the first spread version of r that applied to t.
func (r *route) atRegistration(h *Ruleset, t *Team) *route {
	for _, past := range h.Gates.spreadRoutes[r.Round] {
		if past.until >= max(t.Created, t.ResetAt) {
			return past.route
		}
	}
	return r
}

// designRow returns the row of the design that gives the team's spread orders.
func (t *Team) designRow() uint32 {
	if t.Position > 0 {
		return t.Position - 1
	}
	return uint32(xxhash.Sum64String(string(t.ID)))
}

// williamsRow is one row of a sequence of Williams designs. The row is an order of the n stations 0 to n-1, for one
// team.
//
// Each block of n rows is a Latin square, so its teams are at different stations at every step. Row r visits r + u*(0,
// 1, -1, 2, -2, ...) modulo n, where u is coprime to n. For even n, a block uses every leg (ordered pair of stations)
// once. For odd n, the blocks of u and -u together use every leg twice. Successive blocks take successive values of u,
// so that teams with the same first station continue to different stations. For example, with n = 4, row 0 is 0, 1, 3,
// 2 and row 1 is 1, 2, 0, 3.
//
// E. J. Williams, "Experimental designs balanced for the estimation of residual effects
// of treatments", Australian Journal of Scientific Research A 2 (1949).
type williamsRow struct{ stations, first, unit int }

// newWilliamsRow returns a row for n stations, which are at most rules.MaxStops.
func newWilliamsRow(n int, row uint32) williamsRow {
	if n == 0 {
		return williamsRow{}
	}
	return williamsRow{stations: n, first: int(row % uint32(n)), unit: unitOf(n, row/uint32(n))}
}

// station returns the station at a step, from 0.
func (w williamsRow) station(step int) int {
	offset := (step + 1) / 2
	if step%2 == 0 {
		offset = w.stations - offset
	}
	return (w.first + w.unit*offset) % w.stations
}

// unitOf returns the value of u for a block of rows. The values are 1, n-1, and then each further number below n/2 that
// is coprime to n, followed by n minus that number. After the last value they repeat.
func unitOf(n int, block uint32) int {
	// A sieve is many times as fast as a greatest common divisor for each number.
	var sharesFactor [rules.MaxStops/2 + 1]bool
	strike := func(factor int) {
		for multiple := factor; multiple <= n/2; multiple += factor {
			sharesFactor[multiple] = true
		}
	}
	for factor := 2; factor*factor <= n; factor++ {
		if n%factor == 0 {
			strike(factor)
			strike(n / factor)
		}
	}

	units := append(make([]int, 0, len(sharesFactor)), 1)
	for u := 2; u < n-u; u++ {
		if !sharesFactor[u] {
			units = append(units, u)
		}
	}
	u := units[block/2%uint32(len(units))]
	if block%2 == 1 {
		return n - u
	}
	return u
}
