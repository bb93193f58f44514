package importer

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
	"cairn/httpapi/internal/authoring/importer/internal/build"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
	"cairn/httpapi/internal/authoring/importer/schema"
	"cairn/httpapi/rest"
)

// meanings lists what the columns became. An unsure one has a question mark.
func meanings(r *Result) string {
	var list []string
	for _, c := range r.Columns {
		if c.Unsure {
			c.Meaning += "?"
		}
		list = append(list, c.Meaning)
	}
	return strings.Join(list, " ")
}

// accepted lists what solves each clue. The text of a right option is in brackets.
func accepted(r *Result) string {
	var list []string
	for _, c := range r.Document.Clues {
		for _, a := range c.Answers {
			if a.Kind == answer.Text || (a.Kind == answer.Code && a.Value != "") {
				list = append(list, a.Value)
			}
			for _, choice := range c.Choices {
				if a.Kind == answer.Choice && choice.ID == a.Value {
					list = append(list, "["+choice.Text+"]")
				}
			}
		}
	}
	return strings.Join(list, " ")
}

// TestJSONInCell has a table that is not CTFd's, although one of its cells comes from there.
func TestJSONInCell(t *testing.T) {
	r := mustRead(t, "question,answer,hints\nColor?,green,\"[{\"\"content\"\": \"\"Look left.\"\"}]\"\n")
	if r.Document.Clues[0].Review == "" {
		t.Errorf("the row has no mark: %s", r.Document.JSON())
	}
}

func TestListsInCTFdCellsAreLimited(t *testing.T) {
	text := "name,value,state,tags\na,1,visible,\"x" + strings.Repeat(",", decode.MaxNodes) + "\"\n"
	if _, err := read([]byte(text), Options{}); fsm.KindOf(err) != fsm.TooLarge {
		t.Errorf("got %v, want TooLarge", err)
	}
}

func TestColumns(t *testing.T) {
	const quiz = "prompt option option right_option"

	for _, tt := range []struct{ table, meanings, accepted string }{
		{"Question,Answer 1,Answer 2,Correct answer\nq,x,y,2", quiz, "[y]"},
		{"Frage;Antwort A;Antwort B;Richtig\nq;x;y;b", quiz, "[y]"},
		{"PREGUNTA;Opción 1;Opcion 2;Respuesta correcta\nq;x;y;Opción 2", quiz, "[y]"},
		{"Énoncé;Réponse 1;Réponse 2;Bonne réponse\nq;x;y;B) y", quiz, "[y]"},
		{"問題文,選択肢１,選択肢２,正解\nq,x,y,②", quiz, "[y]"},
		{"السؤال,الخيار الأول,الخيار الثاني,الإجابة الصحيحة\nq,x,y,ب", quiz, "[y]"},
		{"Question,A,B,Answer\nq,x,y,B", quiz, "[y]"},
		{"Question,Options,Answer\nq,x;y,Y", "prompt option answer", "[y]"},
		{"Question,Option 1,Option 2,Answer\nq,x,y,2\nr,,,Paris", quiz, "[y] Paris"},
		{"Question,Correct,Wrong 1,Answer (wrong)\nq,y,x,z", "prompt answer wrong_option wrong_option", "[y]"},
		{"問題,答え\n首都は,東京", "prompt answer", "東京"},
		{"السؤال,الإجابة\nأين,هنا", "prompt answer", "هنا"},
		{"Frage;Antwort A;Antwort B;Loesung\nq;x;y;B", quiz, "[y]"},
		{"Domanda,Opzione A,Opzione B,Risposta corretta\nq,x,y,optionB", quiz, "[y]"},

		{"Question,Answer\nq,9//nine\nr,https://example.org", "prompt answer", "9 nine https://example.org"},

		{"question,optionA,optionB,Lösung\nq,x,y,0\nr,v,w,1", "prompt option option right_index", "[x] [w]"},
		{"Question,Answer\nq,TRUE\nr,F\nWhich letter?,T", "prompt answer", "[True] [False] T"},

		// Other ways to list the options, and to say which is right.
		{"Question,Option 1,Option 2,Answer\nq,x,y,y.", "prompt option option answer", "[y]"},
		{"Question,Options,Answer\nq,A. x|B. y,y", "prompt option answer", "[y]"},
		{"Question,Options,Answer\nq,a) x b) y,b", "prompt option right_option", "[y]"},
		{"Question,Options,Answer\nq,\"['x', 'y']\",y", "prompt option answer", "[y]"},
		{"Question,Options,Answer\nq,\"['x', 'O'Hara']\",O'Hara", "prompt option answer", "[O'Hara]"},
		{"Question,Options,Answer\nq,A major|B major,B major", "prompt option answer", "[B major]"},
		{
			"Question,Answer 1,Correct 1,Answer 2,Correct 2\nq,x,no,y,yes",
			"prompt option right_option option right_option", "[y]",
		},
		{"Question,Answer A,Answer B,Points A,Points B\nq,x,y,0,1", quiz + " right_option", "[y]"},

		{"Q,A\nWhere?,x", "prompt answer", "x"},

		{"Pytanie,Odpowiedź\nGdzie jest Wawel?,Kraków", "prompt answer", "Kraków"},

		{"Round 1,,Round 2\nQuestion,Answer,\nq,x,", "prompt answer", "x"},

		// What other programs and their templates write.
		{
			"Import template,,\nQuestion,Correct Answer,Incorrect Answer 1 (Optional)\nq,x,y",
			"prompt answer wrong_option", "[x]",
		},
		{"Question,Answers,Correct\nq,\"x,y,z\",2", "prompt option right_option", "[y]"},
		{"Question,Option A,Option B,Answer\nq,x,y,B\nr,-,-,Paris\ns,+,-,B", quiz, "[y] Paris [-]"},
		{"\"Question,Answer\"\n\"\"\"Red, or blue?\"\",red\"\nq,x", "prompt answer", "red x"},
		{"Question,Answer,Points\nq,x,5\nr,y,5\nTotal,,10", "prompt answer points", "x y"},

		// Names that the content contradicts.
		{"Question,Text,Answer\n1,q,x\n2,r,y", "ignore prompt answer", "x y"},
		{"Hinweis;Lösung\nq;x", "prompt answer", "x"},
		{"Frage;Antwort;Schwierigkeit\nq;x;200", "prompt answer points", "x"},
		{"Frage;Antwort;Schwierigkeit\nq;x;2", "prompt answer ignore", "x"},

		{"Question,Options,Answer\nq,a-> x || b-> y || c-> z,c", "prompt option right_option", "[z]"},
		{"Question\tOptions\tAnswer\nq\t{'A': 'x, y', 'B': 'z'}\tB\nr\t{}\tw", "prompt option right_option", "[z] w"},

		// A key that may be a position or a text.
		{"Question,Option 1,Option 2,Answer\nq,2,1,2\nr,7,8,1", quiz, "[1] [7]"},
		{"Question,Option 1,Option 2,Answer\nq,2,1,2\nr,7,8,8", "prompt option option answer", "[2] [8]"},
		{"Question,Option 1,Option 2,Answer,Time limit\nq,2,1,2,5", quiz + " time_limit", "[1]"},

		// Columns that may hold wrong options are not accepted.
		{"Question,Answer,Answer\nq,x,y", "prompt ignore? ignore?", ""},
		{"Question,Answer 1,Answer 2,Correct answer\nq,x,y,last", "prompt ignore? ignore? ignore?", ""},
		{"Question,Answer,Correct\nq,x,no\nq,y,yes", "prompt ignore? ignore?", ""},
		{"Code,Question,Option 1,Option 2,Answer\nQ7,q,x,y,1", "ignore? " + quiz, "[x]"},
		{"Question,Explanation\nq,because", "prompt solution", ""},

		{"Question,Solution\nq,x", "prompt answer", "x"},
		{"Question,Answer,Accepted answer 2\nq,x,y", "prompt answer answer", "x y"},
	} {
		r := mustRead(t, tt.table)
		if meanings(r) != tt.meanings || accepted(r) != tt.accepted {
			t.Errorf("%q:\ngot  %s: %s\nwant %s: %s", tt.table, meanings(r), accepted(r), tt.meanings, tt.accepted)
		}
		checkResult(t, r)
	}
}

// choose returns the options with some choices about a table of clues.
func choose(t *testing.T, written schema.WrittenChoices) Options {
	t.Helper()
	choices, err := written.Parse(schema.Meanings)
	if err != nil {
		t.Fatal(err)
	}
	return Options{Choices: choices}
}

func TestTablesThatAsk(t *testing.T) {
	const quiz = "A=prompt,B=option,C=option,D=right_option"
	for _, tt := range []struct{ table, columns, headerRow, accepted string }{
		{"Question,Outcome\nWho won?,Ada", "B=answer", "", "Ada"},
		{"Question,Key\nWho won?,Ada", "B=answer", "", "Ada"},
		{"Question,Description,Answer\nThe winner,Ada did,Ada", "B=solution", "", "Ada"},
		{"question,optionA,optionB,optionC,correctAnswer\nq,x,y,z,2", "E=right_index", "", "[z]"},
		{"Question,Answer,Second answer\nWho won?,Ada,Bo", "B=answer,C=answer", "", "Ada Bo"},
		{"Question,Answer,Decoy 1,Decoy 2\nWho won?,Ada,Bo,Cy", "C=wrong_option,D=wrong_option", "", "[Ada]"},
		{"Question,Left,Far,Answer\nWho won?,Ada,Bo,B", "B=option,C=option,D=right_option", "", "[Bo]"},
		{"Question,Left,Far,Answer\nWho won?,Ada,Bo,Bo", "B=option,C=option", "", "[Bo]"},
		{"Question,Answer 1,Answer 2\nq,x,y", "B=answer,C=answer", "", "x y"},
		{"Question,Answer 1,Answer 2\nq,x,*y", "A=prompt", "", "[y]"},
		{"Question,Answer 1,Answer 2,Which\nq,x,y,B", "D=right_option", "", "[y]"},
		{"Question,Answer,Option 1,Option 2\nq,x,y,z", "C=wrong_option,D=wrong_option", "", "[x]"},
		{"Question,Option 1,Option 2,Answer\nq,2,1,2", "D=right_option", "", "[1]"},
		{"Question,Option 1,Option 2,Correct index\nq,x,y,1", "D=right_index", "", "[y]"},
		{"Question,Option 1,Option 2,Correct,Gap\nq,x,y,B,\nr,,,,z", "E=answer", "", "[y] z"},
		{"Question,A,B,C,,\nr,u,v,w,B,\nq,x,y,z,A,B", "E=right_option,F=right_option", "", "[v] [x] [y]"},

		{"Which way?,left,right,b\nWhich hand?,this,that,a", quiz, "0", "[right] [this]"},
		{"Kysymys\tVastaus\nKuka?\tAda", "A=prompt,B=answer", "1", "Ada"},
		{"It flies,Time,Lead,a\nIt sinks,Cork,Lead,b", quiz, "0", "[Time] [Lead]"},
		{"Sum?,2,1,2\nHalf?,7,8,8", quiz, "0", "[2] [8]"},
		{"Prov,,,\n\nFråga,Vänster,Höger,Rätt\nLängsta floden,Nil,Po,A", quiz, "3", "[Nil]"},
		{
			"#html:true\n#deck column:1\nMine\tWhat is <b>blue</b>?\tsky &amp; sea", "B=prompt,C=answer", "0",
			"sky & sea",
		},
	} {
		r := mustRead(t, tt.table)
		unmarked := slices.ContainsFunc(r.Rows, func(row rest.ImportRow) bool { return row.Review == "" })
		if !schema.Asks(r.Table) || unmarked ||
			slices.Contains(r.Table.Ask, schema.AskHeaderRow) != (tt.headerRow != "") {
			t.Errorf("%q asks for %v, with the rows\n%s", tt.table, r.Table.Ask, rowsOf(r))
		}

		r = mustReadWith(t, tt.table, choose(t, schema.WrittenChoices{Columns: tt.columns, HeaderRow: tt.headerRow}))
		if schema.Asks(r.Table) || accepted(r) != tt.accepted || r.Rows[0].Review != "" {
			t.Errorf("%q with %s asks for %v, with the rows\n%s", tt.table, tt.columns, r.Table.Ask, rowsOf(r))
		}
	}
}

func TestSeparatorAndSkippedRows(t *testing.T) {
	const table = "Question\tAnswer\nAn example\tx\nHow many?\t2, two; both"
	for separator, want := range map[string][]string{",": {"2", "two; both"}, schema.NoSeparator: {"2, two; both"}} {
		first := mustReadWith(t, table, choose(t, schema.WrittenChoices{Separator: separator, Skip: "2"}))
		body, _ := json.Marshal(map[string]any{"rows": first.Rows})

		for _, r := range []*Result{first, mustRead(t, string(body))} {
			if row := r.Rows[0]; !slices.Equal(row.Answers, want) || row.Review != "" {
				t.Errorf("%s with the separator %s: got %+v", r.Format, separator, row)
			}
		}
	}
}

func TestOrderOfOptionsRevealsNoAnswer(t *testing.T) {
	for _, header := range []string{"Correct answer,Wrong 1,Wrong 2,No", "Option 1,Option 2,Option 3,Correct"} {
		for _, pair := range [][2]string{
			{"True,False,", "False,True,"},
			{"Yes,No,Maybe", "No,Maybe,Yes"},
			{"A,B,C", "B,A,C"},
			{"9,10,30", "30,10,9"},
			{"-2 m,1.25 m,1.5 m", "1.25 m,-2 m,1.5 m"},
			{"4 bits,4 bytes,8 bits", "4 bytes,4 bits,8 bits"},
			{"Nile,Volga,None of the above", "Volga,Nile,None of the above"},
			{"Nile,Volga,None of the above", "None of the above,Volga,Nile"},
		} {
			r := mustRead(t, "Question,"+header+"\nq,"+pair[0]+",1\nr,"+pair[1]+",1")

			for i, row := range r.Rows {
				inOrder := strings.Join(row.Options, ",") == strings.TrimSuffix(pair[0], ",")
				if !inOrder || !strings.HasPrefix(pair[i], row.Answers[0]) ||
					r.Document.Shuffles(&r.Document.Clues[i]) {
					t.Errorf("%s with %s: got %+v", header, pair[i], row)
				}
			}
		}
	}
}

func TestDamagedRowsAreMarked(t *testing.T) {
	const table = "Question,Answer\nIn Rome, who ruled?,Nero\nWho sang?,Ada\nWho won?,Bo,ask Cy\n,Di"
	clues := mustReadWith(t, table, choose(t, schema.WrittenChoices{Columns: "C=ignore"})).Document.Clues

	for i, marked := range []bool{true, false, false, true} {
		if got := clues[i].Review; (got != "") != marked {
			t.Errorf("clue %d: review %q, want a mark: %t", i+1, got, marked)
		}
	}
}

func TestAmbiguousAnswersAreMarked(t *testing.T) {
	for table, separator := range map[string]string{
		"Question;Answer\nLegs?;8, eight\nGrams in a kilo?;1,000":                               ",",
		"Question;Answer\nLegs?;8/eight\nA half?;1/2":                                           "/",
		"Question,Correct,Wrong 1,Wrong 2\nWhich are even?,2|4,3,5\nLong?,1m|2ft,2m|6ft,3m|9ft": "",
		"Question,Option 1,Option 2,Answer\nq,x,y,y\nWings?,4,6,2\nr,v,w,v":                     "",
	} {
		r := mustReadWith(t, table, choose(t, schema.WrittenChoices{Separator: separator}))
		if r.Rows[0].Review != "" || r.Rows[1].Review != document.ReviewGuessedAnswer {
			t.Errorf("%q: want a mark only on the second row, got\n%s", table, rowsOf(r))
		}
	}
}

func TestInvalidSeparators(t *testing.T) {
	for _, separator := range []string{"comma", "or", "\xbc", ";;;;"} {
		_, err := schema.WrittenChoices{Separator: separator}.Parse(schema.Meanings)
		if fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%q: got %v", separator, err)
		}
	}
}

func TestSections(t *testing.T) {
	for _, table := range []string{
		"No,Question,Answer\nRound 1: Art\n1,q,x\n2,r,y\n,Round 2\nNo,Question,Answer\n1,s,z\n2,t,w\nThe end",
		"Round,Question,Answer\nRound 1: Art,q,x\n,r,y\nRound 2,s,z\n,t,w",
		"Round 1: Art\n1,Who won?,x\n2,Who lost?,y\nRound 2\n3,Who came?,z\n4,Who left?,w",
	} {
		r := mustReadWith(t, table, choose(t, schema.WrittenChoices{Columns: "B=prompt,C=answer"}))

		var rounds []string
		for _, c := range r.Document.Clues {
			rounds = append(rounds, c.Round)
		}
		got := strings.Join(rounds, " ")
		if got != "round-1-art round-1-art round-2 round-2" || accepted(r) != "x y z w" {
			t.Errorf("%q: got the rounds %s and the answers %s", table, got, accepted(r))
		}
	}
}

func TestAnswersInOneCell(t *testing.T) {
	for cell, want := range map[string]struct {
		answers int
		review  string
	}{
		"piano; keyboard": {answers: 2},
		"ctf{a;b}":        {answers: 1},
		"1,000":           {answers: 1},
		"2, two":          {answers: 1, review: document.ReviewGuessedAnswer},

		"\"piano\n\nIt has 88.\"":   {answers: 2, review: document.ReviewGuessedAnswer},
		strings.Repeat("word ", 13): {answers: 1, review: document.ReviewGuessedAnswer},
	} {
		c := mustRead(t, "Question\tAnswer\tHint\nWhat has keys?\t"+cell+"\tmusic").Document.Clues[0]
		if len(c.Answers) != want.answers || c.Review != want.review {
			t.Errorf("%s: got %+v with the review %q", cell, c.Answers, c.Review)
		}
	}
}

func TestCellsAreTakenAsTyped(t *testing.T) {
	for cell, want := range map[string]string{
		"12.(A*B)(C*D)":     `12.(A\*B)(C\*D)`,
		"_ _ _":             `\_ \_ \_`,
		"- .... .":          `\- .... .`,
		"\"A B\nC D\"":      "A B  \nC D",
		"What does <b> do?": `What does \<b> do?`,
	} {
		if got := mustRead(t, "prompt,answer\n"+cell+",x").Document.Clues[0].Prompt; got != want {
			t.Errorf("%s: got %q, want %q", cell, got, want)
		}
	}
}

func TestTimeLimits(t *testing.T) {
	const table = "Question,Answer,Points,Time limit (sec)\nq,x,100,20"
	want := rules.TimeDecay{After: 5 * time.Second, Over: 20 * time.Second, To: 50}

	for _, o := range []Options{{}, {Making: build.Quiz}, {Order: build.FixedOrder}} {
		r, err := read([]byte(table), o)
		if err != nil {
			t.Fatal(err)
		}
		got := r.Document.Clues[0].TimeDecay
		if !r.Document.Ordered || got == nil || *got != want || !strings.Contains(report(r), "fall to half") {
			t.Errorf("%+v: got %+v\n%s", o, got, report(r))
		}
	}

	r, err := read([]byte(table), Options{Order: build.FreeOrder})
	if err != nil {
		t.Fatal(err)
	}
	if got := r.Document.Clues[0].TimeDecay; got != nil || !strings.Contains(report(r), "time limits were left out") {
		t.Errorf("in any order: got %+v\n%s", got, report(r))
	}
}

func TestUnsurePropertiesAreNotPublished(t *testing.T) {
	r := mustRead(t, `{"type":"Feature","properties":{"name":"a","answer 1":"SECRET","answer 2":"SECRET"}}`)
	if strings.Contains(string(r.Document.JSON()), "SECRET") || !strings.Contains(report(r), "unclear") {
		t.Errorf("got %s\n%s", r.Document.JSON(), report(r))
	}
}

func TestChosenColumns(t *testing.T) {
	const table = "Question,Answer 1,Answer 2,Note\nq,y,x,z"
	r, err := read([]byte(table), choose(t, schema.WrittenChoices{Columns: "B=answer, c=wrong_option,D=ignore"}))
	if err != nil || meanings(r) != "prompt answer wrong_option ignore" || accepted(r) != "[y]" || len(r.Notes) > 0 {
		t.Fatalf("got %+v, %v", r, err)
	}

	// A choice also settles the columns beside it, but never accepts one of them.
	for list, want := range map[string]string{"D=right_option": "[y]", "D=answer": "[y]", "B=answer": "x"} {

		r, err := read([]byte("Frage;Antwort A;Antwort B;Note\nq;x;y;B"),
			choose(t, schema.WrittenChoices{Columns: list}))
		if err != nil || accepted(r) != want {
			t.Errorf("%s: got %+v, %v; want %s", list, r, err, want)
		}
	}

	for _, list := range []string{"B", "B=right", "2=answer", "=answer", "ZZZ=answer"} {
		if _, err := (schema.WrittenChoices{Columns: list}).Parse(schema.Meanings); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v", list, err)
		}
	}
	if _, err := read([]byte(table),
		choose(t, schema.WrittenChoices{Columns: "E=hint"})); fsm.KindOf(err) != fsm.Invalid {
		t.Errorf("a column that the table lacks: got %v", err)
	}
}

func TestNumbersAreReadInTheLanguageOfTheTable(t *testing.T) {
	for _, c := range []struct {
		language, cell, want string
		unsure               bool
	}{
		{"en", "1,000", "1000", false},
		{"en", "3.142", "3.142", false},
		{"de", "100.000", "100000", false},
		{"de", "1.234,5", "1234.5", false},
		{"de", "3,142", "3.142", false},
		{"de", "3.142", "3.142", true},
		{"", "5,5", "5.5", false},
		{"", "1,250", "1250", true},
	} {
		r := mustReadWith(t, "Question\tAnswer\tKind\nQ?\t"+c.cell+"\tnumber\n", Options{Language: c.language})
		if clue := r.Document.Clues[0]; clue.Answers[0].Value != c.want || (clue.Review != "") != c.unsure {
			t.Errorf("%+v: got %q with the review %q", c, clue.Answers[0].Value, clue.Review)
		}
	}
}
