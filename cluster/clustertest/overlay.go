package clustertest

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

// Change replaces Old, which must occur exactly once in File, with New. If Old is empty, it
// creates File, which must not exist. File is relative to the module root, or to GOROOT if it
// starts with Goroot.
//
// Changes are applied through a build overlay (go help build) and do not modify the tree. This
// lets tests inject bugs and clock faults without hooks in product code.
type Change struct{ File, Old, New string }

// Goroot is the prefix of Change.File for files of the standard library.
const Goroot = "GOROOT/"

// Overlay applies changes in order to the module at root. It writes the changed files to the
// directory to, and returns the path to pass to "go build -overlay". It fails unless each text to
// replace occurs exactly once.
func Overlay(root, to string, changes []Change) (string, error) {
	goroot := ""
	texts := map[string]string{} // by path
	for _, c := range changes {
		path := filepath.Join(root, c.File)
		if rest, ok := strings.CutPrefix(c.File, Goroot); ok {
			if goroot == "" {
				out, err := exec.Command("go", "env", "GOROOT").Output()
				if err != nil {
					return "", fmt.Errorf("locate GOROOT: %w", err)
				}
				goroot = strings.TrimSpace(string(out))
			}
			path = filepath.Join(goroot, rest)
		}
		if err := c.apply(path, texts); err != nil {
			return "", fmt.Errorf("%s: %w", c.File, err)
		}
	}

	// Write each changed file, and the list that maps the originals to them.
	replace := map[string]string{}
	for path, text := range texts {
		if strings.Contains(text, "mutant.On") {
			text = addMutantImport(text)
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

// apply applies the change to texts[path], reading the file on first use.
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
		return errors.New("the file already exists")
	}
	if n := strings.Count(text, c.Old); n != 1 {
		return fmt.Errorf("%d occurrences of %q, want one: update the change to match the source", n, c.Old)
	}
	texts[path] = strings.Replace(text, c.Old, c.New, 1)
	return nil
}

// addMutantImport adds the import of MutantPackage to a file that lacks it.
func addMutantImport(text string) string {
	path := `"` + MutantPackage + `"`
	if strings.Contains(text, path) {
		return text
	}

	end := strings.Index(text, "\n\n") // end of the package clause
	if at := strings.Index(text, "\npackage "); at >= 0 {
		end = at + 1 + strings.Index(text[at+1:], "\n")
	} else if strings.HasPrefix(text, "package ") {
		end = strings.Index(text, "\n")
	}
	return text[:end] + "\n\nimport " + path + text[end:]
}
