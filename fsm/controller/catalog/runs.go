package catalog

import (
	"cmp"
	"crypto/sha256"
	"iter"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller/internal/sorted"
	"cairn/fsm/controller/internal/valid"
)

// Run places a hunt in a series. A run is a new hunt with the clues of an earlier hunt, and the runs of a series share
// their printed sheets. Run is set only when the hunt is created, and is no part of the document, so no edit or import
// can add a hunt to a series.
type Run struct {
	// Series is the id of the first run, to which all sheets link. While the series has a run, no new hunt
	// can take that id.
	Series fsm.HuntID `cbor:"1,keyasint,omitempty"`
	Number int        `cbor:"2,keyasint,omitempty"` // from 2
	Key    string     `cbor:"3,keyasint,omitempty"` // of the request that created it
	// SeriesSalt is the Salt of the first run. It distinguishes series that have had the same id.
	SeriesSalt [32]byte `cbor:"4,keyasint,omitzero"`
}

// Series returns the id of the first run in the hunt's series. That is the hunt's own id unless it is a later run.
func (h *Hunt) Series() fsm.HuntID { return cmp.Or(h.Run.Series, h.ID) }

func (h *Hunt) seriesSalt() [32]byte { return cmp.Or(h.Run.SeriesSalt, h.Salt) }

// RunNumber returns the hunt's position in its series, from 1.
func (h *Hunt) RunNumber() int { return max(h.Run.Number, 1) }

// EachRun yields the existing runs of a series, newest first. id is the id of any existing run, or of the series' first
// run even if that has been deleted. The id of a later run that has been deleted finds nothing. A hunt that was never
// run again is a series of one run.
func (cat *Catalog) EachRun(id fsm.HuntID) iter.Seq[Hunt] { return groupCopies(cat.runs(id)) }

// Runs collects EachRun. A series can have many thousands of runs, so it is only for rare requests.
func (cat *Catalog) Runs(id fsm.HuntID) []Hunt { return slices.Collect(cat.EachRun(id)) }

// NewestRun returns the first element of EachRun.
func (cat *Catalog) NewestRun(id fsm.HuntID) (Hunt, bool) {
	for h := range cat.runs(id) {
		return *h, true
	}
	return Hunt{}, false
}

// AnyRun reports whether match is true for an element of EachRun. match must not modify its argument.
func (cat *Catalog) AnyRun(id fsm.HuntID, match func(*Hunt) bool) bool {
	for h := range cat.runs(id) {
		if match(h) {
			return true
		}
	}
	return false
}

func (cat *Catalog) runs(id fsm.HuntID) iter.Seq[*Hunt] {
	if h := sorted.Get(cat.hunts, id); h != nil {
		id = h.Series()
	}
	return func(yield func(*Hunt) bool) {
		for h := range sorted.Group(cat.huntIndexes[laterRunsBySeries], id, "") {
			if !yield(h) {
				return
			}
		}
		if first := sorted.Get(cat.hunts, id); first != nil && first.Run.Series == "" {
			yield(first)
		}
	}
}

// laterRunKey orders the runs of a series by their numbers, the highest first. Two runs have the same number if a
// deleted run was restored, so their dates decide next. Incarnations cannot, because a restore assigns a new one.
func laterRunKey(h *Hunt) string {
	return sorted.GroupKey(h.Run.Series, latestFirst(fsm.Time(h.RunNumber()))+latestFirst(h.Created)+string(h.ID))
}

// OtherRunsWithPrizes returns the other runs of a hunt's series that have prizes, and a digest of their documents,
// which is never zero. An edit is compared with those runs' voucher codes before it is proposed. Its PutHunt carries
// the digest, and is rejected if the runs have changed since.
func (cat *Catalog) OtherRunsWithPrizes(id fsm.HuntID) (runs []Hunt, digest [32]byte) {
	runs = slices.DeleteFunc(cat.Runs(id), func(h Hunt) bool { return h.ID == id || !h.HasPrizes })

	var hashes []byte
	for i := range runs {
		hashes = append(hashes, runs[i].Hash[:]...)
	}
	return runs, sha256.Sum256(hashes)
}

// nextRun returns the Run for the new hunt, which is zero unless c.RunOf is set. If an earlier attempt with the same
// RunKey has already created the run, nextRun returns that hunt as earlier instead. It fails if the hunt to run again
// has been deleted, or if RunKey is not valid.
func (c *CreateHunt) nextRun(cat *Catalog) (next Run, earlier *Hunt, _ *fsm.Error) {
	if c.RunOf == 0 {
		return Run{}, nil, nil
	}
	source := sorted.Get(cat.byIncarnation, c.RunOf)
	if source == nil {
		return Run{}, nil, fsm.Errorf(fsm.NotFound, "the hunt to run again has been deleted")
	}
	if !valid.Name(c.RunKey) {
		return Run{}, nil, fsm.Errorf(fsm.Invalid, "the run has no valid key")
	}

	for h := range cat.runs(source.ID) {
		if h.Run.Key == c.RunKey {
			return Run{}, h, nil
		}
	}

	newest, _ := cat.NewestRun(source.ID)
	next = Run{
		Series:     source.Series(),
		Number:     newest.RunNumber() + 1,
		Key:        c.RunKey,
		SeriesSalt: source.seriesSalt(),
	}
	return next, nil, nil
}
