//go:build full

package phone_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document/answer"
	"cairn/cluster/hunt/offline/payload"
	"cairn/cluster/hunt/offline/seal"
	"cairn/fsm/wire"
	"cairn/httpapi/internal/apitest"
	"cairn/httpapi/rest"
)

// The hunts of TestAttacker have this many clues and generated codes.
const (
	attackClues = 8
	attackCodes = 5
)

const (
	chosenCode     = "PARK-2026"
	hiddenLatitude = 47.654321
)

// secretPattern matches every id, text and file of those hunts, and the hashes of the files.
var secretPattern = regexp.MustCompile(`secret-[a-z]+-\d|[0-9a-f]{64}`)

// TestAttacker decrypts as much as it can of random sealed hunts, with all that the server gives a phone, some of the
// codes, every guessable answer, and the keys of another team and of earlier versions. It then sends the codes to
// the server until nothing changes. It must have recovered exactly the texts and files that the server then shows.
func TestAttacker(t *testing.T) {
	hunts := 16
	if os.Getenv("CAIRN_LONG") != "" {
		hunts = 400
	}
	a := &attack{world: newWorld(t), g: &generator{Rand: rand.New(rand.NewPCG(1, 2))}, codeKeys: map[string]seal.Key{}}
	decode[object](a.world, a.put(object{"id": "walk"}))
	for i := range attackClues {
		response := a.do("POST", huntPath+"/media", apitest.Organizer, []byte(secret("contents", i)),
			"Content-Type", "text/plain")
		a.media = append(a.media, decode[struct{ ID string }](a.world, response).ID)
	}
	var opened, kept int
	for range hunts {
		a.edit()
		a.join(object{"division": "long"})
		a.decrypt(a.codes(1)) // adds the keys of a team that has found everything
		a.join(object{"division": pick(a.g, "short", "long")})
		a.playOnline()
		before := len(read[rest.Clues](a.world, "/clues").Clues)

		found := a.codes(a.g.Float64())
		recovered := a.decrypt(found)
		if got, want := secrets(recovered), secrets(a.sendAll(found)); !slices.Equal(got, want) {
			t.Fatalf("with the codes %v\nrecovered %v\nshown     %v\nhunt: %s", found, got, want, encode(a.document))
		}
		forbidden := []string{fmt.Sprint(hiddenLatitude), chosenCode, answer.CodeKey(chosenCode)}
		for _, c := range a.codes(1) {
			if !slices.Contains(found, c) {
				forbidden = append(forbidden, c, answer.CodeKey(c))
			}
		}
		for _, text := range forbidden {
			if bytes.Contains(recovered, []byte(text)) {
				t.Fatalf("recovered %s from %s", text, encode(a.document))
			}
		}
		after := len(read[rest.Clues](a.world, "/clues").Clues)
		opened += after - before
		kept += attackClues - after
	}
	if opened < hunts/2 || kept < hunts {
		t.Errorf("the codes opened %d clues, and %d stayed locked; the test needs more of both", opened, kept)
	}
}

type attack struct {
	*world
	g        *generator
	media    []string
	document object
	codeKeys map[string]seal.Key
	foreign  map[seal.Node]seal.Key // those of the previous call of decrypt
}

func secret(field string, i int) string { return fmt.Sprintf("secret-%s-%d", field, i) }

func secrets(data []byte) []string {
	list := secretPattern.FindAllString(string(data), -1)
	slices.Sort(list)
	return slices.Compact(list)
}

// codes returns each generated code with a probability.
func (a *attack) codes(probability float64) (list []string) {
	for n := range attackCodes {
		if a.g.Float64() < probability {
			list = append(list, code(byte(n)))
		}
	}
	return list
}

func (a *attack) edit() {
	g := a.g
	stations := []object{{"id": secret("station", attackCodes), "code": chosenCode}}
	for n, c := range a.codes(1) {
		stations = append(stations, object{"id": secret("station", n), "code": c})
	}
	for tries := 0; ; tries++ {
		var clues []object
		for i := range attackClues {
			clues = append(clues, a.clue(i))
		}
		a.document = object{
			"id": "walk", "offline": "sealed", "stations": stations, "clues": clues, "ending": secret("ending", 0),
			"attempts": object{"cooldown": "none"}, "solutions": pick(g, "on_close", "on_solve"),
			"divisions": []object{{"id": "short", "rounds": []string{secret("round", 0)}}, {"id": "long"}},
			"rounds": []object{
				{"id": secret("round", 0), "order": pick(g, "fixed", "spread"), "open": pick(g, 1, 2)},
				{"id": secret("round", 1), "description": secret("description", 1)},
			},
		}
		g.maybe(2, a.document, "finish_clue", secret("clue", attackClues-1))
		if response := a.put(a.document); response.Code != http.StatusBadRequest || tries == 100 {
			decode[object](a.world, response)
			return
		}
	}
}

func (a *attack) clue(i int) object {
	g := a.g
	c := object{
		"id": secret("clue", i), "files": []object{{"name": secret("file", i), "media": a.media[i]}},
		"hints": []object{{"id": secret("hint", i), "text": secret("help", i)}},
	}
	for _, field := range []string{"title", "directions", "prompt", "after", "solution"} {
		c[field] = secret(field, i)
	}
	stations := g.Perm(attackCodes + 1)
	var answers []object
	for _, n := range stations[1 : 2+g.IntN(3)] {
		answers = append(answers, object{"kind": "code", "station": secret("station", n)})
	}
	if g.oneIn(4) {
		answers[0] = object{"value": secret("answer", i), "reply": secret("reply", i)}
	}
	c["answers"] = answers
	if len(answers) > 1 {
		g.maybe(2, c, "require", "all", 2)
	}
	g.maybe(4, c, "arrive", object{"station": secret("station", stations[0])})
	g.maybe(4, c, "nudges", []object{{"value": secret("nudge", i), "reply": secret("nudge", i)}})
	g.maybe(2, c, "round", secret("round", 0), secret("round", 0), secret("round", 1))
	g.maybe(5, c, "location", object{"lat": hiddenLatitude, "lon": 8, "show": "area"},
		object{"lat": hiddenLatitude, "lon": 8, "show": "none", "required_within_m": 50})
	if i > 1 && c["round"] != secret("round", 0) {
		c["unlock"] = a.condition(i, 2)
	}
	return c
}

// condition names only the first n clues.
func (a *attack) condition(n, depth int) object {
	g := a.g
	if depth == 0 || g.oneIn(2) {
		solved := object{"solved": secret("clue", g.IntN(n))}
		return pick(g, solved, solved, solved, solved, object{"at_least": 1 + g.IntN(n)}, object{"after": "700h"})
	}
	of := []object{a.condition(n, depth-1), a.condition(n, depth-1), a.condition(n, depth-1)}
	return pick(g, object{"all": of}, object{"any": of}, object{"at_least": 2, "of": of})
}

// playOnline takes some steps that only the server can judge.
func (a *attack) playOnline() {
	for range a.g.IntN(6) {
		i := a.g.IntN(attackClues)
		clue := secret("clue", i)
		a.do("POST", a.teamPath+"/submissions", a.token, object{"clue": clue, "answer": secret("answer", i)})
		a.do("POST", a.teamPath+"/hints", a.token, object{"clue": clue, "hint": secret("hint", i)})
	}
}

// sendAll sends codes until they have no more effect, and returns all that the team can then read online.
func (a *attack) sendAll(codes []string) []byte {
	var previous string
	for {
		list := read[rest.Clues](a.world, "/clues")
		shown := encode(list)
		for _, c := range list.Clues {
			for _, code := range codes {
				if c.State != "solved" {
					a.wait(time.Second)
					a.do("POST", a.teamPath+"/submissions", a.token, object{"clue": c.ID, "answer": code})
				}
			}
		}
		if current := strings.Join(secrets(shown), " "); current != previous {
			previous = current
			continue
		}
		for _, id := range a.media {
			if response := a.do("GET", huntPath+"/media/"+id, a.token, nil); response.Code == http.StatusOK {
				shown = append(shown, response.Body.Bytes()...)
			}
		}
		return append(shown, read[json.RawMessage](a.world, "/submissions?page_size=1000")...)
	}
}

// decrypt returns the team's pack, checkpoint and files, and all that can be decrypted of them.
func (a *attack) decrypt(codes []string) []byte {
	a.download()
	var pack payload.Pack
	var checkpoint payload.Checkpoint
	if wire.Unmarshal(a.input.Pack, &pack) != nil || wire.Unmarshal(a.input.Checkpoint, &checkpoint) != nil {
		a.t.Fatal("cannot decode the pack or the checkpoint")
	}
	guesses := []seal.Key{{}}
	for i := range attackClues {
		codes = append(slices.Clip(codes), secret("answer", i))
	}
	for _, c := range append(codes, chosenCode) {
		if _, ok := a.codeKeys[c]; !ok {
			a.codeKeys[c] = seal.DeriveCode(answer.CodeKey(c), pack.Sealed.Salt)
		}
		guesses = append(guesses, a.codeKeys[c])
	}
	keys := a.unwrap(pack.Sealed.Locks, checkpoint.Keys, guesses)
	known := slices.AppendSeq(guesses, maps.Values(keys))

	files := read[struct{ Files []object }](a.world, "/pack").Files
	recovered := [][]byte{a.input.Pack, a.input.Checkpoint, encode(files)}
	for n, section := range pack.Sealed.Sections {
		for _, k := range append(slices.Clip(known), a.foreign[n]) {
			var s payload.Section[any]
			if text, ok := seal.DecryptSection(k, section); ok {
				recovered = append(recovered, text)
				json.Unmarshal(text, &s)
			}
			for _, f := range s.Files {
				known = append(known, seal.Key(f.Key))
			}
		}
	}
	for _, f := range files {
		response := a.do("GET", fmt.Sprint(a.teamPath, "/pack/files/", f["name"]), a.token, nil)
		recovered = append(recovered, encode(response.Header()), response.Body.Bytes())
		for _, k := range known {
			contents, _ := seal.DecryptFile(k, slices.Clone(response.Body.Bytes()))
			recovered = append(recovered, contents)
		}
	}
	a.foreign = keys
	return bytes.Join(recovered, []byte("\n"))
}

// unwrap does not use seal.Opener, which tries only the keys that a lock asks for.
func (a *attack) unwrap(locks []seal.Lock, earned map[seal.Node]seal.Key, guesses []seal.Key) map[seal.Node]seal.Key {
	keys := map[seal.Node]seal.Key{}
	maps.Copy(keys, earned)
	for before := -1; before != len(keys); {
		before = len(keys)
		for _, l := range locks {
			if _, open := keys[l.Output]; open {
				continue
			}
			inputs := []seal.Key{keys[l.First], keys[l.Second], a.foreign[l.First], a.foreign[l.Second]}
			for _, first := range inputs {
				for _, second := range slices.Concat(inputs, guesses) {
					if k, ok := l.Unwrap(first, second); ok {
						keys[l.Output] = k
					}
				}
			}
		}
	}
	return keys
}
