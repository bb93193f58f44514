//go:build js

// Engine is the WebAssembly module with which the player app applies the rules offline. It exports package phone
// as the global cairnEngine, for src/offline/engine-module.ts.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"syscall/js"

	"cairn/cluster/hunt/offline/payload"
	"cairn/httpapi/internal/phone"
)

func main() {
	var m module
	js.Global().Set("cairnEngine", map[string]any{
		"evaluate":    js.FuncOf(m.evaluate),
		"decryptFile": js.FuncOf(decryptFile),
	})
	select {}
}

type module struct {
	engine phone.Engine
	pack   []byte // of the last input that had one
}

// reply has exactly one field set.
type reply struct {
	Result *phone.Output          `json:"result,omitempty"`
	Derive *phone.MissingKeyError `json:"derive,omitempty"`
	Error  *failure               `json:"error,omitempty"`
}

type failure struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// evaluate takes a phone.Input and returns a reply, both in JSON. The input may omit an unchanged pack.
func (m *module) evaluate(_ js.Value, args []js.Value) any {
	out, err := m.run(args[0].String())
	r := reply{Result: out}
	if err != nil && !errors.As(err, &r.Derive) {
		r.Error = &failure{reason(err), err.Error()}
	}
	data, err := json.Marshal(r)
	if err != nil {
		panic(err)
	}
	return string(data)
}

func (m *module) run(request string) (_ *phone.Output, err error) {
	// The rules panic on a state that breaks their invariants. The app must then fetch it again, not restart.
	defer func() {
		if cause := recover(); cause != nil {
			m.engine = phone.Engine{}
			err = fmt.Errorf("the offline data is damaged: %v", cause)
		}
	}()
	in := phone.Input{Pack: m.pack}
	if err := json.Unmarshal([]byte(request), &in); err != nil {
		return nil, err
	}
	m.pack = in.Pack
	return m.engine.Evaluate(&in)
}

func reason(err error) string {
	switch {
	case errors.Is(err, phone.ErrBuild):
		return "build"
	case errors.Is(err, phone.ErrMismatch):
		return "mismatch"
	}
	return "corrupt"
}

// decryptFile takes a payload.File in JSON and a Uint8Array. It returns a Uint8Array, or null if either is damaged.
func decryptFile(_ js.Value, args []js.Value) any {
	var file payload.File
	if err := json.Unmarshal([]byte(args[0].String()), &file); err != nil {
		return nil
	}
	data := make([]byte, args[1].Length())
	js.CopyBytesToGo(data, args[1])
	plain, err := file.Decrypt(data)
	if err != nil {
		return nil
	}
	out := js.Global().Get("Uint8Array").New(len(plain))
	js.CopyBytesToJS(out, plain)
	return out
}
