package importer

import (
	"fmt"
	"strings"
	"testing"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/answer"
	"cairn/httpapi/internal/authoring/importer/schema"
)

func TestTablesThatNeedNoQuestion(t *testing.T) {
	for table, want := range map[string]string{
		"Question,Answer,Remarks\nWho won?,Ada,too easy":                                  "Ada",
		"Description,Question,Answer\nAda did,Who won?,Ada":                               "Ada",
		"Question,Answer,Location\nWho won?,Ada,gym":                                      "Ada",
		"Question,Correct\nWho won?,Ada":                                                  "Ada",
		"Question,A,B,Key\nWho won?,Ada,Bo,B":                                             "[Bo]",
		"questionText,option1_text,option2_text,correctOptionIndex\nq,x,y,2":              "[y]",
		"quiz_id,HTML of the question,Option A,Option B,Right answer letter\n7,q,x,y,B":   "[y]",
		"Texte de la question;Bonne proposition;Mauvaise proposition 1\nq;x;y":            "[x]",
		"Question,Option A,Option B,Correct option,Correct answer\nq,x,y,B,y":             "[y]",
		"questionname,questiontext,A,B,Answer 1,Answer 2,answernumbering\nn,q,x,y,B,,123": "[y]",
		"Question,Answer,Option 1,Option 2\nq,cow,bat,owl\nr,red,tan,sky\ns,one,two,six":  "[cow] [red] [one]",
		"Who won?,Ada,Bo,Bo\nWho lost?,Cy,Di,Cy\nWho sang?,Ed,Flo,Flo":                    "[Bo] [Cy] [Flo]",
		"15+15,30\n8-5,3\n3 x 4 =,12":                                                     "30 3 12",
		"Topic,Opgave,Answer\nSport,Who won?,Ada":                                         "Ada",
		"1,Who won?,Ada\n2,Who lost?,Cy\n3,Who sang?,Ed":                                  "Ada Cy Ed",
	} {
		r := mustReadWith(t, table, Options{Name: "quiz.csv"})
		if schema.Asks(r.Table) || accepted(r) != want || r.Document.State == "draft" {
			t.Errorf("%q: got the columns %s and the rows\n%s", table, meanings(r), rowsOf(r))
		}
	}

	notes := report(mustRead(t, "Question,Answer,Remarks\nWho won?,Ada,too easy"))
	if !strings.Contains(notes, "Remarks") {
		t.Errorf("no note names the column: %s", notes)
	}
}

func TestFlagBesideAnswersIsNoKey(t *testing.T) {
	const table = "Question,Flag,Answer\nWhose flag is it?,🇫🇷,France"
	for _, columns := range []map[string]schema.Meaning{nil, {"C": schema.Answer}} {
		r := mustReadWith(t, table, Options{Choices: schema.Choices{Columns: columns}})
		if accepted(r) != "France" || schema.Asks(r.Table) != (columns == nil) {
			t.Errorf("%v: got the columns %s and the rows\n%s", columns, meanings(r), rowsOf(r))
		}
	}
}

func TestTablesOfChallenges(t *testing.T) {
	for _, tt := range [][2]string{
		{
			"name,category,description,value,flags,tags,hints\nWarm,web,Find it.,100,\"Tulip_Garden,b\",,",
			"Warm 100 Tulip_Garden b",
		},
		{"CTF;;\nChallenge;Points;Flag\nWarm;100;Tulip, Garden", "Warm 100 Tulip, Garden"},
		{"Title,Flag,Hint 1,Hint 2,Hint cost 1,Hint cost 2\nWarm,x,\"Up, up\",Down,1,2", "Warm 10 x Up, up:1 Down:2"},
		{"Name,Value,Flag_Type,Flag,Hints,Hints_Cost\nWarm,5,static,x,Up|Down,1|2", "Warm 5 x Up:1 Down:2"},
		{"Name,Value,State,Answer\nWarm,5,visible,x", "Warm 5 x"},
	} {
		table, want := tt[0], tt[1]
		d := mustRead(t, table).Document
		c := d.Clues[0]
		got := fmt.Sprint(c.Title, " ", c.Points)
		for _, a := range c.Answers {
			got += " " + a.Value
		}
		for _, h := range c.Hints {
			got += fmt.Sprintf(" %s:%d", h.Text, h.Cost)
		}
		if got != want || d.Normalize != answer.Trim || c.Review != "" {
			t.Errorf("%q: got %s", table, d.JSON())
		}
	}
}

func TestWhatASourceKeepsBack(t *testing.T) {
	for _, table := range []string{
		"Name,Value,State,Flag\na,1,visible,x\nb,1,Hidden,y",
		"Title;Flag;Visible\na;x;TRUE\nb;y;FALSE",
		"Question,Answer,Status\nq,x,published\nr,y,draft",
		"Question,Answer,isHidden\nq,x,\nr,y,yes",
	} {
		d := mustRead(t, table).Document
		if d.Clues[0].Review != "" || d.Clues[1].Review != document.ReviewHidden || d.State != "draft" {
			t.Errorf("%q: got %s", table, d.JSON())
		}
	}

	r := mustRead(t, `{"type":"Feature","geometry":{"type":"Point","coordinates":[8.5,47.2]},
		"properties":{"name":"Well","staff_note":"under the lid"}}`)
	if strings.Contains(string(r.Document.JSON()), "lid") || !strings.Contains(report(r), "staff_note") {
		t.Errorf("got %s\n%s", r.Document.JSON(), report(r))
	}
}
