package seal

import "slices"

// Opener finds every key that follows from the keys and codes that it is given, in any order. It is not safe for
// concurrent use.
type Opener struct {
	pack    *Pack
	keys    map[Node]Key
	codes   []Key
	byInput map[Node][]*Lock // the locks that need a code are under 0
}

// NewOpener returns an opener without keys. It retains p, which need not be valid.
func NewOpener(p *Pack) *Opener {
	o := &Opener{pack: p, keys: map[Node]Key{}, byInput: map[Node][]*Lock{}}
	for i := range p.Locks {
		l := &p.Locks[i]
		o.byInput[l.First] = append(o.byInput[l.First], l)
		o.byInput[l.Second] = append(o.byInput[l.Second], l)
	}
	return o
}

// AddKeys adds keys that the server has released.
func (o *Opener) AddKeys(keys map[Node]Key) {
	var queue []*Lock
	for n, k := range keys {
		if !o.Has(n) {
			o.keys[n] = k
			queue = append(queue, o.byInput[n]...)
		}
	}
	o.open(queue)
}

// AddCode adds a result of DeriveCode. One that opens nothing yet is kept for later.
func (o *Opener) AddCode(code Key) {
	if slices.Contains(o.codes, code) {
		return
	}
	o.codes = append(o.codes, code)
	for _, l := range o.byInput[0] {
		if o.try(l, code) {
			o.open(slices.Clone(o.byInput[l.Output]))
		}
	}
}

// open tries the locks in the queue, and those that depend on the ones that open.
func (o *Opener) open(queue []*Lock) {
	for i := 0; i < len(queue); i++ {
		l := queue[i]
		// The pack does not say which code fits a lock, so every known one is tried.
		var candidates []Key
		if l.Second == 0 {
			candidates = o.codes
		} else if o.Has(l.Second) {
			candidates = []Key{o.keys[l.Second]}
		}
		if slices.ContainsFunc(candidates, func(second Key) bool { return o.try(l, second) }) {
			queue = append(queue, o.byInput[l.Output]...)
		}
	}
}

// try reports whether a lock yields a new key, which it adds.
func (o *Opener) try(l *Lock, second Key) bool {
	if o.Has(l.Output) || !o.Has(l.First) {
		return false
	}
	k, ok := l.Unwrap(o.keys[l.First], second)
	if ok {
		o.keys[l.Output] = k
	}
	return ok
}

// Has reports whether the key of a node is known.
func (o *Opener) Has(n Node) bool {
	_, ok := o.keys[n]
	return ok
}

// Section returns what a node reveals. It returns false if its key is unknown, or its section is absent or damaged.
func (o *Opener) Section(n Node) ([]byte, bool) {
	if !o.Has(n) {
		return nil, false
	}
	return DecryptSection(o.keys[n], o.pack.Sections[n])
}
