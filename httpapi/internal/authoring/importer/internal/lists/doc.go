// Package lists converts plain text in the layouts that docs/organize/importing.md describes.
//
//  1. Each line gets a role from its notation, such as "3.", "b)" or "Answer:" (line.go).
//  2. The lines are gathered into items, and a key is given to the items that it answers (items.go).
//  3. The answers that have no label are found, in the style that most items share (answers.go).
//  4. The items that this does not explain are marked for review (doubts.go).
//
// Whatever takes text from a line records that where it does so, which gives Result.Lines (list.go).
//
// Prefer a mark to a further pattern: each pattern misreads lists that it was not written for.
package lists
