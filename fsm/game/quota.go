package game

import (
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

// What the quota charges for indexes and derived state.
const (
	bytesPerRecord = 16
	bytesPerClue   = 104
)

// size returns the bytes that count against the quota.
func (t *team) size() int { return int(t.stored) + bytesPerClue*t.clues.len() }

// quota returns the size at which requests with a token of this generation are
// rejected. Only the first token of a self-registered team has the small quota,
// so an organizer lifts it by issuing a new token.
func (t *team) quota(generation uint32) int {
	if t.restricted(generation) {
		return min(rules.OpenQuota+rules.SolveQuota*int(t.solves), rules.MaxHistory)
	}
	return rules.MaxHistory
}

func (t *team) restricted(generation uint32) bool { return t.public && generation == t.firstGeneration }

func (r Reader) CheckUploader(q view.CheckUploader) (restricted bool, err error) {
	_, t, err := r.lookup(q.Team, q.Generation)
	if err != nil {
		return false, err
	}
	if t.status == view.Disqualified && q.Generation != 0 {
		return false, fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", q.Team)
	}
	return t.restricted(q.Generation), nil
}

// checkQuota must be called before an answer is judged: rejecting only wrong
// answers would reveal the verdict for free.
func (t *team) checkQuota(generation uint32) *fsm.Error {
	switch {
	case t.size() >= rules.MaxHistory:
		return fsm.Errorf(fsm.AttemptsExhausted, "the team's submissions have reached the limit of %d MiB",
			rules.MaxHistory>>20)
	case t.size() >= t.quota(generation):
		return fsm.Errorf(fsm.AttemptsExhausted,
			"the team has used the storage of a self-registered team; ask an organizer for a new token")
	}
	return nil
}

// NearQuota reports whether a command's team has used three quarters of its storage. If it has not,
// CheckRepeat returns nil.
func (r Reader) NearQuota(e *partition.Envelope) bool {
	_, t, err := r.lookup(e.Team, e.Generation)
	return err == nil && t.nearQuota(e.Generation)
}

func (t *team) nearQuota(generation uint32) bool {
	return t.submissions() >= rules.MaxSubmissions/4*3 || t.size() >= t.quota(generation)/4*3
}

// CheckRepeat returns AttemptsExhausted if a team that has used three quarters of
// its storage repeats an answer or answers a solved clue. This reserves the rest
// for new answers when a faulty client resends under new keys. It returns nil for
// a known key, and for a submission that Apply would reject anyway.
func (r Reader) CheckRepeat(c *Submit) error {
	h, t, err := r.lookup(c.Team, c.Generation)
	if err != nil || !t.nearQuota(c.Generation) {
		return nil //nolint:nilerr // Apply reports it
	}
	now := r.logTime()
	n, exists := h.number[c.Clue]
	_, retry := t.journal.Find(kindOf(c), c.Key)
	if !exists || retry || c.Version != h.version ||
		h.checkAnswerTime(t, c.Clue, c.ClaimedAt, c.time(now), now) != nil {
		return nil //nolint:nilerr // Apply reports it
	}
	repeats := t.progress(n).solved
	if c.Match != Correct {
		for range t.sameAnswers(new(guessDecoder), n, c.Digest) {
			repeats = true
			break
		}
	}
	if repeats {
		return fsm.Errorf(fsm.AttemptsExhausted, "the team has already sent this answer or solved the clue, "+
			"and is too close to its submission limit for repetitions to be accepted")
	}
	return nil
}
