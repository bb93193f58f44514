package organizer

import (
	"context"

	"cairn/fsm"
	"cairn/httpapi/cli/internal/command"
	"cairn/httpapi/cli/internal/term"
	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// replaceHunt replaces the version of a hunt that has an ETag. With revoke, past guesses are judged again.
func replaceHunt(
	ctx context.Context, c *client.Client, hunt rest.HuntPath, doc []byte, etag string, revoke bool,
) (*rest.Hunt, error) {
	options := []client.Option{client.IfMatch(etag)}
	if revoke {
		options = append(options, client.Revoke())
	}
	h, err := client.Call(ctx, c, rest.ReplaceHunt, hunt, doc, options...)
	if err == nil && revoke && h.Rejudge == nil {
		return nil, fsm.Errorf(fsm.Conflict, "the edit is saved, but this server is too old to judge guesses with it; "+
			"run \"cairn hunt rejudge %s --revoke\"", h.ID)
	}
	return h, err
}

// printEditedKeys prints what an edit has done to past guesses, or offers the rejudge.
func printEditedKeys(p *term.Page, h *rest.Hunt) {
	switch r := h.Rejudge; {
	case r == nil:
	case r.Applied && r.Total == 0:
		p.Printf("No past verdict had to change.\n")
	case r.Applied:
		p.Printf("Past guesses were judged again:\n")
		command.PrintRejudged(p, r)
	case r.Unknown:
		p.Printf("Past guesses may match the new answers. To count them, run \"cairn hunt rejudge %s\".\n", h.ID)
	default:
		p.Printf("Past guesses match the new answers. To make these changes, run \"cairn hunt rejudge %s\":\n", h.ID)
		command.PrintRejudged(p, r)
	}
}
