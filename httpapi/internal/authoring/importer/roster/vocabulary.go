package roster

import (
	"strings"

	"cairn/cluster/hunt/lazyregexp"
	"cairn/httpapi/internal/authoring/importer/schema"
)

// rosterNames is headerNames for lists of entrants. A name that says whose name a column holds, such as "Team name" or
// "Nom de l'élève", is understood from its parts; see parseRosterHeader.
var rosterNames = map[schema.Meaning]string{
	schema.TeamName: "mannschaftsname gruppenname groepsnaam nazwadrużyny названиекоманды チーム名 班名 グループ名 队名",
	someName: "name names fullname displayname nickname namen vollständigername vorundnachname nachnamevorname " +
		"vornamenachname namevorname vornamename firstandlastname firstlastname nombre nombres nombrecompleto " +
		"nombreyapellidos nombreyapellido apellidosynombre apellidosynombres nombresyapellidos nom noms " +
		"nomcomplet nometprénom nomprénom prénomnom prénometnom nome nomecompleto nomeecognome cognomeenome " +
		"nominativo naam volledigenaam 氏名 名前 お名前 なまえ 姓名 اسم اسمكامل اسمثلاثي اسمرباعي " +
		"imięinazwisko nazwiskoiimię имя фио фамилияимя nama namalengkap",
	schema.GivenName: "firstname first fname givenname given forename vorname rufname prénom prénoms nombredepila " +
		"primernombre voornaam roepnaam primeironome imię 名 اسمشخصي",
	schema.FamilyName: "lastname last lname familyname family surname nachname familienname zuname nomdefamille " +
		"apellido apellidos primerapellido segundoapellido apellidopaterno apellidomaterno cognome tussenvoegsel " +
		"achternaam sobrenome apelido nazwisko фамилия 姓 名字 苗字 اسمعائلة لقب نسب",
	someTeam: "team teams squad crew patrol mannschaft mannschaften staffel equipo equipos équipe équipes " +
		"squadra squadre ploeg equipa drużyna команда チーム 班 فريق",
	somePerson: "participant participants player players student students pupil pupils child kid runner athlete " +
		"rider competitor entrant guest attendee person teilnehmer teilnehmerin teilnehmende schüler schülerin " +
		"schülerinnen schülers spieler läufer kind kindes participante participantes alumno alumna alumnos " +
		"alumnoa estudiante estudiantes jugador corredor atleta élève élèves étudiant joueur coureur concurrent " +
		"enfant partecipante alunno studente deelnemer leerling speler aluno 選手 選手名 生徒 生徒氏名 児童氏名 参加者 参加者名 طالب " +
		"طالبة تلميذ مشارك متسابق لاعب",
	someMember: "member members coach teacher captain leader contact mitglied mitglieder kapitän ansprechpartner " +
		"miembro miembros integrante integrantes capitán membre membres capitaine membri leden membros メンバー 代表者 " +
		"أعضاء قائد",
	someGroup: "race event course distance wettbewerb strecke bahn circuit épreuve prueba group groups gruppe " +
		"grupo groupe gruppo groep 種目 グループ مجموعة группа",
	schema.Division: "division división divisione divisie divisão 部門",
	// OE2010 calls the short name of a class "Short" and "Kurz".
	someClass: "class classname category cat agegroup ageclass agecategory grade form yeargroup homeroom section " +
		"classlevel gradelevel yearlevel klassenstufe " +
		"short klasse kategorie altersklasse ak wertungsklasse wertung kurz clase categoría curso classe " +
		"catégorie categoria klas categorie turma escalão クラス 組 学級 カテゴリー カテゴリ فئة صف فصل " +
		"kategoria klasa категория класс 班级 组别 kelas",
	schema.Categories: "categories kategorien categorías",
	schema.StartsAt: "start startsat starttime startzeit salida horadesalida départ heurededépart partenza " +
		"oradipartenza starttijd partida スタート スタート時刻 開始時刻 وقتبدء وقتانطلاق",
	schema.TimeLimit: "limit timelimit zeitlimit límitedetiempo tiempolímite limitedetemps tempslimite 制限時間",
	schema.ID:        "id teamid",
	// Microsoft Forms records when each person began and completed the form.
	formEnd: "completiontime fertigstellungszeit horadefinalización heuredefin 完了時刻",
	schema.Unused: "club school college university verein schule colegio école società vereniging clube 所属 学校 مدرسة " +
		"bib bibno bibnumber startnumber stno startnummer startnr stnr dorsal dossard pettorale номер ゼッケン " +
		"no role email emailaddress mail phone mobile timestamp country nation city age gender sex dob " +
		"dateofbirth birthdate number nr notes comment ort alter geschlecht jahrgang geburtsdatum telefon " +
		"zeitstempel correo edad sexo teléfono courriel âge sexe datedenaissance età sesso leeftijd geslacht " +
		"idade 番号 出席番号 性別 年齢 ふりがな رقم جنس عمر",
}

// limitUnits has the units of time.ParseDuration, by the words for them.
var limitUnits = map[string]string{
	"h": "h", "hh": "h", "hr": "h", "hrs": "h", "hour": "h", "hours": "h", "std": "h", "stunde": "h", "stunden": "h",
	"hora": "h", "horas": "h", "heure": "h", "heures": "h",
	"m": "m", "mm": "m", "mn": "m", "min": "m", "mins": "m", "minute": "m",
	"minutes": "m", "minuten": "m", "minutos": "m",
	"s": "s", "ss": "s", "sec": "s", "seconds": "s", "sek": "s", "sekunden": "s", "segundos": "s", "secondes": "s",
}

// fillerWords are left out of the name of a roster's column, in the form that words returns.
var fillerWords = strings.Fields("what is the of your our s please enter full wie lautet dein euer ihr eures des der " +
	"cual es tu su el de del la l d du votre ton quel est le di della van het do da")

// vacancyWords matches what a draw or a start list has in a place that nobody has taken.
var vacancyWords = lazyregexp.New(`(?i)^\(?(?:bye|tb[acd]|va[ck]ante?|reserved?|none|freilos|frei|exempt|libre|` +
	`[-–—?]+|n/a|null|nan)(?: ?\d+)?\)?$`)

// gradebookRows matches the rows that Canvas adds to a class.
var gradebookRows = lazyregexp.New(`(?i)^(?:points possible|student, test|test student)$`)

// roleHeader matches the name of a column that tells students from teachers.
var roleHeader = lazyregexp.New(`(?i)^(?:r[oô]les?|rol|rollen?)\d?$`)
