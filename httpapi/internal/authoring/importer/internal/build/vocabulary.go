package build

import (
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// questionTypes has the values of the column Kind, with their words joined. They include those of Quizizz and Blooket.
var questionTypes = func() map[string]QuestionType {
	m := map[string]QuestionType{}
	for t, names := range map[QuestionType]string{
		Unspecified: "geo gps checkin choice multiplechoice singlechoice mcq mc truefalse auswahl opciónmúltiple " +
			"qcm 選択式 اختيارمنمتعدد",
		TypedText:   "text typing fillintheblank shortanswer freitext texto texte 記述式 نص",
		TypedNumber: "number zahl número nombre 数値 رقم",
		scannedCode: "code qr código",
		allOptions:  "checkbox multipleselect multiselect mehrfachauswahl 複数選択",
		photoTask:   "photo foto draw 写真 صورة",
		staffTask:   "staff poll",
		openTask:    "open openended essay",
	} {
		for name := range strings.FieldsSeq(names) {
			m[strings.Join(decode.Words(name), "")] = t
		}
	}
	return m
}()

// truths has the words with which a table says that an option is right or wrong.
var truths = map[bool][]string{
	true:  strings.Fields("true yes y x correct right wahr ja richtig vrai oui verdadero sí si ✓ ✔ ○ 〇 نعم"),
	false: strings.Fields("false no n wrong incorrect falsch nein faux non falso - × لا"),
}

// commonWords has frequent words that only one of these languages has.
var commonWords = map[string]string{
	"en": "the what which is of and you who how your",
	"de": "der die das ist und ich welche welcher wie nicht ein eine wer",
	"es": "el los las cual qué y una por soy del quien con",
	"fr": "le les est et je quel quelle une dans suis du combien",
}

// truthWords has the words for true and false. The first two are the options of a statement.
var truthWords = [][]string{
	{"True", "False"},
	{"Yes", "No"},
	{"Wahr", "Falsch"},
	{"Richtig", "Falsch"},
	{"Ja", "Nein"},
	{"Verdadero", "Falso"},
	{"Vrai", "Faux"},
	{"Oui", "Non"},
	{"Vero", "Falso"},
	{"○", "×", "〇", "✕"},
	{"صح", "خطأ", "صحيح", "خطا"},
}

// AsksForExplanation matches a task that teams answer in their own words.
var AsksForExplanation = lazyregexp.New(`(?im)(?:^|[.?] )¿?(?:explain|describe|discuss|compare|justify|` +
	`erkläre|beschreibe|begründe|erläutere|explica|justifica|explique|décri[sv]|justifie)(?:n|e?z)?[ ,]|説明し|اشرح`)

// AsksWhy matches a question whose answer may be a word or an explanation.
var AsksWhy = lazyregexp.New(`(?i)^¿?(?:why|warum|wieso|por qué|pourquoi|لماذا) |なぜ`)

// AnswerLabel is a pattern for the word before an answer. It has many languages, because a label that is missed shows
// the answer to the players.
const AnswerLabel = `(?:(?:the )?(?:correct |right )?answer|ans|correct(?: option)?|solution|sol|` +
	`(?:richtige )?antwort|richtig|(?:auf)?l(?:ö|oe)sung(?:swort)?|` +
	`respuesta(?: correcta)?|soluci[oó]n|rta|rpta|resp|(?:bonne )?r[ée]ponse(?: correcte)?|r[ée]p|` +
	`risposta(?: corretta| esatta)?|soluzione|resposta(?: correta)?|solução|antwoord|oplossing|svar|vastaus|` +
	`odpowiedź|odpověď|megoldás|válasz|răspuns(?: corect)?|cevap|jawaban|đáp án|(?:правильный )?ответ|отгадка|` +
	`відповідь|απάντηση|答え|こたえ|正解|解答|回答|答案|答|정답|उत्तर|` +
	`(?:ال)?[إا]جابة(?: الصحيحة)?|(?:ال)?جواب(?: الصحيح)?|الحل)`

// labelInTask matches a task that goes on with its answer.
var labelInTask = lazyregexp.New(`(?i)[.?!(\n]\s*` + AnswerLabel + `\s*[:：]\s*[\pL\pN]`)

// PointsWord is a pattern for the word after a number of points.
const PointsWord = `(?:points?|pts?|marks?|punkte?|pkt|puntos?|ptos?|punti|pontos?|punten|点|ポイント|نقاط|نقطة)`

// pointsRemark captures a remark on points, such as "(1 mark for each name)" or "(half a point)". After the last
// sentence of a task, the word may be shortened or missing, as in "(0,5 P.)", "[2.5]" and "($200)".
var pointsRemark = lazyregexp.New(`(?im)[(\[]([^()]*(?:\d|½|half(?: a)?) ?` + PointsWord + `(?:[^\pL()\]][^()\]]*)?)[)\]]|` +
	`[.?!]\s*[(\[]((?:\d[.,]5|\d?½) ?\pL{0,2}\.?|\p{Sc}[\d.,]+)[)\]]$`)

// counts has the words for the numbers from 2.
var counts = []string{
	"2 ２ two both zwei beide beiden dos deux 二", "3 ３ three drei tres trois 三", "4 ４ four vier cuatro quatre 四",
	"5 ５ five fünf cinco cinq 五", "6 six sechs seis", "7 seven sieben siete sept", "8 eight", "9 nine",
}

// countOf has the number for each of those words, as decode.Words returns it.
var countOf = func() map[string]int {
	m := map[string]int{}
	for i, words := range counts {
		for _, word := range decode.Words(words) {
			m[word] = i + 2
		}
	}
	return m
}()

// asksForSeveral matches a task such as "Name two colors" or "Which three countries". It captures the verb of a task
// that leaves the selection to the players, and the count.
var asksForSeveral = func() *lazyregexp.Regexp {
	count := `(` + strings.ReplaceAll(strings.Join(counts, " "), " ", "|") + `)`
	return lazyregexp.New(`(?i)(?:^|\PL)(?:(name|list|give|state|identify|mention|write(?: down)?|` +
		`nenne|nennt|nennen sie|nombra|menciona|cita|escribe|cite[sz]?|nomme[sz]?|donne[sz]?)|` +
		`which|what|are|choose|select|pick|tick|welche|wähle|cuáles|son|elige|quel(?:le)?s|sont|choisis(?:sez)?) ` +
		`(?:(?:any|the|all|at least|me|die|mindestens|l[aeo]s) )*` + count + `(?: \pL|[.:]?(?:\)|$)|[.:] )|` +
		count + `つ(?:答え|挙げ|書|選)`)
}()

// countsNoThings matches a number that is not the count of what is asked for, as in "the 2 wheeled vehicle".
var countsNoThings = lazyregexp.New(`(?i)(?:\d|two|three|four|five|six|seven|eight|nine) ` +
	`(?:\pL+ed|letter|digit|word|syllable|dimensional|point|times?|plus|minus|in|as|to|of the letters)\b`)

// asksForAll matches a task that wants every right option or answer. It captures the verb of one that is typed.
var asksForAll = lazyregexp.New(`(?i)\b(?:(name|list|nenne|nombra|cite[sz]?)|select|choose|tick|check|mark|pick|wähle|` +
	`kreuze|markiere|selecciona|marca|elige|coche[sz]?|sélectionne[sz]?)(?:n sie)? ` +
	`(?:all|every|alle|tod[ao]s|tous|toutes)\b|that apply|(?:multiple|more than one) (?:correct )?answer|` +
	`mehrfachauswahl|mehrere antworten|varias respuestas|plusieurs réponses|(?:すべて|全て)選`)

// asksInPlural matches a question such as "Which of these are mammals?"
var asksInPlural = lazyregexp.New(`(?i)\b(?:which\b.* are|welche\b.* sind|cuáles|(?:les)?quel(?:le)?s)\b`)
