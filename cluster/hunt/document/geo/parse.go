package geo

import (
	"errors"
	"strconv"
	"strings"

	"golang.org/x/text/width"

	"cairn/cluster/hunt/lazyregexp"
)

var (
	errFormat = errors.New(`write the latitude and then the longitude, as in 47.20575, 8.5 or N 47° 12.345 E 8° 30.000`)
	errSixty  = errors.New("minutes and seconds must be less than 60")
	errRange  = errors.New("the latitude comes first and is at most 90 degrees; the longitude is at most 180")
)

// marks maps what keyboards and word processors produce to ASCII signs and one degree sign.
var marks = strings.NewReplacer(
	"''", `"`, "’’", `"`, "′′", `"`, "″", `"`, "”", `"`, "“", `"`,
	"′", "'", "’", "'", "‘", "'", "´", "'", "º", "°", "˚", "°", "−", "-", "–", "-",
)

const decimal = `\d+(?:\.\d+)?`

var (
	geoURI       = lazyregexp.New(`^GEO:(-?` + decimal + `),(-?` + decimal + `)(?:,-?` + decimal + `)?((?:;[^;?]+)*)(\?.*)?$`)
	decimalComma = lazyregexp.New(`(\d),(\d)`)
	signedNumber = lazyregexp.New(`[+-]?` + decimal)
	degrees      = lazyregexp.New(`[+-]?` + decimal + ` ?°`)
	hemisphere   = lazyregexp.New(`[NSEW]`)
	// coordinate captures a hemisphere or a sign, degrees, minutes, seconds and a hemisphere.
	coordinate = lazyregexp.New(`^([NSEW+-]?) ?(` + decimal + `)` +
		`(?:(?: ?° ?| )(` + decimal + `)(?:(?: ?' ?| )(` + decimal + `)(?: ?")?|(?: ?')?)|(?: ?°)?) ?([NSEW]?)$`)
)

// Parser reads positions. The zero value takes neither a short Plus Code nor the letter O.
type Parser struct {
	// Near is a place close to the position, which completes a short Plus Code.
	Near *Point
	// Languages are the codes of those in which the text may be. They decide whether O is east or west.
	Languages []string
}

// Parse is Parser.Parse without languages. near may be nil.
func Parse(text string, near *Point) (Point, error) { return Parser{Near: near}.Parse(text) }

// Parse reads a position in one of these forms:
//
//	47.5, 8.25                      decimal degrees, also with decimal commas
//	N 47° 12.345 E 008° 30.000      degrees and minutes
//	33°51'24.5"S 151°12'55.1"E      degrees, minutes and seconds, also as 33d51'24.5"S or 33:51:24.5S
//	geo:47.20575,8.5;u=35           a geo URI (RFC 5870), or Android's geo:0,0?q=47.2,8.5(Gate)
//	8FVC9G8F+6X, 9G8F+6X Zurich     a Plus Code; a short one means the place closest to Near
//
// The latitude comes first unless hemispheres say otherwise. The error tells the author how to correct the text.
func (parser Parser) Parse(text string) (Point, error) {
	text = strings.Join(strings.Fields(strings.ToUpper(width.Fold.String(marks.Replace(text)))), " ")
	text = strings.Trim(text, "()[] ")
	text = parser.respell(text)

	var p Point
	var err error
	switch code := plusCode.FindStringSubmatch(text); {
	case code != nil:
		p, err = decodePlusCode(code[1], code[2], parser.Near)
	case strings.HasPrefix(text, "GEO:"):
		p, err = parseURI(text)
	default:
		p, err = parsePair(text)
	}
	if err == nil && !p.Valid() {
		return Point{}, errRange
	}
	return p, err
}

var (
	// labeledPin is how Android shares a place. Its label may have lost the closing parenthesis.
	labeledPin = lazyregexp.New(`^GEO:0,0\?Q=(-?` + decimal + `), ?(-?` + decimal + `) ?(?:\(.*)?$`)
	// townFirst is a Plus Code after the name of a place.
	townFirst  = lazyregexp.New(`^\pL[^+]*[ ,]([` + plusDigits + `]{4,8}\+[` + plusDigits + `]{2,}(?:[ ,].*)?)$`)
	degreeWord = lazyregexp.New(`(\d) ?(?:DEG|D)`)
	colons     = lazyregexp.New(`(\d):(\d+):(\d)`)
	colon      = lazyregexp.New(`(\d):(\d)`)
)

// meaningOfO is the hemisphere that O stands for, by language: Ost and oost, but ouest, oeste, ovest and oest.
var meaningOfO = map[string]string{"de": "E", "nl": "E", "fr": "W", "es": "W", "pt": "W", "it": "W", "ca": "W"}

// respell rewrites other notations, in capitals, to those that the rest of Parse reads.
func (parser Parser) respell(text string) string {
	text = strings.TrimRight(text, ",;)] ")
	text = townFirst.ReplaceAllString(labeledPin.ReplaceAllString(text, "GEO:$1,$2"), "$1")
	if strings.HasPrefix(text, "GEO:") || plusCode.MatchString(text) {
		return text
	}

	text = degreeWord.ReplaceAllString(text, "$1°")
	text = colon.ReplaceAllString(colons.ReplaceAllString(text, "$1°$2'$3"), "$1°$2")

	// If the languages disagree, as German and French do, the O stays and the text is rejected.
	hemisphere := ""
	for _, code := range parser.Languages {
		base, _, _ := strings.Cut(code, "-")
		if meaning, known := meaningOfO[base]; known && hemisphere != "" && meaning != hemisphere {
			return text
		} else if known {
			hemisphere = meaning
		}
	}
	if hemisphere == "" {
		return text
	}
	return strings.ReplaceAll(text, "O", hemisphere)
}

func parseURI(text string) (Point, error) {
	m := geoURI.FindStringSubmatch(text)
	otherSystem := m != nil && strings.Contains(m[3], ";CRS=") && !strings.Contains(m[3], ";CRS=WGS84")
	if m == nil || otherSystem {
		return Point{}, errFormat
	}
	p := Point{number(m[1]), number(m[2])}
	if p == (Point{}) && m[4] != "" { // Android's geo:0,0?q=ADDRESS is a search
		return Point{}, errFormat
	}
	return p, nil
}

// parsePair reads a comma between digits as a decimal comma if that gives two coordinates, as in "47,5 8", and
// otherwise as their delimiter, as in "47,8".
func parsePair(text string) (Point, error) {
	pointed := decimalComma.ReplaceAllString(text, "$1.$2")
	ambiguous := strings.Count(text, ",") == 2 && decimalComma.MatchString(pointed) // as in "47,5,8"
	if p, err := parseDelimited(pointed); !ambiguous && !errors.Is(err, errFormat) {
		return p, err
	}
	return parseDelimited(text)
}

func parseDelimited(text string) (Point, error) {
	left, right := split(text)
	first, firstAxis, err := parseCoordinate(left)
	if err != nil {
		return Point{}, err
	}
	second, secondAxis, err := parseCoordinate(right)
	if err != nil {
		return Point{}, err
	}

	switch firstAxis + secondAxis {
	case "", "latlon":
		return Point{first, second}, nil
	case "lonlat":
		return Point{second, first}, nil
	}
	return Point{}, errFormat
}

// split separates two coordinates at a delimiter, a hemisphere or a degree sign, or else in the
// middle of their numbers.
func split(text string) (left, right string) {
	if i := strings.IndexAny(text, ",;/"); i >= 0 {
		return text[:i], text[i+1:]
	}

	i := 0
	letters := hemisphere.FindAllStringIndex(text, 3)
	signs := degrees.FindAllStringIndex(text, 3)
	numbers := signedNumber.FindAllStringIndex(text, 7)
	switch {
	case len(letters) == 2 && letters[0][0] == 0: // N 47 E 8
		i = letters[1][0]
	case len(letters) == 2: // 47 N 8 E
		i = letters[0][1]
	case len(signs) == 2:
		i = signs[1][0]
	case len(numbers) > 0 && len(numbers)%2 == 0:
		i = numbers[len(numbers)/2][0]
	}
	return text[:i], text[i:]
}

// parseCoordinate returns degrees, and the axis "lat" or "lon" if the text names a hemisphere.
func parseCoordinate(text string) (value float64, axis string, err error) {
	m := coordinate.FindStringSubmatch(strings.TrimSpace(text))
	if m == nil {
		return 0, "", errFormat
	}

	side := m[1] + m[5]
	deg := m[2]
	minutes := m[3]
	seconds := m[4]

	// Only the last of the numbers may have a fraction.
	inDegrees := minutes != "" && strings.Contains(deg, ".")
	inMinutes := seconds != "" && strings.Contains(minutes, ".")
	earlyFraction := inDegrees || inMinutes
	// Some converters round 59.9999 seconds up, and do not carry: they write 47.3 as 47° 17' 60".
	tooManySeconds := number(seconds) > 60
	switch {
	case len(side) > 1, earlyFraction:
		return 0, "", errFormat
	case number(minutes) >= 60 || tooManySeconds:
		return 0, "", errSixty
	}

	value = number(deg) + number(minutes)/60 + number(seconds)/3600
	if strings.ContainsAny(side, "-SW") { // not the sign of the degrees, which -0 would lose
		value = -value
	}
	switch side {
	case "N", "S":
		axis = "lat"
	case "E", "W":
		axis = "lon"
	}
	return value, axis, nil
}

// number converts digits that a pattern has matched. It returns 0 for "", and infinity on overflow.
func number(digits string) float64 {
	f, _ := strconv.ParseFloat(digits, 64)
	return f
}
