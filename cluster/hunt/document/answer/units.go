package answer

import (
	"slices"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// An amount is a number with a unit, such as "42 km" or "$5". If the answer is an amount, a guess may spell the unit in
// another way, or leave it out. If the answer is only a number, a guess may add a unit that the task names. At "How
// many minutes are in an hour?", the answer 60 accepts "60 min", but not "60 hours". Units are never converted.

// unitTable has the folded spellings of each unit, without their spaces. The first spelling is the unit's id. It is one
// table for all languages, because players mix them. The words after a bar also pass as a counted noun at a task that
// does not name them, as in a riddle that counts feet.
const unitTable = `
	ms | millisecond milliseconds millisekunden milisegundos millisecondes;
	s sec secs second seconds sek sekunde sekunden segundos secondes ثانيه ثوان ثواني 秒 | segundo seconde;
	min mins minute minutes minuten minuto minutos دقيقه دقايق 分;
	h hr hrs hour hours std stunde stunden hora horas heure heures ساعه ساعات 時間;
	day days tag tage tagen dia dias jour jours يوم يوما ايام 日;
	week weeks woche wochen semana semanas semaine semaines اسبوع اسابيع 週間;
	month months monat monate monaten mes meses mois شهر شهرا اشهر شهور 月 か月 ヶ月;
	yr yrs year years jahr jahre jahren ano anos ans annee annees سنه سنوات عام عاما 年間;
	decades jahrzehnte decadas decennies;
	centuries jahrhunderte siglos siecles 世紀;

	mm millimeter millimeters millimetres milimetros ミリ | millimetre milimetro;
	cm centimeters centimetres zentimeter centimetros センチ | centimeter centimetre centimetro;
	m meter meters metre metres metro metros متر امتار メートル;
	km kms kilometer kilometers kilometres kilometros كيلومتر キロ キロメートル | kilometre kilometro;
	in inch inches;
	ft | foot feet;
	yd yards | yard yds;
	mi mile miles meilen millas;
	km/h kmh kph kilometersperhour kilometresperhour kilometerprostunde kilometrosporhora kilometresparheure;
	mph milesperhour;
	m/s meterspersecond metrespersecond meterprosekunde metrosporsegundo metresparseconde;

	cm2 cm^2 squarecentimeters squarecentimetres centimetroscuadrados centimetrescarres | quadratzentimeter;
	m2 m^2 squaremeters squaremetres metroscuadrados metrescarres | quadratmeter;
	km2 km^2 squarekilometers squarekilometres kilometroscuadrados kilometrescarres | quadratkilometer;
	acres;
	ha hectares hektar;
	cm3 cm^3 cubiccentimeters cubiccentimetres centimetroscubicos centimetrescubes | kubikzentimeter;
	m3 m^3 cubicmeters cubicmetres metroscubicos metrescubes | kubikmeter;
	ml milliliter milliliters millilitres | millilitre mililitros;
	l liter liters litre litres litro litros لتر リットル;
	pints;
	gallons | gallon gal;

	mg | milligram milligrams milligramm miligramos milligrammes;
	g gram grams gramm gramos grammes غرام جرام グラム | gramo gramme;
	kg kgs kilo kilos kilograms kilogramm kilogramos kilogrammes كيلو キロ キログラム | kilogram kilogramo kilogramme;
	t ton tons tonnes tonnen toneladas | tonne;
	oz ounces | ounce;
	lb lbs pound pounds pfund;

	° degree degrees grad grados degres درجه درجات 度 | deg grado degre;
	°c c celsius degreesc degreescelsius gradcelsius gradoscelsius degrescelsius;
	°f f fahrenheit degreesf degreesfahrenheit gradfahrenheit gradosfahrenheit degresfahrenheit;
	kelvin;
	v | volt volts voltios;
	w | watt watts vatios;
	kw | kilowatt kilowatts;
	n | newton newtons;
	j | joule joules julios;
	kj | kilojoule kilojoules;
	hz | hertz;
	ω | ohm ohms;

	$ dollar dollars dolares ドル | dolar usd;
	€ euro euros | eur;
	£ pound pounds pfund | gbp;
	¥ yen 円;
	¢ ct cent cents centimos centimes;
	p pence;
	francs franken | chf;
	pesos;

	% percent prozent porciento pourcent بالميه パーセント | percentage porcentaje pourcentage;
	× x | times mal fach veces fois`

// unitSpelling is a symbol or a word of unitTable.
type unitSpelling struct {
	text      string
	ids       []string // "pounds" has two
	countable bool     // it follows the bar
}

// unitSpellings has katakana also as hiragana, because a guess is read in both.
var unitSpellings = sync.OnceValue(func() map[string]*unitSpelling {
	spellings := map[string]*unitSpelling{}
	for row := range strings.SplitSeq(norm.NFKD.String(unitTable), ";") {
		words := strings.Fields(row)
		for i, word := range words {
			if word == "|" {
				continue
			}
			if spellings[word] == nil {
				spellings[word] = &unitSpelling{text: word, countable: slices.Contains(words[:i], "|")}
				spellings[strings.Map(toHiragana, word)] = spellings[word]
			}
			spellings[word].ids = append(spellings[word].ids, words[0])
		}
	}
	return spellings
})

// implied returns the units that a guess may have where an answer or a task has this spelling. "100 degrees" will do
// for "100 °C", but not the other way around.
func (u *unitSpelling) implied() []string {
	if id := u.ids[0]; id == "°c" || id == "°f" {
		return []string{id, "°"}
	}
	return u.ids
}

// cutUnit returns the longest unit with which some tokens begin, or nil, and the tokens after it.
func cutUnit(tokens []token) (unit *unitSpelling, rest []token) {
	const maxTokens = 3 // as in "km/h"
	var buf [64]byte
	text, rest := buf[:0], tokens
	for i := range min(len(tokens), maxTokens) {
		text = append(text, tokens[i].text...)
		if u := unitSpellings()[string(text)]; u != nil {
			unit, rest = u, tokens[i+1:]
		}
	}
	return unit, rest
}

// leadingUnits are the spellings that may precede their number.
var leadingUnits = strings.Fields("$ € £ ¥ usd eur gbp chf × x")

// cutAmount is like cutNumber, but also takes a unit before or after the number. unit is nil if there is none.
func (r *textReader) cutAmount(tokens []token) (value string, unit *unitSpelling, rest []token) {
	if len(tokens) > 1 && tokens[1].gap <= spaceGap && slices.Contains(leadingUnits, tokens[0].text) {
		unit, tokens = unitSpellings()[tokens[0].text], tokens[1:]
	}

	value, rest = r.cutNumber(tokens)
	switch {
	case value == "", unit != nil && strings.HasSuffix(value, ordinalMark):
		return "", nil, nil
	case unit == nil && !strings.HasSuffix(value, ordinalMark):
		unit, rest = cutUnit(rest)
	}
	return value, unit, rest
}

// amountOfAnswer returns the readings of an answer in numberShape, if it is an amount.
func (r *textReader) amountOfAnswer(text string, tokens []token) (readings []reading) {
	value, unit, rest := r.cutAmount(r.withoutArticles(tokens))
	isOrdinal := strings.HasSuffix(text, "º") // in Spanish; folding makes a degree sign of it
	if !r.forgiving || unit == nil || len(rest) > 0 || isOrdinal {
		return nil
	}
	if len(unit.text) == 1 && onlyLetters(unit.text) && !isUnitLetter(text, value) {
		return nil
	}

	for _, id := range unit.implied() {
		readings = append(readings, reading{key: value, unit: id})
	}

	// A share is another number without its sign, unless the task asks for percent.
	if r.notation.isNatural() && unit.ids[0] == "%" && !r.taskNames(unit) {
		return readings
	}

	// For a number and one word, countsSomething decides whether the word may be left out: "50 Cent" is a name.
	if isNoun := len(tokens) == 2 && r.isCountedNoun(&tokens[1]); !isNoun {
		readings = append(readings, reading{key: value})
	}
	return readings
}

// isUnitLetter reports whether the single letter beside the number of an answer is a unit. It has to guess: "5 m" and
// "x400" are amounts, but "3M" is a name, "2x" is algebra, and "1960s" is a decade.
func isUnitLetter(text, value string) bool {
	text = strings.TrimRight(trim(text), ".")
	if strings.HasPrefix(text, "x") || strings.HasPrefix(text, "X") {
		return len(value) > 1 && isASCII(text) // folding makes x10 of x¹⁰
	}

	letter := last([]rune(text))
	standsApart := strings.HasSuffix(text, " "+string(letter))
	switch letter {
	case 'x', 'X':
		return len(value) > 2
	case 's':
		return standsApart || !strings.HasSuffix(value, "0")
	case 'C', 'F', 't':
		return standsApart
	}
	return strings.ContainsRune("mglLhVWNJ", letter)
}

// maxUnitSearch is the number of bytes of a task in which units are searched for.
const maxUnitSearch = 2 << 10

// anySpelling precedes the id of a unit in Guessable.Units. The other elements are words, which must be typed alike.
const anySpelling = "="

var (
	// beforeGivenUnit are the words after which a task gives an amount, as it does with a number: "in an hour".
	beforeGivenUnit = strings.Fields("a an one per each every ein eine einem einer pro un una une por par")
	// beforeAskedUnit are the words after which even one or two letters are a unit, unlike the s of "what's".
	beforeAskedUnit = strings.Fields("in into to many viele en cuantos")
	// shortWords are symbols that are more often words of a task.
	shortWords = strings.Fields("in mi ha ms oz")
)

// NamedUnits returns the value of Guessable.Units for a clue, given its task in each language. It is nil unless
// the clue is forgiving, and has an answer that may be a number.
func (c *Guessable) NamedUnits(tasks []string) (named []string) {
	mayBeNumber := c.Has(Text) || c.Has(Number)
	if len(c.Forgiving) == 0 || !mayBeNumber {
		return nil
	}

	for _, task := range tasks {
		named = append(named, unitsOfTask(appendFolded(nil, task[:min(len(task), maxUnitSearch)]))...)
	}
	slices.Sort(named)
	return slices.Compact(named)
}

func unitsOfTask(folded []rune) (named []string) {
	var asked, given []string
	previous := &token{}
	tokens := appendTokens(nil, folded, "")
	for len(tokens) > 0 {
		unit, rest := cutUnit(tokens)
		if unit == nil {
			previous, tokens = &tokens[0], tokens[1:]
			continue
		}

		// Each word of "miles per hour" may also be typed by itself.
		words := tokens[:len(tokens)-len(rest)]
		for i := range words {
			if word := unitSpellings()[words[i].text]; word != nil && isWholeWord(&words[i]) {
				named = append(named, word.text)
			}
		}

		isDoubtful := (len(unit.text) == 1 && onlyLetters(unit.text)) || slices.Contains(shortWords, unit.text)
		leadsNumber := slices.Contains(leadingUnits, unit.text) && len(rest) > 0 && rest[0].isCardinal()
		switch {
		case previous.isCardinal(), leadsNumber, slices.Contains(beforeGivenUnit, previous.text):
			given = append(given, unit.implied()...)
		case !isDoubtful, slices.Contains(beforeAskedUnit, previous.text):
			asked = append(asked, unit.implied()...)
		}
		previous, tokens = &words[len(words)-1], rest
	}

	// Japanese has no spaces. It asks for a unit by putting 何 before it.
	if slices.ContainsFunc(folded, func(c rune) bool { return unicode.Is(unicode.Han, c) }) {
		text := string(folded)
		for _, unit := range unitSpellings() {
			if !isASCII(unit.text) && strings.Contains(text, unit.text) {
				named = append(named, unit.text)
			}
			if !isASCII(unit.text) && strings.Contains(text, "何"+unit.text) {
				asked = append(asked, unit.ids...)
			}
		}
	}

	// "How many cm are in 2 m?" asks for cm alone. "What is 2 m plus 3 m?" asks for the unit that it gives.
	if asked == nil {
		asked = given
	}
	for _, id := range asked {
		named = append(named, anySpelling+id)
	}
	return named
}

// taskNames reports whether the task names a unit.
func (r *textReader) taskNames(unit *unitSpelling) bool {
	return slices.ContainsFunc(r.units, func(named string) bool {
		id, isID := strings.CutPrefix(named, anySpelling)
		return named == unit.text || (isID && slices.Contains(unit.ids, id))
	})
}
