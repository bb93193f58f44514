package answer

// guessBuffers is the memory in which one guess is read, so that an ordinary guess needs few allocations.
//
// Each method returns an empty slice with a capacity of n. It allocates the slice if the buffer is used up, or if the
// receiver is nil, as it is for the readings of an entry, which must outlive the call.
type guessBuffers struct {
	runes    [2 * maxScreenedBytes]rune
	tokens   [64]token
	variants [8]variant
	readings [16]reading

	used struct{ runes, tokens, variants, readings int }
}

// reset makes all of the memory available again. No earlier slice may be used afterward, but its strings remain valid.
func (b *guessBuffers) reset() {
	b.used.runes, b.used.tokens, b.used.variants, b.used.readings = 0, 0, 0, 0
}

func (b *guessBuffers) newRunes(n int) []rune {
	if b == nil {
		return make([]rune, 0, n)
	}
	return reserve(b.runes[:], &b.used.runes, n)
}

func (b *guessBuffers) newTokens(n int) []token {
	if b == nil {
		return make([]token, 0, n)
	}
	return reserve(b.tokens[:], &b.used.tokens, n)
}

func (b *guessBuffers) newVariants(n int) []variant {
	if b == nil {
		return make([]variant, 0, n)
	}
	return reserve(b.variants[:], &b.used.variants, n)
}

func (b *guessBuffers) newReadings(n int) []reading {
	if b == nil {
		return make([]reading, 0, n)
	}
	return reserve(b.readings[:], &b.used.readings, n)
}

// reserve limits the capacity of its result, so that appending more than n elements cannot overwrite the next slice.
func reserve[T any](buffer []T, used *int, n int) []T {
	start := *used
	if start+n > len(buffer) {
		return make([]T, 0, n)
	}
	*used += n
	return buffer[start:start:*used]
}
