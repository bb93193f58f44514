package simtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Change replaces Old, which must occur exactly once in File, by New; without an Old it
// makes File, which must not exist. File is relative to the root of the module, or to Go's
// own after Goroot.
//
// A test that wants a program to have a fault, or a clock that can be moved, must not ask
// the source for a hook: it says what to read instead of what, and Go builds that through
// an overlay (go help build). Nothing in the tree changes.
type Change struct{ File, Old, New string }

// Goroot begins the File of a change of the standard library.
const Goroot = "GOROOT/"

// Overlay makes changes, one after the other, of the module at root. It writes the changed
// files into the directory to, and returns the file there that "go build -overlay" reads.
// It fails if what is to be replaced is not there, or is there twice: changes follow the
// source.
func Overlay(root, to string, changes []Change) (string, error) {
	goroot := ""
	texts := map[string]string{} // by path
	for _, c := range changes {
		path := filepath.Join(root, c.File)
		if rest, ok := strings.CutPrefix(c.File, Goroot); ok {
			if goroot == "" {
				out, err := exec.Command("go", "env", "GOROOT").Output()
				if err != nil {
					return "", fmt.Errorf("where is Go's library: %w", err)
				}
				goroot = strings.TrimSpace(string(out))
			}
			path = filepath.Join(goroot, rest)
		}
		if err := c.apply(path, texts); err != nil {
			return "", fmt.Errorf("%s: %w", c.File, err)
		}
	}
	replace := map[string]string{}
	for path, text := range texts {
		if strings.Contains(text, "mutant.On") {
			text = importing(text)
		}
		replace[path] = filepath.Join(to, "changed"+strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(replace[path], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(to, "overlay.json")
	return path, os.WriteFile(path, list, 0o600)
}

// apply makes the change in the text of its file, which is read when it is first
// changed.
func (c Change) apply(path string, texts map[string]string) error {
	text, read := texts[path]
	if !read {
		b, err := os.ReadFile(path)
		switch {
		case errors.Is(err, fs.ErrNotExist) && c.Old == "":
			texts[path] = c.New
			return nil
		case err != nil:
			return err
		}
		text = string(b)
	}
	if c.Old == "" {
		return errors.New("it exists")
	}
	if n := strings.Count(text, c.Old); n != 1 {
		return fmt.Errorf("%d places with %q, want one: the source has changed, change this too", n, c.Old)
	}
	texts[path] = strings.Replace(text, c.Old, c.New, 1)
	return nil
}

// importing adds the import of the mutants' package to a file, if it is not there.
func importing(text string) string {
	path := `"` + MutantPackage + `"`
	if strings.Contains(text, path) {
		return text
	}
	end := strings.Index(text, "\n\n") // of the package clause and what stands above it
	if at := strings.Index(text, "\npackage "); at >= 0 {
		end = at + 1 + strings.Index(text[at+1:], "\n")
	} else if strings.HasPrefix(text, "package ") {
		end = strings.Index(text, "\n")
	}
	return text[:end] + "\n\nimport " + path + text[end:]
}
