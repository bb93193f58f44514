package controller

import (
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/internal/record"
	"cairn/fsm/wire"
)

// The catalog has no method that lists all documents or sessions, so the tests read those from the records of
// a snapshot.

type storedDocument struct {
	Hash [32]byte         `cbor:"1,keyasint,omitzero"`
	Size catalog.FileSize `cbor:"2,keyasint,omitempty"`
}

type storedSessions struct {
	Token    string            `cbor:"1,keyasint,omitempty"`
	Sessions []catalog.Session `cbor:"2,keyasint,omitempty"`
}

func decodeRecords[V any](section record.Section) (rows []V) {
	section.Write(func(body []byte) {
		var row V
		if err := wire.Unmarshal(body, &row); err != nil {
			panic(err)
		}
		rows = append(rows, row)
	})
	return rows
}

func documentsOf(s *State) []storedDocument {
	return decodeRecords[storedDocument](s.sections()[tagDocument])
}

// sessionsOf returns the sessions by the ID of their token.
func sessionsOf(s *State) map[string][]catalog.Session {
	all := map[string][]catalog.Session{}
	for _, list := range decodeRecords[storedSessions](s.sections()[tagSessions]) {
		all[list.Token] = list.Sessions
	}
	return all
}
