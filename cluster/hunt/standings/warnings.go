package standings

import (
	"context"
	"errors"
	"slices"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/call"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/fsm/game/view"
	"cairn/fsm/message"
)

// Some changes leave the recorded results as they are, but erase data, reveal verdicts, or decide about play that is
// still on phones. They need a confirmation too. A request has only one confirmation, so its rejection names all
// consequences at once.

// AddWarnings extends compared, a result of CheckChange, by the other consequences of replacing a hunt's rules.
func AddWarnings(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, before, after *rules.Hunt, compared error,
) error {
	_, needed := errors.AsType[*show.ResultsChangeError](compared)
	if compared != nil && !needed {
		return compared
	}

	ctx, cancel := limitComparison(ctx)
	defer cancel()
	warnings := warnOfErasure(ctx, e, h.Ref(), before, after)
	warnings = append(warnings, warnOfVerdicts(ctx, e, h.Ref(), before, after)...)
	ofPhones, err := warnOfPhones(ctx, e, h, before, after)
	if err != nil && !needed {
		return afterFailedRead(err)
	}
	return WithWarnings(compared, append(warnings, ofPhones...))
}

// WithWarnings asks for a confirmation of the warnings, and of what compared asks for, which is nil or a result of
// CheckChange. It returns compared if there is no warning, or if compared is an error that no confirmation overrides.
func WithWarnings(compared error, warnings []message.Message) error {
	rejection, needed := errors.AsType[*show.ResultsChangeError](compared)
	if len(warnings) == 0 || (compared != nil && !needed) {
		return compared
	}

	effect := show.ResultsChange{Places: []show.PlaceChange{}}
	if needed {
		effect = *rejection.Change
	}
	if effect.Unknown || effect.Warning { // otherwise the places say the rest
		warnings = append(warnings, rejection.Err.Message())
	}
	if !slices.Contains(effect.Consequences, otherConsequence) {
		effect.Consequences = append(effect.Consequences, otherConsequence)
	}
	return warnOf(warnings, &effect)
}

// otherConsequence stands for the warnings that only the error's text names.
var otherConsequence = show.Consequence{Kind: "other"}

// warnOf asks for a confirmation with an error whose text clients must show.
func warnOf(warnings []message.Message, effect *show.ResultsChange) error {
	effect.Warning = true
	return needsConfirmation(fsm.Errorf(fsm.Conflict, "%s", message.Join("%s; %s", warnings)), effect)
}

// warnOfErasure reports a change after which a team's personal data is due at once. The period counts from the hunt's
// end, so a mistyped year of that end has the same effect as a shorter period.
func warnOfErasure(
	ctx context.Context, e engine.Engine, hunt fsm.HuntRef, before, after *rules.Hunt,
) []message.Message {
	shorter := before.Retain == 0 || after.Retain < before.Retain
	if after.Retain == 0 || (!shorter && after.EndsAt == before.EndsAt) {
		return nil
	}

	now := e.Metadata().Now()
	query := view.GetExpiries{
		Restored: e.Metadata().State().RetentionStart(hunt.ID, now),
		Retain:   after.Retain,
		EndsAt:   after.EndsAt,
	}
	parts, _, err := call.ReadAll(ctx, e, view.Scope{Hunt: hunt}, engine.Strong, query)
	switch {
	case err != nil:
		return []message.Message{message.New("personal data may be erased at once, if its retention period is over")}
	case slices.ContainsFunc(parts, func(x view.Expiries) bool { return x.Scheduled > 0 && x.First <= now }):
		return []message.Message{message.New("the retention period would already be over, " +
			"so teams' photos, positions and nicknames would be erased at once")}
	}
	return nil
}

// warnOfVerdicts reports a change that turns a test into practice while pupils take it. A teacher need not intend that:
// a lesson's default changes with any setting that would reveal verdicts, such as a second attempt at one question.
func warnOfVerdicts(
	ctx context.Context, e engine.Engine, hunt fsm.HuntRef, before, after *rules.Hunt,
) []message.Message {
	running := after.State == rules.Open || after.State == rules.Paused
	if !before.VerdictsAfterEnd || after.VerdictsAfterEnd || !running {
		return nil
	}

	parts, _, err := call.ReadAll(ctx, e, view.Scope{Hunt: hunt}, engine.Strong, view.GetStats{})
	if err == nil && !slices.ContainsFunc(parts, func(s view.Stats) bool { return s.Teams > 0 }) {
		return nil
	}
	return []message.Message{message.New("the test would become practice, " +
		"so teams would see at once which of their answers are right")}
}

// warnOfPhones reports a change that decides about play which the server has not judged yet.
func warnOfPhones(
	ctx context.Context, e engine.Engine, h *compiled.Hunt, before, after *rules.Hunt,
) (warnings []message.Message, _ error) {
	kept := map[fsm.ClueID]bool{}
	for i := range after.Clues {
		kept[after.Clues[i].ID] = true
	}
	deletesClue := slices.ContainsFunc(before.Clues, func(c rules.Clue) bool { return !kept[c.ID] })

	// A phone sends its late play again as soon as the team can play on.
	running := after.State == rules.Open || after.State == rules.Paused
	reschedules := after.State != before.State || after.EndsAt != before.EndsAt ||
		after.Clock.Limit != before.Clock.Limit
	helps := func(c document.Clue) bool { return c.Solution != "" || len(c.Hints) > 0 }
	revealsAnswers := h.Document.ShowAnswers || slices.ContainsFunc(h.Document.Clues, helps)
	resumesWithHelp := running && reschedules && revealsAnswers
	if !deletesClue && !resumesWithHelp {
		return nil, nil
	}

	report, err := scanLatePlay(ctx, e, view.Scope{Hunt: h.Ref(), Now: e.Metadata().Now()}, view.ScanLatePlay{})
	if deletesClue && report.Silent+report.Undecided > 0 {
		warnings = append(warnings, message.New("some phones have not reported or have late play, "+
			"and their guesses at a deleted clue would be rejected"))
	}
	if resumesWithHelp && report.afterSolutions > 0 {
		warnings = append(warnings, message.New("answers arrived while solutions or free hints were visible "+
			"(teams: %d), and they count as soon as those teams can play on; review the late play first",
			report.afterSolutions))
	}
	return warnings, err
}

// CheckClosing asks for a confirmation if closing h now would cut short a grace period that phones may need. Closing
// cannot let the period run on, because it shows the solutions, and a phone can lie about when it played. A hunt
// without a grace period is not read, so it can be closed whatever the state of its partitions.
func CheckClosing(ctx context.Context, e engine.Engine, h *compiled.Hunt) error {
	if h.Document == nil || h.Document.Grace() == 0 {
		return nil
	}

	ctx, cancel := limitComparison(ctx)
	defer cancel()
	scope := view.Scope{Hunt: h.Ref(), Now: e.Metadata().Now()}
	report, err := scanLatePlay(ctx, e, scope, view.ScanLatePlay{Closing: true})
	if err != nil {
		return errNotCompared
	}
	if report.needGrace == 0 {
		return nil
	}
	return WithWarnings(nil, []message.Message{message.New("phones without a signal may still hold answers that were "+
		"given in time (teams: %d); closing ends the grace period, so such answers would count only if you accept "+
		"them as late play", report.needGrace)})
}
