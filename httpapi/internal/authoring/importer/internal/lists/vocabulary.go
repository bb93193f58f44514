package lists

import (
	"strings"

	"cairn/cluster/hunt/lazyregexp"
)

// The words by which a list is understood, as parts of patterns that ignore case. They cover the languages of the
// player app.
const (
	answersLabel = `(?:answers|answer key|answer sheet|solutions|antworten|(?:auf)?l(?:ö|oe)sungen|respuestas|` +
		`soluciones|solucionario|r[ée]ponses|corrig[ée]|risposte|soluzioni|respostas|gabarito|antwoorden|` +
		`oplossingen|odpowiedzi|răspunsuri|ответы|解答一覧|答え合わせ|(?:ال)?[إا]جابات|الأجوبة|الحلول)`
	hintLabel        = `(?:hint|tip|tipp|hinweis|hilfe|ayuda|pista|indice|astuce|clue|ヒント|تلميح)`
	explanationLabel = `(?:explanation|fun fact|erkl[äa]rung|erläuterung|explicaci[oó]n|explication|解説|(?:ال)?شرح)`
	hidingLabel      = `(?:hiding (?:place|spot)|hid(?:e|den)(?: (?:it|this|the next clue|next clue))?(?: in| at)?|` +
		`leads to|location|place|where|versteck|fundort|ort|escondite|lugar|cachette|lieu|隠し場所|場所|المخبأ|المكان)`
	positionLabel = `(?:gps|coordinates|coords|map|koordinaten|coordenadas|coordonnées|座標|الإحداثيات)`
	truthWord     = `(?:true|false|wahr|falsch|verdadero|falso|vrai|faux)`

	// itemWord begins an item, as in "Question 3:".
	itemWord = `(?:question|riddle|clue|task|mission|challenge|puzzle|station|stop|no|nr|q|ｑ|` +
		`(?:scherz)?frage|rätsel|aufgabe|hinweis|posten|pregunta|adivinanza|acertijo|pista|prueba|reto|parada|` +
		`[ée]nigme|devinette|indice|[ée]tape|défi|domanda|indovinello|pergunta|vraag|вопрос|загадка|` +
		`問題|もんだい|なぞなぞ|クイズ|問|第|(?:ال)?سؤال|(?:ال)?لغز|س)`
	// countingWord is a number of an item in Arabic, which is usually written out.
	countingWord = `(?:الأول|الثاني|الثالث|الرابع|الخامس|السادس|السابع|الثامن|التاسع|العاشر|الحادي)(?: عشر)?`

	// decoration matches the symbols and the bracket before a label, as in "✅ Answer:" and "(Answer: piano)".
	decoration = `(?:[\p{So}\x{fe0f}→⇒>•*–—-]\s*)*[(（\[【]?\s*`
)

// pattern returns the concatenation of parts, which ignores case.
func pattern(parts ...string) *lazyregexp.Regexp {
	return lazyregexp.New(`(?i)` + strings.Join(parts, ""))
}

var (
	// titleWords matches what a list calls itself.
	titleWords = pattern(`quiz|trivia|hunt\b|riddles|questions|clues|challenges?\b|missions|\blist\b|trail|`,
		`true or false|wahr oder falsch|verdadero o falso|vrai ou faux|`,
		`rätsel|fragen|aufgaben|jagd|suche\b|rall(y|ye)|adivinanzas|acertijos|preguntas|búsqueda|yincana|gymkhana|`,
		`devinettes|énigmes|chasse|défis|クイズ|なぞなぞ|宝探し|ألغاز|أسئلة|مسابقة`)
	// roundHeading matches a line such as "Round 2: Sports".
	roundHeading = pattern(`^(?:\pL+ )?(?:round|part|section|level|category|runde|teil|kategorie|ronda|parte|manche|`,
		`partie|الجولة)(?:\s*(?:\d+|[IVX]+|one|two|three|four|five|six)\b|\s*:|$)`)
	// placePhrase matches the start of a hiding place, such as "under the bed".
	placePhrase = pattern(`^(?:in|inside|under|behind|on|near|by|at|next to|anywhere|`,
		`im|unter|hinter|auf|am|beim?|neben|`,
		`en|debajo|detrás|dentro|junto|dans|sous|derrière|sur|près)\s`)
	// hidingRemark matches what an author says about a clue, such as "This one led them to the shed."
	hidingRemark = pattern(`\b(?:(?:this|that) (?:one|clue) (?:goes|went|was|is hidden|leads|led)|`,
		`(?:leads|led|takes|took|sends|sent) (?:them|him|her|the kids) to|`,
		`(?:i|we) (?:hid|taped|put|placed|left) (?:this|the next)|`,
		`(?:dieser hinweis|dieser zettel|das) führte? (?:sie |die kinder )?(?:zu[mr]?|in)|`,
		`esta pista (?:va|lleva)|cet indice (?:va|mène))\b`)
	// remark matches what a task has in parentheses that is no answer.
	remark = pattern(`^(?:\d+\s*(?:letters?|words?|buchstaben|wörter|letras|lettres|文字)|`,
		`(?:if|no|not|optional|bonus|e\.g|see|note|nb|must|z\. ?b|wenn|falls|si)[ .:].*|optional|bonus|`,
		`true (?:or|/) false|t/f|easy|medium|hard)$`)
)
