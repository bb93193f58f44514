// Package pairing keeps the ids of clues, options and hints when a hunt is imported again.
//
// Teams keep their play by these ids. But an import does not know the hunt that it will replace, so it makes up ids
// of a recognizable form ([ImportedClueIDs], [ImportedHintID]), which change when an organizer corrects a typo in the
// source. An update therefore pairs what is new in the document with what has gone from it, by the similarity of their
// texts. It never replaces an id that an author chose, except that of an option; see [KeepChoiceIDs].
//
// The server pairs hints in every update ([KeepHintIDs]). For clues, a wrong pair would hand a solve to another
// question, so the organizer may have to be asked. A merge into a hunt does that ([Identify]). An update that is given
// a fresh import cannot ask, and takes every doubtful row for a new clue ([KeepClueIDs]).
package pairing
