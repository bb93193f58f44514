package schema

import (
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/internal/decode"
)

// headerNames lists the names that people give to columns, in English, German, Spanish, French, Japanese and Arabic,
// and the commonest in Italian, Dutch, Portuguese, Polish, Russian, Chinese and Indonesian. The words of a name are
// joined. See ParseHeader for what else may differ.
var headerNames = map[Meaning]string{
	ID: "id key slug",
	Title: "title name station stop label waypoint control titel posten título nombre estación parada titre " +
		"nom étape balise タイトル 題名 名前 名称 地点 عنوان اسم محطة",
	Prompt: "prompt question questions questiontext description desc text riddle task puzzle frage fragen " +
		"fragetext aufgabe rätsel beschreibung pregunta preguntas textodelapregunta enunciado acertijo adivinanza " +
		"tarea descripción textedelaquestion énoncé énigme devinette consigne questiontitle definition définition " +
		"definición q ques qn front mission challenge statement fragestellung aussage vorderseite reto prueba " +
		"intitulé libellé défi domanda domande quesito indovinello vraag vragen raadsel opdracht pergunta " +
		"perguntas questão enigma charada 問題 問題文 設問 質問 問い クイズ なぞなぞ سؤال أسئلة نصسؤال لغز مهمة وصف " +
		"pytanie zagadka вопрос вопросы загадка задание 题目 題目 问题 soal pertanyaan problem stem quiz mcq 문제 질문 " +
		"soru câuhỏi otázka kérdés întrebare spørgsmål spørsmål 题干",
	SomeClue: "clue clues cluetext",

	Answer: "acceptedanswer acceptedanswers alternativeanswer alternativeanswers alsoaccepted flag flags " +
		"alternateanswer alternateanswers otheranswers codeword password passwort lösungswort akzeptierteantwort " +
		"respuestaaceptada réponseacceptée 別解 إجابةمقبولة",
	SomeAnswer: "answer answers antwort antworten respuesta respuestas réponse réponses ans answertext response " +
		"back rückseite resp rep risposta risposte antwoord antwoorden resposta respostas 答え 答 回答 解答 こたえ إجابة " +
		"جواب odpowiedź odp ответ 答案 jawaban truefalse trueorfalse wahrfalsch vraifaux " +
		"verdaderofalso 답 cevap odpověď válasz răspuns svar",
	CorrectAnswer: "correctanswer correctanswers rightanswer answerkey richtigeantwort richtigeantworten " +
		"korrekteantwort respuestacorrecta respuestascorrectas bonneréponse bonnesréponses réponsecorrecte " +
		"correctans answercorrect answertrue antwortrichtig correctresponse goodanswer trueanswer richtigelösung " +
		"rispostacorretta rispostaesatta rispostagiusta juisteantwoord goedeantwoord juistantwoord goedantwoord " +
		"correctantwoord respostacorreta respostacerta gabarito 正解 正答 إجابةصحيحة جوابصحيح " +
		"poprawnaodpowiedź правильныйответ верныйответ 正确答案 正確答案 kunci kuncijawaban jawabanbenar 정답 " +
		"doğrucevap đápán đápánđúng",
	CorrectMark: "correct right iscorrect correctoption correctchoice richtig korrekt richtigeoption correcta " +
		"correcto opcióncorrecta correcte bonneoption rightoption corretta esatta juist goed correta " +
		"richtige richtiger korrekte correctas bonne bon correctes correto corretto juiste " +
		"alternativacorreta صحيح صحيحة خيارصحيح",
	RightOption: "correctindex answerindex correctanswerindex correctoptionindex correctnumber correctletter " +
		"correctanswernumber nummerderrichtigenantwort númerodelarespuestacorrecta numérodelabonneréponse 正解番号 " +
		"正答番号 رقمإجابةصحيحة",
	Option: "option options choice choices answeroption answerchoice optionen auswahl antwortmöglichkeit " +
		"antwortmöglichkeiten antwortoption opción opciones alternativa choix proposition propositions opt " +
		"alternative alternatives possibleanswers alternativas opzione opzioni scelta optie opties keuze opção " +
		"opções 選択肢 خيار خيارات اختيار opcja вариант вариантответа 选项 選項 pilihan opsi 보기 선택지 seçenek op",
	WrongOption: "wrong incorrect wronganswer wronganswers incorrectanswer incorrectanswers wrongoption distractor " +
		"falsch falscheantwort falscheantworten incorrecta respuestaincorrecta mauvaiseréponse fausseréponse " +
		"fausse distracteur distractors answerwrong antwortfalsch incorrectoption falseanswer wrongchoice " +
		"mauvaisesréponses respuestasincorrectas rispostaerrata rispostasbagliata foutantwoord fouteantwoord " +
		"falsche mauvaise incorrectas incorreta errada errata fout fake piège leurre 오답 " +
		"respostaerrada respostaincorreta 不正解 誤答 خاطئة إجابةخاطئة",
	SomeSolution: "solution lösung solución solutions term word begriff wort mot palabra lösungen soluzione " +
		"oplossing solução حل leadsto nextlocation",
	SomePlace: "hidingplace hidingspot versteck escondite cachette 隠し場所",
	Solution: "explanation answerexplanation erklärung erläuterung explicación explication feedback rationale " +
		"explanations reason begründung justificación 해설 解析 pembahasan " +
		"spiegazione uitleg explicação 解説 解説文 شرح تفسير",

	Kind: "kind answertype answerkind questiontype fragetyp antworttyp tipodepregunta tipoderespuesta " +
		"typedequestion typederéponse 問題形式 形式 نوعسؤال",
	Code: "code qrcode qr códigoqr codeqr qrコード رمزqr",
	Points: "points point score value pts punkte puntos puntuación marks punktzahl punti punten pontos 点数 配点 " +
		"punkty mark defaultmark pointvalue maxpoints 得点 ポイント نقاط درجة",
	Hint: "hint hints hinweis hinweise tipp pista pistas indice indices tip ayuda suggerimento indizio dica " +
		"ヒント تلميح",
	HintCost: "hintcost cost costs kosten tippkosten coste costo coût ヒントのコスト تكلفة",
	Round: "round category section group layer runde kategorie thema ronda categoría tema manche catégorie " +
		"kategoria categoria thème topic onderwerp categorie argomento ラウンド カテゴリ カテゴリー 分類 جولة فئة",
	Tags:     "tags tag schlagwörter etiquetas étiquettes タグ وسوم",
	Attempts: "attempts maxattempts versuche intentos essais tentatives 回答回数 محاولات",
	Requires: "requires requirements unlock after prerequisite prerequisites voraussetzung requiere prérequis " +
		"前提条件 يتطلب",
	Picture: "picture image imagelink imageurl photo img gxmedialinks bild foto imagen 画像 写真 صورة",
	Files: "files file attachment attachments datei dateien anhang archivo archivos fichier fichiers ファイル " +
		"ملف",
	TimeLimit: "timelimit timeinseconds time timer seconds zeitlimit zeit sekunden tiempo límitedetiempo temps " +
		"limitedetemps tempo tijd 制限時間 وقت",
	SomeLevel: "difficulty level schwierigkeit dificultad difficulté niveau nivel 難易度 صعوبة",
	Unused:    "no nr num number nummer número index idx letter questionnumber questionno 番号 問題番号 رقم",

	Lat: "lat latitude breitengrad latitud 緯度 خطعرض",
	Lon: "lon lng long longitude längengrad longitud 経度 خططول",
	Position: "position coordinates coords location gps latlon latlng latlong koordinaten coordenadas " +
		"coordonnées place ort standort lugar ubicación lieu emplacement 座標 場所 إحداثيات مكان",
	WKT:    "wkt geometry geom thegeom",
	X:      "x xcoord pointx",
	Y:      "y ycoord pointy",
	Radius: "radius radiusm rayon 半径 نصفقطر",
}

// fillerWords do not change the meaning of a name, as in "HTML of the question" and "Image URL".
var fillerWords = strings.Fields("text texte texto testo html content of the to for in de la del du da der die des " +
	"url link path seconds sec")

// KeepsBack reports whether a cell says that its row is not for teams, such as "hidden" below "State", or "no" below
// "Active".
func KeepsBack(header, cell string) bool {
	name, _, _ := SplitName(header)
	return keptBack.MatchString(strings.Join(name, "") + "=" + strings.TrimSpace(decode.Truncate(cell, MaxHeader)))
}

var keptBack = lazyregexp.New(`(?i)^(?:(?:state|status|visibility|estado|statut)=(?:hidden|locked|draft|private|` +
	`inactive|disabled|unpublished|archived|deleted|versteckt|entwurf|oculto|borrador|caché|brouillon)|` +
	`(?:is)?(?:visible|active|enabled|published|sichtbar|aktiv|activo|actif)=(?:no?|false|0|nein|falsch|non|faux|falso)|` +
	`(?:is)?(?:hidden|draft|disabled|deleted|versteckt|oculto|cache)=(?:y|yes|true|1|x|ja|wahr|oui|vrai|s[ií]))$`)

// TotalWords matches what a table calls the row of its sums.
var TotalWords = lazyregexp.New(`(?i)^(?:total(?:e|s| points| score)?|summe|gesamt|totaal|合計|المجموع):?$`)

// ordinals are the ways to count options, in the form that words returns.
var ordinals = [][]string{
	strings.Fields("1 2 3 4 5 6 7 8 9 10 11 12"),
	strings.Fields("a b c d e f g h"),
	strings.Fields("ア イ ウ エ オ"),
	strings.Fields("١ ٢ ٣ ٤ ٥ ٦"),
	strings.Fields("ا ب ج د ه"),
	strings.Fields("اول ثاني ثالث رابع"),
	strings.Fields("اولي ثانيه ثالثه رابعه"),
}
