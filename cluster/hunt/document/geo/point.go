// Package geo measures distances on the WGS84 ellipsoid, tests points against polygons, and parses
// coordinates that people type.
package geo

import (
	"math"
	"strconv"
)

// The WGS84 ellipsoid (NGA.STND.0036).
const (
	semiMajor    = 6_378_137.0 // meters
	flattening   = 1 / 298.257223563
	eccentricity = flattening * (2 - flattening) // squared
	meanRadius   = semiMajor * (1 - flattening/3)
)

const degree = math.Pi / 180

// Point is a position on WGS84, in degrees.
//
// The tags declare its fields in a hunt document.
type Point struct {
	// Degrees north.
	Lat float64 `field:"lat,always" as:"latitude" with:"lon"`
	// Degrees east.
	Lon float64 `field:"lon,always" as:"longitude"`
}

// Valid reports whether both coordinates are in range. NaN is not.
func (p Point) Valid() bool { return math.Abs(p.Lat) <= 90 && math.Abs(p.Lon) <= 180 }

// String returns the latitude and longitude in decimal degrees.
func (p Point) String() string {
	return strconv.FormatFloat(p.Lat, 'f', -1, 64) + ", " + strconv.FormatFloat(p.Lon, 'f', -1, 64)
}

// Distance returns the length of the geodesic between two points, in meters. The error is below
// 0.1 mm up to 10 km, 2 cm up to 100 km, and 5 % for any pair.
//
// It computes the straight line through the ellipsoid and bends it to the earth's mean curvature.
// Unlike a map projection, this needs no special case at the poles or the antimeridian.
func Distance(p, q Point) float64 {
	px, py, pz := p.cartesian()
	qx, qy, qz := q.cartesian()
	chord := math.Hypot(math.Hypot(px-qx, py-qy), pz-qz)
	return 2 * meanRadius * math.Asin(min(chord/(2*meanRadius), 1))
}

// cartesian returns earth-centered coordinates in meters.
func (p Point) cartesian() (x, y, z float64) {
	sinLat, cosLat := math.Sincos(p.Lat * degree)
	sinLon, cosLon := math.Sincos(p.Lon * degree)
	normal := semiMajor / math.Sqrt(1-eccentricity*sinLat*sinLat)
	return normal * cosLat * cosLon, normal * cosLat * sinLon, normal * (1 - eccentricity) * sinLat
}

// Move returns the point at a distance in meters and a bearing in degrees from p. It computes on a
// sphere, so the distance may be off by 0.6 %.
func (p Point) Move(distance, bearing float64) Point {
	sinLat, cosLat := math.Sincos(p.Lat * degree)
	sinArc, cosArc := math.Sincos(distance / meanRadius)
	sinBearing, cosBearing := math.Sincos(bearing * degree)
	up := sinLat*cosArc + cosLat*sinArc*cosBearing
	out := cosLat*cosArc - sinLat*sinArc*cosBearing
	east := sinArc * sinBearing
	return Point{Lat: math.Atan2(up, math.Hypot(out, east)) / degree, Lon: wrap(p.Lon + math.Atan2(east, out)/degree)}
}

// Round rounds both coordinates to the given number of decimal places.
func (p Point) Round(places int) Point {
	scale := math.Pow10(places)
	// Adding 0 turns -0 into 0.
	return Point{Lat: math.Round(p.Lat*scale)/scale + 0, Lon: math.Round(p.Lon*scale)/scale + 0}
}

// wrap reduces a longitude, or a difference of two, to the range from -180 to 180.
func wrap(lon float64) float64 { return math.Remainder(lon, 360) }
