// Package compiled reads the hunts of the controller's catalog, compiles them, and keeps the result in a [Cache]. It
// changes no hunt, which is the job of package editor, and it authorizes nothing.
//
// A hunt exists in three forms:
//
//   - The controller holds its entry (id, state, version), which names its encrypted document. These entries are the
//     catalog. Every node has a copy of it, which may lag.
//   - A node compiles an entry and its document into a [Hunt], with a matcher for answers, and caches that.
//   - A partition holds only the rules, without texts or answers. Its leader installs them when a command first needs
//     them, and again after each change; see package leader.
//
// Each change of a hunt gives it a new version. A hunt that is deleted and created again under the same id is a new
// incarnation, to which no token or command of the old one applies.
package compiled
