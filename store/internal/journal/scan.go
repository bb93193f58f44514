package journal

import "encoding/binary"

// Batch is a batch read from a segment.
type Batch struct {
	// Segment is the segment's number, and Addr the address of the data's first
	// byte in it (see Journal.Read).
	Segment, Addr uint32
	// First is set for the first batch of a segment.
	First bool
	// Data is the batch's content, valid until the next batch is visited. Nil means that one or
	// more whole batches are lost.
	Data []byte
	// Holes are the lost ranges of Data, in order. They are filled with zeros.
	Holes []Hole
}

// Hole is the byte range [From, To).
type Hole struct{ From, To int }

// Intact reports whether all bytes in [from, to) are present.
func (b *Batch) Intact(from, to int) bool {
	if b.Data == nil || from < 0 || to > len(b.Data) {
		return false
	}
	for _, h := range b.Holes {
		if h.From < to && from < h.To {
			return false
		}
	}
	return true
}

// scanner reads one segment.
type scanner struct {
	segment uint32
	bytes   []byte
	sectors []sector
	last    uint32 // highest batch number in any written sector
	data    []byte // content of the current batch
	holes   []Hole
}

// scan visits a segment's batches in order: intact ones, ones with holes, and a Batch without Data
// for a loss of unknown extent. A last batch with an unwritten sector is torn and is skipped,
// unless it is also the first, which was durable before the segment was listed. Corrupt sectors
// past the end of the log are ignored.
func scan(segment uint32, b []byte, visit func(*Batch)) {
	s := &scanner{segment: segment, bytes: b, sectors: make([]sector, len(b)/SectorSize), data: []byte{}}
	for at := range s.sectors {
		s.sectors[at] = classify(b[at*SectorSize:], segment, at)
		if s.sectors[at].kind == written {
			s.last = max(s.last, s.sectors[at].batch)
		}
	}
	if len(s.sectors) == 0 {
		visit(&Batch{Segment: segment})
	}
	at := 0
	next := uint32(1)
	for at < len(s.sectors) {
		head := s.sectors[at]
		if head.kind == written && head.part == 0 && head.batch >= next {
			if head.batch > next {
				visit(&Batch{Segment: segment})
			}
			n, torn := s.collect(at)
			switch {
			case torn && head.batch == s.last && at > 0:
				return
			case n > 0:
				visit(&Batch{Segment: segment, Addr: address(at), First: at == 0, Data: s.data, Holes: s.holes})
				at += n
				next = head.batch + 1
				continue
			}
		}
		if head.kind == unwritten && s.last <= next && at > 0 {
			return // the end, or a torn batch whose first sector is unwritten
		}
		visit(&Batch{Segment: segment})
		at, next = s.resume(at+1, next)
	}
}

// address returns the address of the data of a batch that starts at sector at.
func address(at int) uint32 { return uint32(at*Content + lengthSize) }

// collect assembles the batch that starts at sector at. It returns the number of sectors, or 0 if
// the length is invalid, and whether any sector is unwritten.
func (s *scanner) collect(at int) (n int, torn bool) {
	batch := s.sectors[at].batch
	length := int(binary.BigEndian.Uint32(s.bytes[at*SectorSize+sectorHeader:]))
	if length > MaxBatch || at+sectors(length) > len(s.sectors) {
		return 0, false
	}
	n = sectors(length)
	s.data = s.data[:0]
	s.holes = nil
	for part := range n {
		from := (at+part)*SectorSize + sectorHeader
		to := from + Content
		if part == 0 {
			from += lengthSize
		}
		to = min(to, from+length-len(s.data))
		is := s.sectors[at+part]
		if is.kind == written && is.batch == batch && int(is.part) == part {
			s.data = append(s.data, s.bytes[from:to]...)
			continue
		}
		torn = torn || is.kind == unwritten
		start := len(s.data)
		s.data = append(s.data, zeros[:to-from]...)
		s.holes = append(s.holes, Hole{start, len(s.data)})
	}
	return n, torn
}

// resume returns the next batch after an unreadable range, or the end of the segment.
func (s *scanner) resume(at int, next uint32) (int, uint32) {
	for ; at < len(s.sectors); at++ {
		if is := s.sectors[at]; is.kind == written && is.part == 0 && is.batch >= next {
			return at, is.batch
		}
	}
	return at, next
}
