package httpapi

import (
	"cmp"
	"context"
	"io"
	"reflect"
	"slices"

	"cairn/fsm/game"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/internal/pipeline"
	"cairn/httpapi/rest"
)

// route is an operation with its handler.
type route struct {
	*rest.Operation
	page   bool // a page or one of its files, which the OpenAPI document omits
	handle func(*call) error
}

// openAPI returns the OpenAPI document of this node.
func (a *api) openAPI() []byte {
	node := openapi.Node{Version: a.Version, Prefix: a.site.Prefix}
	if a.HideMetrics {
		node.Hidden = []string{rest.GetMetrics.Path}
	}
	return openapi.Document(node)
}

// routes returns the route table.
func routes(a *api) []route {
	table := slices.Concat(
		brandRoutes, interactiveRoutes, offlineRoutes, photoRoutes, prizeRoutes, textRoutes,
		archiveRoutes, auditRoutes, backupRoutes, batchRoutes, draftRoutes, erasureRoutes, eventRoutes,
		hintRoutes, huntRoutes, importRoutes, inboxRoutes, keyRoutes, mediaRoutes, noticeRoutes, operatorRoutes,
		playRoutes, progressRoutes, publicRoutes, rejudgeRoutes, sessionRoutes, sheetRoutes, standingsRoutes,
		runRoutes, stateRoutes, teamRoutes, tokenRoutes, colleagueRoutes, ssoRoutes, webhookRoutes, lateRoutes,
		siteRoutes, ownerRoutes, changeRoutes, pageRoutes(a),
	)

	// A move needs a handler of its own only if its response is more than the command's result.
	for _, op := range rest.Operations() {
		hasHandler := slices.ContainsFunc(table, func(rt route) bool { return rt.Operation == op })
		if op.Move && !hasHandler && op.Out == game.ResultType(newMove(op)) {
			table = append(table, route{Operation: op, handle: handleMove})
		}
	}

	return slices.DeleteFunc(table, func(rt route) bool {
		return a.HideMetrics && rt.Operation == rest.GetMetrics.Operation
	})
}

// bind returns the route of an endpoint. The handler gets the parsed parameters and body, and finds the
// idempotency key and the consistency in the call. It returns the response's body, or nil for rest.None.
//
// The compiler copies this function for each endpoint, so it holds only what depends on the types.
func bind[Params, In, Out any](e rest.Endpoint[Params, In, Out], handle func(*call, Params, In) (*Out, error)) route {
	return route{Operation: e.Operation, handle: func(c *call) error {
		var req request[Params, In]
		if err := c.parse(&req.params, &req.in); err != nil {
			return err
		}
		out, err := handle(c, req.params, req.in)
		if err != nil {
			return err
		}
		return c.respond(out)
	}}
}

// request holds both parts of a request, so that they take one allocation.
type request[Params, In any] struct {
	params Params
	in     In
}

// bindWriter is bind for a handler that writes its response itself: a file, a stream, or cached bytes.
func bindWriter[Params, In, Out any](e rest.Endpoint[Params, In, Out], handle func(*call, Params, In) error) route {
	return route{Operation: e.Operation, handle: func(c *call) error {
		var req request[Params, In]
		if err := c.parse(&req.params, &req.in); err != nil {
			return err
		}
		return handle(c, req.params, req.in)
	}}
}

// bindUpload is bind for a body that is a file, which the handler reads as it arrives.
func bindUpload[Params, Out any](
	e rest.Endpoint[Params, *io.SectionReader, Out], handle func(*call, Params, io.Reader) (*Out, error),
) route {
	return bind(e, func(c *call, params Params, _ *io.SectionReader) (*Out, error) {
		return handle(c, params, c.Upload())
	})
}

// bindBatch is bind for a batch, whose handler returns what executes the lines.
func bindBatch[Params, In, Out, Line any](
	e rest.Endpoint[Params, In, Out], open func(*call) (pipeline.Lines[In, Line], error),
) route {
	return bindWriter(e, func(c *call, _ Params, _ In) error {
		lines, err := open(c)
		if err != nil {
			return err
		}

		// The body can take hours, during which the request must not keep a version of the hunt in memory.
		c.unload()
		reload := func(ctx context.Context) error {
			h, err := c.game.Cache.Load(ctx, c.session.Ref())
			if err != nil {
				return cmp.Or(c.game.Cache.CheckRecreated(ctx, c.session.Ref()), err)
			}
			c.session.SetHunt(h)
			return nil
		}
		return pipeline.ServeBatch(c.Call, lines, reload, c.stillValid())
	})
}

// after returns a route that reads a request only after check has passed.
func (rt route) after(check func(*call) error) route {
	handle := rt.handle
	rt.handle = func(c *call) error {
		if err := check(c); err != nil {
			return err
		}
		return handle(c)
	}
	return rt
}

func newMove(op *rest.Operation) game.Move { return reflect.New(op.In).Interface().(game.Move) }
