package hunt

import (
	"context"
	"time"

	"cairn/cluster/hunt/compiled"
	"cairn/fsm/game"
	"cairn/fsm/partition"
)

// overflowWarning is how long a node reports that its cache of compiled hunts has overflowed.
const overflowWarning = 5 * time.Minute

// LacksMemory implements engine.Hooks.
func (k *hooks) LacksMemory() bool {
	return k.huntCache.Pressure() >= compiled.MemoryLow || time.Since(k.huntCache.LastOverflow()) < overflowWarning
}

var kindCreateTeam = game.Encode(&game.CreateTeam{}).Kind

// sheds reports whether a leader under some pressure rejects a command. It never rejects one that frees memory.
func sheds(pressure compiled.Pressure, kind partition.Kind) bool {
	shedsTeam := pressure >= compiled.MemoryTight && kind == kindCreateTeam
	shedsData := pressure >= compiled.MemoryFull && game.AddsData(kind)
	return shedsTeam || shedsData
}

// evictInterval is the time between two searches of evictObsolete, which visit thousands of entries in full caches.
const evictInterval = time.Minute

// evictObsolete removes the entries of deleted hunts and replaced versions from the caches whose entries do not expire.
// Those caches are bounded, but a node whose hunts come and go would otherwise grow for weeks, until they are full.
func (s *Service) evictObsolete(context.Context) {
	if time.Since(s.evicted) < evictInterval {
		return
	}
	s.evicted = time.Now()

	s.Cache.EvictObsolete()
	s.aggregates.EvictObsolete()
	s.values.EvictObsolete()
}
