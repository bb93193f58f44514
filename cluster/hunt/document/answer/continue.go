package answer

func checkContinue(_ *Answer, c *Guessable, report Report) {
	if len(c.Answers)+len(c.Nudges) > 1 {
		report("", "a step with a button to continue can have no other answer and no nudge")
	}
}

// continueMatcher accepts any text for the clue's only answer. Clients send the word continue.
type continueMatcher struct{}

func newContinueMatcher(*Guessable) matcher { return continueMatcher{} }

func (continueMatcher) add(int, *Answer) {}

func (continueMatcher) match(Guess) (int, uint64, error) { return 0, digestf("continue"), nil }
