// Package conventions is the repository's linter. Its tests check every Go file for line width,
// compressed statements, the import rules, and the purity of the state machines.
package conventions
