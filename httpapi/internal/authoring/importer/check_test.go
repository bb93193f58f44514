package importer

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm/game"
	"cairn/httpapi/internal/authoring/importer/internal/build"
)

// sentBack returns what the rows of a result become when the console sends them back.
func sentBack(t *testing.T, r *Result, o Options) *Result {
	t.Helper()
	body, _ := json.Marshal(map[string]any{"rows": r.Rows})
	o.Making = r.Making
	return mustReadWith(t, string(body), o)
}

// checkLastRows compares the last row of each source with its notation in rowsOf, also after it was sent back.
func checkLastRows(t *testing.T, o Options, want map[string]string) {
	t.Helper()
	for source, want := range want {
		first := mustReadWith(t, source, o)

		for _, r := range []*Result{first, sentBack(t, first, o)} {
			rows := rowsOf(r)
			if got := rows[strings.LastIndex(rows, "\n")+1:]; got != want {
				t.Errorf("%q as %s:\ngot  %s\nwant %s", source, r.Format, got, want)
			}
		}
	}
}

func TestKeyNamesTheOptionWithItsLabel(t *testing.T) {
	checkLastRows(t, Options{}, map[string]string{
		"Question,A,C,B,D,Answer\nFish?,Cow,Bat,Cod,Owl,B":                 "choice: Fish? [Cow/Cod/Bat/Owl] = Cod",
		"Question,Option 3,Option 1,Option 2,Correct\nFish?,Cod,Cow,Bat,3": "choice: Fish? [Cow/Bat/Cod] = Cod",
		"Question,Option A,Option B,Option D,Answer\nFish?,Cow,Bat,Cod,D":  "choice: Fish? [Cow/Bat/Cod] = Cod",
		"Question,Option A,Option B,Option D,Answer\nFish?,Cow,Bat,Cod,B":  "choice: Fish? [Cow/Bat/Cod] = Bat",
		"Question,Option 0,Option 1,Option 2,Correct\nFish?,Cow,Cod,Bat,1": "choice: Fish? [Cow/Cod/Bat] = Cod",
		"Question,A,B,Correct 2,Correct 1\nFish?,Cow,Cod,x,no":             "choice: Fish? [Cow/Cod] = Cod",
		"Question,A,B,Correct,Also accepted\nFish?,Cow,Cod,B,Cod":          "choice: Fish? [Cow/Cod] = Cod",
		"Question,Options,Answer\nFish?,B) Cod|A) Cow,B":                   "choice: Fish? [Cow/Cod] = Cod",

		// The source contradicts itself.
		"Question,A,B,Answer\nFish?,Cow,Cod,A) Cod":            "choice: Fish? [Cow/Cod] = Cod !guessed_answer",
		"Question,A,B,D,Answer\nq,x,y,z,A\nFish?,u,v,w,C":      "choice: Fish? [u/v/w] !no_key",
		"Question,A,B,Answer\nq,x,y,A\nFish?,Cow,Cod,\"B) x\"": "choice: Fish? [Cow/Cod] = Cod !guessed_answer",
	})
}

func TestKeyInAnotherFormThanTheOthers(t *testing.T) {
	const header = "Question,Option A,Option B,Option C,Answer\n"
	const letters, numbers, texts = header + "q,x,y,z,B\nr,u,v,w,A\n", header + "q,x,y,z,2\nr,u,v,w,1\n",
		header + "q,x,y,z,y\nr,u,v,w,u\n"

	checkLastRows(t, Options{}, map[string]string{
		letters + "1 + 1?,4,3,2,2":            "choice: 1 + 1? [2/3/4] = 2",
		letters + "Half?,1/3,1/4,1/2,1/2":     "choice: Half? [1/3/1/4/1/2] = 1/2",
		letters + "1 + 1?,3,4,5,2":            "choice: 1 + 1? [3/4/5] = 4 !guessed_answer",
		letters + "Vitamin?,C,A,B,C":          "choice: Vitamin? [A/B/C] = B !guessed_answer",
		numbers + "Vitamin?,C,A,B,C":          "choice: Vitamin? [A/B/C] = C",
		numbers + "1 + 1?,4,3,2,2":            "choice: 1 + 1? [2/3/4] = 3 !guessed_answer",
		numbers + "s,7,8,9,1\n1 + 2?,4,3,2,2": "choice: 1 + 2? [2/3/4] = 3",
		numbers + "s,k,l,m,m\n1 + 2?,4,3,2,2": "choice: 1 + 2? [2/3/4] = 3 !guessed_answer",
		texts + "Vitamin?,C,A,B,C":            "choice: Vitamin? [A/B/C] = C",

		"Question,A,B,C,Correct number\nq,x,y,z,2\n1 + 2?,4,3,2,2": "choice: 1 + 2? [2/3/4] = 3",

		"Vitamin? a) C b) A c) B\nAnswer: C": "choice: Vitamin? [A/B/C] = C !guessed_answer",
		"Vitamin? a) C b) A c) B\nAnswer: c": "choice: Vitamin? [A/B/C] = B",
	})
}

func TestKeyIsReadAlikeForATypedAnswer(t *testing.T) {
	checkLastRows(t, Options{Kind: "text"}, map[string]string{
		"Question,A,C,B,Answer\nq,x,y,z,B\nFish?,Cow,Bat,Cod,B": "Fish? = Cod",
		"Question,A,B,C,Answer\nq,x,y,z,B\n1 + 1?,4,3,2,2":      "1 + 1? = 2",
	})
}

func TestOptionsMustBeAChoice(t *testing.T) {
	checkLastRows(t, Options{Making: build.Quiz}, map[string]string{
		"Put in order: a) 5 b) 2 c) 9\nAnswer: b, a, c": "checkbox: Put in order: [2/5/9] = 2; 5; 9 !unclear",
		"Put in order: a) 2 b) 5 c) 9\nAnswer: a, b, c": "checkbox: Put in order: [2/5/9] = 2; 5; 9 !unclear",
		"Fish? a) Cod b) Cow c) Cod\nAnswer: a":         "choice: Fish? [Cod/Cow/Cod] = Cod !bad_options",
		"Question,A,B,C,Answer\nFish?,Cod,Cow,Cow,A":    "choice: Fish? [Cod/Cow/Cow] = Cod !unclear",

		`{"rows": [{"task": "Fish?", "options": ["Cod"], "answers": ["Cod"], "checked": true}]}`: "choice: Fish? " +
			"[Cod] = Cod !bad_options",
	})
}

func TestMissingValuesAreMarked(t *testing.T) {
	want := map[string]string{
		"Question,A,B,Answer\nFish?,Cod,#REF!,A": "choice: Fish? [Cod/#REF!] = Cod !unclear",
		"Question,Answer\n#VALUE!,cod":           "#VALUE! = cod !unclear",
	}
	for value := range strings.FieldsSeq("#N/A #DIV/0! #NAME? #NV #WERT! #¡VALOR! Err:502 ##### TBD tba TODO ???") {
		want["Question,Answer\nWhich?,"+value] = "Which? = " + value + " !unclear"
	}
	for value := range strings.FieldsSeq("#FF0000 #MeToo todo") {
		want["Question,Answer\nWhich?,"+value] = "Which? = " + value
	}
	checkLastRows(t, Options{}, want)
}

func TestGarbledRowsAreMarked(t *testing.T) {
	for _, tt := range []struct {
		encoding    encoding.Encoding
		row, review string
	}{
		{charmap.Windows1251, "Столица России?,Москва", document.ReviewUnclear},
		{japanese.ShiftJIS, "日本の首都は?,東京", document.ReviewUnclear},
		{charmap.Windows1252, "Größe von «\u00a0Été…\u00a0»?,süß", ""},
		{encoding.Nop, "Столица России?,Москва", ""},
	} {
		d := mustRead(t, encode(t, tt.encoding, "Question,Answer\nMoos?,cow\n"+tt.row)).Document
		if d.Clues[0].Review != "" || d.Clues[1].Review != tt.review {
			t.Errorf("%q became\n%s", tt.row, d.YAML())
		}
	}
}

func TestPowersAreNotBold(t *testing.T) {
	checkLastRows(t, Options{}, map[string]string{
		"1. What is 2**3 + 3**2?\n**Answer:** 17": "What is 2**3 + 3**2? = 17",
	})
}

func TestRadiusWithThousands(t *testing.T) {
	c := mustRead(t, "name;lat;lon;radius\nLake;47,2;8,5;1.000 m").Document.Clues[0]

	if got := c.Answers[0].RadiusM; got != 1000 {
		t.Errorf("got a radius of %g m", got)
	}
}

func TestAnswerIsNotCutAtItsOwnSigns(t *testing.T) {
	const table, challenges = "Question\tAnswer\nWhere?\t", "name,value,state,flags\nWhere,1,visible,"
	for _, tt := range []struct{ source, right, fragment string }{
		{table + "S(3|4)", "S(3|4)", "4"},
		{table + "S(3;4)", "S(3;4)", "4"},
		{table + "S(3|4); T(5|6)", "T(5|6)", "6"},
		{table + "|x|", "|x|", "y"},
		{table + "for(i=0;i<n;i++)", "for(i=0;i<n;i++)", "i<n"},
		{table + ";-)", ";-)", "-)"},
		{"1. Where? S(3|4)\n2. Who? Ada", "S(3|4)", "4"},
		{"Where? | S(3|4)", "S(3|4)", "4"},
		{challenges + `"flag{47.2,8.5}"`, "flag{47.2,8.5}", "8.5}"},
		{challenges + `"flag{a,b},flag{c}"`, "flag{c}", "b}"},
		{`{"type":"Feature","properties":{"name":"a","answer":"S(3|4)"}}`, "S(3|4)", "4"},
	} {
		d := mustReadWith(t, tt.source, Options{Making: build.Quiz}).Document

		matcher := answer.NewMatcher(d.Guessable(&d.Clues[0]))
		solves := func(text string) bool { return matcher.Match(answer.Guess{Text: text}).Match == game.Correct }
		if !solves(tt.right) || solves(tt.fragment) || d.Clues[0].Review != "" {
			t.Errorf("%q became\n%s", tt.source, d.YAML())
		}
	}
}

// TestLostValuesAreMarked has a source of each format whose first clue cannot be what the source says.
func TestLostValuesAreMarked(t *testing.T) {
	const table = "Question\tAnswer\t"
	for _, source := range []string{
		table + "\nCount lines?\tls | wc",
		table + "\nDivide?\t7 // 2",
		table + "\nInterval?\t]0;1[",
		table + "\nParagraph in HTML?\t&lt;p&gt;text",
		table + "\nSolve?\tx = 1; y = 2",
		table + "\nPainter?\t\"Vincent\nvan Gogh\"",
		table + "\nColor?\tred or green",
		table + "\nFish?\tB\nBird?\tA",
		table + "Points\nSky?\tblue\tten",
		table + "Points\nSky?\tblue\t5-10",
		table + "Points\nSky?\tblue\t1.500\nSea?\twet\t2",
		table + "Points\nSky? (2 marks)\tblue\t5",
		table + "Attempts\nSky?\tblue\t2.5",
		table + "Hint\tHint cost\nSky?\tblue\tLook up\tlots",
		table + "Kind\nWeight?\t12 kg\tnumber",
		table + "Kind\nSky?\tblue\tmatching",
		table + "Requires\nSky?\tblue\tSea",
		"Question,Option 1,Option 2,Answer\nFish?,B) Cod,A) Cow,B",
		"Question,Answer,Hint\nWhere?,S(3,4)",
		"1. Count lines?\nAnswer: ls|wc",
		"name: a\nflags: [x, {type: hash, content: y}]",
		"name: a\nflags: [x]\nscheduled_at: soon",
		"name: a\nvalue: many\nflags: [x]",
		"name: a\nflags: [x, " + strings.Repeat("y", document.MaxAnswerChars+1) + "]",
		"name,value,state,flags\na,1.5,visible,x",
		`<gpx><wpt lat="99" lon="8"><name>a</name></wpt></gpx>`,
		`{"type":"Feature","properties":{"name":"a","answer":"ls | wc"}}`,
	} {
		if d := mustReadWith(t, source, Options{}).Document; d.Clues[0].Review == "" {
			t.Errorf("%.80q has no mark:\n%.500s", source, d.YAML())
		}
	}
}

func TestUnusedCellsAreNamed(t *testing.T) {
	for source, name := range map[string]string{
		"Question,Answer,Level\nSky?,blue,easy":                                 "Level",
		"name: a\nflags: [x]\nauthor: Ada":                                      "author",
		"name,value,state,flags,author\na,1,visible,x,Ada":                      "author",
		`<gpx><wpt lat="1" lon="8"><name>a</name><sat>7</sat></wpt></gpx>`:      "sat",
		"<kml><Placemark><name>a</name><phone>1</phone></Placemark></kml>":      "phone",
		`{"rows":[{"task":"a","kind":"text","options":["x"],"answers":["y"]}]}`: "option",
	} {
		if got := report(mustRead(t, source)); strings.Count(got, "not imported: "+name) != 1 {
			t.Errorf("%q: the notes should name %s once:\n%s", source, name, got)
		}
	}
}

func TestAmountsAsPeopleWriteThem(t *testing.T) {
	for cell, want := range map[string]int64{
		"1.000": 1000, "1,000": 1000, "1 000": 1000, "1\u202f000": 1000, "1'000": 1000, "1.500": 1500, "$200": 200,
		"200 €": 200, "5 pts": 5, "1.000 Punkte": 1000, "２０": 20, "20.0": 20, "-": build.DefaultPoints,
	} {
		c := mustRead(t, "Question;Answer;Points\nMoos?;cow;500\nBarks?;dog;"+cell).Document.Clues[1]
		if c.Points != want || c.Review != "" {
			t.Errorf("%s: got %d points with the review %q, want %d", cell, c.Points, c.Review, want)
		}
	}
}

func TestFractionsScaleAllPoints(t *testing.T) {
	const table = "Question;Answer;Points;Hint;Hint cost\n"
	for source, want := range map[string]string{
		table + "q;x;1.5\nr;y;3":                                    "3 6",
		table + "q;x;1½\nr;y;1/2\ns;z;":                             "3 1 2",
		table + "q;x;1.000\nr;y;2.000\ns;z;0.500":                   "2 4 1",
		table + "q;x;2,000;Look;0,500":                              "4-1",
		table + "q;x;500\nr;y;1000\ns;z;5\nt;w;":                    "500 1000 5 10unclear",
		table + "q;x;0,25\nr;y;1":                                   "1 4",
		table + "q;x;1;Look;0.5\nr;y;2;Ask;1":                       "2-1 4-2",
		"Question;Answer\nSky? (1.5 marks);blue\nSea? (1 mark);wet": "3 2",
		"1. Sky? (1.5 marks)\nAnswer: blue\n2. Sea?\nAnswer: wet":   "3 2",
	} {
		first := mustRead(t, source)

		for _, r := range []*Result{first, sentBack(t, first, Options{})} {
			var got []string
			for _, c := range r.Document.Clues {
				text := fmt.Sprint(c.Points, c.Review)
				for _, hint := range c.Hints {
					text += fmt.Sprint("-", hint.Cost)
				}
				got = append(got, text)
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%q as %s: got %q, want %s", source, r.Format, got, want)
			}
		}
	}
}

func TestRowWithoutAnswerInAQuiz(t *testing.T) {
	const peru = "Name the capital of Peru."
	checkLastRows(t, Options{}, map[string]string{
		"Question,Answer\nMoos?,cow\nBarks?,dog\nPurrs?,cat\n" + peru + ",":       peru + " !no_answer",
		"Question,Answer\nMoos?,cow\n" + peru + ",":                               peru + " !no_answer",
		"Question,Answer\nMoos?,cow\nName a fish.,\n" + peru + ",":                peru + " !no_answer",
		"Question,Answer\nMoos?,cow\nName a fish.,\nName a bird.,\n" + peru + ",": peru + " !no_answer",
		"Question,Answer\n" + peru + ",":                                          peru + " !no_answer",
		"1. Moos?\nAnswer: cow\n2. Barks?\nAnswer: dog\n3. " + peru:               peru + " !no_answer",
	})
}

func TestTaskThatAsksForSeveralOptions(t *testing.T) {
	row := func(task, key string) string { return "Question;A;B;C;Answer\n" + task + ";Whale;Shark;Bat;" + key }
	const both = " [Whale/Shark/Bat] = Whale; Bat"

	checkLastRows(t, Options{}, map[string]string{
		row("Select all that apply.", "A,C"):    "checkbox: Select all that apply." + both,
		row("Select all fish.", "B"):            "checkbox: Select all fish. [Whale/Shark/Bat] = Shark",
		row("Mammals? (Choose two)", "A & C"):   "checkbox: Mammals? (Choose two)" + both,
		row("Which are mammals?", "Whale, Bat"): "checkbox: Which are mammals?" + both,
		row("Wähle alle Säuger.", "1,3"):        "checkbox: Wähle alle Säuger." + both,
		row("Tick the mammals.", "A,C"):         "choice: Tick the mammals." + both + " !guessed_answer",
		row("Choose three.", "A,C"):             "choice: Choose three." + both + " !guessed_answer",
	})
}

func TestTaskThatAsksForSeveralAnswers(t *testing.T) {
	for _, tt := range []struct {
		task, answers string
		needed        int
		review        string
	}{
		{"Name two primary colors of light.", "red; green; blue", 2, ""},
		{"Nenne drei Grundfarben.", "Rot; Grün; Blau", 3, ""},
		{"Name all colors of the Polish flag.", "red; white", 2, ""},
		{"Name the capital of Italy.", "Rome; Roma", 0, ""},
		{"Name three colors.", "red; green", 0, "several_parts"},
		{"Name two colors.", "red and green; green and red", 0, "several_parts"},
		{"Which 4 legged animal barks?", "dog; hound", 0, "several_parts"},
		{"Name the 2 meter guard.", "Curry; Stephen Curry", 0, "several_parts"},
	} {
		first := mustRead(t, "1. "+tt.task+"\nAnswer: "+tt.answers)

		for _, r := range []*Result{first, sentBack(t, first, Options{})} {
			if r.Document.Clues[0].Require != tt.needed || r.Rows[0].Review != tt.review {
				t.Errorf("%+v became\n%s", tt, r.Document.YAML())
			}
		}
	}
}

// TestSeveralAnswersKeepALessonATest checks that no clue gets parts, whose verdicts pupils would see at once.
func TestSeveralAnswersKeepALessonATest(t *testing.T) {
	const table = "Question,Answer\nName two colors.,red; green; blue"
	d := mustReadWith(t, table, Options{Occasion: document.Lesson}).Document

	if c := d.Clues[0]; !d.VerdictsAfterEnd || !c.HasKind(answer.Open) || c.Solution != "red; green; blue" {
		t.Errorf("got\n%s", d.YAML())
	}
}

func TestTypedAnswersOfATableHaveNoLimit(t *testing.T) {
	d := mustReadWith(t, "Question,Answer\nMoos?,cow", Options{Making: build.Quiz}).Document

	if attempts, _ := d.Allowance(&d.Clues[0]); attempts != 0 {
		t.Errorf("got\n%s", d.YAML())
	}
}

// BenchmarkQuiz imports tables of which half the rows are choices.
func BenchmarkQuiz(b *testing.B) {
	for _, rows := range []int{200, 2000} {
		table := "Question,Option A,Option B,Option C,Answer,Points\n"
		for i := range rows / 2 {
			table += fmt.Sprintf("Which of them lives in lake %d?,Cow,Cod,Bat,B,5\n", i)
			table += fmt.Sprintf("Who built the bridge %d?,,,,Ada Stone; Stone,10\n", i)
		}

		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			for b.Loop() {
				if _, err := read([]byte(table), Options{}); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
