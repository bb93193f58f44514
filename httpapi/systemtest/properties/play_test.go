//go:build full

package properties

import (
	"bytes"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"slices"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunttest/randomhunt"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// action is something that a team does. It can be repeated in another world.
type action struct {
	at    fsm.Time
	team  fsm.TeamID
	kind  string // guess, hint, skip or buy
	clue  fsm.ClueID
	hint  string
	guess randomhunt.Guess
}

func (a action) String() string {
	text := fmt.Sprintf("%s %s %s%s %s", a.team, a.kind, a.clue, a.guess.Clue, a.hint)
	if a.kind == "guess" {
		text += fmt.Sprintf("%q %s", a.guess.Answer, a.guess.Upload)
		if a.guess.Position != nil {
			text += fmt.Sprint(" ", a.guess.Position.Lat)
		}
	}
	return text
}

// file returns the upload of a guess, which differs for each action.
func (a action) file() (content []byte, mediaType string) {
	if a.guess.Upload == "video" {
		return fmt.Append([]byte("\x1a\x45\xdf\xa3\x80\x83\x81\x01\xa3\x90"), fmt.Sprintf("%016d", a.at)), "video/webm"
	}
	picture := image.NewGray(image.Rect(0, 0, 16, 1))
	copy(picture.Pix, fmt.Sprint(a.at))
	var out bytes.Buffer
	if err := png.Encode(&out, picture); err != nil {
		panic(err)
	}
	return out.Bytes(), "image/png"
}

// nextTime returns the time of the next action. Thirty actions take about as long as the deadlines of a hunt allow.
// The odd milliseconds keep actions off the exact times at which timers run out.
func (w *world) nextTime() fsm.Time {
	gap := pick[time.Duration](w.trial, 7013, 7013, 41_017, 41_017, 190_019) * time.Millisecond
	return w.now + fsm.Time(gap.Microseconds())
}

// drawAction returns an action that the app would offer a team now: a scan of any code, or something at a clue that it
// shows. Guesses may also be for other versions of the hunt.
func (w *world) drawAction(team fsm.TeamID, others ...*document.Document) action {
	a := action{at: w.now, team: team, kind: "guess"}
	guesses := func(wanted func(fsm.ClueID) bool) (list []randomhunt.Guess) {
		for _, d := range append([]*document.Document{w.document}, others...) {
			for i := range d.Clues {
				if wanted(d.Clues[i].ID) {
					list = append(list, randomhunt.Guesses(d, &d.Clues[i], team)...)
				}
			}
		}
		return list
	}

	shown := read[rest.Clues](w, teamPath(team)+"/clues")
	if len(shown.Offers) > 0 && w.oneIn(3) {
		a.kind, a.clue = "buy", pick(w.trial, shown.Offers...).ID
		return a
	}

	open := slices.DeleteFunc(shown.Clues, func(c rest.Clue) bool {
		return c.State != "open" || c.NextAttemptAt != nil
	})
	// A team that finishes early has little left to do.
	if len(open) > 1 && !w.oneIn(4) {
		open = slices.DeleteFunc(open, func(c rest.Clue) bool { return c.Finish })
	}
	if len(open) == 0 || w.oneIn(4) {
		scans := guesses(func(fsm.ClueID) bool { return true })
		scans = slices.DeleteFunc(scans, func(g randomhunt.Guess) bool { return g.Clue != "" })
		a.guess = pick(w.trial, append(scans, w.WrongGuess(""))...)
		if a.guess.Answer == "" {
			a.guess.Answer = "unknown"
		}
		return a
	}

	c := pick(w.trial, open...)
	right := guesses(func(id fsm.ClueID) bool { return id == c.ID })
	switch {
	case len(c.Hints) > 0 && w.oneIn(4):
		a.kind, a.clue, a.hint = "hint", c.ID, pick(w.trial, c.Hints...).ID
	case c.Skip != nil && w.oneIn(3):
		a.kind, a.clue = "skip", c.ID
	case len(right) == 0 || w.oneIn(4):
		a.guess = w.WrongGuess(c.ID)
	default:
		a.guess = pick(w.trial, right...)
	}
	return a
}

// outcome is the response to an action.
type outcome struct {
	Code    string // of the error, if it was rejected
	Verdict string
	Clue    fsm.ClueID
}

// isRecorded reports whether the action has left a record. A guess from the wrong position is rejected, but still
// leaves a record.
func (o outcome) isRecorded() bool { return o.Code == "" || o.Code == "not_there" }

// isRight reports whether a guess has solved its clue, or a part of it.
func (o outcome) isRight() bool { return o.Verdict == "correct" || o.Verdict == "partial" }

// request returns the path of an action below that of its team, and its body without an upload.
func (a action) request() (path string, body object) {
	switch a.kind {
	case "hint":
		return "/hints", object{"clue": a.clue, "hint": a.hint}
	case "skip":
		return "/skips", object{"clue": a.clue}
	case "buy":
		return "/purchases", object{"clue": a.clue}
	}

	if err := json.Unmarshal([]byte(randomhunt.Encode(&a.guess.Guess)), &body); err != nil {
		panic(err)
	}
	return "/submissions", body
}

// act sends an action at its time, as a client that has a signal.
func (w *world) act(a action) outcome {
	w.setTime(a.at)
	token := w.teams[a.team].Token
	path, body := a.request()

	var o outcome
	if a.guess.Upload != "" {
		content, mediaType := a.file()
		response := w.send("POST", huntPath+"/media", token, content, "Content-Type", mediaType)
		uploaded := decode[struct{ ID, Code string }](w, response)
		body["media"], o.Code = uploaded.ID, uploaded.Code
	}
	if o.Code == "" {
		o = decode[outcome](w, w.send("POST", huntPath+teamPath(a.team)+path, token, body))
	}
	w.outcomes[a.at] = o
	w.note("%s %v: %s%s %s", w.clock(), a, o.Code, o.Verdict, o.Clue)
	return o
}

// judge decides the items that wait in the inbox. decide returns "accept", "reject", or "" to leave an item.
func (w *world) judge(decide func(rest.InboxItem) string) {
	for _, item := range read[rest.Inbox](w, "/inbox?kind=photo").Inbox {
		if item.State != "open" {
			continue
		}
		if decision := decide(item); decision != "" {
			w.note("%s %s %s of %s", w.clock(), decision, item.Clue, item.Team)
			// An earlier decision may have made the item obsolete.
			w.send("POST", huntPath+"/inbox/"+item.ID+"/"+decision, adminToken, object{})
			w.count("a judge's decision", true)
		}
	}
}

// byClue is a judge whose decisions are the same in every world.
func byClue(item rest.InboxItem) string {
	if item.Clue[len(item.Clue)-1]%3 == 0 {
		return "reject"
	}
	return "accept"
}
