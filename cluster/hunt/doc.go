// Package hunt assembles the game's services, through which REST handlers, imports and tests play and organize
// hunts. They run on every node, on top of an [engine.Engine], and keep no durable state of their own.
//
// # Subpackages
//
// Definitions and helpers, which need no running cluster:
//
//	document   a hunt's definition: its format, its validation and warnings, and the matching of answers
//	input      validation of the texts and guesses that clients send
//	plaintext  the bytes of users' files as text
//	show       what a viewer sees of a team, as the types of the API
//	spreadsheet  the delimiter of a CSV file, and the escaping of texts that would be formulas
//
// What all services build on:
//
//	call       sends typed commands and queries to partitions
//	compiled   reads hunts from the controller's catalog, compiles them, and caches the result
//	editor     creates, changes and deletes the hunts in the catalog
//	access     roles, sessions, teams' tokens and audit records
//	internal   bounded caches, the reads on a hunt's aggregator, and the installation of hunts by partitions' leaders
//
// The services, each of which imports only those above it:
//
//	standings  leaderboards, clue values, statistics and progress
//	hunts      shows hunts, and authorizes and reports an organizer's edits
//	prizes     awards prizes exactly once across partitions
//	teams      registers, reads and corrects teams
//	play       a team's clues, submissions and other moves
//	notices    the organizers' messages to teams
//	live       pushes changes to phones and screens
//	media      files, photos, interactive clues, the slideshow and the album
//	offline    packs for play without a connection
//	organize   the judges' inbox, rejudging, and the erasure of personal data
//	changes    several changes of a hunt as one request
//	archive    export, import and restore of one hunt
//	timeline   follows the events of all teams with a cursor
//	webhook    delivers events to other systems
//
// The code that only prepares a hunt, such as imports and rehearsals, is in httpapi/internal/authoring.
//
// Package hunttest has an in-memory engine for tests. A phone's offline engine is WebAssembly that links input,
// show, offline/payload, offline/seal and the subpackages of document that match answers. These must not import
// package document or a service, or every phone would download it.
//
// # Where work runs
//
//   - Rules that depend on a team's state are evaluated by the replicated state machine (package game).
//   - Work that concerns a partition but need not be deterministic, such as installing a hunt, runs on the
//     partition's leader, in the [engine.Hooks] of this package.
//   - What players need from all partitions, such as the leaderboard, is merged on one node for each hunt: the
//     hunt's aggregator.
//   - Files and large drafts that users supply are converted in a process of their own (package worker).
//   - Everything else runs on the node that received the request: authorization, validation, matching and
//     visibility. The leader matches an answer only if that node has not used the leader's version of the hunt.
//
// # Authorization
//
// An adapter, such as an HTTP handler, calls [access.Authorizer.Authorize], and passes the session to the
// operations of the [Service]. An operation checks the session first, and returns only what its caller may see,
// so an adapter decodes and encodes, but holds no rules. Functions that take the engine instead of a
// session check nothing; they are for the services themselves and for tests.
//
// # Invariants
//
//  1. A partition's leader installs the catalog's version of a hunt before it
//     proposes a command for that hunt, and an answer is recorded only under the
//     version that it was matched with.
//  2. A change of a hunt returns successfully only after each of its partitions has
//     applied it. An interrupted change is finished by Hooks.Maintain.
//  3. A caller that may not see a hunt cannot tell whether it exists.
//  4. Only organizers can cause a read of all partitions at will. Everyone else
//     shares a bounded number of such reads per hunt and second, on all nodes together.
//  5. Every cache is bounded.
//
// An error that does not wrap an *fsm.Error is Internal.
package hunt
