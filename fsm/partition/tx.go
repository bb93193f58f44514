package partition

import (
	"fmt"

	"cairn/fsm"
)

// Tx changes the durable state of one command's team. A change takes effect at once, so the game
// must not reject the command after one has succeeded. A method that fails changes nothing.
type Tx struct {
	m    *Machine
	hunt *hunt
	team team
	cmd  *Command

	changed bool
}

// Append adds a record with the command's kind and key to the team's journal, and folds it. It may
// be called once, and returns TooLarge if the journal is full or the hunt has too many teams.
func (tx *Tx) Append(data []byte, tags Tags) *fsm.Error {
	if err := tx.checkTeams(); err != nil {
		return err
	}
	if err := tx.team.journal.Append(tx.cmd.Kind, tx.cmd.Key, data); err != nil {
		return err
	}
	tx.fold()
	tx.commit(tags)
	return nil
}

// Replace makes a copy of j the team's journal: it calls Hunt.Forget, and then Hunt.Fold for each
// record, which must accept them all. Later snapshots contain nothing of the old journal, and its
// keys are unknown again. The error is Invalid if j is empty or repeats a key, and TooLarge if the
// hunt has too many teams.
func (tx *Tx) Replace(j *Journal, tags Tags) *fsm.Error {
	if err := tx.checkTeams(); err != nil {
		return err
	}
	if err := j.Validate(); err != nil {
		return err
	}
	if tx.team.journal.Len() > 0 {
		tx.hunt.state.Forget(tx.team.id)
	}
	tx.team.journal = &Journal{log: make([]byte, 0, len(j.log))} // a snapshot may be reading the old one
	for i := range j.Len() {
		rec := j.At(i)
		tx.team.journal.append(rec.Kind, string(rec.Key), rec.Data)
		tx.fold()
	}
	tx.commit(tags)
	return nil
}

// RemoveBlobs removes the references that the team owns, and returns them.
func (tx *Tx) RemoveBlobs() []Blob {
	owned := tx.hunt.blobs.ownedBy(tx.team.id)
	for _, b := range owned {
		tx.hunt.blobs.remove(b)
		tx.changed = true
	}
	return owned
}

func (tx *Tx) checkTeams() *fsm.Error {
	if tx.team.journal.Len() == 0 && tx.hunt.teams.Len() >= MaxTeams {
		return fsm.Errorf(fsm.TooLarge, "the hunt has reached the maximum number of teams")
	}
	return nil
}

func (tx *Tx) fold() {
	if err := tx.hunt.state.Fold(tx.m.now, tx.team.id, tx.team.journal); err != nil {
		// The next snapshot could not be restored.
		panic(fmt.Sprintf("partition: hunt %s, team %s: invalid record committed: %v", tx.cmd.Hunt, tx.team.id, err))
	}
}

func (tx *Tx) commit(tags Tags) {
	tx.hunt.bytes += int64(len(tx.team.journal.log) - len(tx.team.log))
	tx.team.log = tx.team.journal.log
	tx.hunt.teams.Set(tx.team.id, tx.team)
	tx.Notify(tags)
}

// Notify reports a Change of the team to subscribers. Append and Replace call it.
func (tx *Tx) Notify(tags Tags) {
	t, c := &tx.team, tx.cmd
	tx.changed = true
	tx.m.changes = append(tx.m.changes, Change{fsm.HuntRef{ID: c.Hunt, Incarnation: c.Incarnation}, t.id, uint32(t.journal.Len()), tags})
}
