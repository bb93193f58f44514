package httpapi

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	"cairn/cluster/admission"
	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/hunts"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// hasYAML reports whether a hunt's body is YAML, and rejects one that is too large for that.
// Without a YAML media type, a body is JSON if it begins with a brace.
func (c *call) hasYAML(body []byte) (bool, error) {
	if !strings.Contains(c.r.Header.Get("Content-Type"), "yaml") &&
		bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		return false, nil
	}
	if len(body) > document.MaxRemoteYAML {
		return true, fsm.Errorf(fsm.TooLarge, "a hunt in YAML may have %d bytes; send JSON, or use cairn hunt create",
			document.MaxRemoteYAML)
	}
	return true, nil
}

// withDocument is withBody for a hunt in JSON or YAML, and passes it on as JSON.
func (c *call) withDocument(use func([]byte) error) error {
	return c.withBody(func(body []byte) error {
		if isYAML, err := c.hasYAML(body); err != nil {
			return err
		} else if !isYAML {
			return use(body)
		}
		doc, err := document.ParseYAMLContext(c.ctx, body)
		if err != nil {
			return err
		}
		return use(doc.JSON())
	})
}

// writeHunt responds with a hunt. The response varies with the token, because
// organizers see more.
func (a *api) writeHunt(c *call, status int, v *hunts.View) error {
	if v.Stable {
		c.w.Header().Set("ETag", eTag(v.Version, v.Incarnation))
	}
	c.w.Header().Add("Vary", "Authorization, Cookie")
	body, err := a.encodeHunt(c, v)
	if err != nil {
		return err
	}
	return c.writeBody(status, append(body, '\n'))
}

// encodeHunt encodes large documents for readers one at a time, because encoding
// takes several times a document's size in memory.
func (a *api) encodeHunt(c *call, v *hunts.View) ([]byte, error) {
	if len(v.Document) >= smallBody && c.r.Method == http.MethodGet {
		lease, err := c.pools.encoding.Acquire(c.ctx, admission.Claim{Holder: c.holder})
		if err != nil {
			return nil, err
		}
		defer lease.Release()
	}
	return json.Marshal(a.restHunt(v))
}

func (a *api) postHunt(c *call) error {
	return c.withDocument(func(document []byte) error {
		v, created, err := c.game.Hunts.Create(c.ctx, c.session, document)
		if err != nil {
			return err
		}
		status := http.StatusOK
		if created {
			status = http.StatusCreated
			c.w.Header().Set("Location", a.site.prefix+rest.GetHunt.URL(rest.HuntPath{Hunt: v.ID}))
		}
		return a.writeHunt(c, status, v)
	})
}

func (a *api) putHunt(c *call) error {
	version, err := c.ifMatch(c.session.Version(), c.session.Ref().Incarnation)
	if err != nil {
		return err
	}
	return c.withDocument(func(document []byte) error {
		v, err := c.game.Hunts.Put(c.ctx, c.session, version, document)
		if err != nil {
			return err
		}
		return a.writeHunt(c, http.StatusOK, v)
	})
}

func (a *api) getHunt(c *call) error {
	v := c.game.Hunts.Get(c.session)
	tag := eTag(v.Version, v.Incarnation)
	if v.FreezeAt == 0 && !v.Preview && notModified(c.r.Header.Get("If-None-Match"), tag) {
		c.w.Header().Set("ETag", tag)
		c.w.Header().Add("Vary", "Authorization, Cookie")
		c.w.WriteHeader(http.StatusNotModified)
		return nil
	}
	return a.writeHunt(c, http.StatusOK, v)
}

func (a *api) getHunts(c *call) error {
	p, err := pageOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	l := listing{route: c.route.Path}
	from, err := l.idPosition(p.token)
	if err != nil {
		return err
	}
	views, more, err := c.game.Hunts.List(c.ctx, c.session, fsm.HuntID(from), p.size)
	if err != nil {
		return err
	}
	out := rest.Hunts{Hunts: convert(views, a.restHunt)}
	if more {
		out.NextPageToken = l.idToken(string(views[len(views)-1].ID))
	}
	return c.write(http.StatusOK, out)
}

func (a *api) postHuntState(c *call) error {
	var in rest.HuntState
	if err := c.decodeBody(&in); err != nil {
		return err
	}
	v, err := c.game.Hunts.SetState(c.ctx, c.session, in.State, in.Reason)
	if err != nil {
		return err
	}
	return a.writeHunt(c, http.StatusOK, v)
}

func (a *api) deleteHunt(c *call) error {
	if err := c.game.Hunts.Delete(c.ctx, c.session); err != nil {
		return err
	}
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}

func (a *api) getStats(c *call) error {
	cons, err := consistencyOf(c.r.URL.Query())
	if err != nil {
		return err
	}
	stats, err := c.game.Standings.Stats(c.ctx, c.session, cons)
	if err != nil {
		return err
	}
	return c.writeRead(cons, restStats(stats))
}
