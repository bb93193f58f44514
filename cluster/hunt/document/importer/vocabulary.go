package importer

import "strings"

// headerNames lists the names that people give to columns, in English, German, Spanish, French, Japanese and Arabic.
// The words of a name are joined. See parseHeader for what else may differ.
var headerNames = map[Meaning]string{
	ID: "id key slug",
	Title: "title name station stop label waypoint control titel posten título nombre estación parada " +
		"titre nom étape balise タイトル 題名 名前 名称 地点 عنوان اسم محطة",
	Prompt: "prompt question questions questiontext description desc text riddle task puzzle " +
		"frage fragen fragetext aufgabe rätsel beschreibung pregunta preguntas textodelapregunta enunciado " +
		"acertijo adivinanza tarea descripción textedelaquestion énoncé énigme devinette consigne " +
		"問題 問題文 設問 質問 問い クイズ سؤال أسئلة نصسؤال لغز مهمة وصف",
	someClue: "clue",

	Answer: "acceptedanswer acceptedanswers alternativeanswer alternativeanswers alsoaccepted flag flags " +
		"lösungswort akzeptierteantwort respuestaaceptada réponseacceptée 別解 إجابةمقبولة",
	someAnswer: "answer answers antwort antworten respuesta respuestas réponse réponses " +
		"答え 答 回答 解答 إجابة جواب",
	correctAnswer: "correctanswer correctanswers rightanswer answerkey richtigeantwort richtigeantworten " +
		"korrekteantwort respuestacorrecta respuestascorrectas bonneréponse bonnesréponses réponsecorrecte " +
		"正解 正答 إجابةصحيحة جوابصحيح",
	correctMark: "correct right iscorrect correctoption correctchoice richtig korrekt richtigeoption " +
		"correcta correcto opcióncorrecta correcte bonneoption صحيح صحيحة خيارصحيح",
	RightOption: "correctnumber correctletter correctanswernumber nummerderrichtigenantwort " +
		"númerodelarespuestacorrecta numérodelabonneréponse 正解番号 正答番号 رقمإجابةصحيحة",
	Option: "option options choice choices answeroption answerchoice optionen auswahl antwortmöglichkeit " +
		"antwortmöglichkeiten antwortoption opción opciones alternativa choix proposition propositions " +
		"選択肢 خيار خيارات اختيار",
	WrongOption: "wrong incorrect wronganswer wronganswers incorrectanswer incorrectanswers wrongoption distractor " +
		"falsch falscheantwort falscheantworten incorrecta respuestaincorrecta mauvaiseréponse fausseréponse " +
		"fausse distracteur 不正解 誤答 خاطئة إجابةخاطئة",
	someSolution: "solution lösung solución حل",
	Solution: "explanation answerexplanation erklärung erläuterung explicación explication " +
		"解説 شرح تفسير",

	Kind: "kind answertype answerkind questiontype fragetyp antworttyp tipodepregunta tipoderespuesta " +
		"typedequestion typederéponse 問題形式 形式 نوعسؤال",
	Code:     "code qrcode qr códigoqr codeqr qrコード رمزqr",
	Points:   "points point score value pts punkte puntos puntuación 点数 配点 得点 ポイント نقاط درجة",
	Hint:     "hint hints hinweis hinweise tipp pista pistas indice indices ヒント تلميح",
	HintCost: "hintcost cost kosten tippkosten coste costo coût ヒントのコスト تكلفة",
	Round: "round category section group layer runde kategorie thema ronda categoría tema manche catégorie " +
		"thème ラウンド カテゴリ カテゴリー 分類 جولة فئة",
	Tags:     "tags tag schlagwörter etiquetas étiquettes タグ وسوم",
	Attempts: "attempts maxattempts versuche intentos essais tentatives 回答回数 محاولات",
	Requires: "requires requirements unlock after prerequisites voraussetzung requiere prérequis 前提条件 يتطلب",
	Picture:  "picture image imagelink imageurl photo img gxmedialinks bild foto imagen 画像 写真 صورة",
	Files: "files file attachment attachments datei dateien anhang archivo archivos fichier fichiers " +
		"ファイル ملف",
	timeLimit: "timelimit timeinseconds",

	Lat: "lat latitude breitengrad latitud 緯度 خطعرض",
	Lon: "lon lng long longitude längengrad longitud 経度 خططول",
	Position: "position coordinates coords location gps latlon latlng latlong koordinaten coordenadas " +
		"coordonnées 座標 إحداثيات",
	WKT:    "wkt geometry geom thegeom",
	X:      "x xcoord pointx",
	Y:      "y ycoord pointy",
	Radius: "radius radiusm rayon 半径 نصفقطر",
}

// questionTypes has the values of the column Kind, with their words joined. They include those of Quizizz and Blooket.
var questionTypes = func() map[string]questionType {
	m := map[string]questionType{}
	for t, names := range map[questionType]string{
		unspecified: "geo gps checkin choice multiplechoice singlechoice mcq mc truefalse auswahl opciónmúltiple " +
			"qcm 選択式 اختيارمنمتعدد",
		typedText:   "text typing fillintheblank shortanswer freitext texto texte 記述式 نص",
		typedNumber: "number zahl número nombre 数値 رقم",
		scannedCode: "code qr código",
		allOptions:  "checkbox multipleselect multiselect mehrfachauswahl 複数選択",
		photoTask:   "photo foto draw 写真 صورة",
		staffTask:   "staff openended poll",
	} {
		for name := range strings.FieldsSeq(names) {
			m[strings.Join(words(name), "")] = t
		}
	}
	return m
}()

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
