package features

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/jpeg"
	"math/rand/v2"
	"strings"

	"github.com/xuri/excelize/v2"
)

// Input is what the steps of a scenario refer to. All builds get the same input.
type Input struct {
	files  map[string][]byte
	values map[string][]string
	rng    *rand.Rand
}

// Generate returns the scenario's input at a multiple of the usual size.
func (s Scenario) Generate(size int) *Input {
	in := &Input{
		files:  map[string][]byte{},
		values: map[string][]string{"hunt": {"h"}},
		rng:    rand.New(rand.NewPCG(1, uint64(size))),
	}
	s.generate(in, size)
	return in
}

// number gives a name count values, each with its number in a format. A step can then be repeated for each of them.
func (in *Input) number(name, format string, count int) []string {
	in.values[name] = list(count, func(i int) string { return fmt.Sprintf(format, i) })
	return in.values[name]
}

// hunt completes a document, which becomes $document and the file hunt.json. The files edit1.json and edit2.json
// differ from it in one text.
func (in *Input) hunt(document object) {
	document["id"] = "h"
	document["state"] = "open"
	document["public"] = true
	for _, version := range []string{"edit1", "edit2", "hunt"} {
		document["description"] = "The text of " + version
		in.files[version+".json"] = encode(document)
	}
	in.values["document"] = []string{string(in.files["hunt.json"])}
}

// teams writes teams.ndjson, and makes the ids the values of $team. complete can add fields to each team.
func (in *Input) teams(count int, complete func(i int, team object)) []string {
	ids := in.number("team", "t%06d", count)
	for i, id := range ids {
		team := object{"id": id, "name": fmt.Sprintf("%s %d", word(i), i)}
		if complete != nil {
			complete(i, team)
		}
		in.appendLine("teams.ndjson", team)
	}
	return ids
}

// guess adds a line to guesses.ndjson.
func (in *Input) guess(team string, clue int, answer string) {
	const file = "guesses.ndjson"
	key := fmt.Sprint(len(in.files[file]))
	in.appendLine(file, object{"key": key, "team": team, "clue": clueID(clue), "answer": answer})
}

// wrongAnswer returns one of a thousand answers that no clue accepts.
func (in *Input) wrongAnswer() string { return fmt.Sprintf("guess %d", in.rng.IntN(1000)) }

func (in *Input) appendLine(file string, line object) {
	in.files[file] = append(append(in.files[file], encode(line)...), '\n')
}

// table writes rows as NAME.csv and NAME.xlsx. No cell needs quotes.
func (in *Input) table(name string, rows [][]string) {
	var csv bytes.Buffer
	book := excelize.NewFile()
	for i, row := range rows {
		fmt.Fprintln(&csv, strings.Join(row, ","))
		must(book.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &row))
	}

	var xlsx bytes.Buffer
	must(book.Write(&xlsx))
	in.files[name+".csv"] = csv.Bytes()
	in.files[name+".xlsx"] = xlsx.Bytes()
}

// photo returns a new JPEG picture, with the pixels and about the bytes of a photo that the app sends.
func (in *Input) photo() []byte {
	const width, height = 1600, 1200
	picture := image.NewYCbCr(image.Rect(0, 0, width, height), image.YCbCrSubsampleRatio420)
	for i := range picture.Y {
		picture.Y[i] = byte((i%width+i/width)/12 + in.rng.IntN(16))
	}
	for i := range picture.Cb {
		picture.Cb[i] = byte(96 + i%picture.CStride/12)
		picture.Cr[i] = byte(96 + i/picture.CStride/12)
	}

	var out bytes.Buffer
	must(jpeg.Encode(&out, picture, &jpeg.Options{Quality: 80}))
	return out.Bytes()
}

// textClues returns clues that take answerOf. complete can add fields to each clue.
func textClues(count int, complete func(i int, clue object)) []object {
	return list(count, func(i int) object {
		clue := object{
			"id":      clueID(i),
			"title":   fmt.Sprint("Question ", i),
			"prompt":  fmt.Sprintf("What is *behind* the %s at stop %d? Ask the guard.", word(i+3), i),
			"points":  10,
			"answers": []string{answerOf(i)},
			"hints":   []object{{"id": "hint", "text": "Look up.", "cost": 1}},
		}
		if complete != nil {
			complete(i, clue)
		}
		return clue
	})
}

func clueID(i int) string { return fmt.Sprint("c", i) }

func answerOf(clue int) string { return word(clue) + " " + word(clue/len(words)+1) }

var words = strings.Fields("anchor bridge candle dragon engine forest garden harbor island jungle kettle lantern " +
	"meadow needle orchard pebble quarry river saddle tower valley window yellow")

func word(i int) string { return words[i%len(words)] }

func list[T any](count int, element func(i int) T) []T {
	elements := make([]T, count)
	for i := range elements {
		elements[i] = element(i)
	}
	return elements
}

func encode(v any) []byte {
	out, err := json.Marshal(v)
	must(err)
	return out
}

// must panics at an error that only a mistake in this package can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
