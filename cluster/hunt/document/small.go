package document

import (
	"strconv"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/cluster/worker"
)

// Limits of a small draft, which a node checks itself, so that an editor need not wait for a worker process. They
// leave room for a quiz of 300 questions with four choices each.
const (
	smallBytes  = 128 << 10
	smallValues = 8192
	smallDepth  = 12
)

func init() { worker.RegisterError(new(Error)) }

// DraftOptions returns the options of a task that parses these bytes with its context. If the draft has few bytes but
// is not small in another way, the parser moves the task to a worker.
func DraftOptions(source []byte) worker.Options {
	return worker.Options{Small: len(source) <= smallBytes}
}

// isSmall reports whether a tree with that many values is a small draft.
func (n *node) isSmall(values int) bool {
	return values <= smallValues && n.depth() <= smallDepth && n.expandedSize() <= smallBytes
}

func (n *node) depth() int {
	below := 0
	for i := range n.elems {
		below = max(below, n.elems[i].depth())
	}
	return 1 + below
}

// repetition matches a count in a regular expression, such as {3}, {3,} or {1,3}. Its group is the largest number.
var repetition = lazyregexp.New(`\{(?:\d+,)?(\d{1,4}),?\}`)

// expandedSize bounds the bytes of a tree's texts if each is a regular expression whose repetitions are written out, as
// compiling it does. For example, x{900} has 6 bytes and counts as 5,400.
func (n *node) expandedSize() int {
	const maxCopies = 1000 // package regexp rejects more, also in nested repetitions

	if (len(n.elems) == 0 && !strings.Contains(n.text, "{")) || len(n.text) > smallBytes {
		return len(n.text)
	}
	copies := 1
	for _, m := range repetition.FindAllStringSubmatch(n.text, -1) {
		count, _ := strconv.Atoi(m[1]) // it has at most four digits
		copies = min(copies*max(count, 1), maxCopies)
	}

	size := copies * len(n.text)
	for i := 0; i < len(n.elems) && size <= smallBytes; i++ {
		size += n.elems[i].expandedSize()
	}
	return size
}
