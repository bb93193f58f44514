package httpapi

import (
	"encoding/base64"
	"encoding/hex"
	"io"

	"cairn/cluster/hunt/media"
	"cairn/cluster/hunt/organize"
	"cairn/cluster/hunt/show"
	"cairn/httpapi/rest"
)

func listSharedAnswers(c *call, p rest.WrongAnswersParams, _ rest.None) (*rest.SharedAnswers, error) {
	report, err := c.game.Guesses.SharedAnswers(c.Ctx, c.session, p.Clue, c.consistency == Strong)
	if err != nil {
		return nil, err
	}
	c.consistency = Default // as in listWrongAnswers
	rows := report.List[:min(len(report.List), p.PageSize)]
	list := show.List(rows, func(s *organize.SharedAnswer) rest.SharedAnswer {
		return rest.SharedAnswer(*s)
	})
	return &rest.SharedAnswers{SharedAnswers: list, Total: report.Total}, nil
}

// servePersonalized responds with the caller's form of a file that varies by team. The ETag, the length and
// ranges refer to that form.
func (c *call) servePersonalized(p rest.DownloadMediaParams, f *media.File) error {
	replacements, err := c.game.Media.Replacements(c.Ctx, c.session, p.Media, p.Clue)
	if err != nil {
		return err
	}

	file, err := c.openFile(f)
	if err != nil {
		return err
	}
	defer file.Close()

	content, err := media.Personalize(c.Paced(file), replacements)
	if err != nil {
		return err
	}

	f.Size = content.Size
	f.NoStore = true
	c.W.Header().Set("Repr-Digest", "sha-256=:"+base64.StdEncoding.EncodeToString(content.Hash[:])+":")
	return c.serveContent(hex.EncodeToString(content.Hash[:]), f, func() (io.ReadSeekCloser, error) {
		return nopCloser{content}, nil
	})
}

type nopCloser struct{ io.ReadSeeker }

func (nopCloser) Close() error { return nil }
