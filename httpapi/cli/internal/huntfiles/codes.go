package huntfiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"unicode"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/plaintext"
	"cairn/fsm/message"
)

// Load is Resolve for a hunt file whose prizes may name files of codes. The codes become part of the
// document, and their files are in the listing. It is an error if such a file would also be uploaded, because
// teams could download it.
func Load(draft *document.Draft, dir fs.FS) (*document.Document, *Set, error) {
	var codeFiles []string
	doc, err := draft.WithCodeFiles(context.Background(), func(name string) ([]string, error) {
		codeFiles = append(codeFiles, path.Clean(name))
		return readCodes(dir, path.Clean(name))
	})
	if err != nil {
		return nil, nil, err
	}

	s, err := Resolve(doc, dir)
	if err != nil {
		return nil, nil, err
	}

	for _, name := range codeFiles {
		if s.uploads(name) {
			detail := message.New("%q has voucher codes, so it must not be among the files that teams get", name)
			return nil, nil, &document.Error{Problems: document.Problems{{Path: "prizes", Detail: detail}}}
		}

		// A hunt file from someone else can name any text file, so the organizer must see that it is published.
		info, _ := fs.Stat(dir, name) // it has just been read
		s.list(file{path: name, use: document.UseDownload, size: info.Size()}, "teams that win a prize, one line each")
	}
	return doc, s, nil
}

// uploads reports whether a file or one of its directories is uploaded, under any name.
func (s *Set) uploads(name string) bool {
	info, _ := fs.Stat(s.dir, name) // all of these files have just been read
	for _, f := range s.files {
		uploaded, _ := fs.Stat(s.dir, f.path)
		if f.path == name || os.SameFile(info, uploaded) {
			return true
		}
	}
	return name != "." && s.uploads(path.Dir(name))
}

// readCodes reads a code from each line that is not blank. Its errors continue a sentence about the
// file, and quote no code.
func readCodes(dir fs.FS, name string) ([]string, error) {
	// Winners see the lines, so the file passes the checks of a download.
	content, closer, err := (&Set{dir: dir}).open(&file{path: name, use: document.UseDownload})
	if err != nil {
		return nil, err
	}
	defer closer.Close()
	if content.Size() > document.MaxDocument {
		return nil, fmt.Errorf("is larger than %d MiB", document.MaxDocument>>20)
	}
	data, err := io.ReadAll(content)
	if err != nil {
		return nil, fmt.Errorf("cannot be read: %w", err)
	}

	var codes []string
	lines := map[string]int{} // the line number of each code
	for i, line := range strings.Split(string(plaintext.Unicode(data)), "\n") {
		code := strings.TrimSpace(line)
		switch {
		case code == "":
			continue
		case strings.ContainsAny(code, "\",;\ufffd") || strings.ContainsFunc(code, unicode.IsControl):
			return nil, fmt.Errorf("has no code in line %d; use UTF-8 text with one column and no quotes", i+1)
		case lines[code] > 0:
			return nil, fmt.Errorf("has the same code in lines %d and %d", lines[code], i+1)
		}
		lines[code] = i + 1
		codes = append(codes, code)
	}
	if len(codes) == 0 {
		return nil, errors.New("has no codes")
	}
	return codes, nil
}
