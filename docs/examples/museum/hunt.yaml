# A permanent trail of about half an hour, for any collection. Hang the poster at the entrance, and each of the four
# station sheets beside a work in its color. Visitors can begin at any of them. For an audio guide, add a sound
# file to a clue's text.
id: paint-box
languages: [en, de, es, fr]
title:
  en: The Locked Paint Box
  de: Der verschlossene Malkasten
  es: La caja de pinturas cerrada
  fr: La boîte de couleurs fermée
description:
  en: Four colors, four secrets and one lock. A trail through the museum for ages eight and up, in about half an hour.
  de: Vier Farben, vier Geheimnisse und ein Schloss. Ein Rundgang durchs Museum ab acht Jahren, etwa eine halbe Stunde lang.
  es: Cuatro colores, cuatro secretos y un candado. Un recorrido de media hora por el museo, a partir de ocho años.
  fr: Quatre couleurs, quatre secrets et un cadenas. Un parcours d’une demi-heure dans le musée, dès huit ans.
intro:
  en: The painter Ida Morel left us a locked box. “It holds my best tool,” she wrote. “Find my four jars of color, and it is yours.”
  de: Die Malerin Ida Morel hinterließ uns einen verschlossenen Kasten. „Darin liegt mein bestes Werkzeug“, schrieb sie. „Findet meine vier Farbgläser, dann gehört es euch.“
  es: La pintora Ida Morel nos dejó una caja cerrada. «Guarda mi mejor herramienta», escribió. «Encontrad mis cuatro frascos de color y será vuestra».
  fr: La peintre Ida Morel nous a laissé une boîte fermée. « Elle contient mon meilleur outil, a-t-elle écrit. Trouvez mes quatre flacons de couleur, et il est à vous. »
ending:
  en: |
    The lock clicks. There is no brush inside, only a small mirror with two eyes in it: yours.

    **“That is the tool,”** says the last note. “Go back to the work you liked best, and look at it for one whole minute. What did you miss the first time?”
  de: |
    Das Schloss klickt. Im Kasten liegt kein Pinsel, nur ein kleiner Spiegel, und darin zwei Augen: eure.

    **„Das ist das Werkzeug“**, steht auf dem letzten Zettel. „Geht zu eurem Lieblingswerk zurück und schaut es eine ganze Minute an. Was habt ihr vorhin übersehen?“
  es: |
    El candado se abre. Dentro no hay ningún pincel, solo un espejito con unos ojos: los vuestros.

    **«Esa es la herramienta»**, dice la última nota. «Volved a la obra que más os gustó y miradla un minuto entero. ¿Qué se os escapó la primera vez?»
  fr: |
    Le cadenas s’ouvre. Pas de pinceau à l’intérieur, mais un petit miroir et deux yeux : les vôtres.

    **« Voilà l’outil »**, dit le dernier mot. « Retournez voir votre œuvre préférée et regardez-la une minute entière. Qu’aviez-vous manqué ? »
brand: {logo: logo.svg, cover: cover.svg, color: "#4b3a8f"}
public: true
registration: visitors
leaderboard: none
solutions: on_solve
show_answers: true
shuffle: true

stations:
  - id: red
    title: {en: The red jar, de: Das rote Glas, es: El frasco rojo, fr: Le flacon rouge}
  - id: blue
    title: {en: The blue jar, de: Das blaue Glas, es: El frasco azul, fr: Le flacon bleu}
  - id: purple
    title: {en: The purple jar, de: Das purpurne Glas, es: El frasco púrpura, fr: Le flacon pourpre}
  - id: yellow
    title: {en: The yellow jar, de: Das gelbe Glas, es: El frasco amarillo, fr: Le flacon jaune}

clues:
  - id: recipe
    title: {en: Ida’s recipe, de: Idas Rezept, es: La receta de Ida, fr: La recette d’Ida}
    points: 10
    prompt:
      en: A color begins as a powder. What did medieval painters take from the kitchen to make it stick to wood?
      de: Jede Farbe beginnt als Pulver. Was holten Maler im Mittelalter aus der Küche, damit es auf Holz haftet?
      es: Un color empieza siendo polvo. ¿Qué tomaban de la cocina los pintores medievales para fijarlo a la madera?
      fr: Une couleur est d’abord une poudre. Que prenaient les peintres du Moyen Âge à la cuisine pour la fixer sur le bois ?
    choices:
      - {id: butter, text: {en: Butter, de: Butter, es: Mantequilla, fr: Du beurre}}
      - {id: egg, text: {en: Egg yolk, de: Eigelb, es: Yema de huevo, fr: Du jaune d’œuf}}
      - {id: salt, text: {en: Salt, de: Salz, es: Sal, fr: Du sel}}
    answers: [{kind: choice, value: egg}]
    solution:
      en: Paint made with egg yolk is called tempera. It dries in minutes and lasts for centuries.
      de: Farbe mit Eigelb heißt Tempera. Sie trocknet in Minuten und hält Jahrhunderte.
      es: La pintura con yema de huevo se llama temple. Se seca en minutos y dura siglos.
      fr: La peinture au jaune d’œuf s’appelle la tempera. Elle sèche en quelques minutes et tient des siècles.
    after:
      en: Ida would have taken you on as an apprentice. Her jars are in the galleries, and any order will do.
      de: Ida hätte euch in die Lehre genommen. Ihre Gläser warten in den Sälen, die Reihenfolge ist egal.
      es: Ida os habría aceptado de aprendices. Sus frascos están en las salas, y el orden da igual.
      fr: Ida vous aurait pris comme apprentis. Ses flacons sont dans les salles, à trouver dans n’importe quel ordre.

  - id: red
    title: {en: The red jar, de: Das rote Glas, es: El frasco rojo, fr: Le flacon rouge}
    points: 10
    arrive: {station: red}
    directions:
      en: Look for a work with the red of rust and earth. Scan the sheet beside it.
      de: Sucht ein Werk mit dem Rot von Rost und Erde. Scannt das Blatt daneben.
      es: Buscad una obra con el rojo del óxido y la tierra. Escanead la hoja que hay al lado.
      fr: Cherchez une œuvre avec le rouge de la rouille et de la terre. Scannez la feuille à côté.
    prompt:
      en: |
        Cave painters pressed a palm to the rock and blew red earth around it. How many of these are **left** hands?

        ![Seven hands, with the thumb on the right, left, right, right, left, right and right](hands.svg)
      de: |
        Höhlenmaler legten die Handfläche an den Fels und pusteten rote Erde darüber. Wie viele **linke** Hände seht ihr?

        ![Sieben Hände, mit dem Daumen rechts, links, rechts, rechts, links, rechts und rechts](hands.svg)
      es: |
        Los pintores de las cuevas apoyaban la palma en la roca y soplaban tierra roja. ¿Cuántas de estas manos son **izquierdas**?

        ![Siete manos, con el pulgar a la derecha, izquierda, derecha, derecha, izquierda, derecha y derecha](hands.svg)
      fr: |
        Les peintres des grottes posaient la paume sur la roche et soufflaient de la terre rouge. Combien de mains **gauches** voyez-vous ?

        ![Sept mains, le pouce à droite, gauche, droite, droite, gauche, droite et droite](hands.svg)
    answers: [{kind: number, value: 5}]
    hints:
      - id: help
        text:
          en: Lay your left hand on the screen. Where is your thumb?
          de: Legt die linke Hand auf den Bildschirm. Wo ist der Daumen?
          es: Poned la mano izquierda sobre la pantalla. ¿Dónde queda el pulgar?
          fr: Posez la main gauche sur l’écran. Où est le pouce ?
    solution:
      en: Five. Most hands in real caves are left ones too, probably because the right hand held the paint. The red is ocher, an earth colored by iron.
      de: Fünf. Auch in echten Höhlen sind es meist linke Hände, wohl weil die rechte die Farbe hielt. Das Rot ist Ocker, von Eisen gefärbte Erde.
      es: Cinco. En las cuevas reales también abundan las izquierdas, quizá porque la derecha sujetaba la pintura. El rojo es ocre, una tierra teñida por el hierro.
      fr: Cinq. Dans les vraies grottes aussi, les mains gauches dominent, sans doute parce que la droite tenait la couleur. Ce rouge est de l’ocre, une terre colorée par le fer.
    after:
      en: |
        A note lies under the jar.

        > Red is jar **7**. It stands at neither end.
      de: |
        Unter dem Glas liegt ein Zettel.

        > Rot ist Glas **7**. Es steht nicht am Rand.
      es: |
        Hay una nota bajo el frasco.

        > El rojo es el frasco **7**. No está en ningún extremo.
      fr: |
        Un mot est glissé sous le flacon.

        > Le rouge est le flacon **7**. Il n’est à aucun bout.

  - id: blue
    title: {en: The blue jar, de: Das blaue Glas, es: El frasco azul, fr: Le flacon bleu}
    points: 10
    arrive: {station: blue}
    directions:
      en: Look for a work with the blue of an evening sky. Scan the sheet beside it.
      de: Sucht ein Werk mit dem Blau des Abendhimmels. Scannt das Blatt daneben.
      es: Buscad una obra con el azul del anochecer. Escanead la hoja que hay al lado.
      fr: Cherchez une œuvre avec le bleu d’un ciel du soir. Scannez la feuille à côté.
    prompt:
      en: Find the deepest blue in this work. The finest blue, ultramarine, could once cost as much as gold. What was it made of?
      de: Sucht das tiefste Blau in diesem Werk. Das feinste Blau, Ultramarin, war einst so teuer wie Gold. Woraus wurde es gemacht?
      es: Buscad el azul más intenso de esta obra. El mejor azul, el ultramar, llegó a costar tanto como el oro. ¿De qué se hacía?
      fr: Trouvez le bleu le plus profond de cette œuvre. Le plus beau bleu, l’outremer, a valu aussi cher que l’or. De quoi était-il fait ?
    choices:
      - {id: wings, text: {en: Butterfly wings, de: Aus Falterflügeln, es: De alas de mariposa, fr: D’ailes de papillon}}
      - {id: ink, text: {en: Squid ink, de: Aus Tintenfischtinte, es: De tinta de calamar, fr: D’encre de calmar}}
      - {id: stone, text: {en: A stone, de: Aus einem Stein, es: De una piedra, fr: D’une pierre}}
    answers: [{kind: choice, value: stone}]
    solution:
      en: Lapis lazuli was mined in Afghanistan and shipped to Venice. Ultramarine means “from beyond the sea”.
      de: Lapislazuli wurde in Afghanistan abgebaut und nach Venedig verschifft. Ultramarin heißt „von jenseits des Meeres“.
      es: El lapislázuli se extraía en Afganistán y llegaba a Venecia en barco. De ahí el nombre de ultramar.
      fr: Le lapis-lazuli venait d’Afghanistan et arrivait à Venise par bateau, d’où le nom d’outremer.
    after:
      en: |
        A note lies under the jar.

        > Blue is jar **2**. It stands just left of red.
      de: |
        Unter dem Glas liegt ein Zettel.

        > Blau ist Glas **2**. Es steht direkt links von Rot.
      es: |
        Hay una nota bajo el frasco.

        > El azul es el frasco **2**. Está justo a la izquierda del rojo.
      fr: |
        Un mot est glissé sous le flacon.

        > Le bleu est le flacon **2**. Il est juste à gauche du rouge.

  - id: purple
    title: {en: The purple jar, de: Das purpurne Glas, es: El frasco púrpura, fr: Le flacon pourpre}
    points: 10
    arrive: {station: purple}
    directions:
      en: Look for a work with the purple of an emperor’s cloak. Scan the sheet beside it.
      de: Sucht ein Werk mit dem Purpur eines Kaisermantels. Scannt das Blatt daneben.
      es: Buscad una obra con el púrpura de un manto imperial. Escanead la hoja que hay al lado.
      fr: Cherchez une œuvre avec la pourpre d’un manteau d’empereur. Scannez la feuille à côté.
    prompt:
      en: |
        Emperors owed their purple to an animal. Which one?

        > I have one foot, but not a shoe. Wherever I go, my house goes too.
      de: |
        Kaiser verdankten ihren Purpur einem Tier. Welchem?

        > Auf einem Fuß geh ich hinaus und bleibe dabei stets zu Haus.
      es: |
        Los emperadores debían su púrpura a un animal. ¿A cuál?

        > Con un solo pie, subo las cuestas. Voy muy despacio, con la casa a cuestas.
      fr: |
        Les empereurs devaient leur pourpre à un animal. Lequel ?

        > Je n’ai qu’un pied et pas de chausson. Où que j’aille, j’emporte ma maison.
    answers:
      - value: {en: snail, de: Schnecke, es: caracol, fr: escargot}
        typos: 1
        ignore: [a, the, sea, die, eine, einer, el, un, al, marino, de, mar, mer]
      - murex
    hints:
      - id: help
        text:
          en: Its cousins eat the lettuce in your garden, slowly.
          de: Seine Verwandten fressen im Garten den Salat, ganz langsam.
          es: Sus primos se comen la lechuga del huerto, despacio.
          fr: Ses cousins mangent la salade du jardin, lentement.
    solution:
      en: A sea snail, the murex. One gram of dye took thousands of them, and the workshops stank.
      de: Einer Meeresschnecke. Für ein Gramm Farbstoff brauchte man Tausende, und die Werkstätten stanken.
      es: A un caracol marino, el múrice. Hacían falta miles para un gramo de tinte, y los talleres apestaban.
      fr: Un escargot de mer, le murex. Il en fallait des milliers pour un gramme de teinture, et les ateliers empestaient.
    after:
      en: |
        A note lies under the jar.

        > Purple is jar **9**. It never stands next to red.
      de: |
        Unter dem Glas liegt ein Zettel.

        > Purpur ist Glas **9**. Es steht nie neben Rot.
      es: |
        Hay una nota bajo el frasco.

        > El púrpura es el frasco **9**. Nunca está junto al rojo.
      fr: |
        Un mot est glissé sous le flacon.

        > Le pourpre est le flacon **9**. Il n’est jamais à côté du rouge.

  - id: yellow
    title: {en: The yellow jar, de: Das gelbe Glas, es: El frasco amarillo, fr: Le flacon jaune}
    points: 10
    arrive: {station: yellow}
    directions:
      en: Look for a work with the yellow of a sunflower. Scan the sheet beside it.
      de: Sucht ein Werk mit dem Gelb einer Sonnenblume. Scannt das Blatt daneben.
      es: Buscad una obra con el amarillo de un girasol. Escanead la hoja que hay al lado.
      fr: Cherchez une œuvre avec le jaune d’un tournesol. Scannez la feuille à côté.
    prompt:
      en: |
        Ida counted the spirals of seeds in ever larger flowers: **5, 8, 13, 21**. How many did the next one have?

        ![Seeds in spirals](sunflower.svg)
      de: |
        Ida zählte die Samenspiralen in immer größeren Blüten: **5, 8, 13, 21**. Wie viele hatte die nächste?

        ![Samen in Spiralen](sunflower.svg)
      es: |
        Ida contó las espirales de semillas en flores cada vez mayores: **5, 8, 13, 21**. ¿Cuántas tenía la siguiente?

        ![Semillas en espiral](sunflower.svg)
      fr: |
        Ida a compté les spirales de graines dans des fleurs de plus en plus grandes : **5, 8, 13, 21**. Combien en avait la suivante ?

        ![Des graines en spirales](sunflower.svg)
    answers: [{kind: number, value: 34}]
    hints:
      - id: help
        text:
          en: Add two neighbors.
          de: Zählt zwei Nachbarn zusammen.
          es: Sumad dos números vecinos.
          fr: Additionnez deux nombres voisins.
    solution:
      en: 13 + 21 = 34. Van Gogh painted his sunflowers with chrome yellow, which light slowly darkens. That is one reason why museums dim their lamps.
      de: 13 + 21 = 34. Van Gogh malte seine Sonnenblumen mit Chromgelb, das im Licht langsam nachdunkelt. Auch darum dämpfen Museen ihre Lampen.
      es: 13 + 21 = 34. Van Gogh pintó sus girasoles con amarillo de cromo, que se oscurece con la luz. Por cosas así los museos atenúan sus lámparas.
      fr: 13 + 21 = 34. Van Gogh a peint ses tournesols au jaune de chrome, qui fonce à la lumière. C’est l’une des raisons de la pénombre des musées.
    after:
      en: |
        A note lies under the jar.

        > Yellow is jar **4**. It stands somewhere to the right of purple.
      de: |
        Unter dem Glas liegt ein Zettel.

        > Gelb ist Glas **4**. Es steht irgendwo rechts von Purpur.
      es: |
        Hay una nota bajo el frasco.

        > El amarillo es el frasco **4**. Está más a la derecha que el púrpura.
      fr: |
        Un mot est glissé sous le flacon.

        > Le jaune est le flacon **4**. Il est plus à droite que le pourpre.

  - id: box
    title: {en: The paint box, de: Der Malkasten, es: La caja de pinturas, fr: La boîte de couleurs}
    points: 20
    unlock: {all: [recipe, red, blue, purple, yellow]}
    prompt:
      en: |
        Put the jars in a row as Ida did. Their four digits, from left to right, open the lock.

        - Red is jar **7**. It stands at neither end.
        - Blue is jar **2**. It stands just left of red.
        - Purple is jar **9**. It never stands next to red.
        - Yellow is jar **4**. It stands somewhere to the right of purple.
      de: |
        Stellt die Gläser auf wie Ida. Ihre vier Ziffern, von links nach rechts, öffnen das Schloss.

        - Rot ist Glas **7**. Es steht nicht am Rand.
        - Blau ist Glas **2**. Es steht direkt links von Rot.
        - Purpur ist Glas **9**. Es steht nie neben Rot.
        - Gelb ist Glas **4**. Es steht irgendwo rechts von Purpur.
      es: |
        Poned los frascos en fila, como Ida. Sus cuatro cifras, de izquierda a derecha, abren el candado.

        - El rojo es el frasco **7**. No está en ningún extremo.
        - El azul es el frasco **2**. Está justo a la izquierda del rojo.
        - El púrpura es el frasco **9**. Nunca está junto al rojo.
        - El amarillo es el frasco **4**. Está más a la derecha que el púrpura.
      fr: |
        Alignez les flacons comme Ida. Leurs quatre chiffres, de gauche à droite, ouvrent le cadenas.

        - Le rouge est le flacon **7**. Il n’est à aucun bout.
        - Le bleu est le flacon **2**. Il est juste à gauche du rouge.
        - Le pourpre est le flacon **9**. Il n’est jamais à côté du rouge.
        - Le jaune est le flacon **4**. Il est plus à droite que le pourpre.
    answers: [{kind: number, value: 9274}]
    hints:
      - id: help
        text:
          en: Red has two neighbors. Which can they be?
          de: Rot hat zwei Nachbarn. Welche können es sein?
          es: El rojo tiene dos vecinos. ¿Cuáles pueden ser?
          fr: Le rouge a deux voisins. Lesquels ?
    solution:
      en: Purple, blue, red and yellow make 9274.
      de: Purpur, Blau, Rot und Gelb ergeben 9274.
      es: Púrpura, azul, rojo y amarillo dan 9274.
      fr: Pourpre, bleu, rouge et jaune donnent 9274.
