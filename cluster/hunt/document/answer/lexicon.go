package answer

import "slices"

// lexicon indexes the word lists of a language. It is a trie over bytes: most words of a guess are in no list, and a
// trie rejects them after a few letters, without hashing them. The root is the node of the empty word.
type lexicon struct {
	labels   []byte // the byte that leads to each child
	children []*lexicon

	meaning string // see language.equivalents
	roles   wordRoles

	inNumeral   bool // the node's word is a prefix of a number word
	endsNumeral bool // it is a whole number word, or the first indexedNumeralBytes of one
}

// wordRoles is the set of the lists that have a word.
type wordRoles uint8

const (
	articleRole wordRoles = 1 << iota // also a possessive
	prepositionRole
	fillerRole // the first word of a filler
)

// indexedNumeralBytes keeps the trie small, although a language may have a thousand number words.
const indexedNumeralBytes = 6

func newLexicon(l *language) *lexicon {
	root := &lexicon{}
	for word, meaning := range l.equivalents {
		root.insert(word).meaning = meaning
	}
	for _, word := range slices.Concat(l.articles, l.possessives) {
		root.insert(word).roles |= articleRole
	}
	for _, word := range l.prepositions {
		root.insert(word).roles |= prepositionRole
	}
	for _, filler := range l.fillers {
		root.insert(filler[0]).roles |= fillerRole
	}

	for _, table := range []map[string]int{l.numbers, l.ordinals, l.scales, l.hundreds} {
		for word := range table {
			node := root
			for i := range min(len(word), indexedNumeralBytes) {
				node = node.insert(word[i : i+1])
				node.inNumeral = true
			}
			node.endsNumeral = true
		}
	}
	return root
}

// insert returns the node of a word below x, and adds the nodes that are missing.
func (x *lexicon) insert(word string) *lexicon {
	for _, label := range []byte(word) {
		if x.child(label) == nil {
			x.labels = append(x.labels, label)
			x.children = append(x.children, &lexicon{})
		}
		x = x.child(label)
	}
	return x
}

func (x *lexicon) child(label byte) *lexicon {
	if i := slices.Index(x.labels, label); i >= 0 {
		return x.children[i]
	}
	return nil
}

// lookUp returns zero values for an unknown word.
func (x *lexicon) lookUp(word string) (meaning string, roles wordRoles) {
	for i := range len(word) {
		if x = x.child(word[i]); x == nil {
			return "", 0
		}
	}
	return x.meaning, x.roles
}

// mayBeginNumber is true for each word with which language.readSpelled can find a number, and for few other words.
//
// Such a word is a number word, or a prefix of one ("quatre" of "quatrevingts"), or has one as its prefix ("zwei" in
// "zweihundert", and 一 in 一九八四). No number begins with the language's "and".
func (x *lexicon) mayBeginNumber(word string) bool {
	for i := 0; i < len(word) && !x.endsNumeral; i++ {
		if x = x.child(word[i]); x == nil || !x.inNumeral {
			return false
		}
	}
	return true
}
