package backup

import (
	"context"
	"crypto/sha256"
	"io"

	"cairn/cluster/delay"
	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/table"
	format "cairn/store/backup"
)

// sink receives the sections of a backup.
type sink interface {
	// Add is [format.Writer.Add]. For a file, it may call write more than once.
	Add(s format.Section, write func(io.Writer) error) error
	// Reuse adds a file without its content, if an earlier backup has stored that.
	Reuse(file format.Section) (added bool)
}

type archiveSink struct{ *format.Writer }

func (archiveSink) Reuse(format.Section) bool { return false }

// throttledSink limits what is read from the cluster to maxRate.
type throttledSink struct {
	sink
	throttle *throttle
}

func (t throttledSink) Add(s format.Section, write func(io.Writer) error) error {
	counted := false
	return t.sink.Add(s, func(w io.Writer) error {
		if !counted { // the second reading of a file is from the system's cache
			counted = true
			w = io.MultiWriter(w, t.throttle)
		}
		return write(w)
	})
}

// job writes one backup on the controller's leader.
type job struct {
	*Service
	manifest format.Manifest
	toStore  bool    // see streamRequest
	uploads  fileSet // referenced by the partitions written so far
	states   fileSet // the state files that the partition written last refers to

	referenced        map[[sha256.Size]byte]bool // the files that the backup's states refer to
	controllerVersion uint64                     // of the controller's state in the backup

	mu    mutex // guards the rest while files are added
	entry table.Backup
	out   sink
	added map[[sha256.Size]byte]bool // the files that the backup has, or marks as missing
}

func (s *Service) newJob(id string, recipients []string, toStore bool) *job {
	st := s.conf.Meta.State()
	started := s.conf.Clock.Time()
	return &job{
		Service: s,
		manifest: format.Manifest{
			ID:      id,
			Cluster: st.Cluster(),
			Version: s.conf.Version,
			Level:   uint32(st.Level()),
			Started: started.Std(),
		},
		toStore:    toStore,
		uploads:    fileSet{},
		states:     fileSet{},
		referenced: map[[sha256.Size]byte]bool{},
		mu:         newMutex(),
		entry:      table.Backup{ID: id, Started: started, Node: s.conf.Router.Self(), Encrypted: len(recipients) > 0},
		added:      map[[sha256.Size]byte]bool{},
	}
}

func (j *job) writeArchive(ctx context.Context, w io.Writer, keys []string) error {
	recipients, err := format.ParseRecipients(keys)
	if err != nil {
		return err
	}
	archive, err := format.NewWriter(w, j.manifest, recipients...)
	if err != nil {
		return err
	}

	if err := j.write(ctx, archiveSink{archive}); err != nil {
		return err
	}
	return archive.Close()
}

// write writes the uploads last, because they take longest, and the states should be close in time.
func (j *job) write(ctx context.Context, out sink) error {
	j.out = out
	if err := j.addDocumentsAhead(ctx); err != nil {
		return err
	}
	if err := j.addStateFilesAhead(ctx); err != nil {
		return err
	}
	if err := j.addPartitions(ctx); err != nil {
		return err
	}
	if err := j.addController(ctx); err != nil {
		return err
	}

	// The manifest is already written. If the level has risen since, the states may use features that it does not
	// declare, and an older build would accept an archive that it cannot read.
	if uint32(j.conf.Meta.State().Level()) != j.manifest.Level {
		return errFinalized
	}

	return j.addFiles(ctx, j.uploads, j.addMissing)
}

var errFinalized = fsm.Errorf(fsm.Unavailable, "an upgrade was finalized during the backup; try again")

func (j *job) addController(ctx context.Context) error {
	// The barrier makes the state later than that of every partition in the archive (invariant 2).
	if err := delay.Retry(ctx, whileUnavailable, func() error { return j.conf.Meta.ReadIndex(ctx) }); err != nil {
		return err
	}
	st := j.conf.Meta.State()
	j.controllerVersion = st.Version()
	err := j.out.Add(format.Section{Kind: format.Controller}, func(w io.Writer) error {
		_, err := controller.ForBackup(st).WriteTo(w)
		return err
	})
	if err != nil {
		return err
	}
	if err := j.addDocuments(ctx, st); err != nil {
		return err
	}

	secrets, err := j.conf.Auth.Secrets(ctx)
	if err != nil {
		return err
	}
	return j.out.Add(format.Section{Kind: format.Secrets}, func(w io.Writer) error {
		_, err := w.Write(secrets.Backup())
		return err
	})
}
