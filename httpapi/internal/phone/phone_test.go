package phone_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"image"
	"image/png"
	"os"
	"slices"
	"testing"
	"time"

	"cairn/cluster/hunt/offline/payload"
	"cairn/fsm/feature"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/internal/phone"
	"cairn/httpapi/rest"
)

var update = flag.Bool("update", false, "rewrite the output of the fixture, and record its input if the file is absent")

// fixturePath is also read by the test of the WebAssembly module, src/offline/engine-module.test.ts.
const fixturePath = "testdata/trail.json"

// fixture is a phone that has played a trail to its ending.
type fixture struct {
	Input     phone.Input     `json:"input"`
	Output    json.RawMessage `json:"output"`
	Encrypted []byte          `json:"encrypted"` // the trail's only file
	Plain     []byte          `json:"plain"`
}

func grayPicture(width int) []byte {
	var out bytes.Buffer
	if err := png.Encode(&out, image.NewGray(image.Rect(0, 0, width, 1))); err != nil {
		panic(err)
	}
	return out.Bytes()
}

func guess(clue int, text string) phone.Action {
	return phone.Action{Guess: &rest.NewSubmission{Clue: clueID(clue), Answer: text}}
}

func scan(code string) phone.Action { return phone.Action{Guess: &rest.NewSubmission{Answer: code}} }

// chain returns a hunt in which each clue has one answer and unlocks the next.
func chain(mode string, answers ...object) (hunt object, clues []object) {
	for i, a := range answers {
		clues = append(clues, object{"id": clueID(i), "prompt": fmt.Sprint("Task ", i), "answers": []object{a}})
		if i > 0 {
			clues[i]["unlock"] = object{"solved": clueID(i - 1)}
		}
	}
	return object{"id": "walk", "offline": mode, "intro": "Go", "ending": "Well done", "clues": clues}, clues
}

func codeAnswer(n byte) object { return object{"kind": "code", "value": code(n)} }

func recordTrail(t *testing.T) *fixture {
	w := newWorld(t)
	hunt, clues := chain("all", codeAnswer(1), object{"value": "Straße", "reply": "Yes"},
		object{"kind": "regex", "value": `\p{Greek}+`}, object{"kind": "number", "value": "3.14", "tolerance": "0.01"},
		object{"kind": "geo", "lat": 50, "lon": 8})
	decode[object](w, w.put(hunt))
	upload := w.do("POST", huntPath+"/media", apitest.Organizer, grayPicture(4), "Content-Type", "image/png")
	media := decode[struct{ ID string }](w, upload).ID
	clues[1]["after"] = "![](media:" + media + ")"
	clues[1]["hints"] = []object{{"id": "first", "text": "A road", "cost": 1}}
	clues[4]["location"] = object{"lat": 50, "lon": 8, "show": "exact"}
	decode[object](w, w.put(hunt))
	w.join(object{})
	checkIn := func(lat float64) phone.Action {
		a := guess(4, "")
		a.Guess.Position = &rest.Position{Lat: lat, Lon: 8, AccuracyM: 5}
		return a
	}
	for i, a := range []phone.Action{
		scan(code(1)),
		{Hint: &rest.NewHint{Clue: clueID(1), Hint: "first"}},
		guess(1, "STRASSE"), guess(2, "αβγ"),
		guess(3, "pi"), guess(3, "3,141"), checkIn(50.01), checkIn(50),
	} {
		w.wait(time.Minute)
		out, _ := w.queue(a)
		w.requireEqual("whether the picture is readable", len(out.Files) == 1, i >= 2)
	}
	out := w.evaluate()
	w.requireEqual("the ending", out.Clues.Ending, "Well done")
	return &fixture{
		Input:     w.input,
		Encrypted: w.do("GET", w.teamPath+"/pack/files/"+out.Files[0].Name, w.token, nil).Body.Bytes(),
		Plain:     w.do("GET", huntPath+"/media/"+media, apitest.Organizer, nil).Body.Bytes(),
	}
}

func TestTrailWithPicture(t *testing.T) {
	f := recordTrail(t)
	out, err := phone.Evaluate(&f.Input)
	if err != nil {
		t.Fatal(err)
	}
	if plain, err := out.Files[0].Decrypt(f.Encrypted); err != nil || !bytes.Equal(plain, f.Plain) {
		t.Errorf("decrypted %q, %v; want %q", plain, err, f.Plain)
	}
}

// TestShuffledQuestion has the phone unlock a question that no checkpoint has shown it.
func TestShuffledQuestion(t *testing.T) {
	for _, mode := range []string{"sealed", "all"} {
		w := newWorld(t)
		hunt, clues := chain(mode, codeAnswer(1), object{"kind": "choice", "value": "a"})
		hunt["shuffle"] = true
		hunt["show_answers"] = true
		hunt["solutions"] = "on_solve"
		var choices []object
		for _, id := range "abcdefgh" {
			choices = append(choices, object{"id": string(id), "text": "Choice " + string(id)})
		}
		clues[1]["choices"] = choices
		decode[object](w, w.put(hunt))
		w.join(object{})

		out, _ := w.queue(scan(code(1)))
		w.send(scan(code(1)))
		onPhone, onServer := out.Clues.Clues[1], read[rest.Clues](w, "/clues").Clues[1]
		w.requireEqual("the choices", onPhone.Choices, onServer.Choices)
		w.requireEqual("the title", onPhone.Title, "Task 1")
		w.requireEqual("the solution before the solve", onPhone.Solution, "")

		// Only a phone that has all answers can judge the guess, and show the solution.
		right := slices.IndexFunc(onPhone.Choices, func(c rest.Choice) bool { return c.Text == "Choice a" })
		out, _ = w.queue(guess(1, onPhone.Choices[right].ID))
		w.requireEqual("whether the answer is shown", out.Clues.Clues[1].Solution == "Choice a", mode == "all")
	}
}

func readFixture(t *testing.T) *fixture {
	data, err := os.ReadFile(fixturePath)
	if os.IsNotExist(err) && *update {
		return recordTrail(t)
	}
	f := new(fixture)
	if err := errors.Join(err, json.Unmarshal(data, f)); err != nil {
		t.Fatal(err)
	}
	return f
}

// TestStoredPack plays by a pack that an earlier build has made, as a phone does after an upgrade.
func TestStoredPack(t *testing.T) {
	f := readFixture(t)
	out, err := phone.Evaluate(&f.Input)
	if err != nil || out.Clues.Ending == "" {
		t.Fatalf("the trail is not playable (%v): raise payload.Format, delete %s and use -update", err, fixturePath)
	}
	if *update {
		f.Output = encode(out)
		if err := os.WriteFile(fixturePath, append(encode(f), '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got := encode(out); !bytes.Equal(got, f.Output) {
		t.Errorf("the output has changed; if that is intended, use -update\n got: %s\nwant: %s", got, f.Output)
	}
}

// withUnknownField adds a field to a small struct in the tagged encoding.
func withUnknownField(data []byte) []byte {
	data[0]++
	return append(data, 23, 1)
}

func TestOtherReleases(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*payload.Checkpoint)
		want   error
	}{
		"only added fields": {func(*payload.Checkpoint) {}, nil},
		"format":            {func(c *payload.Checkpoint) { c.Header.Format++ }, phone.ErrBuild},
		"feature":           {func(c *payload.Checkpoint) { c.Header.Level = feature.Latest + 1 }, phone.ErrBuild},
		"unknown state":     {func(c *payload.Checkpoint) { c.State = withUnknownField(c.State) }, phone.ErrBuild},
		"other pack":        {func(c *payload.Checkpoint) { c.Header.Pack = "other" }, phone.ErrMismatch},
		"damaged":           {func(c *payload.Checkpoint) { c.State = c.State[:9] }, wire.ErrMalformed},
	} {
		in := readFixture(t).Input
		var c payload.Checkpoint
		if err := wire.Unmarshal(in.Checkpoint, &c); err != nil {
			t.Fatal(err)
		}
		test.change(&c)
		in.Checkpoint = withUnknownField(wire.Marshal(&c))
		in.Pack = withUnknownField(in.Pack)
		if _, err := phone.Evaluate(&in); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

// TestCodeBehindWaitingAnswer checks that a code is not called wrong if a queued answer may unlock its clue.
func TestCodeBehindWaitingAnswer(t *testing.T) {
	w := newWorld(t)
	hunt, _ := chain("sealed", object{"value": "oak"}, codeAnswer(1))
	decode[object](w, w.put(hunt))
	w.join(object{})
	for _, step := range []struct {
		action phone.Action
		want   string
	}{
		{scan(code(1)), phone.Judged},
		{guess(0, "oak"), phone.Waits},
		{scan(code(1)), phone.Waits},
		{scan(code(1)[1:]), phone.Judged},
	} {
		_, got := w.queue(step.action)
		w.requireEqual("the state", got.State, step.want)
	}
}

// TestOnlyAHemisphereWaits checks that the letter O makes a guess wait only if the hunt's languages could matter.
func TestOnlyAHemisphereWaits(t *testing.T) {
	w := newWorld(t)
	hunt, clues := chain("all", object{"kind": "coordinates", "lat": 50, "lon": 8})
	hunt["stations"] = []object{{"id": "tree", "code": "old oak"}}
	clues[0]["arrive"] = object{"station": "tree"}
	decode[object](w, w.put(hunt))
	w.join(object{})
	w.download()

	if _, got := w.queue(scan("old oak")); got.State != phone.Judged {
		t.Errorf("the arrival: %s", encode(got))
	}
	if _, got := w.queue(guess(0, "N 50 O 8")); got.State != phone.Waits {
		t.Errorf("the position: %s", encode(got))
	}
}
