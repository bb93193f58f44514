//go:build linux

package main

import (
	"archive/zip"
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/rogpeppe/go-internal/txtar"
)

// input is a recipe for a file: a small file, and the steps that enlarge it. Each step has a count, so the search can
// compare inputs while they are small and cheap, and raise the counts of only the best.
type input struct {
	Target  string
	Seed    string       // the name of the file that it descends from
	Lineage uint32       // shared by a variant of a seed and all its descendants
	Files   []txtar.File // several files are the members of a zip archive
	Steps   []step       // their spans are nested or disjoint
}

// The operators of steps.
const (
	opRepeat  = "repeat"  // appends N copies of the span, each after Open
	opWrap    = "wrap"    // puts Open N times before the span, which may be empty, and Close N times after it
	opMembers = "members" // adds N copies of the file to the archive
	opTeams   = "teams"   // registers N teams
)

// counter, in Open, stands for the number of the repetition.
const counter = "{n}"

// step enlarges a span of a file. Inner steps are applied first, so the counts of nested steps multiply.
type step struct {
	Op string
	span
	N           int
	Open, Close string

	// Name is a word that gets the number of each copy, because ids must be unique. Link is another word, which becomes
	// the Name of the next copy, or of the previous one if Backward is set. That makes a chain of references.
	Name, Link string
	Backward   bool
}

// shape describes a step without its count and its exact position.
func (s step) shape() string {
	switch {
	case s.Op == opWrap:
		return fmt.Sprintf("wrap %s in %q %q", s.Label, s.Open, s.Close)
	case s.Link != "":
		return "chain " + s.Label
	}
	return strings.TrimSpace(s.Op + " " + s.Label)
}

func (in input) String() string {
	text := in.Seed
	for _, s := range in.Steps {
		text += fmt.Sprintf("; %d × %s", s.N, s.shape())
	}
	return text
}

// family is the same for inputs that differ only in their counts and in small edits.
func (in input) family() string {
	shapes := []string{in.Seed}
	for _, s := range in.Steps {
		shapes = append(shapes, s.shape())
	}
	slices.Sort(shapes)
	return strings.Join(slices.Compact(shapes), "; ")
}

// extends reports whether an input has all the steps of another, with any counts.
func (in input) extends(other input) bool {
	for _, want := range other.Steps {
		essential := want.N > 0 && want.Op != opTeams
		if essential && !slices.ContainsFunc(in.Steps, func(s step) bool { return s.shape() == want.shape() }) {
			return false
		}
	}
	return in.Target == other.Target && (len(other.Steps) > 0 || in.Seed == other.Seed)
}

func (in input) withCount(i, n int) input {
	in.Steps = slices.Clone(in.Steps)
	in.Steps[i].N = n
	return in
}

func (in input) withoutStep(i int) input {
	in.Steps = slices.Delete(slices.Clone(in.Steps), i, i+1)
	return in
}

// withStep adds a step, and drops the steps whose spans it overlaps only in part.
func (in input) withStep(added step) input {
	in.Steps = append(slices.DeleteFunc(slices.Clone(in.Steps), func(s step) bool {
		return s.overlaps(added.span) && !s.contains(added.span) && !added.contains(s.span)
	}), added)
	return in
}

// withText replaces a span of a file. The steps keep their places, except that those within the span are dropped.
func (in input) withText(at span, text string) input {
	in.Files = slices.Clone(in.Files)
	old := in.Files[at.File].Data
	in.Files[at.File].Data = slices.Concat(old[:at.From], []byte(text), old[at.To:])

	shift := len(text) - at.length()
	var steps []step
	for _, s := range in.Steps {
		switch {
		case s.File != at.File || s.To <= at.From:
		case s.From >= at.To:
			s.From += shift
			s.To += shift
		case s.contains(at):
			s.To += shift
		default:
			continue
		}
		steps = append(steps, s)
	}
	in.Steps = steps
	return in
}

// count returns the sum of the counts of an operator in a file.
func (in input) count(op string, file int) (n int) {
	for _, s := range in.Steps {
		if s.Op == op && s.File == file {
			n += s.N
		}
	}
	return n
}

// What a member of an archive and a team add to the size of an input, in bytes.
const (
	memberSize = 100
	teamSize   = 1000
)

// expand applies the steps, and returns the files and their size. It returns no files if they exceed limit bytes.
func (in input) expand(limit int) (files []txtar.File, size int) {
	size = in.count(opTeams, 0) * teamSize
	for i, file := range in.Files {
		steps := slices.DeleteFunc(slices.Clone(in.Steps), func(s step) bool {
			return s.File != i || s.Op == opMembers || s.Op == opTeams
		})
		slices.SortStableFunc(steps, func(a, b step) int { return cmp.Or(a.From-b.From, b.To-a.To) })
		data := expandSpan(file.Data, span{To: len(file.Data)}, steps, limit)

		copies := in.count(opMembers, i)
		if size += (1 + copies) * (len(data) + memberSize); size > limit {
			return nil, size
		}

		repairChecksums(data)
		files = append(files, txtar.File{Name: file.Name, Data: data})
		dir, name := path.Split(file.Name)
		for n := range copies {
			files = append(files, txtar.File{Name: path.Join(dir, strconv.Itoa(n), name), Data: data})
		}
	}
	return files, size
}

// expandSpan applies steps, which are sorted with outer ones first. It stops early once it has over limit bytes.
func expandSpan(data []byte, whole span, steps []step, limit int) (out []byte) {
	at := whole.From
	for len(steps) > 0 && len(out) <= limit {
		s := steps[0]
		end := 1
		for end < len(steps) && steps[end].From < s.To {
			end++
		}

		out = append(out, data[at:s.From]...)
		out = s.appendTo(out, string(expandSpan(data, s.span, steps[1:end], limit)), limit)
		at, steps = s.To, steps[end:]
	}
	return append(out, data[at:whole.To]...)
}

// appendTo appends what the step makes of the text of its span.
func (s step) appendTo(out []byte, text string, limit int) []byte {
	repeat := func(part func(n int) string) {
		for n := 1; n <= s.N && len(out) <= limit; n++ {
			out = append(out, part(n)...)
		}
	}

	if s.Op == opWrap {
		repeat(func(n int) string { return strings.ReplaceAll(s.Open, counter, strconv.Itoa(n)) })
		out = append(out, text...)
		repeat(func(int) string { return s.Close })
	} else {
		out = append(out, text...)
		repeat(func(n int) string { return s.Open + s.renumber(text, n) })
	}
	return out
}

// renumber returns copy n of a text. The copy at the end of a chain keeps the original reference.
func (s step) renumber(text string, n int) string {
	if s.Name == "" {
		return text
	}
	name := func(n int) string { return s.Name + "0" + strconv.Itoa(n) }

	neighbor := n + 1
	if s.Backward {
		neighbor = n - 1
	}
	if s.Link == "" || neighbor < 1 || neighbor > s.N {
		return strings.ReplaceAll(text, s.Name, name(n))
	}
	return strings.NewReplacer(s.Name, name(n), s.Link, name(neighbor)).Replace(text)
}

// repairChecksums corrects the chunks of a PNG file, whose decoder would otherwise stop at the first mutation.
func repairChecksums(data []byte) {
	rest, isPNG := bytes.CutPrefix(data, []byte("\x89PNG\r\n\x1a\n"))
	for isPNG && len(rest) >= 12 {
		end := 8 + int(binary.BigEndian.Uint32(rest))
		if end+4 > len(rest) {
			return
		}
		binary.BigEndian.PutUint32(rest[end:], crc32.ChecksumIEEE(rest[4:end]))
		rest = rest[end+4:]
	}
}

// encode returns a single file as it is, and several as a zip archive.
func encode(files []txtar.File) []byte {
	if len(files) == 1 {
		return files[0].Data
	}

	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, file := range files {
		must(must(archive.Create(file.Name)).Write(file.Data))
	}
	check(archive.Close())
	return out.Bytes()
}
