package store

import (
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
)

// Format is the version of the directory layout and file formats.
const Format = 4

// ErrIncompatible reports data that is intact, but too old or too new for this build.
var ErrIncompatible = errors.New("incompatible version")

// ErrTooOld is the ErrIncompatible for data in an earlier format than this build reads.
var ErrTooOld = fmt.Errorf("%w", ErrIncompatible)

// TooOld returns an ErrTooOld with advice. what names the data.
func TooOld(what string) error {
	return fmt.Errorf("%w: %s is too old, and has not been changed; export its hunts with the version that wrote it, "+
		"and import them into a new installation", ErrTooOld, what)
}

// Stamp says which builds can read a data directory or a backup. A feature level is the number that says which formats
// a cluster may use. It rises when an upgrade is finalized, which ends the possibility of a rollback.
type Stamp struct {
	Format  int
	Level   uint32 // the highest feature level that the content may use
	Version string // of the last build that wrote it; empty if unknown
}

// Check returns ErrIncompatible, with advice, unless a build that reads the given format and feature
// level can read the data. what names the data.
func (s Stamp) Check(what string, format int, level uint32) error {
	writer := "the version that wrote it"
	if s.Version != "" {
		writer += fmt.Sprintf(" (%.64q)", s.Version)
	}
	switch {
	case s.Format < format:
		return TooOld(what)
	case s.Format > format:
		return fmt.Errorf("%w: %s is too new: it has format %d, and this build reads format %d; use %s or a later one",
			ErrIncompatible, what, s.Format, format, writer)
	case s.Level > level:
		return fmt.Errorf("%w: %s is too new: it was finalized at feature level %d, and this build supports level %d; "+
			"use %s or a later one, or restore a backup from before the upgrade",
			ErrIncompatible, what, s.Level, level, writer)
	}
	return nil
}

// encode returns the content of the file VERSION: one line per field. Later formats may append lines.
func (s Stamp) encode() []byte { return fmt.Appendf(nil, "%d\n%d\n%s\n", s.Format, s.Level, s.Version) }

// checkStamp reads the stamp from the VERSION file of the data directory at path. It returns ErrIncompatible if the
// directory has another format than this build, or a feature level above supported. It returns fs.ErrNotExist or
// ErrCorrupt if the file is missing or corrupt.
func checkStamp(path string, supported uint32) (s Stamp, err error) {
	text, err := readSealed(filepath.Join(path, versionFile))
	if err != nil {
		return s, err
	}

	var lines [3]string
	copy(lines[:], strings.Split(string(text), "\n"))
	format, formatErr := strconv.Atoi(lines[0])
	level, levelErr := strconv.ParseUint(lines[1], 10, 32)
	if formatErr != nil || (format == Format && levelErr != nil) {
		return s, corruptf(versionFile, "it contains %q", text)
	}
	s = Stamp{Format: format, Level: uint32(level), Version: lines[2]}
	return s, s.Check("the data directory "+path, Format, supported)
}

// Stamp returns the directory's stamp.
func (d *Dir) Stamp() Stamp { return *d.stamp.Load() }

// RaiseStamp durably records the running version, and that the directory may hold data of the given feature level. From
// then on, Open fails in a build below that level. RaiseStamp never lowers the level. It returns an error only if the
// disk is full; any other error is fatal.
func (d *Dir) RaiseStamp(level uint32, version string) error {
	if old := d.Stamp(); old.Level >= level && old.Version == version {
		return nil
	}

	d.filesMu.Lock()
	defer d.filesMu.Unlock()
	defer d.watch.end(d.watch.begin(opFileWrite))

	stamp := d.Stamp()
	stamp.Level = max(stamp.Level, level)
	stamp.Version = version
	err := d.writeCritical(filepath.Join(d.path, versionFile), stamp.encode())
	if IsDiskFull(err) {
		return fmt.Errorf("write %s: %w", versionFile, err)
	}
	if err != nil {
		d.fail(fmt.Errorf("write %s: %w", versionFile, err))
	}
	d.stamp.Store(&stamp)
	return nil
}

// Path returns the path of the data directory.
func (d *Dir) Path() string { return d.path }

// UpgradePath returns the directory for a backup from before an upgrade. The store does not use or create it.
func (d *Dir) UpgradePath() string { return filepath.Join(d.path, upgradeDir) }
