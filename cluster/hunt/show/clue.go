package show

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"cairn/cluster/hunt/document/content"
	"cairn/cluster/hunt/input"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// Clues lists a team's unlocked clues, and the rounds that they belong to.
type Clues struct {
	Clues  []Clue  `json:"clues"`  // in the team's order
	Rounds []Round `json:"rounds"` // those that the clues belong to

	Keys   *int64  `json:"keys,omitempty"`   // as in Team
	Offers []Offer `json:"offers,omitempty"` // the locked clues that the team can buy with keys, in its order

	Intro  string `json:"intro,omitempty"`  // Markdown; present once the team has a clue, or may start its clock
	Ending string `json:"ending,omitempty"` // Markdown; present after the finish, the last clue or the closing

	// NextChangeAt is the earliest time at which the list changes without an event, such as a timed unlock.
	NextChangeAt *fsm.Time `json:"next_change_at,omitempty"`
}

// Clue is an unlocked clue as a team sees it.
type Clue struct {
	ID            fsm.ClueID  `json:"id"`                        // unique in the hunt
	Round         string      `json:"round,omitempty"`           // the id of its round
	Title         string      `json:"title"`                     // the clue's title; without one, the first words of its prompt, or a name such as "Clue 17"
	Prompt        string      `json:"prompt,omitempty"`          // Markdown
	Solution      string      `json:"solution,omitempty"`        // Markdown; present once the hunt is closed, or as its solutions setting says; with show_answers, it may be the accepted answer
	Points        int64       `json:"points"`                    // the clue's initial value
	Value         int64       `json:"value"`                     // what it is worth now, to every team that has solved it; but see time_decay
	Solved        int         `json:"solved"`                    // the number of competing teams with a ranked solve; at most 2 s old, or as of the freeze
	Bonus         int64       `json:"bonus,omitempty"`           // what this team has earned on top of value, as one of the first to solve it
	FirstSolves   []int64     `json:"first_solves,omitempty"`    // the bonuses of the first, second and further teams to solve it
	GivesKeys     uint32      `json:"gives_keys,omitempty"`      // the keys that solving or skipping it gives
	Attempts      uint32      `json:"attempts"`                  // incorrect answers so far
	AttemptsLeft  *uint32     `json:"attempts_left,omitempty"`   // absent if attempts are unlimited
	SolvedAt      *fsm.Time   `json:"solved_at,omitempty"`       // absent until the team has solved it
	NextAttemptAt *fsm.Time   `json:"next_attempt_at,omitempty"` // the end of a running cooldown
	Hints         []view.Hint `json:"hints"`                     // taken or not

	State string `json:"state" enum:"open,pending,solved,skipped,closed,saved"` // pending means that a photo awaits a judge, and saved that the answer's verdict is withheld
	// Kinds lists the kinds of guess that the clue takes. A regex answer appears as text.
	Kinds        []string          `json:"kinds" enum:"text,number,choice,geo,coordinates,code,photo,staff,continue,video,open"`
	Choices      []Choice          `json:"choices,omitempty"`        // the options of a multiple-choice clue, in the team's order
	Multiple     bool              `json:"multiple,omitempty"`       // several choices may be selected
	Location     *Location         `json:"location,omitempty"`       // absent if the clue has no place
	AutoCheckIn  bool              `json:"auto_check_in,omitempty"`  // an app may check in by itself within the location's radius
	MaxAccuracyM float64           `json:"max_accuracy_m,omitempty"` // a position that is less accurate, in meters, gets poor_fix
	Parts        *Parts            `json:"parts,omitempty"`          // present if the clue needs several answers
	Files        []File            `json:"files,omitempty"`          // downloads
	Page         *PageRef          `json:"page,omitempty"`           // present if the clue is interactive
	Tags         []string          `json:"tags,omitempty"`           // labels, such as a category
	Meta         json.RawMessage   `json:"meta,omitempty"`           // any JSON, for the organizer's own apps
	Finish       bool              `json:"finish,omitempty"`         // solving it ends the team's play
	Prizes       []string          `json:"prizes,omitempty"`         // the ids of the prizes for solving it
	UnlockedAt   *fsm.Time         `json:"unlocked_at,omitempty"`    // when the team got the clue
	ClosesAt     *fsm.Time         `json:"closes_at,omitempty"`      // from then on, guesses get clue_closed
	WrongAnswer  *WrongAnswerPrice `json:"wrong_answer,omitempty"`   // present if wrong answers have a price
	Skip         *view.SkipOffer   `json:"skip,omitempty"`           // present while the clue can be given up
	Accepted     []Guess           `json:"accepted,omitempty"`       // the team's guesses that solved the clue or a part of it

	// TimeDecay is present if the clue's points fall with the time that the team takes. Its value is then what this
	// team's solve has earned or would earn, except while counts_from is present.
	TimeDecay *FallingValue `json:"time_decay,omitempty"`

	// Spent is present if the team has used up its attempts and gone on, as in a quiz: the clue has opened what its
	// solve would. Its state stays open, and it takes guesses again if an organizer grants attempts.
	Spent bool `json:"spent,omitempty"`

	// TitleFromPrompt is present if the title is the beginning of the prompt. An app need not show both.
	TitleFromPrompt bool `json:"title_from_prompt,omitempty"`

	Directions string `json:"directions,omitempty"` // Markdown; the way to the clue's place
	After      string `json:"after,omitempty"`      // Markdown; present once the team has solved it
	// Arrive is present until the team has arrived. The task, with its hints, choices and files, is then absent, and
	// kinds is code or geo.
	Arrive *Arrival `json:"arrive,omitempty"`
}

// ClueValue is what the solves of other teams change of a clue.
type ClueValue struct {
	ID     fsm.ClueID `json:"id"`     // the clue's id
	Value  int64      `json:"value"`  // as in Clue
	Solved int        `json:"solved"` // as in Clue
}

// FallingValue is how a clue's worth falls with time: in a straight line from its points, rounded to the nearest point.
type FallingValue struct {
	After string `json:"after,omitempty"` // the duration for which a solve earns all points
	Over  string `json:"over"`            // the duration during which they then fall
	To    int64  `json:"to"`              // the points that remain

	// CountsFrom is present while the time runs. The clue's value is then its initial one, and an app computes the
	// worth from the time since this instant, rounded down to the hunt's time_precision. It is absent after the solve,
	// while a photo awaits a judge, and during a pause.
	CountsFrom *fsm.Time `json:"counts_from,omitempty"`
}

// Arrival says how a team gets the task of a clue.
type Arrival struct {
	// By is station if the team must submit a station's code, and position if it must check in to the clue.
	By      string  `json:"by" enum:"station,position"`
	WithinM float64 `json:"within_m,omitempty"` // meters from the clue's place within which a check-in counts
}

// Location is what a team may know of a clue's place. For an area, Lat, Lon and RadiusM
// describe a circle that contains the place but is not centered on it. For none, they are absent.
type Location struct {
	Show            string   `json:"show" enum:"exact,area,none"` // a pin, a search area, or nothing
	Lat             *float64 `json:"lat,omitempty"`               // degrees north
	Lon             *float64 `json:"lon,omitempty"`               // degrees east
	X               *float64 `json:"x,omitempty"`                 // on a plan: from 0 at its left edge to 1
	Y               *float64 `json:"y,omitempty"`                 // on a plan: from 0 at its top edge to 1
	RadiusM         float64  `json:"radius_m,omitempty"`          // meters: of the area, or of a check-in at the pin
	RequiredWithinM float64  `json:"required_within_m,omitempty"` // every guess needs a position within this many meters
}

// Choice is one option of a multiple-choice clue.
type Choice struct {
	ID   string `json:"id"`   // send it as the answer
	Text string `json:"text"` // what players see

	Image string `json:"image,omitempty"` // the id of a picture to show in place of the text, which then describes it
}

// Parts is a team's progress on a clue that needs several answers.
type Parts struct {
	Found  int `json:"found"`  // the parts that the team has
	Needed int `json:"needed"` // the parts that solve the clue
}

// File is a download of a clue.
type File struct {
	Name  string `json:"name"`  // the name to save it under
	Media string `json:"media"` // the id to download it by
}

// PageRef tells an app when to read an interactive clue's page again.
type PageRef struct {
	Bundle  string `json:"bundle"`  // the id of the upload with its files
	Version uint64 `json:"version"` // of the team's state
}

// WrongAnswerPrice is the price of each incorrect answer to a clue.
type WrongAnswerPrice struct {
	Cost         int64  `json:"cost"`                     // the price in points
	Penalty      string `json:"penalty,omitempty"`        // the price in time, as a duration
	OnlyIfSolved bool   `json:"only_if_solved,omitempty"` // it is due only once the team solves the clue
}

// Guess is what a team sent for a clue.
type Guess struct {
	Answer   string          `json:"answer,omitempty"`   // the text as sent
	Position *input.Position `json:"position,omitempty"` // the position as sent
	Media    string          `json:"media,omitempty"`    // the id of the photo
	Player   string          `json:"player,omitempty"`   // who sent it
}

// Round is a round's public view.
type Round struct {
	ID    string `json:"id"`    // unique in the hunt
	Title string `json:"title"` // the round's title, or else its id

	Description string `json:"description,omitempty"` // in a clue list: Markdown
	Total       int    `json:"total,omitempty"`       // in a clue list: the round's number of clues, locked ones too
	Solved      *int   `json:"solved,omitempty"`      // in a clue list: how many of them the team has solved, skipped or spent
	Needed      int    `json:"needed,omitempty"`      // in a clue list: the next value of Solved that an at_least condition asks for, or the last
}

// Offer is a locked clue that a team can buy with keys.
type Offer struct {
	ID      fsm.ClueID `json:"id"`               // the clue's id
	Title   string     `json:"title"`            // the clue's title, or else a name such as "Clue 17"
	Teaser  string     `json:"teaser,omitempty"` // Markdown
	KeyCost uint32     `json:"key_cost"`         // the price in keys
}

// clue returns an unlocked clue. Its texts are revealed in stages: the heading with the unlock, the task with the
// team's arrival, a hint when it is taken, and the text that follows the clue with the solve.
func clue(c *content.Clue, t *view.Team, progress *view.UnlockedClue, withSolution bool, now fsm.Time) Clue {
	out := Clue{
		ID:         progress.ID,
		Round:      c.Round,
		Title:      c.Title,
		Directions: c.Directions,
		Finish:     c.Finish,
		Prizes:     c.Prizes,

		Points:      c.Points,
		Value:       c.Value - progress.Decayed,
		Solved:      c.Solved,
		FirstSolves: c.FirstSolves,
		GivesKeys:   uint32(max(c.Settings.GivesKeys, 0)), // the preview of a draft may have any value
		Skip:        progress.Skip,

		State:         clueState(progress, "open"),
		UnlockedAt:    Time(progress.UnlockedAt),
		ClosesAt:      Time(progress.ClosesAt),
		SolvedAt:      Time(progress.SolvedAt),
		Attempts:      progress.Attempts,
		Spent:         progress.Spent,
		NextAttemptAt: cooldownEnd(progress, now),
		Hints:         []view.Hint{},
	}
	solvedInTrial := t.Trial != nil && progress.SolvedAt != 0
	if progress.Ranked || solvedInTrial {
		// A judge's part is rounded once, for the value and the bonus together.
		ofBonus := progress.Withheld.Of(c.Bonus)
		out.Value -= progress.Withheld.Of(out.Value+c.Bonus) - ofBonus
		out.Bonus = c.Bonus - ofBonus
	}
	if decay := c.Settings.TimeDecay; decay != nil {
		out.TimeDecay = &FallingValue{
			After:      Duration(decay.After),
			Over:       Duration(decay.Over),
			To:         decay.To,
			CountsFrom: Time(progress.DecaysFrom),
		}
	}

	if progress.Away {
		out.addForm(&c.ArrivalForm, c.AutoArrive)
		out.Arrive = &Arrival{By: "station"}
		if within := c.ArrivalForm.ArriveWithinM; within != 0 {
			out.Arrive = &Arrival{By: "position", WithinM: within}
		}
		return out
	}

	out.addTask(&c.Task, progress)
	if c.Form.Shuffle {
		shuffle(out.Choices, t.ID, progress.ID)
	}
	if progress.SolvedAt != 0 {
		out.After = c.After
	}
	if withSolution {
		out.Solution = c.Solution
	}
	return out
}

// addTask adds what a team sees once it has arrived.
func (c *Clue) addTask(task *content.Task, progress *view.UnlockedClue) {
	if task.FirstWords != "" {
		c.Title = task.FirstWords
		c.TitleFromPrompt = true
	}
	c.Prompt = task.Prompt
	c.Files = List(task.Files, func(f *content.File) File { return File(*f) })
	c.Tags = task.Tags
	c.Meta = json.RawMessage(task.Meta)
	if task.Page != "" {
		c.Page = &PageRef{Bundle: task.Page, Version: progress.PageVersion}
	}

	c.addForm(&task.Form, task.AutoCheckIn)
	c.AttemptsLeft = attemptsLeft(progress.Limit, progress.Attempts)
	if price := task.Wrong; price.Cost != 0 || price.Penalty != 0 {
		c.WrongAnswer = &WrongAnswerPrice{
			Cost:         price.Cost,
			Penalty:      Duration(price.Penalty),
			OnlyIfSolved: price.IfSolved,
		}
	}

	c.Parts = parts(progress.Found, progress.Needed)
	c.Accepted = List(progress.Accepted, func(g *view.Guess) Guess {
		return Guess{Answer: g.Answer, Position: input.PositionOf(g.Position), Media: g.Media, Player: g.Player}
	})

	c.Hints = append(c.Hints, progress.Hints...)
	for i := range c.Hints {
		if hint := &c.Hints[i]; hint.Taken {
			hint.Text = task.HintText(hint.ID)
		}
	}
}

// addForm adds what a team needs to know to make its next guess.
func (c *Clue) addForm(form *content.Form, autoCheckIn bool) {
	for _, kind := range form.Kinds {
		c.Kinds = append(c.Kinds, kind.String())
	}
	c.Choices = List(form.Choices, func(choice *content.Choice) Choice {
		return Choice{ID: choice.ID, Text: choice.Text, Image: choice.Media}
	})
	c.Multiple = form.Multiple
	c.Location = location(form.Location)
	c.MaxAccuracyM = form.MaxAccuracyM
	c.AutoCheckIn = autoCheckIn
}

// shuffle puts choices into a team's own order. The place of a choice depends only on a hash of the three ids. Every
// node and every offline phone therefore computes the same order, and adding, removing or editing one choice leaves
// the order of the others as it is.
func shuffle(choices []Choice, team fsm.TeamID, clue fsm.ClueID) {
	places := make(map[string]uint64, len(choices))
	for _, choice := range choices {
		hash := sha256.Sum256([]byte(string(team) + "/" + string(clue) + "/" + choice.ID))
		places[choice.ID] = binary.BigEndian.Uint64(hash[:])
	}
	slices.SortFunc(choices, func(a, b Choice) int { return cmp.Compare(places[a.ID], places[b.ID]) })
}

// clueState returns the state's name in the API. Two bodies have different words for a clue that can be answered.
func clueState(c *view.UnlockedClue, answerable string) string {
	switch {
	case c.SolvedAt != 0:
		return "solved"
	case c.Skipped:
		return "skipped"
	case c.Closed:
		return "closed"
	case c.Pending:
		return "pending"
	}
	return answerable
}

// withheldState returns the state of a clue for a team whose verdicts are withheld, given the result of clueState.
func withheldState(c *view.UnlockedClue, state string) string {
	if c.Saved {
		return view.Saved
	}
	return state
}

// cooldownEnd returns nil unless a cooldown is running.
func cooldownEnd(c *view.UnlockedClue, now fsm.Time) *fsm.Time {
	if c.NextAttemptAt <= now {
		return nil
	}
	return Time(c.NextAttemptAt)
}

// attemptsLeft returns nil if there is no limit.
func attemptsLeft(limit, spent uint32) *uint32 {
	if limit == 0 {
		return nil
	}
	return new(limit - min(spent, limit))
}

// parts returns nil for a clue that any answer solves.
func parts(found, needed uint32) *Parts {
	if needed == 0 {
		return nil
	}
	return &Parts{Found: int(min(found, needed)), Needed: int(needed)}
}

// location returns nil for a clue without a place.
func location(l *content.Location) *Location {
	if l == nil {
		return nil
	}

	out := &Location{Show: l.Show, RadiusM: l.RadiusM, RequiredWithinM: l.RequiredWithinM}
	if l.Point != nil {
		out.Lat = &l.Point.Lat
		out.Lon = &l.Point.Lon
	}
	if l.Plan != nil {
		out.X = &l.Plan.X
		out.Y = &l.Plan.Y
	}
	return out
}

// Done reports whether the clue counts toward its round. Unlock conditions count solved, skipped and spent clues.
func (c *Clue) Done() bool {
	return c.State == "solved" || c.State == "skipped" || c.State == view.Saved || c.Spent
}

// RoundCounts has the number of a team's clues that are done, for each round in which the team has a clue.
type RoundCounts map[string]int

// CountRounds returns nil if no clue has a round.
func CountRounds(clues []Clue) (counts RoundCounts) {
	for i := range clues {
		counts = counts.add(&clues[i], false)
	}
	return counts
}

// With returns a copy of the counts in which a clue is new or has changed. wasDone is false for a new clue.
func (counts RoundCounts) With(c *Clue, wasDone bool) RoundCounts {
	return maps.Clone(counts).add(c, wasDone)
}

func (counts RoundCounts) add(c *Clue, wasDone bool) RoundCounts {
	if c.Round == "" {
		return counts
	}
	if counts == nil {
		counts = RoundCounts{}
	}

	n := counts[c.Round]
	if wasDone {
		n--
	}
	if c.Done() {
		n++
	}
	counts[c.Round] = n
	return counts
}

// Show returns those of a hunt's rounds in which the team has a clue.
func (counts RoundCounts) Show(all []content.Round) (out []Round) {
	for i := range all {
		r := &all[i]
		if n, entered := counts[r.ID]; entered {
			out = append(out, Round{
				ID:          r.ID,
				Title:       r.Title,
				Description: r.Description,
				Total:       r.Size.Clues,
				Solved:      &n,
				Needed:      r.Size.Needed(n),
			})
		}
	}
	return out
}

// RefersTo reports whether a Full state links to a media id. A team may download only such files.
func (s *State) RefersTo(id string) bool {
	return links(s.Intro, id) || links(s.Ending, id) ||
		slices.ContainsFunc(s.Rounds, func(r Round) bool { return links(r.Description, id) }) ||
		slices.ContainsFunc(s.Clues, func(c Clue) bool { return c.RefersTo(id) })
}

// RefersTo reports whether the clue links to a media id.
func (c *Clue) RefersTo(id string) bool {
	return links(c.Directions, id) || links(c.Prompt, id) || links(c.After, id) || links(c.Solution, id) ||
		slices.ContainsFunc(c.Hints, func(h view.Hint) bool { return links(h.Text, id) }) ||
		slices.ContainsFunc(c.Choices, func(choice Choice) bool { return choice.Image == id }) ||
		slices.ContainsFunc(c.Files, func(f File) bool { return f.Media == id })
}

func links(markdown, id string) bool { return strings.Contains(markdown, "media:"+id) }
