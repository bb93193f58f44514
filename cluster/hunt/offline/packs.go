package offline

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

const (
	// queueTimeout bounds each wait behind other requests, so that a client gets Overloaded instead of a timeout.
	queueTimeout = 5 * time.Second
)

// Pack is a hunt in one language, encrypted for one team.
type Pack struct {
	ID    string
	Data  []byte
	Files []*File // in order of name
}

// Pack returns the team's pack in the session's language. has reports whether the phone already has the pack with
// an id, in which case only ID is set. It is Forbidden to a disqualified team.
func (s *Service) Pack(ctx context.Context, session *access.Session, has func(id string) bool) (*Pack, error) {
	if err := authorize(ctx, session); err != nil {
		return nil, err
	}
	t, _, err := s.teams.Get(ctx, session, engine.Default)
	if err != nil {
		return nil, err
	}
	if err := checkTeam(session, t); err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	c, err := s.loadContents(ctx, session.Hunt())
	if err != nil {
		return nil, err
	}
	p := &Pack{ID: c.id(t)}
	if has(p.ID) {
		return p, nil
	}

	// Only a new pack needs the keys of the codes, so a phone that has its pack never waits for their derivation.
	keys, err := s.loadKeys(ctx, session.Hunt())
	if err != nil {
		return nil, err
	}
	var media []string
	if p.Data, media, err = c.prepared.Pack(t, keys); err != nil {
		return nil, err
	}

	for _, id := range media {
		p.Files = append(p.Files, c.index.byID[id])
	}
	slices.SortFunc(p.Files, func(a, b *File) int { return cmp.Compare(a.Name, b.Name) })
	return p, nil
}

// Checkpoint is a team's state, with the keys that it has earned.
type Checkpoint struct {
	Pack string // the id of the pack that the keys open
	Data []byte
}

// Checkpoint returns the team's current checkpoint. It is Forbidden to a disqualified team.
func (s *Service) Checkpoint(ctx context.Context, session *access.Session) (*Checkpoint, error) {
	if err := authorize(ctx, session); err != nil {
		return nil, err
	}
	state, values, err := s.teams.GetCheckpoint(ctx, session)
	if err != nil {
		return nil, err
	}
	if err := checkTeam(session, state.Team); err != nil {
		return nil, err
	}

	// A checkpoint has the number of solves of each clue. GetCheckpoint reads those only if scores depend on them.
	h := session.Hunt()
	if !h.Summary.Dynamic {
		if values, err = s.values.WithCounts(ctx, session, engine.Default); err != nil {
			return nil, err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, queueTimeout)
	defer cancel()
	c, err := s.loadContents(ctx, h)
	if err != nil {
		return nil, err
	}

	shown, err := s.teams.ShowClues(ctx, session, h, state.Team, values)
	if err != nil {
		return nil, err
	}
	closed := teams.Closed(h, state.Team)
	data := c.prepared.Checkpoint(state.Team, checkpointState{Game: state, Shown: shown, Closed: closed})
	return &Checkpoint{Pack: c.id(state.Team), Data: data}, nil
}

// checkTeam checks the result of a read, which may have moved the session to a later version of the hunt.
func checkTeam(session *access.Session, t *view.Team) error {
	if err := checkHunt(session.Hunt()); err != nil {
		return err
	}
	if teams.Barred(session, t) {
		return fsm.Errorf(fsm.Forbidden, "team %s is disqualified; ask the organizers", t.ID)
	}

	// The keys come from the session's version of the hunt. What the team has unlocked under another version could
	// earn it the keys of other clues.
	if t.Version != session.Version() {
		return errEdited
	}
	return nil
}

type contentsKey struct {
	hunt     fsm.Incarnation
	language string
}

// contents is what the packs of all teams have in common. A hunt has one for each language, however often it is
// edited.
type contents struct {
	index    fileIndex
	prepared *preparedPack
	size     int
}

func (c contents) Size() int { return c.size }

// id returns the id of a team's pack. It begins with the version, for Confirm, and changes when a file is uploaded.
func (c contents) id(t *view.Team) string {
	return fmt.Sprintf("%d.%d.%s", c.index.version, len(c.index.byID), c.prepared.ID(t))
}

// loadContents returns the contents of h in its language. It prepares them again after an edit or an upload.
func (s *Service) loadContents(ctx context.Context, h *compiled.Hunt) (contents, error) {
	index, err := s.loadIndex(ctx, h)
	if err != nil {
		return contents{}, err
	}

	key := contentsKey{h.Incarnation, h.Summary.Language}
	return s.contents.Update(ctx, h.Tenant(), key, func(ctx context.Context, c *contents) error {
		switch {
		case c.index.version > index.version:
			return errEdited
		case c.index.version == index.version && len(c.index.byID) >= len(index.byID):
			return nil
		}

		prepared, err := s.prepare(ctx, h, index)
		if err != nil {
			return err
		}
		// The document is retained even after the cache of compiled hunts has evicted it.
		*c = contents{index: index, prepared: prepared, size: index.Size() + prepared.Size() + h.Memory()}
		return nil
	})
}

func (s *Service) prepare(ctx context.Context, h *compiled.Hunt, index fileIndex) (*preparedPack, error) {
	types := map[string]string{}
	for id, f := range index.byID {
		types[id] = f.blob.Type
	}

	var prepared *preparedPack
	err := s.huntCache.WithLease(ctx, h.Tenant(), func(context.Context) (err error) {
		prepared, err = preparePack(h.Document, packConfig{Secret: s.secret(h), MediaTypes: types})
		return err
	})
	return prepared, err
}
