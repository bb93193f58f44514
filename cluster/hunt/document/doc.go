// Package document parses, validates and compiles hunt documents.
//
// A document is JSON ([Parse]) or YAML ([ParseYAML]). Both are parsed into the same tree, which is
// decoded strictly: unknown fields, duplicate fields and wrong types are errors, as are values out of
// range and unknown references. An [*Error] lists all problems at once, each with its path and line.
// Each field is declared once, by struct tags; DESIGN.md shows how to add one.
//
// A valid document compiles into two disjoint parts:
//
//	Document ── Rules ──> rules.Hunt   replicated: points, unlocks, limits; no text
//	         └─ NewMatcher ──> Matcher      not replicated: answers, nudges, replies, locations
//
// Package answer has the kinds of answer. Matching needs floating point, and Unicode tables that
// change between Go releases. It therefore runs before a submission is proposed, and the
// command carries its outcome.
package document
