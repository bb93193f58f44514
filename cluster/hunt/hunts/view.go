package hunts

import (
	"encoding/json"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/editor"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/fsm/controller/catalog"
	"cairn/fsm/game"
)

// View is a hunt as one caller may see it. What it refers to is shared, and must not be modified.
type View struct {
	// Overview lacks URL and Brand, which depend on the address of the node. In a list it also lacks Map and Document.
	show.Overview

	Incarnation fsm.Incarnation
	BrandKeys   compiled.Brand // from which the API builds Brand
	// Stable is false if the view can change without a new version, which happens when the hunt starts. Apart from
	// that, Frozen can change without one if FreezeAt is set.
	Stable bool

	withoutHTTPS document.Problems   // see WarnWithoutHTTPS
	files        []document.MediaRef // see WarnOfFiles
}

// advise adds the warnings about a posted document.
func (v *View) advise(a *editor.Advice) {
	v.withoutHTTPS = a.WithoutHTTPS
	v.files = a.Files
	v.warn(a.Warnings)
}

// WarnWithoutHTTPS adds to the result of Create or Put the warnings for a server that players reach over plain HTTP.
// Only the caller knows the server's address.
func (v *View) WarnWithoutHTTPS() { v.warn(v.withoutHTTPS) }

// WarnOfFiles adds the warnings that check finds in the hunt's uploads, to the result of Create or Put, or of a
// SetState that has opened a draft. This service cannot read files.
func (v *View) WarnOfFiles(check func([]document.MediaRef) document.Problems) {
	if warnings := check(v.files); warnings != nil {
		v.warn(warnings)
	}
}

// Ref identifies the hunt's incarnation.
func (v *View) Ref() fsm.HuntRef { return fsm.HuntRef{ID: v.ID, Incarnation: v.Incarnation} }

// Get returns the session's hunt. It needs permission.Preview.
func (s *Service) Get(session *access.Session) *View {
	h := session.Hunt()
	if !session.Previews() {
		return s.fullView(session, h)
	}

	// The caller has no token for this private hunt, and gets only what the registration form needs.
	v := s.newView(&h.Hunt, h.Summary, show.Overview{
		Preview:      true,
		Title:        h.Summary.Title,
		Occasion:     h.Summary.Occasion,
		Ranking:      []string{},
		Rounds:       []show.Round{},
		Registration: h.Summary.Registration,
		Privacy:      h.Summary.Privacy,
		Leaderboard:  h.Summary.Leaderboard,
		Divisions:    h.Summary.Divisions,
		Languages:    h.Summary.Languages,
		Language:     h.Summary.Language,

		Solo:               h.Summary.Solo,
		RegistrationEndsAt: h.Summary.RegistrationEndsAt,
	})
	return &v
}

// newView adds the hunt's identity, state and brand to the settings that a caller may see.
func (s *Service) newView(entry *catalog.Hunt, sum *compiled.Summary, settings show.Overview) View {
	v := View{Overview: settings, Incarnation: entry.Incarnation, BrandKeys: compiled.BrandOf(entry, sum)}
	v.ID = entry.ID
	v.Version = entry.Version
	v.State = entry.State
	v.Series = entry.Run.Series
	v.Run = entry.Run.Number

	// The pages must not offer what a cluster rejects until its upgrade is finalized.
	if s.meta.State().Level() < new(game.WithdrawPhoto).FeatureLevel() {
		v.Privacy.Withdrawals = false
	}
	return v
}

// Tiles returns the URL template of the map's tiles, or "". It needs permission.Preview. The
// player app's security policy names its origin before a team has joined.
func (s *Service) Tiles(session *access.Session) string {
	if m := session.Hunt().Document.Map; m != nil && !session.Previews() {
		return m.Tiles
	}
	return ""
}

// view returns a hunt as the caller may see it. Only organizers and readers get its meta, the finish clue, the pauses,
// and the rounds that are locked at the start.
func (s *Service) view(session *access.Session, entry *catalog.Hunt, sum *compiled.Summary) View {
	v := s.newView(entry, sum, sum.Overview)
	v.Stable = true
	v.Public = compiled.IsPublic(entry, sum) // the summary has the document's setting, which a draft does not apply
	v.RestoredAt = s.meta.State().RestoredAt(entry)

	freeze := compiled.FreezeOf(entry, sum)
	v.FreezeAt = freeze.From
	v.Frozen = freeze.At(s.meta.Now()).Frozen

	who := session.WhoIn(entry.ID)
	if who.Can(permission.Organize, entry.ID, "") {
		v.Reason = entry.Reason
	}
	switch {
	case who.Can(permission.Results, entry.ID, ""):
		v.LostAt = s.meta.State().LostAt(entry)
		v.Owner = entry.Owner
		v.FinishClue = sum.Finish
		v.RunName = sum.NameOfRun
		if sum.StaffMeta != "" {
			v.Meta = json.RawMessage(sum.StaffMeta)
		}
		v.Pauses = show.List(entry.Pauses, showPause)
		if entry.State == "closed" {
			v.StoppedAt = max(entry.Transitioned, entry.Opened) // a draft that was closed has never been open
		}
	case compiled.Started(entry, sum.StartsAt, s.meta.Now(), false):
		v.Rounds = sum.InitialRounds
	default: // the rounds appear when the hunt starts
		v.Rounds = []show.Round{}
		v.Stable = false
	}
	return v
}

// fullView is view plus the map, for teams and organizers, and the document, for organizers.
func (s *Service) fullView(session *access.Session, h *compiled.Hunt) *View {
	v := s.view(session, &h.Hunt, h.Summary)
	if session.WhoIn(h.ID).Can(permission.Member, h.ID, "") {
		v.Map = showMap(h.Document.Map)
	}
	if session.WhoIn(h.ID).Can(permission.Organize, h.ID, "") {
		v.Document = h.JSON
		v.Defaults = h.Document.FilledJSON()
	}
	return &v
}

func showPause(p *fsm.Pause) show.Pause {
	if p.Until == fsm.Never {
		return show.Pause{From: p.From}
	}
	return show.Pause(*p)
}

func showMap(m *document.Map) *show.Map {
	if m == nil {
		return nil
	}
	out := &show.Map{Tiles: m.Tiles, PMTiles: m.PMTiles, Image: m.Image, Bounds: m.Bounds, Attribution: m.Attribution}
	for _, corner := range m.Corners {
		out.Corners = append(out.Corners, show.Point(corner))
	}
	return out
}

// warn adds warnings about a change of the hunt. Afterward v.Warnings is not nil, so that the response
// distinguishes "none" from "not checked".
func (v *View) warn(problems document.Problems) {
	if v.Warnings == nil {
		v.Warnings = []show.FieldError{}
	}
	for _, p := range problems {
		v.Warnings = append(v.Warnings, show.NewFieldError(p.Path, p.Detail))
	}
}
