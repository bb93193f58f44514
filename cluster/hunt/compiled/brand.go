package compiled

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"

	"cairn/cluster/hunt/document"
	"cairn/fsm/controller/catalog"
)

// Brand is a hunt's brand with the keys of its pictures. A key lets anyone download its picture, because a join
// screen and an icon have no token. The media id would not do: a stranger can compute that of a company's logo,
// and would learn that its private hunt exists.
type Brand struct {
	document.Brand
	LogoKey  string // empty without a logo
	CoverKey string // likewise
}

// BrandOf returns the brand of a hunt.
func BrandOf(entry *catalog.Hunt, sum *Summary) Brand {
	key := func(media string) string {
		if media == "" {
			return ""
		}
		mac := hmac.New(sha256.New, entry.Salt[:])
		mac.Write([]byte("brand " + media))
		return hex.EncodeToString(mac.Sum(nil)[:16])
	}
	return Brand{sum.brand, key(sum.brand.Logo), key(sum.brand.Cover)}
}

// Picture returns the media id of the picture with a key, or "".
func (b Brand) Picture(key string) string {
	switch {
	case hmac.Equal([]byte(key), []byte(b.LogoKey)):
		return b.Logo
	case hmac.Equal([]byte(key), []byte(b.CoverKey)):
		return b.Cover
	}
	return ""
}
