// Package organize is what judges and organizers do with the data that teams have sent.
//
//   - [Inbox] passes teams' questions and photos to judges, and records their decisions.
//   - [Guesses] judges recorded guesses again, lists them by time, counts the common wrong ones, and finds
//     those that are another team's answer. DESIGN.md describes how.
//   - [Privacy] erases teams' personal data: on an organizer's request, and when a hunt's retention period ends.
package organize
