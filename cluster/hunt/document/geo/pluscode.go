package geo

import (
	"errors"
	"math"
	"strings"

	"cairn/cluster/hunt/lazyregexp"
)

// Plus Codes are specified by Open Location Code, https://github.com/google/open-location-code.
const (
	plusDigits = "23456789CFGHJMPQRVWX"
	plusPrefix = 8 // digits before the plus sign of a full code
	// plusPaired digits alternate between latitude and longitude; later ones select a cell of a 4 by 5 grid.
	plusPaired    = 10
	plusPrecision = 15 // digits that are significant
)

// plusCode captures the digits before and after the plus sign. The name of a place may follow.
var plusCode = lazyregexp.New(`^([` + plusDigits + `]{2,8}0*)\+([` + plusDigits + `]*)(?:[ ,].*)?$`)

var errPlusCode = errors.New(
	"a Plus Code has 4, 6 or 8 characters before the plus sign and at least 2 after it, as in 8FVC9G8F+6X",
)

// decodePlusCode returns the center of a code's cell. A short code lacks its first digits, and
// denotes the cell closest to near. At most 4 may be missing, which leaves one cell per degree.
func decodePlusCode(before, after string, near *Point) (Point, error) {
	digits := strings.TrimRight(before, "0")
	missing := plusPrefix - len(before)
	padded := digits != before
	invalidLength := missing != 2 && missing != 4
	invalidShort := missing != 0 && (padded || after == "" || invalidLength)
	afterPadding := padded && after != ""
	invalidSuffix := len(after) == 1 || afterPadding
	if len(digits)%2 != 0 || invalidShort || invalidSuffix {
		return Point{}, errPlusCode
	}

	// Each digit selects a part of the current cell, whose southwest corner is p. Missing digits count as zero for now.
	digits = strings.Repeat(plusDigits[:1], missing) + digits + after
	p := Point{Lat: -90, Lon: -180}
	cell := Point{Lat: 400, Lon: 400}
	for i, c := range digits[:min(len(digits), plusPrecision)] {
		switch n := strings.IndexRune(plusDigits, c); {
		case i >= plusPaired:
			cell = Point{cell.Lat / 5, cell.Lon / 4}
			p = Point{p.Lat + cell.Lat*float64(n/4), p.Lon + cell.Lon*float64(n%4)}
		case i%2 == 0:
			cell.Lat /= 20
			p.Lat += cell.Lat * float64(n)
		default:
			cell.Lon /= 20
			p.Lon += cell.Lon * float64(n)
		}
	}
	p = Point{p.Lat + cell.Lat/2, p.Lon + cell.Lon/2}
	if missing == 0 {
		return p, nil
	}

	// A short code repeats at a regular distance. Take the repetition that is closest to near, but not beyond a pole.
	if near == nil {
		return Point{}, errors.New("a short Plus Code is ambiguous; give all 8 characters before the plus sign")
	}
	period := math.Pow(20, float64(2-missing/2)) // degrees between cells with the same short code
	steps := min(max(math.Round((near.Lat-p.Lat)/period), 0), 180/period-1)
	return Point{p.Lat + period*steps, wrap(p.Lon + period*math.Round((near.Lon-p.Lon)/period))}, nil
}
