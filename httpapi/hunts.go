package httpapi

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"cairn/cluster/hunt/changes"
	"cairn/cluster/hunt/compiled"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/show"
	"cairn/fsm"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var huntRoutes = []route{
	bind(rest.CreateHunt, createHunt),
	bind(rest.ReplaceHunt, replaceHunt),
	bindWriter(rest.GetHunt, getHunt),
	bind(rest.ListHunts, listHunts),
	bind(rest.SetHuntState, setHuntState),
	bind(rest.AddPause, addPause),
	bind(rest.RemovePause, removePause),
	bind(rest.DeleteHunt, deleteHunt),
	bind(rest.TrashHunt, trashHunt),
	bind(rest.UntrashHunt, untrashHunt),
	bind(rest.ListTrash, listTrash),
	bind(rest.GetBudget, getBudget),
	bind(rest.SetBudget, setBudget),
	bind(rest.GetHuntTime, getHuntTime),
	bind(rest.RepairHuntTime, repairHuntTime),
}

// hasYAML reports whether a hunt's body is YAML, and rejects one that is too large for that.
// Without a YAML media type the content decides, because clients such as curl send a default type.
func (c *call) hasYAML(body []byte) (bool, error) {
	if !strings.Contains(c.R.Header.Get("Content-Type"), "yaml") && document.LooksLikeJSON(body) {
		return false, nil
	}
	if len(body) > document.MaxRemoteYAML {
		return true, fsm.Errorf(fsm.TooLarge, "a hunt in YAML may have %d bytes; send JSON, or use cairn hunt create",
			document.MaxRemoteYAML)
	}
	return true, nil
}

// documentJSON converts a hunt in JSON or YAML to JSON. defaults are those of the hunt that it edits or creates.
func (c *call) documentJSON(body []byte, defaults document.Defaults) ([]byte, error) {
	isYAML, err := c.hasYAML(body)
	if err != nil || !isYAML {
		return body, err
	}
	return c.game.Editor.Canonical(c.Ctx, body, true, defaults)
}

// presentHunt sets the headers for a hunt and returns its body. That varies with the token, because
// organizers see more.
func (c *call) presentHunt(v *hunts.View) *rest.Hunt {
	if v.Stable {
		c.W.Header().Set("ETag", c.api.viewTag(v))
	}
	c.vary("Authorization, Cookie")
	return new(c.api.restHunt(v))
}

// changedHunt returns the response to an operation that changes a hunt.
func (c *call) changedHunt(v *hunts.View, err error) (*rest.Hunt, error) {
	if err != nil {
		return nil, err
	}
	return c.presentHunt(v), nil
}

func createHunt(c *call, p *rest.NewHuntParams, in rest.Document) (*rest.Hunt, error) {
	doc, err := c.documentJSON(in, document.LatestDefaults)
	if err != nil {
		return nil, err
	}
	names := strings.FieldsFunc(p.Teams, func(r rune) bool { return r == ',' })
	v, created, err := c.game.Changes.Create(c.Ctx, c.session, changes.Request{Timeout: c.Timeout}, doc, names)
	if err != nil {
		return nil, err
	}

	c.existed = !created
	if created {
		c.W.Header().Set("Location", c.api.site.Prefix+rest.GetHunt.URL(rest.HuntPath{Hunt: v.ID}))
	}
	return c.presentStored(v), nil
}

// presentStored returns the response to a request that has stored a document.
func (c *call) presentStored(v *hunts.View) *rest.Hunt {
	if c.api.site.LacksHTTPS(c.R) {
		v.WarnWithoutHTTPS()
	}
	c.warnOfPositions(v)
	return c.presentHunt(v)
}

func (c *call) warnOfPositions(v *hunts.View) {
	v.WarnOfFiles(func(files []document.MediaRef) document.Problems {
		found, unsearched := c.game.Media.WarnOfPositions(c.Ctx, c.session.WhoIn(v.ID), v.ID, files)
		return append(found, unsearched...)
	})
}

func replaceHunt(c *call, _ rest.HuntPath, in rest.Document) (*rest.Hunt, error) {
	version, err := c.ifMatch(c.session.Version(), c.session.Ref().Incarnation)
	if err != nil {
		return nil, err
	}
	doc, err := c.documentJSON(in, c.defaultsOf(c.session.Ref().ID))
	if err != nil {
		return nil, err
	}
	v, err := c.game.Hunts.Put(c.Ctx, c.session, version, doc)
	if err != nil {
		return nil, err
	}
	return c.presentStored(v), nil
}

func getHunt(c *call, _ rest.HuntPath, _ rest.None) error {
	v := c.game.Hunts.Get(c.session)
	tag := c.api.viewTag(v)

	// The tag names a version. A freeze can begin without a new one, and a preview has the same tag as the full view.
	tagSuffices := v.FreezeAt == 0 && !v.Preview
	if tagSuffices && notModified(c.R.Header.Get("If-None-Match"), tag) {
		c.W.Header().Set("ETag", tag)
		c.vary("Authorization, Cookie")
		c.W.WriteHeader(http.StatusNotModified)
		return nil
	}
	return c.respond(c.presentHunt(v))
}

func listHunts(c *call, p rest.HuntsParams, _ rest.None) (*rest.Hunts, error) {
	sel := hunts.Selection{
		Search: p.Search,
		State:  p.State,
		Series: p.Series,
		Meta:   p.Meta,
		Owner:  p.Owner,
		Limit:  p.PageSize,
	}
	l := listing{route: c.Route.Path, filter: p.Search}
	if p.State != "" || p.Series != "" || p.Meta != "" { // without these, a token of version 2.1 stays valid
		l.route += fmt.Sprintf("?%q%q%q", p.State, p.Series, p.Meta)
	}
	if p.Owner != "" {
		l.route += "?owner=" + p.Owner
	}
	switch p.Order {
	case "", "id":
	case "newest":
		sel.Order = compiled.NewestFirst
		l.route += "?order=newest"
	default:
		return nil, problem.Invalid("order", "must be id or newest")
	}

	// The position is an id or an incarnation, depending on the order.
	from, err := l.idPosition(p.PageToken)
	if err != nil {
		return nil, err
	}
	if sel.Order == compiled.ByID {
		sel.After.ID = fsm.HuntID(from)
	} else if from != "" {
		incarnation, err := strconv.ParseUint(from, 10, 64)
		if err != nil {
			return nil, errCursor
		}
		sel.After.Incarnation = fsm.Incarnation(incarnation)
	}

	views, next, err := c.game.Hunts.List(c.Ctx, c.session, sel)
	if err != nil {
		return nil, err
	}

	out := rest.Hunts{Hunts: show.List(views, c.api.restHunt)}
	switch {
	case next.ID == "":
	case sel.Order == compiled.ByID:
		out.NextPageToken = l.idToken(string(next.ID))
	default:
		out.NextPageToken = l.idToken(strconv.FormatUint(uint64(next.Incarnation), 10))
	}
	return &out, nil
}

func setHuntState(c *call, _ rest.HuntPath, in rest.HuntState) (*rest.Hunt, error) {
	v, err := c.game.Hunts.SetState(c.Ctx, c.session, in.State, in.Reason)
	if err != nil {
		return nil, err
	}
	c.warnOfPositions(v)
	return c.presentHunt(v), nil
}

func addPause(c *call, _ rest.HuntPath, in rest.Pause) (*rest.Hunt, error) {
	return c.changedHunt(c.game.Hunts.EditPauses(c.Ctx, c.session, fsm.Pause(in), false))
}

func removePause(c *call, p rest.RemovePauseParams, _ rest.None) (*rest.Hunt, error) {
	pause := fsm.Pause{From: timeOrZero(p.From), Until: timeOrZero(p.Until)}
	return c.changedHunt(c.game.Hunts.EditPauses(c.Ctx, c.session, pause, true))
}

func deleteHunt(c *call, _ rest.HuntPath, _ rest.None) (*rest.None, error) {
	return nil, c.game.Hunts.Delete(c.Ctx, c.session)
}

func getBudget(c *call, _ rest.HuntRead, _ rest.None) (*rest.Budget, error) {
	b, err := c.game.Hunts.Budget(c.Ctx, c.session, c.consistency)
	if err != nil {
		return nil, err
	}
	return new(restBudget(b)), nil
}

func setBudget(c *call, _ rest.HuntPath, in rest.NewBudget) (*rest.Budget, error) {
	b, err := c.game.Hunts.SetBudget(c.Ctx, c.session, in.Bytes)
	if err != nil {
		return nil, err
	}
	return new(restBudget(b)), nil
}

func restBudget(b *hunts.Budget) rest.Budget {
	return rest.Budget{Bytes: b.Bytes, UsedBytes: b.Used, Percent: b.Percent, Low: b.Low()}
}

func getHuntTime(c *call, _ rest.HuntPath, _ rest.None) (*rest.HuntTime, error) {
	t, err := c.game.Hunts.Time(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return new(restHuntTime(t)), nil
}

func repairHuntTime(c *call, _ rest.HuntPath, _ rest.None) (*rest.HuntTime, error) {
	t, err := c.game.Hunts.RepairTime(c.Ctx, c.session)
	if err != nil {
		return nil, err
	}
	return new(restHuntTime(t)), nil
}

func restHuntTime(t hunts.Time) rest.HuntTime {
	return rest.HuntTime{
		Now:              t.Now,
		LogTime:          t.Log,
		Ahead:            t.Ahead(),
		MovedBackSeconds: int64(t.MovedBack / time.Second),
	}
}

// restHunt completes a view with the URLs, which depend on how the node is reached.
func (a *api) restHunt(v *hunts.View) rest.Hunt {
	out := v.Overview
	out.URL = a.site.HuntURL(v.ID)
	out.Brand = a.restBrand(v)
	return out
}
