// Package game holds the rules of a treasure hunt as pure functions. It plugs
// into a partition through [NewHunt].
//
// Each command is a row in the registry (command.go). Its decide method reads
// the state and returns a rejection or typed events, but changes nothing. The
// events are appended to the team's journal, and one function, Fold (event.go),
// derives all state from the journal's bytes, both when a command is applied and
// when a snapshot is restored. Fold also moves the team's leaderboard row
// whenever its rank key changes.
//
// The rules contain no clue texts or answers. A node matches an answer
// before the command is proposed, and records the outcome in [Submit].
//
// [Encode] and [Decode] convert commands, [Unmarshal] decodes their results, and
// [Query] reads the current state. fsm/DESIGN.md explains how to add a rule.
package game
