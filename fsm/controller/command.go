package controller

import (
	"fmt"
	"reflect"
	"slices"

	"cairn/fsm"
	"cairn/fsm/audit"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/controller/internal/command"
	"cairn/fsm/controller/internal/record"
	"cairn/fsm/controller/table"
	"cairn/fsm/wire"
)

// MaxEntry is the size limit of a log entry in bytes. Like every limit of the controller, it is checked by Apply, which
// rejects the command. It must not be a decoding error, because an entry that cannot be decoded stops the whole
// cluster.
const MaxEntry = 256 << 10

// Command is a change of the state: a [table.Command], a [catalog.Command], or a command of this package, which changes
// both parts. Each log entry holds one command.
type Command = command.Command

// spanningCommand is a command that changes both the table and the catalog.
type spanningCommand interface {
	Command
	apply(*tx) Result
}

// commands has a value of each type of Command but Audited, which has no number of its own.
var commands = slices.Concat(table.Commands, catalog.Commands, []Command{&Bootstrap{}, &AddMember{}, &AdmitMember{}})

// commandTypes has the pointer type of each command under its number.
var commandTypes = func() (types [256]reflect.Type) {
	for _, c := range commands {
		number := c.Kind().Number
		if number == 0 || types[number] != nil {
			panic(fmt.Sprintf("controller: %T needs an unused number, not %d", c, number))
		}
		types[number] = reflect.TypeOf(c)
	}
	return types
}()

// RetrySafe reports whether a node may propose c again after an attempt whose outcome is unknown.
func RetrySafe(c Command) bool { return Unwrap(c).Kind().RetrySafe }

// Urgent reports whether all nodes should apply c at once. Nodes that do not vote in the controller receive a command
// that is not urgent a little later, in a batch.
//
// A command can wait if a node that lacks it would find that out. For example, a node asks the leader before it reports
// a hunt or a token as unknown, and a partition's response names the hunt's version. But a node cannot notice that a
// token was revoked, a leaderboard hidden or a replica moved. So a command is urgent unless it is listed here.
func Urgent(c Command) bool {
	switch c := Unwrap(c).(type) {
	case *catalog.CreateHunt:
		return c.RunOf != 0 // it takes over the address of its series
	case *catalog.PutHunt:
		return !c.OnlyContent
	case *catalog.CreateToken, *catalog.CreateSession, *catalog.RenewSession:
		return false
	case *Audited, *catalog.ForgetDeleted, *catalog.RecordStorage, *catalog.SetWebhookProgress,
		*catalog.WakeWebhooks, *table.RegisterSnapshots:
		return false // bookkeeping
	}
	return true
}

// Result is the outcome of a command: either Err or the fields that apply to the command.
type Result struct {
	Err         *fsm.Error `cbor:"1,keyasint,omitempty"`
	Incarnation uint64     `cbor:"2,keyasint,omitempty"` // AddMember, RenewMember, Resume
	// Hunt is set by commands on a hunt. For a repeated DeleteHunt, it is nil once the deleted hunt is forgotten.
	Hunt    *catalog.Hunt `cbor:"3,keyasint,omitempty"`
	Created bool          `cbor:"4,keyasint,omitempty"` // CreateHunt, AddWebhook
	Changed bool          `cbor:"5,keyasint,omitempty"` // whether the state changed
}

// reject returns the result of a command that violates a rule.
func reject(k fsm.Kind, format string, args ...any) Result {
	return Result{Err: fsm.Errorf(k, format, args...)}
}

// logEntry is the stored form of a command.
type logEntry struct {
	Command uint8      `cbor:"1,keyasint,omitempty"` // its number; 0 if there is only an act
	Fields  []byte     `cbor:"2,keyasint,omitempty"` // the command in the tagged encoding
	Act     *audit.Act `cbor:"3,keyasint,omitempty"` // see Audited
}

// Encode returns the log entry for a command. Callers should not propose more than MaxEntry bytes;
// Apply rejects such an entry.
func Encode(c Command) []byte {
	var e logEntry
	if a, ok := c.(*Audited); ok {
		e.Act = &a.Act
		c = a.Command
	}
	if c != nil {
		e.Command = numberOf(c)
		e.Fields = wire.Marshal(c)
	}
	return wire.Marshal(&e)
}

func numberOf(c Command) uint8 {
	number := c.Kind().Number
	if commandTypes[number] != reflect.TypeOf(c) {
		panic(fmt.Sprintf("controller: %T is missing from the list of its package's commands", c))
	}
	return number
}

// Decode is the inverse of Encode and accepts only its encoding. The command does not alias entry.
// An error means that the entry is corrupt or was written by a newer build.
func Decode(entry []byte) (Command, error) {
	if len(entry) > MaxEntry {
		return nil, fmt.Errorf("decode controller entry: %w: %d bytes, over the limit of %d",
			wire.ErrMalformed, len(entry), MaxEntry)
	}

	var e logEntry
	if err := record.Unmarshal(entry, &e); err != nil {
		return nil, fmt.Errorf("decode controller entry: %w", err)
	}

	// An act without a command, such as a download.
	if e.Act != nil && e.Command == 0 && e.Fields == nil {
		return &Audited{Act: *e.Act}, nil
	}

	if commandTypes[e.Command] == nil {
		return nil, fmt.Errorf("%w: controller command %d is unknown to this build: upgrade this node",
			wire.ErrMalformed, e.Command)
	}
	c := reflect.New(commandTypes[e.Command].Elem()).Interface().(Command)
	if err := record.Unmarshal(e.Fields, c); err != nil {
		return nil, fmt.Errorf("decode controller command: %w", err)
	}

	if e.Act != nil {
		return &Audited{Act: *e.Act, Command: c}, nil
	}
	return c, nil
}
