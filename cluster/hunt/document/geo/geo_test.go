package geo

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestDistance uses results of GeographicLib 2.1.2.
func TestDistance(t *testing.T) {
	for _, tt := range []struct {
		p, q   Point
		meters float64
	}{
		{Point{0, 0}, Point{0.0009, 0}, 99.517}, // the haversine formula gives 100.076
		{Point{47.20575, 8.5}, Point{47.206, 8.5005}, 46.984},
		{Point{-16.8, 179.9995}, Point{-16.8, -179.9995}, 106.598},
		{Point{78.2232, 15.6267}, Point{78.2232, 15.629}, 52.425},
		{Point{51.4779, -0.0015}, Point{51.4779, 0.0015}, 208.422},
		{Point{90, 0}, Point{90, 135}, 0},
	} {
		if got := Distance(tt.p, tt.q); math.Abs(got-tt.meters) > 0.0005 {
			t.Errorf("from %v to %v: got %.4f m, want %.3f", tt.p, tt.q, got, tt.meters)
		}
	}
}

// TestDistanceAgainstGeodSolve checks the documented error bounds on random pairs, a fifth of them
// near a pole and a fifth near the antimeridian.
func TestDistanceAgainstGeodSolve(t *testing.T) {
	if _, err := exec.LookPath("GeodSolve"); err != nil {
		t.Skip("SKIPPED: GeodSolve is not installed; it is in the package geographiclib-tools")
	}
	rng := rand.New(rand.NewPCG(1, 2))
	pairs := make([][2]Point, 20_000)
	var in strings.Builder
	for i := range pairs {
		p := Point{180*rng.Float64() - 90, 360*rng.Float64() - 180}
		switch i % 5 {
		case 0:
			p.Lat = math.Copysign(90-rng.Float64()/100, p.Lat)
		case 1:
			p.Lon = 180 - rng.Float64()/100
		}
		q := p.Move(math.Pow(20e6, rng.Float64()), 360*rng.Float64())
		pairs[i] = [2]Point{p, q}
		fmt.Fprintf(&in, "%.15f %.15f %.15f %.15f\n", p.Lat, p.Lon, q.Lat, q.Lon)
	}
	cmd := exec.CommandContext(t.Context(), "GeodSolve", "-i", "-p", "8")
	cmd.Stdin = strings.NewReader(in.String())
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != len(pairs) {
		t.Fatalf("GeodSolve returned %d lines: %v", len(lines), err)
	}
	worst := map[float64]float64{}
	for i, line := range lines {
		var azimuth, want float64
		if _, err := fmt.Sscan(line, &azimuth, &azimuth, &want); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		diff := math.Abs(Distance(pairs[i][0], pairs[i][1]) - want)
		for upTo, bound := range map[float64]float64{1e3: 0.0001, 1e4: 0.0001, 1e5: 0.02, 3e7: max(0.05*want, 0.02)} {
			if want > upTo {
				continue
			}
			worst[upTo] = max(worst[upTo], diff)
			if diff > bound {
				t.Errorf("%v: off by %g m of %g", pairs[i], diff, want)
			}
		}
	}
	t.Logf("largest error in meters, by distance: %v", worst)
}

func TestPolygon(t *testing.T) {
	donut := Polygon{{{0, 0}, {0, 4}, {4, 4}, {4, 0}, {0, 0}}, {{1, 1}, {1, 2}, {2, 2}, {2, 1}}}
	taveuni := Polygon{{{-17, 179.5}, {-17, -179.5}, {-16, -179.5}, {-16, 179.5}}}
	for _, tt := range []struct {
		poly Polygon
		p    Point
		want bool
	}{
		{donut, Point{3, 3}, true},
		{donut, Point{1, 0.5}, true}, // level with an edge of the hole
		{donut, Point{1.5, 1.5}, false},
		{donut, Point{1, 1.5}, true},
		{donut, Point{4, 4}, true},
		{donut, Point{4, -1}, false},
		{donut, Point{2, 180}, false},
		{taveuni, Point{-16.8, 179.9995}, true},
		{taveuni, Point{-16.8, -179.9995}, true},
		{taveuni, Point{-16.8, -180}, true},
		{taveuni, Point{-16.8, 179.4}, false},
		{taveuni, Point{-16.8, 0}, false},
	} {
		if err := tt.poly.Validate(); err != nil || tt.poly.Contains(tt.p) != tt.want {
			t.Errorf("%v in %v: got %v (%v)", tt.p, tt.poly, !tt.want, err)
		}
	}
	for _, bad := range []Polygon{
		{},
		{{{0, 0}, {1, 1}}},
		{{{0, 0}, {1, 1}, {2, 2}}},
		{{{80, 0}, {80, 120}, {80, -120}}},
		{{{0, 0}, {1, 0}, {math.NaN(), 1}}},
	} {
		if bad.Validate() == nil {
			t.Errorf("%v is valid", bad)
		}
	}
}

// TestTriangles compares Contains with the signs of the three edges, anywhere around the equator.
func TestTriangles(t *testing.T) {
	point := rapid.Custom(func(t *rapid.T) Point {
		return Point{float64(rapid.IntRange(-3, 3).Draw(t, "lat")), float64(rapid.IntRange(-3, 3).Draw(t, "lon"))}
	})
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SliceOfN(point, 3, 3).Draw(t, "corners")
		shift := rapid.SampledFrom([]float64{0, 179, 180}).Draw(t, "shift")
		move := func(p Point) Point { return Point{p.Lat, wrap(p.Lon + shift)} }
		poly := Polygon{{move(c[0]), move(c[1]), move(c[2])}}
		if poly.Validate() != nil {
			t.Skip("no area")
		}
		for _, p := range rapid.SliceOfN(point, 20, 20).Draw(t, "points") {
			u := cross(c[0].from(p), c[1].from(p))
			v := cross(c[1].from(p), c[2].from(p))
			w := cross(c[2].from(p), c[0].from(p))
			if want := min(u, v, w) >= 0 || max(u, v, w) <= 0; poly.Contains(move(p)) != want {
				t.Fatalf("%v in %v: want %v", move(p), poly, want)
			}
		}
	})
}

var typed = map[string]Point{
	`47.5, 8.25`:                 {47.5, 8.25},
	`N 47° 12.345 E 008° 30.000`: {47.20575, 8.5},
	`51° 30.044, -0° 07.476`:     {51.500733, -0.1246},
	`S33°51'24.5" E151°12'55.1"`: {-33.856806, 151.215306},
	`geo:47.20575,8.5;u=35`:      {47.20575, 8.5},
	`GEO:-1,2,300;crs=wgs84?z=3`: {-1, 2},
	`(47.5 −8.25)`:               {47.5, -8.25},
	`47,8`:                       {47, 8},
	`47,5 8,25`:                  {47.5, 8.25},
	`47,5 8`:                     {47.5, 8},
	`47 8,5`:                     {47, 8.5},
	`47,5; 8`:                    {47.5, 8},
	`47, 8,5`:                    {47, 8.5},
	`-33,5 151`:                  {-33.5, 151},
	`47,5 8.25`:                  {47.5, 8.25},
	`47.5,8`:                     {47.5, 8},
	`47,8.25`:                    {47, 8.25},
	`47,5° N 8° E`:               {47.5, 8},
	`47 12,345 8 30`:             {47.20575, 8.5},
	`47 30,8 15`:                 {47.5, 8.25},
	`47°30,8°15`:                 {47.5, 8.25},
	`47,5,8,25`:                  {47.5, 8.25},
	`47,5; 8,25`:                 {47.5, 8.25},
	`n47 12,345 e8 30,000`:       {47.20575, 8.5},
	`47 12.345 8 30`:             {47.20575, 8.5},
	`47° 8° 30'`:                 {47, 8.5},
	`8.25°W 47.5°N`:              {47.5, -8.25},
	`33º 51′ 24.5″ S, 151˚12’55.1’’ E`:       {-33.856806, 151.215306},
	`69°35'00.0"N 19°E`:                      {69.583333, 19},
	`４７.５，８.２５`:                              {47.5, 8.25},
	`8FVC9G8F+6X`:                            {47.3655625, 8.5249375},
	`8fvc9g8f+6xq`:                           {47.3655875, 8.524984},
	`47d12'20.7"N 8d30'0"E`:                  {47.20575, 8.5},
	`47:12:20.7N 8:30E`:                      {47.20575, 8.5},
	`47 deg 12' 20.70" N, 8 deg 30' 0.00" E`: {47.20575, 8.5},
	`47° 17' 60", 8° 30' 0",`:                {47.3, 8.5},
	`geo:0,0?q=47.2,8.5(Gate)`:               {47.2, 8.5},
	`geo:0,0?q=47.5,8.25`:                    {47.5, 8.25},
	`Zürich 9G8F+6X`:                         {47.3655625, 8.5249375},
	`St. Gallen, 9G8F+6X`:                    {47.3655625, 8.5249375},
	`8FVC0000+`:                              {47.5, 8.5},
	`9G8F+6X Zürich`:                         {47.3655625, 8.5249375},
	`2G2F+22`:                                {47.0000625, 8.5225625},
	`XGXF+XX`:                                {46.9999375, 8.5249375}, // in the next cell to the south
}

func TestParse(t *testing.T) {
	near := &Point{47.2, 8.5}
	for text, want := range typed {
		got, err := Parse(text, near)
		if err != nil || math.Abs(got.Lat-want.Lat) > 1e-6 || math.Abs(got.Lon-want.Lon) > 1e-6 {
			t.Errorf("%s: got %v (%v), want %v", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "the old mill", "47.5", "47.5, 8.25, 3", "47,5,8", "91, 8", "47, 181", "NaN, NaN", "Inf, 0",
		"1e1, 2", "47 12 8",
		`69°34'60.1"N 19°E`, "47° 60, 8", "47.5° 12, 8", "N47 N8", "N47, 8", "S-47 E8", "N47S E8",
		"geo:0,0?q=Gate", "geo:47,8;crs=moon", "8FVC9G8F+6", "8FVC0000+22", "8F+6X", "XFVC9G8F+6X", "9G8F+",
	} {
		if got, err := Parse(text, near); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
	if got, err := Parse("9G8F+6X", nil); err == nil {
		t.Errorf("a short code without a reference is read as %v", got)
	}
}

func TestLetterOFollowsLanguages(t *testing.T) {
	const rejected = 0
	for languages, want := range map[string]float64{
		"de": 8.5, "en de-CH": 8.5, "fr": -8.5, "es fr": -8.5, "de fr": rejected, "en": rejected, "": rejected,
	} {
		got, err := Parser{Languages: strings.Fields(languages)}.Parse("N 47° 12.345 O 008° 30.000")
		if got.Lon != want || (err != nil) != (want == rejected) {
			t.Errorf("in %q: got %v (%v), want the longitude %v", languages, got, err, want)
		}
	}
}

// FuzzParse checks that a parsed point is valid and survives printing.
func FuzzParse(f *testing.F) {
	for text := range typed {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text, &Point{-89.9, 179.9})
		if err != nil {
			return
		}
		if again, err := Parse(p.String(), nil); !p.Valid() || err != nil || again != p {
			t.Fatalf("%q is %v, and that is %v (%v)", text, p, again, err)
		}
	})
}
