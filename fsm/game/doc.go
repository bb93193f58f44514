// Package game holds the rules of a treasure hunt as pure functions. It plugs into a partition through [NewHunt].
// fsm/DESIGN.md introduces the design, and adding-a-rule.md is the guide to extending it.
//
// # Files
//
// The prefix of a file says what it holds:
//
//   - rule_*.go: a rule, which is a command with its events, errors and limits. rule_purchase.go is a short
//     example. Guesses begin in rule_submit.go.
//   - query_*.go: the evaluators of queries, which are methods of [Reader]. They change nothing.
//   - core_*.go: the machinery that all rules and queries share.
//
// The machinery, in the order in which to read it:
//
//	core_registry        the interfaces of commands and events, and their numbers
//	core_move            the commands that are also bodies of API requests
//	core_hunt            the state of one hunt in one partition, and its invariants
//	core_execute         runs a command, or responds to its retry
//	core_record          the events of one command, as the journal stores them
//	core_fold            derives the state from a record
//	core_score_ledger    steps through events to find the score after each one
//	core_reconstruction  finds what a team could have solved, for a rejudge and a move to another division
//	core_offline         the times of an action that a phone queued
//	core_rewrite         replaces a journal; core_retired then rejects retries of what it discarded
//	core_query           evaluates a query of core_query_registry with a core_reader
//	core_budget          limits a hunt's memory; core_steps measures the work of a request
//	core_codec           encodes commands and results; core_scratch does so without allocating
//	core_feature_level   keeps new events out of a cluster that has older nodes
//	core_rewind          moves recorded times back after a clock was wrong
//	core_backup          copies a whole hunt; core_excerpt is a journal's form in an archive
//	core_fork            runs the rules on a phone, in WebAssembly
//
// The subpackages, each of which imports only those above it:
//
//	joincode, rules      join codes; a hunt's settings and limits, which need no team
//	view                 queries and results
//	internal/state       one team under the installed rules: clocks, unlocks, scores, quotas
//	field                the names and ranges of events' fields in archives
//	internal/index       all teams of a hunt: leaderboards, statistics, the inbox
//
// # The life of a command
//
//  1. A node builds the [Command] and proposes the result of [Encode]. The rules contain no clue texts or answers,
//     so for a guess it first matches the answer, and puts the outcome in [Submit].
//  2. Every replica applies it. If the team's journal has a record with the command's kind and idempotency key,
//     the command is a retry: Replay checks that it matches the record, and continues at step 6.
//  3. Execute decodes the command, calls its validate method, and checks the team's token.
//  4. The command's decide method reads the state and returns a rejection or events. It changes nothing.
//  5. The events are appended to the team's journal as one record. Fold decodes those bytes, calls each event's
//     fold method, and updates the score and the leaderboard. Restoring a snapshot runs the same Fold.
//  6. The command's result method builds the response from the record, and the node reads it with [DecodeResult].
//
// # Names
//
// Throughout the package, h is the hunt, t the team, p its progress on one clue, e an event and rec a record. now is
// the log time, at is the time of a record, and seq is a position in the team's journal, from 1. A clue has an id,
// which people see; a number, which events store and which never changes; and an index i in the installed rules.
//
// An action that a phone has queued without a signal has a received, a claimed, a played and a counted time.
// fsm/game/DESIGN.md explains them with an example.
package game
