package httpapi

import (
	"fmt"
	"slices"

	"cairn/fsm"
	"cairn/fsm/controller"
	"cairn/fsm/controller/catalog"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/reach"
	"cairn/httpapi/internal/site"
	"cairn/httpapi/rest"
)

var siteRoutes = []route{
	bind(rest.GetSite, getSite),
	bind(rest.UpdateSite, updateSite),
}

// Desktop is what a node on someone's own computer adds to the API. Its methods must not block.
type Desktop interface {
	// RedeemSignIn reports whether a secret that begins with rest.SingleUsePrefix is valid, and invalidates it. Such a
	// secret signs a browser in as an admin.
	RedeemSignIn(secret string) bool
	// Disruptions returns what has recently kept phones from the node.
	Disruptions() *rest.Disruptions
}

// siteSettings returns this node's copy of the settings that an admin changes.
func (a *api) siteSettings() catalog.Site { return a.game.Metadata().State().Site() }

// noticeTunnel remembers the address of a request for a page, if it has come through a tunnel.
func (c *call) noticeTunnel() {
	if origin := c.api.site.TunnelOrigin(c.R); origin != "" {
		c.api.tunnels.Notice(origin, c.game.Metadata().Now())
	}
}

func getSite(c *call, _, _ rest.None) (*rest.Site, error) {
	if err := c.game.Metadata().ReadIndex(c.Ctx); err != nil {
		return nil, err
	}
	return c.restSite(), nil
}

func (c *call) restSite() *rest.Site {
	settings := c.api.siteSettings()
	url := c.api.site.BaseURL(c.R)
	noticed, more := c.api.tunnels.List(c.game.Metadata().Now())
	noticed = slices.DeleteFunc(noticed, func(a rest.NoticedAddress) bool { return a.URL == settings.PublicURL })

	var disruptions *rest.Disruptions
	if c.api.Desktop != nil {
		disruptions = c.api.Desktop.Disruptions()
	}

	return &rest.Site{
		URL:           url,
		Reach:         reach.Of(url),
		Fixed:         c.api.Site.PublicURL != "",
		PublicURL:     settings.PublicURL,
		NetworkURL:    c.api.site.NetworkURL(),
		Noticed:       noticed,
		NoticedMore:   more,
		AddressSearch: settings.AddressSearch,
		Disruptions:   disruptions,
	}
}

func updateSite(c *call, _ rest.None, in rest.SitePatch) (*rest.Site, error) {
	meta := c.game.Metadata()
	if err := meta.ReadIndex(c.Ctx); err != nil {
		return nil, err
	}
	from := c.api.siteSettings()
	to, err := c.api.patchSite(from, in)
	if err != nil {
		return nil, err
	}

	if to != from {
		detail := fmt.Sprintf("public URL %q, address search %t", to.PublicURL, to.AddressSearch)
		_, err := meta.Propose(c.Ctx, &controller.Audited{
			Act:     c.session.Act().Describe("site.update", "", detail),
			Command: &catalog.SetSite{From: from, To: to},
		})
		if err != nil {
			return nil, err
		}
	}
	return c.restSite(), nil
}

// patchSite returns the settings after a patch. It rejects a change that a flag of this node would override.
func (a *api) patchSite(s catalog.Site, in rest.SitePatch) (_ catalog.Site, err error) {
	switch {
	case in.PublicURL == nil:
	case *in.PublicURL == "":
		s.PublicURL = ""
	case a.Site.PublicURL != "":
		return s, fsm.Errorf(fsm.Conflict, "this server's address is set by its flag --public-url; change it there")
	default:
		if s.PublicURL, err = site.ParsePublicOrigin(*in.PublicURL); err != nil {
			return s, problem.Invalid("public_url", "%v", err)
		}
	}

	if in.AddressSearch != nil {
		if a.Geocoder != "" {
			return s, fsm.Errorf(fsm.Conflict, "address search is set by this server's --geocoder; change it there")
		}
		s.AddressSearch = *in.AddressSearch
	}
	return s, nil
}
