package document

import (
	"net/url"
	"strconv"
	"strings"

	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
)

// maxTileURL is the length limit of a map's tile URL, in bytes.
const maxTileURL = 2000

// Map is the background of a map. Set one of tiles, pmtiles and image.
type Map struct {
	// The URL of raster tiles, with {z}, {x} and {y}, or {-y} if the server counts rows from the south.
	Tiles string `field:"tiles" max:"-"`
	// A PMTiles archive: a relative path, or the id of an upload.
	PMTiles string `field:"pmtiles" as:"pmtiles"`
	// A picture: a relative path, or the id of an upload. Without bounds or corners it is a plan.
	Image string `field:"image" as:"image"`
	// West, south, east and north, in degrees.
	Bounds []float64 `field:"bounds" as:"degrees" items:"-" schema:"{minItems: 4, maxItems: 4}"`
	// The top left, top right and bottom left corner of a picture, which may be turned.
	Corners []geo.Point `field:"corners" items:"3" schema:"{minItems: 3}"`
	// The credit that the map's source requires.
	Attribution string `field:"attribution" as:"title"`

	// Plan means that the picture has no position on the earth. It is derived when the map is read.
	Plan bool
	// FromSouth means that Tiles has {-y} and no {y}, which needs a feature level. It is derived too.
	FromSouth bool `level:"6"`
}

func init() {
	define(format[Map]{read: readMap, check: checkMap})
	define(format[float64]{name: "degrees", read: readDegrees, write: writeFloat})
}

func readMap(in inputValue, m *Map) {
	in.object(m)
	m.Plan = m.Image != "" && m.Bounds == nil && len(m.Corners) == 0
	m.FromSouth = strings.Contains(m.Tiles, "{-y}") && !strings.Contains(m.Tiles, "{y}")

	// Providers write {s} for any of their servers a, b and c. A page's policy and its privacy notice name one host.
	for _, scheme := range []string{"https://", "http://"} {
		if rest, found := strings.CutPrefix(m.Tiles, scheme+"{s}."); found {
			m.Tiles = scheme + "a." + rest
		}
	}
}

func readDegrees(in inputValue, to *float64) {
	degrees, err := strconv.ParseFloat(in.text, 64)
	if in.kind != numberNode || err != nil {
		in.problem("must be a number of degrees")
	}
	*to = degrees
}

func checkMap(v *validator, path string, m *Map) {
	hasFile := m.PMTiles != "" || m.Image != ""
	if (m.Tiles != "" && hasFile) || (m.PMTiles != "" && m.Image != "") {
		v.problem(path, "must have only one background")
	}

	switch {
	case placeholderInHost.MatchString(m.Tiles):
		v.problem(under(path, "tiles"),
			"must name one server; replace the placeholder in its host with one of its values, such as a or 1")
	case m.Tiles != "" && !validTileURL(m.Tiles):
		v.problem(under(path, "tiles"),
			"must be an http or https URL with {z}, {x} and {y} after the host, as in https://tiles.example.org/{z}/{x}/{y}.png")
	}

	if m.Bounds != nil && !validBounds(m.Bounds) {
		v.problem(under(path, "bounds"),
			"must be the west, south, east and north edges in degrees, with west < east and south < north")
	}

	corners := under(path, "corners")
	switch {
	case len(m.Corners) == 0:
	case m.Image == "" || m.Bounds != nil:
		v.problem(corners, "are only for a picture that has no bounds")
	case len(m.Corners) != len(geo.Frame{}):
		v.problem(corners, "must be three places: the picture's top left, top right and bottom left corner")
	case !v.stored && !geo.Frame(m.Corners).Valid(): // another CPU may round differently
		v.problem(corners, "would mirror or flatten the picture; their order is top left, top right, bottom left")
	}
}

func validBounds(bounds []float64) bool {
	if len(bounds) != 4 {
		return false
	}
	west := bounds[0]
	south := bounds[1]
	east := bounds[2]
	north := bounds[3]
	return -180 <= west && west < east && east <= 180 && -90 <= south && south < north && north <= 90
}

// tileHost matches the hosts that can be named in a Content-Security-Policy.
var tileHost = lazyregexp.New(`^[A-Za-z0-9.-]+(:\d+)?$`)

var placeholderInHost = lazyregexp.New(`^https?://[^/?#]*\{`)

func validTileURL(s string) bool {
	u, err := url.Parse(s)
	if err != nil || len(s) > maxTileURL {
		return false
	}
	isWeb := u.Scheme == "https" || u.Scheme == "http"
	hasPlainHost := u.User == nil && tileHost.MatchString(u.Host)
	hasRow := strings.Contains(s, "{y}") || strings.Contains(s, "{-y}")
	hasPlaceholders := strings.Contains(s, "{z}") && strings.Contains(s, "{x}") && hasRow
	return isWeb && hasPlainHost && hasPlaceholders
}
