package secrets

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/fsm/message"
)

const (
	maxLinks   = 40      // symbolic links in one path
	maxKeyFile = 4 << 10 // bytes
)

// CheckFile returns an Error if a regular file of dir must not be published, because of its path,
// the path that its symbolic links lead to, or its content. All errors continue a sentence about
// the file.
func CheckFile(dir fs.FS, name string) error {
	target, err := resolveLinks(dir, name)
	if err != nil {
		return unreadable(err)
	}
	if isHidden(name) || isHidden(target) {
		return errHidden
	}
	return check(dir, target)
}

// CheckLocalFile is CheckFile for a path of the operating system. The working directory and its
// parents may be hidden.
func CheckLocalFile(name string) error {
	target, err := realPath(name)
	if err != nil {
		return unreadable(err)
	}
	workDir, err := realPath(".")
	if err != nil {
		return unreadable(err)
	}
	relative, err := filepath.Rel(workDir, target)
	if err != nil { // it is on another volume
		relative = target
	}
	if isHidden(filepath.ToSlash(relative)) {
		return errHidden
	}
	root := filepath.VolumeName(target) + string(filepath.Separator)
	return check(os.DirFS(root), filepath.ToSlash(strings.TrimPrefix(target, root)))
}

func realPath(name string) (string, error) {
	name, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(name)
}

// check examines a file whose path has no symbolic links.
func check(dir fs.FS, name string) error {
	// Any file below a node's data directory is rejected. The file VERSION identifies such a directory.
	for parent := name; parent != "."; {
		parent = path.Dir(parent)
		if errors.Is(match(anywhere, readSmall(dir, path.Join(parent, "VERSION"))), errData) {
			return errData
		}
	}

	f, err := dir.Open(name)
	if err != nil {
		return unreadable(err)
	}
	defer f.Close()
	err = Copy(io.Discard, f)
	if _, found := errors.AsType[Error](err); found {
		return err
	}
	if err != nil {
		return unreadable(err)
	}

	if isKeyFile(dir, name) {
		return errKey
	}
	return nil
}

func unreadable(err error) error { return message.Errorf("cannot be read: %w", err) }

func isHidden(name string) bool {
	for element := range strings.SplitSeq(name, "/") {
		if strings.HasPrefix(element, ".") && element != ".." {
			return true
		}
	}
	return false
}

// resolveLinks is filepath.EvalSymlinks for an fs.FS, which rejects the paths that leave it.
func resolveLinks(dir fs.FS, name string) (string, error) {
	resolved := "."
	for links := 0; name != ""; {
		element, rest, _ := strings.Cut(name, "/")
		next := path.Join(resolved, element)
		info, err := fs.Lstat(dir, next)
		if err != nil {
			return "", err
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			resolved = next
			name = rest
			continue
		}

		target, err := fs.ReadLink(dir, next)
		if err != nil {
			return "", err
		}
		links++
		if links > maxLinks || filepath.IsAbs(target) {
			return "", errors.New("a symbolic link is absolute or forms a loop")
		}
		name = filepath.ToSlash(target) + "/" + rest
	}
	return resolved, nil
}

var (
	keyLines = lazyregexp.New(`^\s*(?:[!-~]{32,}\s*){1,2}$`)
	keyName  = lazyregexp.New(`(?i)key|secret|token|passw|credential`)
)

// isKeyFile recognizes the files of --key-file and --secret-file. They have no marker, and a puzzle
// may also be a line of random characters, so the name or the permissions must suggest a secret too.
func isKeyFile(dir fs.FS, name string) bool {
	if !keyLines.Match(readSmall(dir, name)) {
		return false
	}
	info, err := fs.Stat(dir, name)
	if err == nil && info.Mode().Perm()&0o444 == 0o400 {
		return true
	}
	return keyName.MatchString(path.Base(name)) || path.Base(path.Dir(name)) == "secrets"
}

// readSmall returns the content of a regular file of at most maxKeyFile bytes, and otherwise nil.
func readSmall(dir fs.FS, name string) []byte {
	info, err := fs.Stat(dir, name)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxKeyFile {
		return nil
	}
	content, _ := fs.ReadFile(dir, name)
	return content
}
