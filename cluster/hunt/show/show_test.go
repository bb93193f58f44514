package show

import (
	"encoding/json"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cairn/cluster/hunt/document/content"
	"cairn/fsm"
	"cairn/fsm/game/view"
)

// mark sets every string that v can reach to its own name in angle brackets, and gives every list and pointer a
// value. The tests then read from a state which inputs it discloses, including fields that are added later.
func mark(v reflect.Value, name string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(`"<` + name + `>"`) // valid JSON, as Meta must be
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		mark(v.Elem(), name)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		mark(v.Index(0), name)
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.Anonymous {
				mark(value, name)
			} else {
				mark(value, name+"."+field.Name)
			}
		}
	}
}

// scene is the input of Show for a team with one clue, one hint and one offer.
type scene struct {
	hunt  Hunt
	team  view.Team
	clue  *view.UnlockedClue
	texts *content.Clue
	who   Viewer
}

func newScene() *scene {
	s := &scene{hunt: Hunt{Begun: true, Open: true}}
	var texts content.Clue
	mark(reflect.ValueOf(&s.team).Elem(), "team")
	mark(reflect.ValueOf(&s.hunt.Texts).Elem(), "hunt")
	mark(reflect.ValueOf(&texts).Elem(), "clue")

	s.texts = &texts
	s.clue = &s.team.Clues[0]
	s.clue.Hints[0].Text = "" // partitions have no texts
	s.team.Clock.State = view.ClockRunning
	s.team.NextChange = 1
	texts.Hints[0].ID = s.clue.Hints[0].ID
	s.hunt.Texts.Rounds[0].ID = texts.Round

	s.hunt.Clue = func(*view.UnlockedClue) (content.Clue, bool) { return texts, true }
	s.hunt.Teaser = func(fsm.ClueID) (string, string, bool) { return "<offer.Title>", "<offer.Teaser>", true }
	return s
}

var marks = regexp.MustCompile(`<([\w.]+)>`)

// disclosed returns the names of the inputs that appear at any level of detail, in order.
func (s *scene) disclosed(t *testing.T) (names []string) {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	for _, detail := range []Detail{Profile, Progress, Full} {
		state := Show(&s.hunt, &s.team, s.who, detail, 0)
		if err := encoder.Encode(state); err != nil {
			t.Fatal(err)
		}
		if state.NextChange != 0 {
			names = append(names, "NextChange")
		}
	}

	for _, m := range marks.FindAllStringSubmatch(out.String(), -1) {
		names = append(names, m[1])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// TestWhatIsShown lists every text that each viewer gets at each stage. It fails if Show discloses any other.
func TestWhatIsShown(t *testing.T) {
	const (
		profile = " team.ID team.Name team.Division team.Categories" +
			" team.Prizes.ID team.Prizes.Title team.Prizes.Clue" +
			" team.Prizes.Code team.Prizes.Ticket"
		heading = profile + " NextChange hunt.Intro hunt.Rounds.Title hunt.Rounds.Description team.Clues.ID" +
			" clue.Round clue.Directions clue.Prizes team.Keys.Offers.Clue offer.Title offer.Teaser"
		arrival = heading + " clue.Title clue.ArrivalForm.Choices.Media" +
			" clue.ArrivalForm.Choices.ID clue.ArrivalForm.Choices.Text clue.ArrivalForm.Location.Show"
		task = heading + " clue.FirstWords clue.Prompt clue.Form.Choices.ID clue.Form.Choices.Text" +
			" clue.Form.Choices.Media clue.Form.Location.Show" +
			" clue.Files.Name clue.Files.Media clue.Page clue.Tags clue.Meta team.Clues.Hints.ID" +
			" team.Clues.Hints.Requires team.Clues.Accepted.Answer team.Clues.Accepted.Media team.Clues.Accepted.Player"
		staff = " team.Meta team.Route"
	)
	solve := func(s *scene) { s.clue.SolvedAt = 1 }

	for _, c := range []struct {
		name   string
		change func(*scene)
		want   string
	}{
		{"a draft", func(s *scene) { s.hunt.Begun, s.hunt.Open = false, false }, profile},
		{"before the start", func(s *scene) { s.hunt.Begun = false }, profile + " NextChange"},
		{"before the start, as an organizer", func(s *scene) {
			s.hunt.Begun, s.who = false, Organizer
		}, profile + staff + " NextChange"},
		{"closed before the start", func(s *scene) {
			s.hunt.Begun, s.hunt.Open, s.hunt.Closed, s.team.Complete = false, false, true, true
		}, profile},
		{"may start its clock", func(s *scene) {
			s.hunt.Begun, s.team.Clock.State = false, view.ClockReady
		}, profile + " NextChange hunt.Intro"},
		{"disqualified", func(s *scene) {
			s.team.Status, s.team.Complete, s.hunt.Closed = view.Disqualified, true, true
		}, profile},
		{"disqualified, as an organizer", func(s *scene) {
			s.team.Status, s.who = view.Disqualified, Organizer
		}, task + staff},
		{"on the way", func(s *scene) { s.clue.Away = true }, arrival},
		{"closed on the way", func(s *scene) { s.clue.Away, s.hunt.Closed = true, true }, arrival + " hunt.Ending"},
		{"arrived", func(*scene) {}, task},
		{"arrived at a clue with a title", func(s *scene) {
			s.texts.FirstWords = ""
		}, strings.Replace(task, "clue.FirstWords", "clue.Title", 1)},
		{"with the hint", func(s *scene) { s.clue.Hints[0].Taken = true }, task + " clue.Hints.Text"},
		{"solved", solve, task + " clue.After"},
		{"solved, with solutions on_solve", func(s *scene) {
			solve(s)
			s.hunt.Texts.Solutions = "on_solve"
		}, task + " clue.After clue.Solution"},
		{"finished, but can still answer", func(s *scene) {
			s.team.Complete, s.hunt.Texts.Solutions = true, "on_finish"
		}, task + " hunt.Ending"},
		{"closed", func(s *scene) { s.hunt.Closed = true }, task + " clue.Solution hunt.Ending"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScene()
			c.change(s)
			got, want := s.disclosed(t), strings.Fields(c.want)

			for _, name := range got {
				if !slices.Contains(want, name) {
					t.Errorf("%s is disclosed", name)
				}
			}
			for _, name := range want {
				if !slices.Contains(got, name) {
					t.Errorf("%s is missing", name)
				}
			}
		})
	}
}

// shuffled returns the ids of a clue's choices in the order of a team. Each id is one letter.
func shuffled(team int, ids string) (order string) {
	s := newScene()
	s.team.ID = fsm.TeamID("team-" + strconv.Itoa(team))
	s.texts.Form = content.Form{Shuffle: true}
	for _, id := range ids {
		s.texts.Form.Choices = append(s.texts.Form.Choices, content.Choice{ID: string(id)})
	}

	for _, choice := range Show(&s.hunt, &s.team, Player, Full, 0).Clues[0].Choices {
		order += choice.ID
	}
	return order
}

func TestShuffle(t *testing.T) {
	const teams = 1200
	orders := map[string]int{}
	for team := range teams {
		order := shuffled(team, "abc")
		orders[order]++

		if edited := shuffled(team, "cdab"); strings.Replace(edited, "d", "", 1) != order {
			t.Fatalf("a new choice changes the order of team %d from %s to %s", team, order, edited)
		}
	}

	// Each of the six orders is about equally common.
	for order, n := range orders {
		if n < teams/8 || n > teams/5 {
			t.Errorf("%d of %d teams have the order %s", n, teams, order)
		}
	}
}

// TestSections takes its cases from the fields of Sections, so it covers a new one too.
func TestSections(t *testing.T) {
	var full, empty Sections
	mark(reflect.ValueOf(&full).Elem(), "section")

	for i := range reflect.TypeFor[Sections]().NumField() {
		only := func(j int) bool { return j == i }
		client := full

		client.Replace(empty.Select(only))
		for j := range reflect.TypeFor[Sections]().NumField() {
			if cleared := reflect.ValueOf(client).Field(j).IsNil(); cleared != only(j) {
				t.Errorf("clearing section %d: section %d is cleared: %t", i, j, cleared)
			}
		}

		client.Replace(full.Select(only))
		if !reflect.DeepEqual(client, full) {
			t.Errorf("restoring section %d gives %+v", i, client)
		}
	}
}
