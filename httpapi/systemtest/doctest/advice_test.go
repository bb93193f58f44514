package doctest

import (
	"go/scanner"
	gotoken "go/token"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
)

// destructiveAdvice matches an instruction to delete or empty a directory.
var destructiveAdvice = regexp.MustCompile(`(?i)\b((delete|remove|wipe|erase|empty) (the|its|this|that|their|all|every)` +
	`|use an empty) (data )?director(y|ies)|directory can be emptied`)

// TestNoAdviceToDeleteData searches all messages and documents. A node cannot know that its directory
// is not the last copy, so the advice is always to keep it and use a new one.
func TestNoAdviceToDeleteData(t *testing.T) {
	repository := os.DirFS("../../..")
	err := fs.WalkDir(repository, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.Name() == "node_modules" {
			return fs.SkipDir
		}
		isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if !isSource && !strings.HasSuffix(path, ".md") && !strings.HasSuffix(path, ".yml") {
			return nil
		}
		content, err := fs.ReadFile(repository, path)
		text := string(content)
		if isSource {
			text = stringLiterals(content)
		}
		if advice := destructiveAdvice.FindString(strings.Join(strings.Fields(text), " ")); advice != "" {
			t.Errorf("%s says %q", path, advice)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func stringLiterals(source []byte) string {
	var s scanner.Scanner
	s.Init(gotoken.NewFileSet().AddFile("", -1, len(source)), source, nil, 0)
	var all strings.Builder
	for {
		switch _, kind, literal := s.Scan(); kind {
		case gotoken.EOF:
			return all.String()
		case gotoken.STRING:
			all.WriteString(literal)
		}
	}
}
