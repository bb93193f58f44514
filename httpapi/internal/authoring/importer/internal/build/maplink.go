package build

import (
	"fmt"
	"math"
	"net/url"
	"strings"

	"cairn/cluster/hunt/document"
	"cairn/cluster/hunt/document/geo"
	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

var (
	// Link matches a web address or a geo URI. An app's Share button may put the name of the place before it.
	Link = lazyregexp.New(`(?i)(?:https?://|\bgeo:)\S+`)
	// likelyPosition matches two coordinates with at least four decimals, or degrees with a hemisphere or with minutes.
	// "3, 4", "1,000" and "90°; 90" could be positions too, but rarely are.
	likelyPosition = lazyregexp.New(`(?i)\d[.,]\d{4}.*\d[.,]\d{4}|[°º˚].*[NSEW'′’]`)

	googleHost = lazyregexp.New(`(^|\.)google(\.[a-z]{2,3}){1,2}$`)
	appleHost  = lazyregexp.New(`^maps\.apple(\.com)?$`)
	osmHost    = lazyregexp.New(`(^|\.)(openstreetmap\.(org|de|fr)|osm\.org)$`)
	// otherMapHost matches the sites whose links name a place, but have no position that can be read: they are short,
	// or may have the longitude first.
	otherMapHost = lazyregexp.New(`(^|\.)(goo\.gl|g\.co|g\.page|share\.google|w3w\.co|what3words\.com|waze\.com|` +
		`mapy\.(cz|com)|here\.com|bit\.ly|tinyurl\.com)$|^maps?\.`)
)

// maxPosition is the number of characters of the longest text that is read as a position.
const maxPosition = 200

// FoundPlace is what a text says about a place.
type FoundPlace struct {
	point  *geo.Point // nil if a link has no position
	review string     // why the point is missing or may be wrong
}

// FindPlace reads a position, or a link to a map. ok is false if the text is neither.
func FindPlace(text string) (_ FoundPlace, ok bool) {
	address := Link.FindString(text)
	if address == "" {
		if len(text) > maxPosition || !likelyPosition.MatchString(text) {
			return FoundPlace{}, false
		}
		point := firstPoint(text)
		return FoundPlace{point: point}, point != nil
	}

	u, err := url.Parse(address)
	if err != nil {
		return FoundPlace{}, false
	}

	// A link often has two positions: that of the place, and the center of the view, which may be far from it.
	var place, view []string
	switch host := strings.ToLower(u.Hostname()); {
	case u.Scheme == "geo": // Android writes a marker as geo:0,0?q=47.2,8.5
		place = append(parameters(u, "q"), address)
	case googleHost.MatchString(host) && strings.Contains(host+u.Path, "maps"):
		place, view = googlePositions(u)
	case appleHost.MatchString(host):
		place, view = parameters(u, "coordinate", "q", "destination", "daddr", "ll"), parameters(u, "center", "sll")
	case osmHost.MatchString(host):
		place, view = osmPositions(u)
	case !otherMapHost.MatchString(host):
		return FoundPlace{}, false
	}

	if point := firstPoint(place...); point != nil {
		return FoundPlace{point: point}, true
	}
	if point := firstPoint(view...); point != nil {
		return FoundPlace{point: point, review: document.ReviewGuessedPlace}, true
	}
	return FoundPlace{review: document.ReviewNoPlace}, true
}

// labelOfPosition matches what a link adds to a position, as in "loc:47.2,8.5 (Gate)".
var labelOfPosition = lazyregexp.New(`^loc:|\b\s*\(.*\)$`)

// firstPoint returns the first of the texts that is a position, or nil.
func firstPoint(texts ...string) *geo.Point {
	for _, text := range texts {
		if point, err := geo.Parse(labelOfPosition.ReplaceAllString(decode.Truncate(text, maxPosition), ""),
			nil); err == nil {
			return new(point.Round(CoordinatePlaces))
		}
	}
	return nil
}

// earlierStops matches all but the end of a route, as in Google's "daddr=A to:B" and OpenStreetMap's "route=A;B".
var earlierStops = lazyregexp.New(`.*(?: to:|;)`)

// parameters returns the value of each parameter or, if that lists several stops, the last.
func parameters(u *url.URL, names ...string) (values []string) {
	query := u.Query()
	for _, name := range names {
		value := query.Get(name)
		if name == "daddr" || name == "route" {
			value = earlierStops.ReplaceAllString(value, "")
		}
		values = append(values, value)
	}
	return values
}

// The data of a link lists earlier places before the selected one, and the destination of a route last.
var (
	googlePlace       = lazyregexp.New(`.*!3d(-?[\d.]+)!4d(-?[\d.]+)`)
	googleDestination = lazyregexp.New(`.*!1d(-?[\d.]+)!2d(-?[\d.]+)`)
	googleSearch      = lazyregexp.New(`/(?:place|search)/([^/]+)`)
	googleLastStop    = lazyregexp.New(`/dir(?:/+'?([^/@=]+?)'?)+/*(?:/@|/\w+=|$)`)
	googleView        = lazyregexp.New(`/@(-?[\d.]+,-?[\d.]+)`)
	osmView           = lazyregexp.New(`map=[\d.]+/(-?[\d.]+)/(-?[\d.]+)`)
	osmShortLink      = lazyregexp.New(`^/go/([\w~@]{1,10})`)
)

// expand returns the template with the groups of the pattern's first match in the text, or "" without a match.
func expand(pattern *lazyregexp.Regexp, text, template string) string {
	match := pattern.FindStringSubmatchIndex(text)
	if match == nil {
		return ""
	}
	return string(pattern.ExpandString(nil, template, text, match))
}

func googlePositions(u *url.URL) (place, view []string) {
	path := strings.ReplaceAll(u.Path, "+", " ")
	place = []string{
		expand(googleLastStop, path, "$1"),
		expand(googlePlace, path+u.RawQuery, "$1, $2"),
		expand(googleSearch, path, "$1"),
		expand(googleDestination, path+u.RawQuery, "$2, $1"),
	}
	place = append(place, parameters(u, "q", "query", "destination", "daddr", "viewpoint")...)
	return place, append(parameters(u, "ll", "center"), expand(googleView, path, "$1"))
}

func osmPositions(u *url.URL) (place, view []string) {
	pair := func(lat, lon string) string { return strings.Join(parameters(u, lat, lon), ", ") }
	place = append(parameters(u, "marker", "query", "to", "route"), pair("mlat", "mlon"))
	view = []string{pair("lat", "lon"), expand(osmView, u.Fragment, "$1, $2")}

	// The parameter m puts a marker at the center of a short link.
	if code := expand(osmShortLink, u.Path, "$1"); code != "" && u.Query().Has("m") {
		place = append(place, decodeOSMShortLink(code))
	} else if code != "" {
		view = append(view, decodeOSMShortLink(code))
	}
	return place, view
}

// decodeOSMShortLink returns the position of a code, whose bits halve the longitudes and the latitudes in turn
// (wiki.openstreetmap.org/wiki/Shortlink).
func decodeOSMShortLink(code string) string {
	const digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_~"
	var x, y int
	for _, digit := range strings.ReplaceAll(code, "@", "~") {
		bits := strings.IndexRune(digits, digit)
		for shift := 4; shift >= 0; shift -= 2 {
			x = x<<1 | bits>>(shift+1)&1
			y = y<<1 | bits>>shift&1
		}
	}

	steps := math.Exp2(float64(3 * len(code)))
	return fmt.Sprintf("%.6f, %.6f", float64(y)/steps*180-90, float64(x)/steps*360-180)
}
