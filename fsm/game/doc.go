// Package game holds the rules of a treasure hunt as pure functions. It plugs
// into a partition through [NewHunt].
//
// Each rule is one file that declares a command and its events (see kind.go). A command's
// decide method reads the state and returns a rejection or events, but changes nothing. The
// events are appended to the team's journal, and one function, Fold (fold.go),
// derives all state from the journal's bytes, both when a command is applied and
// when a snapshot is restored. Fold also moves the team's leaderboard row
// whenever its rank key changes.
//
// The rules contain no clue texts or answers. A node matches an answer
// before the command is proposed, and records the outcome in [Submit].
//
// [Encode] and [Decode] convert commands, [DecodeResult] decodes their results, and
// [Evaluate] answers the queries of package view. fsm/DESIGN.md explains how to add a rule.
package game
