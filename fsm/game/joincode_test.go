package game

import (
	"cmp"
	"strings"
	"testing"

	"cairn/fsm"
	"cairn/fsm/game/joincode"
	"cairn/fsm/game/view"
	"cairn/fsm/partition"
)

func TestParseJoinCode(t *testing.T) {
	const want = "01AB-CDEF-XYZ1"
	for _, typed := range []string{want, "01abcdefxyz1", " 01AB CDEF\tXYZ1\n", "olab–cdef—xyzI"} {
		if code, ok := joincode.Parse(typed); !ok || code.String() != want {
			t.Errorf("%q is %s, %v", typed, code, ok)
		}
	}
	for _, typed := range []string{
		"", "01AB-CDEF-XYZ", "01AB-CDEF-XYZ12", "01AB-CDEF-XYZU", "01AB-CDEF-XYZé", "01AB_CDEF_XYZ1",
	} {
		if code, ok := joincode.Parse(typed); ok {
			t.Errorf("%q is accepted as %s", typed, code)
		}
	}
	code := joincode.New("h", "red", ^uint64(0))
	if code.Slot() != fsm.SlotOf("h", "red") || !strings.HasSuffix(code.String(), "-ZZZZ-ZZZZ") {
		t.Errorf("%s has slot %d", code, code.Slot())
	}
}

func FuzzParseJoinCode(f *testing.F) {
	f.Add("01ab cdef-xyzl")
	f.Fuzz(func(t *testing.T, typed string) {
		if code, ok := joincode.Parse(typed); ok && code != 0 {
			if again, ok := joincode.Parse(code.String()); !ok || again != code {
				t.Errorf("%q is %s, which reads as %s", typed, code, again)
			}
		}
	})
}

// rotation generates a command that replaces a join code.
func (g *generator) rotation(e partition.Envelope) Command {
	code := g.joinCode(e)
	if e.Key != "" && g.one(2) {
		return &ReplaceJoinCode{Envelope: e, JoinCode: code}
	}
	return &RotateToken{Envelope: e, JoinCode: code}
}

func (g *generator) joinCode(e partition.Envelope) joincode.Sealed {
	return joincode.Sealed(joincode.New(e.Hunt, e.Team, uint64(g.pick(4))).String())
}

// issued is the model's view of a team for a command that issued code when it was first applied.
func (h *modelHunt) issued(t *modelTeam, command string, code joincode.Sealed, now fsm.Time) view.Team {
	t.keyTimes[command] = cmp.Or(t.keyTimes[command], now)
	if _, retry := t.codes[command]; !retry {
		t.codes[command], t.SealedCode = code, code
	}
	shown := h.viewAt(t, t.keyTimes[command])
	if t.codes[command] != t.SealedCode {
		shown.SealedCode = ""
	}
	return shown
}

func (h *modelHunt) replaceJoinCode(now fsm.Time, c *ReplaceJoinCode) outcome {
	t := h.teams[c.Team]
	if t == nil {
		return rejected(fsm.NotFound)
	}
	if _, retry := t.codes["replace "+c.Key]; !retry {
		t.record(view.Entry{At: now, Type: "join_code_replaced"})
	}
	return outcome{Team: new(h.issued(t, "replace "+c.Key, c.JoinCode, now))}
}
