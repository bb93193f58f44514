package sheets

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"io"
	"strings"

	"cairn/cluster/hunt/media/mediafile"
	"cairn/fsm"
	"cairn/httpapi/rest"
)

// maxPicture bounds the bytes of the logo and of the cover, which are part of the page. A larger one is left out.
const maxPicture = 8 << 20

var errLargePicture = errors.New("the picture is too large to print")

// Pictures are those of a brand as data URLs, so that the page stays one file. Each may be empty.
type Pictures struct{ Logo, Cover template.URL }

// LoadPictures returns a brand's logo, and its cover if the page has a poster. download writes the file with a media
// id. One that is NotFound is left out.
func LoadPictures(brand rest.Brand, poster bool, download func(id string, w io.Writer) error) (p Pictures, err error) {
	p.Logo, err = dataURL(brand.Logo, download)
	if err == nil && poster {
		p.Cover, err = dataURL(brand.Cover, download)
	}
	return p, err
}

// dataURL returns "" if there is no picture to print.
func dataURL(id string, download func(string, io.Writer) error) (template.URL, error) {
	if id == "" {
		return "", nil
	}

	var file pictureBuffer
	if err := download(id, &file); err != nil {
		if file.tooLarge || fsm.KindOf(err) == fsm.NotFound {
			return "", nil
		}
		return "", fmt.Errorf("read a picture of the brand: %w", err)
	}

	data := file.data.Bytes()
	mediaType := mediafile.Type(data[:min(len(data), mediafile.SniffLen)])
	if !strings.HasPrefix(mediaType, "image/") {
		return "", nil
	}
	return template.URL("data:" + mediaType + ";base64," + base64.StdEncoding.EncodeToString(data)), nil
}

// pictureBuffer collects a download, and fails it beyond maxPicture.
type pictureBuffer struct {
	data     bytes.Buffer
	tooLarge bool
}

func (b *pictureBuffer) Write(p []byte) (int, error) {
	if b.data.Len()+len(p) > maxPicture {
		b.tooLarge = true
		return 0, errLargePicture
	}
	return b.data.Write(p)
}
