package view

import "cairn/fsm"

// ListNotices returns the next notices of a hunt's home partition. If the partition's list does not continue After,
// the page begins with the first notice.
type ListNotices struct {
	After fsm.NoticeCursor `cbor:"1,keyasint,omitempty"`
}

func (ListNotices) Number() Number[NoticePage] { return 194 }

// NoticePage is the result of ListNotices.
type NoticePage struct {
	Notices   []fsm.Notice `cbor:"1,keyasint,omitempty"`
	Restarted bool         `cbor:"2,keyasint,omitempty"` // the list does not continue After
	More      bool         `cbor:"3,keyasint,omitempty"` // another page follows
}
