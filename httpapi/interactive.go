package httpapi

import (
	"context"
	"io"
	"net/http"
	"strings"

	"cairn/cluster/hunt/access/permission"
	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/media/zipfs"
	"cairn/fsm"
	"cairn/fsm/game/view"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/internal/sandbox"
	"cairn/httpapi/rest"
)

var interactiveRoutes = []route{
	bind(rest.GetCluePage, getCluePage),
	bind(rest.SetPageState, setPageState),
	bind(rest.PreviewPage, previewPage),
	{
		Operation: &rest.Operation{
			Method: "GET", Path: rest.PageFilesPrefix + "{link}/*", Access: permission.Open,
			Statuses: []int{http.StatusOK, http.StatusPartialContent},
		},
		page: true, handle: getPageFile,
	},
}

func getCluePage(c *call, p rest.CluePagePath, _ rest.None) (*rest.CluePage, error) {
	link, state, err := c.game.Pages.Get(c.Ctx, c.session, p.Clue)
	if err != nil {
		return nil, err
	}
	return &rest.CluePage{
		PageLink: c.api.restPageLink(link), PageState: rest.PageState{Version: state.Version, State: state.Data},
	}, nil
}

func setPageState(c *call, p rest.CluePagePath, in rest.PageState) (*rest.PageState, error) {
	if len(in.State) == 0 {
		return nil, problem.Invalid("state", "is missing; send any JSON value")
	}
	state, err := c.game.Pages.SetState(c.Ctx, c.session, c.key, p.Clue,
		view.PageState{Version: in.Version, Data: in.State})
	if err != nil {
		return nil, err
	}
	return &rest.PageState{Version: state.Version, State: state.Data}, nil
}

func previewPage(c *call, p rest.MediaPath, _ rest.None) (*rest.PageLink, error) {
	link, err := c.game.Pages.Preview(c.Ctx, c.session, p.Media)
	if err != nil {
		return nil, err
	}
	return new(c.api.restPageLink(link)), nil
}

func (a *api) restPageLink(link *media.PageLink) rest.PageLink {
	return rest.PageLink{URL: a.site.Prefix + rest.PageFilesPrefix + link.Token + "/", ExpiresAt: link.Expires}
}

// getPageFile serves a file from the zip archive of an interactive clue. The page runs in a sandbox and gets no
// credentials, so the secret link in the path authorizes the request.
func getPageFile(c *call) error {
	if err := sandbox.CheckRequest(c.R); err != nil {
		return err
	}
	token := c.Param("link")
	grant, err := c.game.Pages.Verify(c.Ctx, token)
	if err != nil {
		return err
	}

	root := rest.PageFilesPrefix + token + "/"
	sandbox.SetHeaders(c.W.Header(), c.api.site.Sources(c.R, c.api.site.Prefix+root), c.api.site.Sources(c.R, ""))

	// The request had no token, so only the link shows whose share the download counts against.
	grant.Holder.Address = c.Holder.Address
	c.Holder = grant.Holder
	if err := c.Acquire(c.Pools.Downloads); err != nil {
		return err
	}

	c.Extend(openTimeout + pipeline.TransferIdle)
	ctx, cancel := context.WithTimeout(c.R.Context(), openTimeout)
	defer cancel()
	content, err := c.game.Pages.Open(ctx, grant)
	if err != nil {
		return err
	}
	defer content.Close()

	files, err := zipfs.OpenBundle(io.NewSectionReader(content, 0, content.Size), content.Size)
	if err != nil {
		return fsm.Errorf(fsm.NotFound, "the clue's upload %v", err)
	}
	return sandbox.ServeFile(c.Download(), c.R, files, strings.TrimPrefix(c.R.URL.Path, root), grant.Remaining)
}
