# Two hours in any town, with nothing to hang up. Teams choose their own order, so 40 can start together.
# Photos count at once. In the inbox, give the best a bonus; those that you accept appear on the big screen.
id: company-rally
languages: [en, de, es, fr]
title: {en: Out of Office, de: Außer Haus, es: Fuera de la oficina, fr: Hors du bureau}
description:
  en: Two hours, one town and no meetings. Stay together, go on foot, and ask before you photograph anyone. The other teams will see your photos, also on the big screen.
  de: Zwei Stunden, eine Stadt, keine Besprechung. Bleibt zusammen, geht zu Fuß und fragt, bevor ihr jemanden fotografiert. Die anderen Teams sehen eure Fotos, auch auf der Leinwand.
  es: Dos horas, una ciudad y ninguna reunión. Id juntos y a pie, y pedid permiso antes de fotografiar a alguien. Los demás equipos verán vuestras fotos, también en la pantalla grande.
  fr: Deux heures, une ville, aucune réunion. Restez ensemble, allez à pied et demandez avant de photographier quelqu’un. Les autres équipes verront vos photos, y compris sur le grand écran.
intro:
  en: |
    The annual report goes to print in two hours, and somebody has deleted it. All of it. **You are the new editors.**

    Take new pictures, recover the figures and find the right words, in any order. The most points win, and the jury gives a bonus for flair.
  de: |
    In zwei Stunden geht der Jahresbericht in den Druck, und jemand hat ihn gelöscht. Komplett. **Ihr seid die neue Redaktion.**

    Macht neue Bilder, rettet die Zahlen und findet die richtigen Worte, in beliebiger Reihenfolge. Die meisten Punkte gewinnen, und für Einfälle gibt die Jury einen Bonus.
  es: |
    La memoria anual va a imprenta en dos horas y alguien la ha borrado. Entera. **Sois la nueva redacción.**

    Haced fotos nuevas, recuperad las cifras y encontrad las palabras, en cualquier orden. Gana quien sume más puntos, y el jurado premia el ingenio.
  fr: |
    Le rapport annuel part à l’impression dans deux heures, et quelqu’un l’a effacé. En entier. **Vous êtes la nouvelle rédaction.**

    Refaites les photos, retrouvez les chiffres et les mots justes, dans l’ordre de votre choix. Le meilleur score gagne, et le jury récompense l’audace.
ending:
  en: |
    The presses are running. The old report has just turned up, as *final_v7_REALLY_final*, but nobody wants it back.

    **Thank you, editors!** Join the others at the big screen for the photos and the winners.
  de: |
    Die Druckmaschinen laufen. Eben ist der alte Bericht aufgetaucht, als *final_v7_WIRKLICH_final*, aber niemand will ihn zurück.

    **Danke, liebe Redaktion!** Kommt zur Leinwand, dort gibt es die Fotos und die Siegerehrung.
  es: |
    La imprenta está en marcha. Acaba de aparecer la memoria antigua, como *final_v7_AHORA_SÍ*, pero ya nadie la quiere.

    **¡Gracias, redacción!** Venid a la pantalla grande para ver las fotos y conocer a los ganadores.
  fr: |
    Les presses tournent. L’ancien rapport vient de réapparaître, sous le nom *final_v7_VRAIMENT_final*, mais personne n’en veut plus.

    **Merci à la rédaction !** Rendez-vous devant le grand écran pour les photos et le palmarès.
brand: {logo: logo.svg, cover: cover.svg, color: "#4338a8"}
photos: {slideshow: true, feed: true}
clock: {start: team, limit: 2h, grace: 5m}
show_answers: true
finish_clue: print
place_requires: nothing # a team that plays until its time is up is ranked like any other

rounds:
  - id: pictures
    title: {en: The pictures, de: Die Bilder, es: Las imágenes, fr: Les images}
  - id: figures
    title: {en: The figures, de: Die Zahlen, es: Las cifras, fr: Les chiffres}
  - id: words
    title: {en: The words, de: Die Worte, es: Las palabras, fr: Les mots}

clues:
  - id: cover
    round: pictures
    title: {en: The cover, de: Das Titelbild, es: La portada, fr: La couverture}
    points: 30
    prompt:
      en: Find the grandest entrance nearby, and pose in front of it like a band on its first album.
      de: Sucht den prächtigsten Eingang der Gegend und posiert davor wie eine Band auf ihrem ersten Album.
      es: Buscad la entrada más imponente de la zona y posad como un grupo en su primer disco.
      fr: Trouvez l’entrée la plus majestueuse du quartier et posez comme un groupe sur son premier album.
    answers: [{kind: photo, review: after}]

  - id: board
    round: pictures
    title: {en: The new board member, de: Neu im Vorstand, es: El nuevo fichaje, fr: La nouvelle recrue}
    points: 30
    prompt:
      en: Find a statue or a face on a poster. Show it in tough negotiations with your team.
      de: Findet eine Statue oder ein Gesicht auf einem Plakat. Zeigt euch in harten Verhandlungen damit.
      es: Buscad una estatua o una cara en un cartel. Mostradla en plena negociación con vuestro equipo.
      fr: Trouvez une statue ou un visage sur une affiche. Montrez-vous en pleine négociation avec votre recrue.
    answers: [{kind: photo, review: after}]

  - id: growth
    round: pictures
    title: {en: Enormous growth, de: Enormes Wachstum, es: Crecimiento enorme, fr: Une croissance énorme}
    points: 40
    prompt:
      en: Use perspective so that one of you holds the rest of the team in one hand.
      de: Nutzt die Perspektive so, dass eine Person den Rest des Teams auf einer Hand trägt.
      es: Usad la perspectiva para que una persona sostenga al resto del equipo en una mano.
      fr: Jouez avec la perspective pour qu’une personne tienne le reste de l’équipe dans sa main.
    answers: [{kind: photo, review: after}]

  - id: history
    round: pictures
    title: {en: A long tradition, de: Lange Tradition, es: Una larga tradición, fr: Une longue tradition}
    points: 30
    prompt:
      en: Find the earliest year that is written on a building or plaque. Pose beside it as our founders.
      de: Findet die älteste Jahreszahl an einem Haus oder auf einer Tafel. Posiert daneben als unsere Gründer.
      es: Buscad el año más antiguo escrito en un edificio o una placa. Posad al lado como nuestros fundadores.
      fr: Trouvez l’année la plus ancienne inscrite sur un bâtiment ou une plaque. Posez à côté comme nos fondateurs.
    answers: [{kind: photo, review: after}]

  - id: deal
    round: pictures
    title: {en: The deal of the year, de: Das Geschäft des Jahres, es: El negocio del año, fr: L’affaire de l’année}
    points: 50
    prompt:
      en: Start with a pen. Trade it with strangers three times, always for something better. Show what you end up with.
      de: Beginnt mit einem Kugelschreiber. Tauscht dreimal mit Fremden, immer gegen etwas Besseres. Zeigt das Ergebnis.
      es: Empezad con un bolígrafo. Haced tres trueques con desconocidos, siempre por algo mejor. Enseñad el resultado.
      fr: Partez d’un stylo. Faites trois échanges avec des inconnus, toujours contre mieux. Montrez le résultat.
    answers: [{kind: photo, review: after}]

  - id: logo
    round: pictures
    title: {en: The green logo, de: Das grüne Logo, es: El logo verde, fr: Le logo vert}
    points: 30
    prompt:
      en: Go to a park, and make our logo from what lies on the ground. Leave the place tidier than you found it.
      de: Geht in einen Park und legt unser Logo aus dem, was am Boden liegt. Hinterlasst den Ort sauberer als vorher.
      es: Id a un parque y formad nuestro logo con lo que haya en el suelo. Dejad el sitio más limpio que antes.
      fr: Dans un parc, composez notre logo avec ce qui traîne au sol. Laissez l’endroit plus propre qu’avant.
    answers: [{kind: photo, review: after}]

  - id: meeting
    round: figures
    title: {en: The head count, de: Die Belegschaft, es: La plantilla, fr: Les effectifs}
    points: 30
    prompt:
      en: At the staff party, everyone clinked glasses once with everyone else. The minutes record 253 clinks. How many people came?
      de: Auf der Betriebsfeier haben alle einmal mit allen angestoßen. Laut Protokoll klirrte es 253-mal. Wie viele waren da?
      es: En la fiesta de empresa, cada persona brindó una vez con cada una de las demás. El acta recoge 253 brindis. ¿Cuántas personas fueron?
      fr: À la fête du personnel, chacun a trinqué une fois avec tous les autres. Le compte rendu note 253 tintements. Combien de personnes sont venues ?
    answers: [{kind: number, value: 23}]
    attempts: {limit: 3, cost: 5}
    hints:
      - id: help
        cost: 10
        text:
          en: Four people clink 1 + 2 + 3 times.
          de: Bei vier Personen klirrt es 1 + 2 + 3 Mal.
          es: Cuatro personas brindan 1 + 2 + 3 veces.
          fr: Quatre personnes trinquent 1 + 2 + 3 fois.
    solution:
      en: "**23**, because 23 × 22 / 2 = 253."
      de: "**23**, denn 23 × 22 / 2 = 253."
      es: "**23**, porque 23 × 22 / 2 = 253."
      fr: "**23**, car 23 × 22 / 2 = 253."

  - id: pages
    round: figures
    title: {en: The page count, de: Der Umfang, es: Las páginas, fr: La pagination}
    points: 30
    prompt:
      en: Numbering the old report from page 1 took exactly 282 digits. How many pages did it have?
      de: Die Seitenzahlen des alten Berichts hatten ab Seite 1 zusammen genau 282 Ziffern. Wie viele Seiten hatte er?
      es: Para numerar la memoria antigua desde la página 1 hicieron falta 282 dígitos. ¿Cuántas páginas tenía?
      fr: Il a fallu 282 chiffres pour numéroter l’ancien rapport à partir de la page 1. Combien de pages avait-il ?
    answers: [{kind: number, value: 130}]
    attempts: {limit: 3, cost: 5}
    hints:
      - id: help
        cost: 10
        text:
          en: The first 99 pages take 189 digits.
          de: Die ersten 99 Seiten brauchen 189 Ziffern.
          es: Las primeras 99 páginas llevan 189 dígitos.
          fr: Les 99 premières pages utilisent 189 chiffres.
    solution:
      en: "99 + (282 − 189) / 3 = **130** pages."
      de: "99 + (282 − 189) / 3 = **130** Seiten."
      es: "99 + (282 − 189) / 3 = **130** páginas."
      fr: "99 + (282 − 189) / 3 = **130** pages."

  - id: safe
    round: figures
    title: {en: The safe, de: Der Tresor, es: La caja fuerte, fr: Le coffre}
    points: 40
    prompt:
      en: The accounts are behind four different digits that add up to 19. The first is three times the last. The second is one more than the third. The code is odd.
      de: Die Bilanz liegt hinter vier verschiedenen Ziffern mit der Summe 19. Die erste ist das Dreifache der letzten. Die zweite ist um eins größer als die dritte. Der Code ist ungerade.
      es: Las cuentas están tras cuatro cifras distintas que suman 19. La primera es el triple de la última. La segunda supera en uno a la tercera. El código es impar.
      fr: Les comptes sont protégés par quatre chiffres différents dont la somme est 19. Le premier est le triple du dernier. Le deuxième dépasse le troisième de un. Le code est impair.
    answers: [{kind: number, value: 3871}]
    attempts: {limit: 3, cost: 5}
    hints:
      - id: help
        cost: 10
        text:
          en: The last digit can only be 1 or 3.
          de: Die letzte Ziffer kann nur 1 oder 3 sein.
          es: La última cifra solo puede ser 1 o 3.
          fr: Le dernier chiffre ne peut être que 1 ou 3.
    solution:
      en: The code is **3871**.
      de: Der Code ist **3871**.
      es: El código es **3871**.
      fr: Le code est **3871**.

  - id: slogan
    round: words
    title: {en: The slogan, de: Der Slogan, es: El eslogan, fr: Le slogan}
    points: 20
    prompt:
      en: Write our new slogan. Use only words that you can see on signs from where you stand.
      de: Schreibt unseren neuen Slogan. Nehmt nur Wörter, die ihr von eurem Standort aus auf Schildern seht.
      es: Escribid nuestro nuevo eslogan. Usad solo palabras que veáis en letreros desde donde estáis.
      fr: Écrivez notre nouveau slogan, uniquement avec des mots visibles sur les enseignes autour de vous.
    answers: [{kind: open, review: after}]

  - id: common
    round: words
    title: {en: About us, de: Über uns, es: Quiénes somos, fr: "Qui sommes-nous ?"}
    points: 20
    prompt:
      en: What is the most surprising thing that all of you have in common? Work does not count.
      de: Was ist das Überraschendste, das ihr alle gemeinsam habt? Die Arbeit zählt nicht.
      es: ¿Qué es lo más sorprendente que tenéis todos en común? El trabajo no cuenta.
      fr: Quel est votre point commun le plus surprenant ? Le travail ne compte pas.
    answers: [{kind: open, review: after}]

  - id: print
    round: words
    title: {en: Off to print, de: Ab in den Druck, es: A imprenta, fr: Bon à tirer}
    unlock: {at_least: 3}
    prompt:
      en: Have you done all that you can? Then hand in your report. After that you cannot add anything.
      de: Habt ihr alles erledigt, was geht? Dann gebt euren Bericht ab. Danach könnt ihr nichts mehr nachreichen.
      es: ¿Habéis hecho todo lo posible? Entregad vuestra memoria. Después no podréis añadir nada.
      fr: Vous avez fait tout votre possible ? Rendez votre rapport. Ensuite, vous ne pourrez plus rien ajouter.
    answers: [{kind: continue}]
