package importer

import (
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/fsm"
	"cairn/fsm/game/rules"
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

func TestColumns(t *testing.T) {
	const quiz = "prompt option option right_option"
	shiftJIS, _ := japanese.ShiftJIS.NewEncoder().String("問題,答え\n首都は,東京")
	windows1256, _ := charmap.Windows1256.NewEncoder().String("السؤال,الإجابة\nأين,هنا")

	for _, tt := range []struct{ table, meanings, accepted string }{
		{"Question,Answer 1,Answer 2,Correct answer\nq,x,y,2", quiz, "[y]"},
		{"Frage;Antwort A;Antwort B;Richtig\nq;x;y;b", quiz, "[y]"},
		{"PREGUNTA;Opción 1;Opcion 2;Respuesta correcta\nq;x;y;Opción 2", quiz, "[y]"},
		{"Énoncé;Réponse 1;Réponse 2;Bonne réponse\nq;x;y;B) y", quiz, "[y]"},
		{"問題文,選択肢１,選択肢２,正解\nq,x,y,②", quiz, "[y]"},
		{"السؤال,الخيار الأول,الخيار الثاني,الإجابة الصحيحة\nq,x,y,ب", quiz, "[y]"},
		{"Question,A,B,Answer\nq,x,y,B", quiz, "[y]"},
		{"question,optionA,optionB,Lösung\nq,x,y,0\nr,v,w,1", quiz, "[x] [w]"},
		{"Question,Options,Answer\nq,x;y,Y", "prompt option answer", "[y]"},
		{"Question,Option 1,Option 2,Answer\nq,x,y,2\nr,,,Paris", quiz, "[y] Paris"},
		{"Question,Correct,Wrong 1,Answer (wrong)\nq,y,x,z", "prompt answer wrong_option wrong_option", "[y]"},
		{shiftJIS, "prompt answer", "東京"},
		{windows1256, "prompt answer", "هنا"},
		{"Frage;Antwort A;Antwort B;Loesung\nq;x;y;B", quiz, "[y]"},
		{"Domanda,Opzione A,Opzione B,Risposta corretta\nq,x,y,optionB", quiz, "[y]"},

		{"Question,Answer\nq,9//nine\nr,https://example.org", "prompt answer", "9 nine https://example.org"},

		// Other ways to list the options, and to say which is right.
		{"Question,Option 1,Option 2,Answer\nq,x,y,y.", "prompt option option answer", "[y]"},
		{"Question,Options,Answer\nq,A. x|B. y,y", "prompt option answer", "[y]"},
		{"Question,Options,Answer\nq,a) x b) y,b", "prompt option right_option", "[y]"},
		{"Question,Options,Answer\nq,\"['x', 'y']\",y", "prompt option answer", "[y]"},
		{"Question,Options,Answer\nq,\"['x', 'O'Hara']\",O'Hara", "prompt option answer", "[O'Hara]"},
		{"Question,Options,Answer\nq,A major|B major,B major", "prompt option answer", "[B major]"},
		{"Question,Answer 1,Answer 2\nq,x,*y", "prompt option option", "[y]"},
		{
			"Question,Answer 1,Correct 1,Answer 2,Correct 2\nq,x,no,y,yes",
			"prompt option right_option option right_option", "[y]",
		},
		{"Question,Answer A,Answer B,Points A,Points B\nq,x,y,0,1", quiz + " right_option", "[y]"},

		{"Question,Answer 1,Answer 2,Result 1,Result 2\nq,x,y,false,true", quiz + " right_option", "[y]"},
		{
			"question,answer0,answer1,answer2,correct\nq,x,y,z,0\nr,u,v,w,1",
			"prompt option option option right_option", "[x] [v]",
		},
		{"Question,Answer,Option 1,Option 2\nq,x,y,z", "prompt answer wrong_option? wrong_option?", "[x]"},
		{"Question,Answer 1,Answer 2,Answer 3\nq,x,y,z", "prompt answer? wrong_option? wrong_option?", "[x]"},
		{"Question,Answer,Decoy 1,Decoy 2\nq,x,y,z", "prompt answer wrong_option? wrong_option?", "[x]"},
		{"Q,A\nWhere?,x", "prompt answer", "x"},

		// Names that are unknown or missing, so that the content decides.
		{"Question,Answer 1,Answer 2,Which\nq,x,y,B", quiz, "[y]"},
		{"Question,Answer 1,Answer 2,Which\nq,x,y,2", quiz + "?", "[y]"},
		{"Question,Answer 1,Other,Correct answer\nq,x,y,2", quiz, "[y]"},
		{"Quiz question,The expected answer\nWhere,x", "prompt answer", "x"},
		{"Pytanie,Odpowiedź\nGdzie jest Wawel?,Kraków", "prompt answer", "Kraków"},
		{"1,Which way?,left,right,b\n2,Which hand?,this,that,a", "ignore " + quiz, "[right] [this]"},
		{"1\tWhat is blue?\tsky\n2\tWhat is white?\tsnow", "ignore prompt answer", "sky snow"},
		{"Clue 1\tWhat is blue?\tsky\nClue 2\tWhat is white?\tsnow", "title prompt answer", "sky snow"},
		{
			"Which is red?,A) Sky,B) Rose,C) Sea,B\nWhich is wet?,A) Sky,B) Rose,C) Sea,C",
			"prompt option option option right_option", "[Rose] [Sea]",
		},
		{
			"1\tMitosis\tA cell divides into two equal cells\n2\tOsmosis\tWater moves through a thin membrane",
			"ignore answer? prompt", "Mitosis Osmosis",
		},
		{"Who won?,Bo,Ada,Bo,Cy\nWho lost?,Cy,Ada,Bo,Cy", "prompt answer option option option", "[Bo] [Cy]"},
		{
			"Art,Who won?,Ada,Bo,Cy\nArt,Who lost?,Di,Ed,Flo",
			"round prompt answer? wrong_option? wrong_option?", "[Ada] [Di]",
		},
		{"Take a picture of the cake;20\nTake a picture of the band;15", "prompt points", ""},
		{
			"#separator:tab\n#html:true\n#deck column:1\nMine\tWhat is <b>blue</b>?\tsky &amp; sea",
			"prompt answer", "sky & sea",
		},

		{"Fråga,Vänster,Höger,Rätt\nLängsta floden,Nil,Po,A\nStörsta staden,Ås,Oslo,B", quiz, "[Nil] [Oslo]"},
		{
			"Who won?;Ada;;\nWho lost?;Bo;*Cy;Di\nWho came?;Ed;;\nWho left?;Flo;;",
			"prompt option option option", "Ada [Cy] Ed Flo",
		},
		{
			"Who won?,Sport,Ada\nWho lost?,Sport,Bo\nWho sang?,Music,Cy\nWho played?,Music,Di",
			"prompt ignore? answer?", "Ada Bo Cy Di",
		},
		{"Question,Outcome\nWho won?,Ada", "prompt answer?", "Ada"},
		{"Question,Key\nWho won?,Ada", "prompt answer?", "Ada"},
		{"Thing,Points\nA feather,5", "prompt points", ""},
		{"Round 1,,Round 2\nQuestion,Answer,\nq,x,", "prompt answer", "x"},

		// What other programs and their templates write.
		{
			"Import template,,\nQuestion,Correct Answer,Incorrect Answer 1 (Optional)\nq,x,y",
			"prompt answer wrong_option", "[x]",
		},
		{"3. Question:,Answer A:,Answer B:,,\nq,x,y,A,B\nr,v,w,B,\ns,t,u,A,", quiz + " ignore?", "[x] [w] [t]"},
		{"Question,Answers,Correct\nq,\"x,y,z\",2", "prompt option right_option", "[y]"},
		{"Question,Option A,Option B,Answer\nq,x,y,B\nr,-,-,Paris\ns,+,-,B", quiz, "[y] Paris [-]"},
		{"\"Question,Answer\"\n\"\"\"Red, or blue?\"\",red\"\nq,x", "prompt answer", "red x"},
		{"Question,Answer,Points\nq,x,5\nr,y,5\nTotal,,10", "prompt answer points", "x y"},

		// Names that the content contradicts.
		{"Answer,Question\nIt is the sun of Earth,What is Sol?", "answer? prompt", "It is the sun of Earth"},
		{"Question,Text,Answer\n1,q,x\n2,r,y", "ignore prompt answer", "x y"},
		{"Hinweis;Lösung\nq;x", "prompt answer", "x"},
		{"Clue,Location\nq,under the bed", "prompt answer?", "under the bed"},
		{"Frage;Antwort;Schwierigkeit\nq;x;200", "prompt answer points", "x"},
		{"Frage;Antwort;Schwierigkeit\nq;x;2", "prompt answer ignore", "x"},

		// A key that may be a position or a text.
		{"Question,Option 1,Option 2,Answer\nq,2,1,2", "prompt option option ignore?", ""},
		{"Question,Option 1,Option 2,Answer\nq,2,1,2\nr,7,8,1", quiz, "[1] [7]"},
		{"Question,Option 1,Option 2,Answer\nq,2,1,2\nr,7,8,8", "prompt option option answer", "[2] [8]"},
		{"Question,Option 1,Option 2,Answer,Time limit\nq,2,1,2,5", quiz + " time_limit", "[1]"},

		// Columns that may hold wrong options are not accepted.
		{"Question,Answer 1,Answer 2\nq,x,y", "prompt ignore? ignore?", ""},
		{"Question,Answer,Answer\nq,x,y", "prompt ignore? ignore?", ""},
		{"Question,Answer 1,Answer 2,Correct answer\nq,x,y,last", "prompt ignore? ignore? ignore?", ""},
		{"Question,Correct answer,Answer 2,Answer 3\nq,x,y,z", "prompt answer wrong_option? wrong_option?", "[x]"},
		{"Question,Answer,Correct\nq,x,no\nq,y,yes", "prompt ignore? ignore?", ""},
		{"Code,Question,Option 1,Option 2,Answer\nQ7,q,x,y,1", "ignore? " + quiz, "[x]"},
		{"Question,Explanation\nq,because", "prompt solution", ""},

		{"Class 5,,\nNr,Frage,Seite\n1,q,4-5\n2-3,r,1-2", "ignore prompt ignore", ""},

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

func TestGuessesAreMarked(t *testing.T) {
	const table = "Who won?,Ada,Bo,Cy\nWho lost?,Di,Ed,Flo"
	if got := mustRead(t, table).Document.Clues[0].Review; got != document.ReviewGuessedAnswer {
		t.Errorf("a guessed column: got the review %q", got)
	}

	r, err := read([]byte(table), Options{Columns: map[string]Meaning{"B": Answer, "C": WrongOption, "D": WrongOption}})
	if err != nil || r.Document.Clues[0].Review != "" {
		t.Errorf("a chosen column: got %+v, %v", r, err)
	}
}

func TestDamagedRowsAreMarked(t *testing.T) {
	const table = "Question,Answer\nIn Rome, who ruled?,Nero\nWho sang?,Ada\nWho won?,Bo,ask Cy\n,Di"
	clues := mustRead(t, table).Document.Clues

	for i, marked := range []bool{true, false, false, true} {
		if got := clues[i].Review; (got != "") != marked {
			t.Errorf("clue %d: review %q, want a mark: %t", i+1, got, marked)
		}
	}
}

func TestSections(t *testing.T) {
	for _, table := range []string{
		"No,Question,Answer\nRound 1: Art\n1,q,x\n2,r,y\n,Round 2\nNo,Question,Answer\n1,s,z\n2,t,w\nThe end",
		"Round,Question,Answer\nRound 1: Art,q,x\n,r,y\nRound 2,s,z\n,t,w",
		"Round 1: Art\n1,Who won?,x\n2,Who lost?,y\nRound 2\n3,Who came?,z\n4,Who left?,w",
	} {
		r := mustRead(t, table)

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

func TestHTMLInCells(t *testing.T) {
	for _, tt := range []struct{ table, task, accepted, review string }{
		{table: "<b>Who</b> won?\t<a href=/ada>Ada</a>\nWho lost?\tBo", task: "Who won?", accepted: "Ada Bo"},
		{table: "Question,Answer\nWho wrote &quot;Up&quot;?,O&#039;Hara", task: `Who wrote "Up"?`, accepted: "O'Hara"},
		{table: "Q,A\nIs a<b or c>2*3*4?<br>Say,x<sup>2</sup>", task: "Is a<b or c>2*3*4?\nSay", accepted: "x^2"},
		{
			table: "Question,Answer\nWho is <img src='a.png'>,Ada",
			task:  "Who is [a.png]", accepted: "Ada", review: document.ReviewUnclear,
		},

		// The tags are what is asked.
		{table: "Question,Answer\nBold in HTML?,<b>x</b>", task: "Bold in HTML?", accepted: "<b>x</b>"},
		{table: "Question,Answer\nA new line?,<br>", task: "A new line?", accepted: "<br>"},
	} {
		r := mustRead(t, tt.table)
		if row := r.Rows[0]; row.Task != tt.task || accepted(r) != tt.accepted || row.Review != tt.review {
			t.Errorf("%q: got %+v", tt.table, row)
		}
	}
}

func TestTimeLimits(t *testing.T) {
	const table = "Question,Answer,Points,Time limit (sec)\nq,x,100,20"
	want := rules.TimeDecay{After: 5 * time.Second, Over: 20 * time.Second, To: 50}

	for _, o := range []Options{{}, {Making: Quiz}, {Order: FixedOrder}} {
		r, err := read([]byte(table), o)
		if err != nil {
			t.Fatal(err)
		}
		got := r.Document.Clues[0].TimeDecay
		if !r.Document.Ordered || got == nil || *got != want || !strings.Contains(report(r), "fall to half") {
			t.Errorf("%+v: got %+v\n%s", o, got, report(r))
		}
	}

	r, err := read([]byte(table), Options{Order: FreeOrder})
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
	columns, err := ParseColumns("B=answer, c=wrong_option,D=ignore")
	if err != nil {
		t.Fatal(err)
	}
	r, err := read([]byte(table), Options{Columns: columns})
	if err != nil || meanings(r) != "prompt answer wrong_option ignore" || accepted(r) != "[y]" || len(r.Notes) > 0 {
		t.Fatalf("got %+v, %v", r, err)
	}

	// A choice also settles the columns beside it, but never accepts one of them.
	for list, want := range map[string]string{"D=right_option": "[y]", "D=answer": "[y]", "B=answer": "x"} {
		columns, _ := ParseColumns(list)
		r, err := read([]byte("Frage;Antwort A;Antwort B;Note\nq;x;y;B"), Options{Columns: columns})
		if err != nil || accepted(r) != want {
			t.Errorf("%s: got %+v, %v; want %s", list, r, err, want)
		}
	}

	for _, list := range []string{"B", "B=right", "2=answer", "=answer", "ZZZ=answer"} {
		if _, err := ParseColumns(list); fsm.KindOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v", list, err)
		}
	}
	if _, err := read([]byte(table), Options{Columns: map[string]Meaning{"E": Hint}}); fsm.KindOf(err) != fsm.Invalid {
		t.Errorf("a column that the table lacks: got %v", err)
	}
}

func TestHeaderNamesAreDistinct(t *testing.T) {
	for meaning, names := range headerNames {
		for name := range strings.FieldsSeq(names) {
			if got := parseHeader(name).meaning; got != meaning {
				t.Errorf("%s is listed as %s, but read as %q", name, meaning, got)
			}
		}
	}
	for meaning, names := range rosterNames {
		for name := range strings.FieldsSeq(names) {
			if got := parseRosterHeader(name).meaning; got != meaning {
				t.Errorf("%s is listed as %s of a team, but read as %q", name, meaning, got)
			}
		}
	}
}
