package compiled

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"

	"cairn/cluster/hunt/document"
	"cairn/fsm"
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
		return brandKeyHalf(entry, "") + brandKeyHalf(entry, media)
	}
	return Brand{sum.brand, key(sum.brand.Logo), key(sum.brand.Cover)}
}

// brandKeyHalf returns the half of a key that stands for a picture or, without a media id, for the hunt.
func brandKeyHalf(entry *catalog.Hunt, media string) string {
	mac := hmac.New(sha256.New, entry.Salt[:])
	mac.Write([]byte("brand " + media))
	return hex.EncodeToString(mac.Sum(nil)[:8])
}

// IssuedBrandKey reports whether a key begins like those of a hunt in this node's catalog. It does not read the
// document, so a stranger's guess costs the same for a private hunt as for a missing one.
func (c *Cache) IssuedBrandKey(id fsm.HuntID, key string) bool {
	entry, exists := c.meta.State().Hunt(id)
	half := brandKeyHalf(&entry, "")
	return hmac.Equal([]byte(key[:min(len(key), len(half))]), []byte(half)) && exists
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
