package answer

import (
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// A unit after a number is forgiven only if the task names it. At "How many minutes are in an hour?", the answer 60
// accepts "60 minutes", but not "60 hours".

// units has the common units of time, length, weight, volume, temperature and money, in Alnum forms. It is one list for
// all languages, because players mix them. "Feet" is missing, because riddles count them.
var units = strings.Fields(norm.NFKD.String(`
	sec secs seconds min mins minute minutes hour hours hrs day days week weeks month months year years yrs decades
	centuries inch inches yards mile miles meter meters metre metres millimeters millimetres centimeters centimetres
	kilometers kilometres kms mph kmh kph acres hectares gram grams kilo kilos kilograms kgs ton tons tonnes ounces
	pound pounds lbs liter liters litre litres milliliters millilitres pints gallons degree degrees celsius fahrenheit
	kelvin dollar dollars euro euros cent cents pence francs yen
	sekunde sekunden sek minuten stunde stunden std tag tage tagen woche wochen monat monate monaten jahr jahre jahren
	jahrzehnte jahrhunderte millimeter zentimeter kilometer meilen hektar gramm kilogramm tonnen pfund milliliter grad
	franken
	segundos minuto minutos hora horas dia dias semana semanas mes meses ano anos decadas siglos metro metros milimetros
	centimetros kilometros millas gramos kilogramos toneladas litro litros grados dolares pesos centimos
	secondes heure heures jour jours semaine semaines mois ans annee annees decennies siecles grammes kilogrammes degres
	centimes
	ثانيه ثوان ثواني دقيقه دقايق ساعه ساعات يوم يوما ايام اسبوع اسابيع شهر شهرا اشهر شهور سنه سنوات عام عاما متر امتار
	كيلومتر كيلو غرام جرام لتر درجه درجات
	秒 分 時間 日 週間 月 か月 ヶ月 年間 世紀 円 度 ミリ センチ メートル キロ キロメートル グラム キログラム リットル ドル`))

// isUnit reports whether a word is a unit, in any spelling that a guess is read in.
func isUnit(word string) bool { return slices.ContainsFunc(units, sameSounds(word)) }

// sameSounds returns a test for a word, in which katakana equals hiragana.
func sameSounds(word string) func(string) bool {
	word = strings.Map(toHiragana, word)
	return func(other string) bool {
		if other == word {
			return true
		}
		return !isASCII(other) && strings.Map(toHiragana, other) == word
	}
}

// maxUnitSearch is the number of bytes of a task in which units are searched for.
const maxUnitSearch = 2 << 10

// NamedUnits returns the value of Guessable.Units for a clue, given its task in each language. It is nil unless
// the clue is forgiving, and has an answer that may be a number.
func (c *Guessable) NamedUnits(tasks []string) (named []string) {
	mayBeNumber := c.Has(Text) || c.Has(Number)
	if len(c.Forgiving) == 0 || !mayBeNumber {
		return nil
	}

	for _, task := range tasks {
		folded := string(appendFolded(nil, task[:min(len(task), maxUnitSearch)]))
		words := map[string]bool{}
		for word := range strings.FieldsFuncSeq(folded, func(c rune) bool { return !isLetter(c) }) {
			words[word] = true
		}

		hasNoSpaces := strings.ContainsFunc(folded, func(c rune) bool { return unicode.Is(unicode.Han, c) })
		for _, unit := range units {
			inUnspacedText := hasNoSpaces && !isASCII(unit) && strings.Contains(folded, unit)
			if words[unit] || inUnspacedText {
				named = append(named, unit)
			}
		}
	}
	slices.Sort(named)
	return slices.Compact(named)
}

// isOtherUnit reports whether a word of a guess is a unit that the task does not name.
func (r *textReader) isOtherUnit(t *token) bool {
	return isUnit(t.text) && !slices.ContainsFunc(r.units, sameSounds(t.text))
}
