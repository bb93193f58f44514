// Package offline serves what a phone needs to play without a connection: the team's pack, its files and its
// checkpoint. All of them are computed from the hunt and the team, so every node returns the same bytes.
package offline

import (
	"context"
	"sync/atomic"
	"time"

	"cairn/cluster/admission"
	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/internal/aggregate"
	"cairn/cluster/hunt/internal/cache"
	"cairn/cluster/hunt/offline/seal"
	"cairn/cluster/hunt/standings"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
)

// Service serves packs. It is safe for concurrent use.
//
// Its operations need permission.Team. They return NotFound for a hunt without offline play, and HuntNotOpen for a
// draft. After Overloaded or Unavailable, a retry continues the work.
type Service struct {
	engine    engine.Engine
	huntCache *compiled.Cache
	values    *standings.ValueCache
	teams     *teams.Service

	derive    func(code string, salt []byte) seal.Key
	fetchKeys aggregate.Method[struct{}, codeKeys]

	keys     cache.Fair[fsm.Incarnation, codeKeys]
	indexes  cache.Fair[fsm.Incarnation, fileIndex]
	contents cache.Fair[contentsKey, contents]

	derivedAhead map[fsm.Incarnation]*atomic.Uint64 // the documentVersion that is done; only deriveAhead uses the map
}

// New returns the service of a node.
func New(
	e engine.Engine, huntCache *compiled.Cache, values *standings.ValueCache, teams *teams.Service,
	aggregates *aggregate.Server,
) *Service {
	s := &Service{
		engine:    e,
		huntCache: huntCache,
		values:    values,
		teams:     teams,
		derive:    seal.DeriveCode,

		// The caches are separate, so that contents do not evict the keys of codes, which cost far more CPU time
		// per byte.
		keys:     cache.NewFair[fsm.Incarnation, codeKeys](huntCache.Memory().Scale(admission.PackKeyBytes)),
		indexes:  cache.NewFair[fsm.Incarnation, fileIndex](huntCache.Memory().Scale(admission.PackIndexBytes)),
		contents: cache.NewFair[contentsKey, contents](huntCache.Memory().Scale(admission.PackContentBytes)),
	}
	s.fetchKeys = aggregate.NewMethod(aggregates, aggregate.IDCodeKeys, s.deriveKeys)
	return s
}

// Maintain drops what is cached of deleted hunts, and derives the keys of codes before phones ask for them.
func (s *Service) Maintain(ctx context.Context) {
	deleted := func(hunt fsm.Incarnation) bool { return !s.huntCache.Exists(hunt) }
	s.keys.RemoveFunc(deleted)
	s.indexes.RemoveFunc(deleted)
	s.contents.RemoveFunc(func(key contentsKey) bool { return deleted(key.hunt) })
	s.deriveAhead(ctx)
}

// errEdited reports that the inputs of a response belong to different documents.
var errEdited = &fsm.Error{Kind: fsm.Unavailable, Msg: "the hunt has just been edited; try again", After: time.Second}

// authorize checks the caller's role, and loads a version of the hunt that has packs.
func authorize(ctx context.Context, session *access.Session) error {
	if err := session.RequireTeam(permission.Team); err != nil {
		return err
	}
	if err := session.Load(ctx); err != nil {
		return err
	}
	if checkHunt(session.Hunt()) == nil {
		return nil
	}

	// A phone does not retry these errors, so they must not come from a catalog that lags.
	if err := session.Refresh(ctx); err != nil {
		return err
	}
	session.SkipRecheck()
	return checkHunt(session.Hunt())
}

func checkHunt(h *compiled.Hunt) error {
	switch {
	case h.Document.Offline == "":
		return fsm.Errorf(fsm.NotFound, "the hunt has no offline play")
	case compiled.IsDraft(&h.Hunt):
		return fsm.Errorf(fsm.HuntNotOpen, "the hunt is a draft; its packs are available once it is opened")
	}
	return nil
}

// documentVersion changes with each edit of a hunt, but not with its state.
func documentVersion(h *compiled.Hunt) uint64 { return h.Hunt.Document }

// secret returns the root of a hunt's keys. The salt is random, so a run, a copy or an imported hunt shares no key
// with its source. Edits, key rotations and restores keep both inputs, and therefore the packs on the phones.
func (s *Service) secret(h *compiled.Hunt) seal.Key {
	var secret []byte
	for _, label := range []string{"\x00pack secret 1\x00", "\x00pack secret 2\x00"} {
		half := s.engine.Keyring().KeyedHash(append([]byte(label), h.Salt[:]...))
		secret = append(secret, half...)
	}
	return seal.Key(secret)
}
