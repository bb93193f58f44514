package httpapi

import (
	"encoding/hex"
	"strconv"

	"cairn/cluster/hunt/hunts"
	"cairn/cluster/hunt/media/mediafile"
	"cairn/httpapi/internal/problem"
	"cairn/httpapi/rest"
)

var brandRoutes = []route{
	bindWriter(rest.GetBrandPicture, getBrandPicture),
}

var iconSizes = map[string]int{"192": 192, "512": 512}

func getBrandPicture(c *call, p rest.BrandPictureParams, _ rest.None) error {
	size, asIcon := iconSizes[p.Icon]
	if p.Icon != "" && !asIcon {
		return problem.Invalid("icon", "must be 192 or 512, or left out")
	}

	f, err := c.game.Media.FindBrand(c.Ctx, c.session, p.Picture)
	if err != nil {
		return err
	}
	var icon []byte
	if asIcon {
		if icon, err = c.game.Media.Icon(c.Ctx, c.session, f, size); err != nil {
			return err
		}
	}
	if icon == nil { // none was requested, or the picture cannot be scaled
		return c.serveFile(hex.EncodeToString(f.Hash[:]), f)
	}

	h := c.W.Header()
	h.Set("Content-Type", mediafile.PNG)
	h.Set("Content-Length", strconv.Itoa(len(icon)))
	h.Set("Cache-Control", immutableFile)
	_, err = c.W.Write(icon)
	return err
}

func (a *api) restBrand(v *hunts.View) rest.Brand {
	url := func(key string) string {
		if key == "" {
			return ""
		}
		return a.site.Prefix + rest.GetBrandPicture.URL(rest.BrandPictureParams{Hunt: v.ID, Picture: key})
	}
	b := v.BrandKeys
	return rest.Brand{Logo: b.Logo, Cover: b.Cover, Color: b.Color, LogoURL: url(b.LogoKey), CoverURL: url(b.CoverKey)}
}
