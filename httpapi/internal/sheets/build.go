package sheets

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"cairn/cluster/hunt/document"
	"cairn/httpapi/rest"
)

// New returns the sheets of a hunt and its teams, as an organizer reads them from the API.
// app is the URL of the player app. Start times are printed in zone.
func New(h *rest.Hunt, teams []rest.Team, app string, zone *time.Location) (*Set, error) {
	if len(h.Document) == 0 {
		return nil, errors.New("only an organizer's token can read a hunt's codes")
	}
	doc, err := document.ParseStored(h.Document)
	if err != nil {
		return nil, fmt.Errorf("decode the hunt's document: %w", err)
	}
	set := &Set{Title: h.Title, URL: app}
	for _, clue := range doc.Clues {
		codes := doc.PrintedCodes(&clue)
		for i, code := range codes {
			s := Station{Clue: string(clue.ID), Title: clue.DisplayTitle(), Code: code, Part: i + 1, Parts: len(codes)}
			if at := clue.Location; at != nil {
				s.Position = fmt.Sprintf("%.5f, %.5f", at.Point.Lat, at.Point.Lon)
			}
			set.Stations = append(set.Stations, s)
		}
	}
	for i := range teams {
		t := &teams[i]
		if t.JoinCode == "" { // it has expired
			continue
		}
		set.Cards = append(set.Cards, Card{
			Team: string(t.ID), Name: t.Name, Details: details(t, zone), Code: t.JoinCode,
		})
	}
	if h.Registration != "closed" {
		set.Poster = &Poster{RegistrationCode: doc.RegistrationCode}
	}
	return set, nil
}

func details(t *rest.Team, zone *time.Location) string {
	var parts []string
	if t.Kind == "test" {
		parts = append(parts, "Test team")
	}
	if t.Division != "" {
		parts = append(parts, t.Division)
	}
	if t.StartsAt != nil {
		parts = append(parts, t.StartsAt.Std().In(zone).Format("Starts Jan 2, 15:04 MST"))
	}
	return strings.Join(parts, " · ")
}
