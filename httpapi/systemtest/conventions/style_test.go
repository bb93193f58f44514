package conventions

import (
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	maxColumns = 120
	tabColumns = 4
)

// unbreakable matches a line that holds only a string or a URL. Splitting a message would hide it
// from a search.
var unbreakable = regexp.MustCompile(`^\s*((\w+:\s+)?"([^"\\]|\\.)*"[,)}+ ]*|//\s*\S+)$`)

// width reports lines that are too wide. Struct tags and other raw strings are exempt.
func width(s *source) (problems []string) {
	raw := map[int]bool{} // by line
	ast.Inspect(s.file, func(n ast.Node) bool {
		if lit, ok := n.(*ast.BasicLit); ok && lit.Value[0] == '`' {
			for i := range strings.Count(lit.Value, "\n") + 1 {
				raw[s.fset.Position(lit.Pos()).Line+i] = true
			}
		}
		return true
	})
	for i, line := range strings.Split(s.text, "\n") {
		columns := utf8.RuneCountInString(line) + (tabColumns-1)*strings.Count(line, "\t")
		if columns > maxColumns && !raw[i+1] && !unbreakable.MatchString(line) {
			problems = append(problems, fmt.Sprintf("%s:%d: %d columns, at most %d", s.name, i+1, columns, maxColumns))
		}
	}
	return problems
}

// statements reports lines that hold two unrelated statements. Tests may set several variables at once.
func statements(s *source) (problems []string) {
	clauses := map[ast.Stmt]bool{} // of for statements, which have room for only one statement each
	ast.Inspect(s.file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ForStmt:
			clauses[n.Init] = true
			clauses[n.Post] = true
		case *ast.IfStmt:
			if n.Init != nil && !assignsTo(n.Init, n.Cond) {
				problems = append(problems, s.at(n.Pos(), "the condition does not test the statement: use two lines"))
			}
		case *ast.SwitchStmt:
			if _, ok := n.Init.(*ast.AssignStmt); n.Init != nil && !ok {
				problems = append(problems, s.at(n.Pos(), "the switch does not test the statement: use two lines"))
			}
		case *ast.AssignStmt:
			if len(n.Rhs) > 1 && !s.isTest() && !clauses[n] && !isSwap(n) {
				problems = append(problems, s.at(n.Pos(), "%d assignments: use a line for each", len(n.Rhs)))
			}
		}
		return true
	})
	return problems
}

// assignsTo reports whether stmt assigns to an operand of cond.
func assignsTo(stmt ast.Stmt, cond ast.Expr) bool {
	assign, ok := stmt.(*ast.AssignStmt)
	if !ok {
		return false
	}
	for n := range ast.Preorder(cond) {
		operand, ok := n.(ast.Expr)
		if ok && slices.ContainsFunc(assign.Lhs, func(e ast.Expr) bool { return same(e, operand) }) {
			return true
		}
	}
	return false
}

func isSwap(a *ast.AssignStmt) bool {
	return len(a.Rhs) == 2 && same(a.Lhs[0], a.Rhs[1]) && same(a.Lhs[1], a.Rhs[0])
}

func same(a, b ast.Expr) bool { return types.ExprString(a) == types.ExprString(b) }
