package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"cairn/cluster/hunt/access"
	"cairn/cluster/hunt/access/permission"
	"cairn/fsm"
	"cairn/httpapi/internal/help"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
	"cairn/httpapi/web"
)

// pageLookupTimeout bounds how long a page waits for its hunt.
const pageLookupTimeout = 2 * time.Second

func pageRoutes(a *api) []route {
	p := pages{api: a, site: web.New(a.Pages, a.site.Prefix)}
	p.help = help.New(help.Config{Files: a.Help, Prefix: a.site.Prefix, Stylesheet: p.site.HelpStylesheet()})
	p.site.FrameSources = func(r *http.Request, entry web.Entry) []string {
		sources := a.site.Sources(r, a.site.Prefix+rest.PageFilesPrefix)
		if entry == web.Admin { // the editor shows the player app
			sources = append(sources, a.site.Sources(r, a.site.Prefix+"/h/")...)
		}
		return sources
	}

	get := func(path string, handle func(*call) error) route {
		return route{
			Operation: &rest.Operation{
				Method:     "GET",
				Path:       path,
				Access:     permission.Open,
				Statuses:   []int{http.StatusOK},
				CookieOnly: true,
				BigScreen:  true,
				Localized:  strings.Contains(path, "{hunt}"),
			},
			page: true,
			handle: func(c *call) error {
				c.noticeTunnel()
				c.api.hostCheck.Observe(c.R, false)
				return handle(c)
			},
		}
	}

	return []route{
		get("/", p.getHome),
		get("/h/{hunt}", p.huntPage(web.Player)),
		get("/h/{hunt}/*", p.huntPage(web.Player)),
		get("/h/{hunt}/board", p.huntPage(web.Board)),
		get("/h/{hunt}/manifest.webmanifest", p.getManifest),
		get("/admin", p.getConsole),
		get("/admin/*", p.getConsole),
		get("/admin/h/{hunt}/*", p.huntPage(web.Admin)),
		get("/docs", func(c *call) error { return p.site.ServePage(c.W, c.R, web.Docs, web.Hunt{}) }),
		get("/docs/*", p.getHelp),
		get("/sw.js", func(c *call) error { return served(p.site.ServeWorker(c.W, c.R)) }),
		get("/assets/{file}", func(c *call) error { return served(p.site.ServeAsset(c.W, c.R, c.Param("file"))) }),
		get("/icons/{file}", func(c *call) error { return served(web.ServeIcon(c.W, c.R, c.Param("file"))) }),
	}
}

func served(found bool) error {
	if !found {
		return pipeline.ErrNoRoute
	}
	return nil
}

type pages struct {
	api  *api
	site *web.Site
	help *help.Site
}

func (p pages) getHelp(c *call) error {
	found, err := p.help.Serve(c.W, c.R, c.Param("*"))
	return cmp.Or(err, served(found))
}

func (p pages) getHome(c *call) error { return p.site.ServePage(c.W, c.R, web.Home, web.Hunt{}) }

func (p pages) getConsole(c *call) error { return p.site.ServePage(c.W, c.R, web.Admin, web.Hunt{}) }

func (p pages) huntPage(entry web.Entry) func(*call) error {
	return func(c *call) error {
		hunt, err := p.hunt(c, entry)
		if err != nil {
			return err
		}
		return p.site.ServePage(c.W, c.R, entry, hunt)
	}
}

func (p pages) getManifest(c *call) error {
	hunt, err := p.hunt(c, web.Player)
	if err != nil {
		return err
	}
	return p.site.ServeManifest(c.W, c.R, hunt)
}

// hunt returns what the caller may know of the path's hunt. It fails only for a malformed id. If
// the hunt is hidden or missing, the cluster is unavailable, or the lookup exceeds the address's
// rate limit, it returns the id alone, and the page loads the rest through the API.
func (p pages) hunt(c *call, entry web.Entry) (web.Hunt, error) {
	h := web.Hunt{ID: c.Param("hunt")}
	if !fsm.ValidID(h.ID) {
		return h, fsm.Errorf(fsm.NotFound, "%.64q is not the id of a hunt; check the link", h.ID)
	}

	var cancel context.CancelFunc
	c.Ctx, cancel = context.WithTimeout(c.Ctx, pageLookupTimeout)
	defer cancel()

	if c.Charge(nil) != nil {
		return h, nil
	}

	var principals []*access.Principal
	for _, token := range c.cookies().secrets() {
		if c.authenticateCookie(token) == nil {
			principals = append(principals, c.Principal)
		}
	}

	// Try the principal of each cookie, and last the anonymous caller.
	for _, who := range append(principals, nil) {
		req := access.Request{
			Who:       who,
			Level:     permission.Preview,
			Hunt:      fsm.HuntID(h.ID),
			BigScreen: true,
			Language:  strings.Join(web.Preference(c.R), ","),
		}
		if session, err := p.api.game.Access.Authorize(c.Ctx, req); err == nil {
			view := p.api.game.Hunts.Get(session)
			h.Title = view.Title
			h.Languages = view.Languages
			h.Language = view.Language
			h.Color = view.BrandKeys.Color
			h.Logo = p.api.restBrand(view).LogoURL
			h.Tiles = p.api.game.Hunts.Tiles(session)
			h.DistrustTiles = session.Hunt().Owner != "" && !acceptsOwnersTiles(entry, principals)
			if !view.Preview { // otherwise another cookie may show more
				break
			}
		}
	}
	return h, nil
}

// acceptsOwnersTiles reports whether a browser with the given principals may load tiles from a server that a creator
// has chosen. The cluster's own staff open hunts to review them, often from inside a private network. A creator must
// not learn of that, nor make their browsers send requests into that network.
func acceptsOwnersTiles(entry web.Entry, principals []*access.Principal) bool {
	isClusterStaff := func(who *access.Principal) bool { return who.Hunt.ID == "" && !who.IsCreator() }
	if slices.ContainsFunc(principals, isClusterStaff) {
		return false
	}

	// An admin may still sign in to a console that was loaded without a session.
	isStaff := func(who *access.Principal) bool { return !who.IsTeam() && !who.IsDisplay() }
	return entry != web.Admin || slices.ContainsFunc(principals, isStaff)
}
