package archive

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"slices"
	"strings"

	"cairn/cluster/engine"
	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/teams"
	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/feature"
	"cairn/fsm/game"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/rules"
	"cairn/fsm/partition"
)

// RepeatOnTeams returns the commands that repeat removals in a hunt's partitions, for the restore of a whole cluster at
// the time now. Each has its act and its original time. They affect the same teams as a restore of the hunt alone.
func RepeatOnTeams(b *engine.HuntBackup, acts []audit.Record, now fsm.Time) (cmds []partition.Timed, _ error) {
	h, err := compiled.Open(b.Cipher, b.Entry, b.Document)
	if err != nil {
		return nil, err
	}
	add := func(r *audit.Record, team fsm.TeamID, cmd *partition.Command) {
		cmd.Envelope = partition.Envelope{Hunt: h.ID, Incarnation: h.Incarnation, Team: team, Key: r.ID, Act: &r.Act}
		cmds = append(cmds, partition.Timed{Now: min(r.Last, now), Command: *cmd})
	}

	var list []game.Repetition
	recordOf := map[game.Command]*audit.Record{}
	for _, r := range acts {
		hash, deletesFile := deletedFile(h, &r)
		for _, file := range b.Blobs {
			if deletesFile && file.Hash == hash {
				add(&r, file.Team, partition.RemoveBlob(h.Ref(), file.Team, hash))
			}
		}

		rep, _ := repetitionOf(h, &r, h.Incarnation, now, func(team fsm.TeamID) joincode.Sealed {
			var random [8]byte
			rand.Read(random[:]) // never fails
			return teams.EncryptJoinCode(b.Cipher, joincode.New(h.ID, team, binary.BigEndian.Uint64(random[:])))
		})
		if rep.Command != nil {
			list = append(list, rep)
			recordOf[rep.Command] = &r
		}

		// The ledgers of prizes have the hashed addresses of winners.
		if erase, ok := rep.Command.(*game.Erase); ok && erase.Nicknames {
			forget := &game.ForgetAddresses{Teams: []fsm.TeamID{rep.Team}}
			if rep.Team == "" {
				forget.Before = fsm.Never
			}
			for _, prize := range h.Document.Prizes {
				add(&r, rules.LedgerID(prize.ID), game.Encode(forget))
			}
		}
	}

	// A trial on a copy of the journals shows which teams each act affects, which is the same at any feature level.
	trial, err := game.NewBackup(b.States)
	if err != nil {
		return cmds, err
	}
	effects, err := trial.Repeat(h.Rules, feature.Latest, list)

	// Unlike restore-hunt, this restore keeps team tokens valid. The team may have got several since the backup, so
	// a revocation skips all their generations.
	generation := access.MinGeneration(now)
	for _, e := range effects {
		r := recordOf[e.Command]
		switch cmd := e.Command.(type) {
		case *game.ReplaceJoinCode:
			if r.Action == "team.rotate_token" {
				e.Command = &game.RotateToken{JoinCode: cmd.JoinCode, MinGeneration: generation}
			}
		case *game.Expire:
			// An Expire does nothing if the backup predates the hunt's end. These two commands have the same effect.
			add(r, e.Team, game.Encode(&game.Erase{
				Photos: true, Positions: true, Nicknames: true, Questions: true, Name: cmd.Name, Typed: cmd.Typed,
			}))
			if !e.KeepsToken {
				add(r, e.Team, game.Encode(&game.RotateToken{MinGeneration: generation}))
			}
			cmd.Now = rules.MaxTime
		}
		add(r, e.Team, game.Encode(e.Command))
	}

	// The time of a hunt never goes back.
	slices.SortStableFunc(cmds, func(a, b partition.Timed) int { return cmp.Compare(a.Now, b.Now) })
	return cmds, err
}

// deletedFile returns the file that an act has deleted, unless the backup's document needs it.
func deletedFile(h *compiled.Hunt, r *audit.Record) (_ compiled.MediaHash, ok bool) {
	id := strings.TrimPrefix(r.Target, "media/")
	hash, valid := compiled.ParseMediaID(id)
	return hash, r.Action == "media.delete" && valid && h.Media()[id].Audience == compiled.AudienceNone
}
