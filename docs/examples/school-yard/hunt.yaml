# A detective story for ten-year-olds, which takes one lesson. Hang each of the eight station sheets at the
# place in its title. The plan is a sketch of any yard; you can replace it with a drawing of yours.
id: school-bell
languages: [en, de, es, fr]
title:
  en: Who Took the School Bell?
  de: Wer hat die Schulglocke?
  es: ¿Quién se llevó la campana?
  fr: Qui a pris la cloche ?
description:
  en: A case for detectives, at eight stations in the school yard. Take a pencil and paper, and stay together. Thinking counts for more than running!
  de: Ein Fall für Spürnasen, an acht Stationen auf dem Schulhof. Nehmt Stift und Papier mit und bleibt zusammen. Denken zählt mehr als Rennen!
  es: Un caso para detectives, en ocho estaciones del patio. Llevad lápiz y papel, y no os separéis. ¡Pensar cuenta más que correr!
  fr: Une enquête en huit stations dans la cour. Prenez un crayon et du papier, et restez ensemble. Mieux vaut réfléchir que courir !
intro:
  en: |
    The school bell vanished last night. Without it there will never be a break again! Write down the nine suspects:

    **cat, fox, frog, hedgehog, mouse, owl, rabbit, snail, squirrel**

    Find each station, scan its sheet and solve the puzzle. Then you can cross out one animal. The mole drew your map, so things may be somewhere else!
  de: |
    Letzte Nacht ist die Schulglocke verschwunden. Ohne sie gibt es nie wieder Pause! Schreibt die neun Verdächtigen auf:

    **Katze, Fuchs, Frosch, Igel, Maus, Eule, Hase, Schnecke, Eichhörnchen**

    Findet jede Station, scannt ihr Blatt und löst das Rätsel. Dann könnt ihr ein Tier streichen. Eure Karte hat der Maulwurf gemalt, also steht manches woanders!
  es: |
    Anoche desapareció la campana del colegio. ¡Sin ella no habrá más recreos! Apuntad a los nueve sospechosos:

    **gato, zorro, rana, erizo, ratón, búho, conejo, caracol, ardilla**

    Buscad cada estación, escanead su hoja y resolved el enigma. Así podréis tachar un animal. El mapa lo dibujó el topo: ¡puede que las cosas estén en otro sitio!
  fr: |
    La cloche de l’école a disparu cette nuit. Sans elle, plus jamais de récré ! Notez les neuf suspects :

    **chat, renard, grenouille, hérisson, souris, hibou, lapin, escargot, écureuil**

    Trouvez chaque station, scannez sa feuille et résolvez l’énigme. Vous pourrez alors barrer un animal. C’est la taupe qui a dessiné le plan : tout n’est peut-être pas à sa place !
ending:
  en: |
    Something jingles under a pile of leaves. “I sleep in the daytime,” sniffs the hedgehog, “and that thing wakes me every hour!” You give it a pair of earmuffs, and it gives back the bell.

    **You have saved the break!** Go back to your teacher, and keep the secret.
  de: |
    Unter einem Laubhaufen klingelt es leise. „Ich schlafe doch am Tag“, schnieft der Igel, „und das Ding weckt mich jede Stunde!“ Ihr schenkt ihm Ohrenschützer, und er gibt die Glocke zurück.

    **Ihr habt die Pause gerettet!** Geht zu eurer Lehrkraft und verratet nichts.
  es: |
    Algo tintinea bajo un montón de hojas. «Yo duermo de día», solloza el erizo, «¡y ese trasto me despierta cada hora!». Le regaláis unas orejeras y os devuelve la campana.

    **¡Habéis salvado el recreo!** Volved con vuestro profe y guardad el secreto.
  fr: |
    Quelque chose tinte sous un tas de feuilles. « Je dors le jour, renifle le hérisson, et ce machin me réveille toutes les heures ! » Vous lui offrez un cache-oreilles, et il rend la cloche.

    **Vous avez sauvé la récré !** Rejoignez votre professeur et gardez le secret.
brand: {logo: bell.svg, cover: cover.svg, color: "#1f7a5c"}
map: {image: plan.svg}
leaderboard: none # pupils do not see each other's scores
show_answers: true
on_typo: accept # a child's typo would cost a point
attempts: {cost: 1} # otherwise the fastest guesser wins
finish_clue: thief
place_requires: nothing # a team that is not done when the lesson ends is ranked by its points

stations:
  - id: tree
    title: {en: The tree, de: Der Baum, es: El árbol, fr: L’arbre}
  - id: bench
    title: {en: The bench, de: Die Bank, es: El banco, fr: Le banc}
  - id: gate
    title: {en: The gate, de: Das Hoftor, es: La entrada del patio, fr: Le portail}
  - id: fence
    title: {en: The fence, de: Der Zaun, es: La valla, fr: La clôture}
  - id: field
    title: {en: The playing field, de: Das Spielfeld, es: La zona de juegos, fr: Le terrain de jeu}
  - id: bin
    title: {en: The trash can, de: Der Mülleimer, es: La papelera, fr: La poubelle}
  - id: door
    title: {en: The school door, de: Die Schultür, es: La puerta del colegio, fr: La porte de l’école}
  - id: window
    title: {en: The window, de: Das Fenster, es: La ventana, fr: La fenêtre}

rounds:
  - id: yard
    title: {en: The search, de: Die Spurensuche, es: La investigación, fr: L’enquête}
    order: spread # each of eight teams begins at another station

clues:
  - id: tree
    round: yard
    title: {en: The tree, de: Der Baum, es: El árbol, fr: L’arbre}
    points: 10
    location: {x: 0.17, y: 0.42}
    directions:
      en: Go to the biggest tree or bush in the yard.
      de: Geht zum größten Baum oder Busch auf dem Hof.
      es: Id al árbol o arbusto más grande del patio.
      fr: Allez au plus grand arbre ou buisson de la cour.
    arrive: {station: tree}
    prompt:
      en: |
        The squirrel only talks to tree experts. Which tree do this leaf and this fruit come from?

        ![A leaf with round lobes, and an acorn](leaf.svg)
      de: |
        Das Eichhörnchen redet nur mit Baumkennern. Von welchem Baum stammen dieses Blatt und diese Frucht?

        ![Ein Blatt mit runden Lappen und eine Nuss mit Hütchen](leaf.svg)
      es: |
        La ardilla solo habla con expertos en árboles. ¿De qué árbol son esta hoja y este fruto?

        ![Una hoja de lóbulos redondos y una bellota](leaf.svg)
      fr: |
        L’écureuil ne parle qu’aux experts des arbres. De quel arbre viennent cette feuille et ce fruit ?

        ![Une feuille aux lobes arrondis et un gland](leaf.svg)
    answers:
      - value: {en: oak, de: Eiche, es: roble, fr: chêne}
        typos: 1
        ignore: [a, an, the, der, die, das, ein, eine, el, la, un, una, le, une, tree, Baum]
    nudges:
      - value: {en: ash, de: Esche, es: fresno, fr: frêne}
        reply:
          en: That tree has pointed leaves.
          de: Dieser Baum hat spitze Blätter.
          es: Ese árbol tiene hojas puntiagudas.
          fr: Cet arbre a des feuilles pointues.
    hints:
      - id: help
        cost: 3
        text:
          en: It has three letters and begins with O.
          de: Die Frucht heißt Eichel.
          es: Tiene cinco letras y empieza por R.
          fr: Son nom a cinq lettres et commence par CH.
    skip: {after: 3m}
    after:
      en: "**The squirrel** is innocent. It spent all night counting its nuts."
      de: "**Das Eichhörnchen** ist unschuldig. Es hat die ganze Nacht Nüsse gezählt."
      es: "**La ardilla** es inocente. Pasó toda la noche contando nueces."
      fr: "**L’écureuil** est innocent. Il a compté ses noisettes toute la nuit."
    solution: {en: The oak., de: Die Eiche., es: El roble., fr: Le chêne.}

  - id: bench
    round: yard
    title: {en: The bench, de: Die Bank, es: El banco, fr: Le banc}
    points: 10
    location: {x: 0.24, y: 0.68}
    directions:
      en: Go to where you can sit down during the break.
      de: Geht dorthin, wo man in der Pause sitzen kann.
      es: Id adonde podéis sentaros en el recreo.
      fr: Allez là où l’on peut s’asseoir à la récré.
    arrive: {station: bench}
    prompt:
      en: |
        The cat yawns and asks a riddle:

        > In the sun I follow you everywhere and copy all you do. In the dark I am gone. What am I?
      de: |
        Die Katze gähnt und stellt ein Rätsel:

        > In der Sonne folge ich dir überallhin und mache dir alles nach. Im Dunkeln bin ich weg. Was bin ich?
      es: |
        El gato bosteza y os dice una adivinanza:

        > Al sol te sigo a todas partes y te imito en todo. A oscuras desaparezco. ¿Qué soy?
      fr: |
        Le chat bâille et pose une devinette :

        > Au soleil, je te suis partout et je t’imite. Dans le noir, je disparais. Qui suis-je ?
    answers:
      - value: {en: shadow, de: Schatten, es: sombra, fr: ombre}
        typos: 1
        ignore: [a, an, the, der, die, das, ein, eine, el, la, un, una, le, une, l, my, your, mein, dein, mi, tu, mon, ton]
    hints:
      - id: help
        cost: 3
        text:
          en: On a sunny day it lies at your feet.
          de: Bei Sonnenschein liegt er euch zu Füßen.
          es: Cuando hace sol, está a vuestros pies.
          fr: Quand il fait beau, elle est à vos pieds.
    skip: {after: 3m}
    after:
      en: "**The cat** is innocent. It was asleep in the lost property box."
      de: "**Die Katze** ist unschuldig. Sie hat in der Fundkiste geschlafen."
      es: "**El gato** es inocente. Dormía en la caja de objetos perdidos."
      fr: "**Le chat** est innocent. Il dormait dans la caisse des objets trouvés."
    solution: {en: Your shadow., de: Dein Schatten., es: Tu sombra., fr: Ton ombre.}

  - id: gate
    round: yard
    title: {en: The gate, de: Das Hoftor, es: La entrada del patio, fr: Le portail}
    points: 10
    location: {x: 0.5, y: 0.86}
    directions:
      en: Go to where you enter the yard every morning. Stay inside!
      de: Geht dorthin, wo ihr morgens auf den Hof kommt. Bleibt auf dem Hof!
      es: Id adonde entráis al patio cada mañana. ¡No salgáis!
      fr: Allez là où vous entrez dans la cour le matin. Ne sortez pas !
    arrive: {station: gate}
    prompt:
      en: |
        The fox has written in code where it was last night. A is 1, B is 2, C is 3, and so on.

        **6 – 15 – 18 – 5 – 19 – 20**
      de: |
        Der Fuchs hat in Geheimschrift notiert, wo er letzte Nacht war. A ist 1, B ist 2, C ist 3 und so weiter.

        **23 – 1 – 12 – 4**
      es: |
        El zorro ha escrito en clave dónde estuvo anoche. A es 1, B es 2, C es 3, y así sucesivamente, sin la Ñ.

        **2 – 15 – 19 – 17 – 21 – 5**
      fr: |
        Le renard a écrit en code où il était cette nuit. A vaut 1, B vaut 2, C vaut 3, et ainsi de suite.

        **6 – 15 – 18 – 5 – 20**
    answers:
      - value: {en: forest, de: Wald, es: bosque, fr: forêt}
        typos: 1
        ignore: [a, an, the, der, die, das, ein, eine, el, la, un, una, le, une, in, im, en, dans]
    hints:
      - id: help
        cost: 3
        text:
          en: Many trees grow there.
          de: Dort wachsen viele Bäume.
          es: Allí crecen muchos árboles.
          fr: Beaucoup d’arbres y poussent.
    skip: {after: 3m}
    after:
      en: "**The fox** is innocent. It was visiting its grandmother in the forest."
      de: "**Der Fuchs** ist unschuldig. Er war bei seiner Oma im Wald."
      es: "**El zorro** es inocente. Estaba con su abuela en el bosque."
      fr: "**Le renard** est innocent. Il était chez sa grand-mère dans la forêt."
    solution: {en: In the forest., de: Im Wald., es: En el bosque., fr: Dans la forêt.}

  - id: fence
    round: yard
    title: {en: The fence, de: Der Zaun, es: La valla, fr: La clôture}
    points: 10
    location: {x: 0.82, y: 0.88}
    directions:
      en: Search along the fence or wall where the yard ends.
      de: Sucht am Zaun oder an der Mauer, wo der Hof endet.
      es: Buscad por la valla o el muro donde acaba el patio.
      fr: Cherchez le long de la clôture ou du mur, au bout de la cour.
    arrive: {station: fence}
    prompt:
      en: The snail is climbing a post that is 10 hands high. Each day it climbs 3 hands, and each night it slips back 2. How many days does it need to reach the top?
      de: Die Schnecke kriecht einen Pfosten hoch, der 10 Hände hoch ist. Jeden Tag schafft sie 3 Hände, jede Nacht rutscht sie 2 zurück. Wie viele Tage braucht sie bis oben?
      es: El caracol sube por un poste de 10 palmos. Cada día sube 3 palmos y cada noche resbala 2. ¿Cuántos días tarda en llegar arriba?
      fr: L’escargot grimpe sur un poteau haut de 10 mains. Chaque jour il monte de 3 mains, et chaque nuit il glisse de 2. Combien de jours lui faut-il pour arriver en haut ?
    answers: [{kind: number, value: 8}]
    attempts: {limit: 5}
    nudges:
      - kind: number
        value: 10
        reply:
          en: Once it is at the top, it does not slip back!
          de: Wenn sie oben ist, rutscht sie nicht mehr zurück!
          es: ¡Cuando llega arriba, ya no resbala!
          fr: Une fois en haut, il ne glisse plus !
    hints:
      - id: help
        cost: 3
        text:
          en: Act it out with your hands. Where is it after 7 nights?
          de: Spielt es mit den Händen nach. Wo ist sie nach 7 Nächten?
          es: Probadlo con las manos. ¿Dónde está tras 7 noches?
          fr: Mimez-le avec vos mains. Où est-il après 7 nuits ?
    skip: {after: 3m}
    after:
      en: "**The snail** is innocent. It is still climbing."
      de: "**Die Schnecke** ist unschuldig. Sie klettert immer noch."
      es: "**El caracol** es inocente. Todavía está subiendo."
      fr: "**L’escargot** est innocent. Il grimpe encore."
    solution:
      en: After 7 nights it is 7 hands up, so it arrives on day **8**.
      de: Nach 7 Nächten ist sie 7 Hände hoch, also kommt sie an Tag **8** an.
      es: Tras 7 noches está a 7 palmos, así que llega el día **8**.
      fr: Après 7 nuits, il est à 7 mains. Il arrive donc le jour **8**.

  - id: field
    round: yard
    title: {en: The playing field, de: Das Spielfeld, es: La zona de juegos, fr: Le terrain de jeu}
    points: 10
    location: {x: 0.76, y: 0.6}
    directions:
      en: Go to where you play ball.
      de: Geht dorthin, wo ihr Ball spielt.
      es: Id adonde jugáis a la pelota.
      fr: Allez là où vous jouez au ballon.
    arrive: {station: field}
    prompt:
      en: |
        First, everybody does five frog jumps! Then the frog shows you the squares it lands on. Which comes next?

        **1 – 2 – 4 – 7 – 11 – 16 – …**
      de: |
        Zuerst machen alle fünf Froschsprünge! Dann zeigt euch der Frosch, auf welchen Feldern er landet. Welches kommt als Nächstes?

        **1 – 2 – 4 – 7 – 11 – 16 – …**
      es: |
        Primero, ¡dad todos cinco saltos de rana! Luego la rana os enseña en qué casillas cae. ¿Cuál es la siguiente?

        **1 – 2 – 4 – 7 – 11 – 16 – …**
      fr: |
        D’abord, faites tous cinq sauts de grenouille ! Puis la grenouille vous montre les cases où elle atterrit. Quelle est la suivante ?

        **1 – 2 – 4 – 7 – 11 – 16 – …**
    answers: [{kind: number, value: 22}]
    attempts: {limit: 5}
    hints:
      - id: help
        cost: 3
        text:
          en: Each jump is one square longer than the last.
          de: Jeder Sprung ist ein Feld länger als der davor.
          es: Cada salto es una casilla más largo que el anterior.
          fr: Chaque saut fait une case de plus que le précédent.
    skip: {after: 3m}
    after:
      en: "**The frog** is innocent. It was singing in the pond choir."
      de: "**Der Frosch** ist unschuldig. Er hat im Teichchor gesungen."
      es: "**La rana** es inocente. Cantaba en el coro de la charca."
      fr: "**La grenouille** est innocente. Elle chantait à la chorale de la mare."
    solution:
      en: The next jump is 6 long, to **22**.
      de: Der nächste Sprung ist 6 lang, bis zur **22**.
      es: El siguiente salto mide 6, hasta el **22**.
      fr: Le saut suivant fait 6 cases, jusqu’à **22**.

  - id: bin
    round: yard
    title: {en: The trash can, de: Der Mülleimer, es: La papelera, fr: La poubelle}
    points: 10
    location: {x: 0.87, y: 0.3}
    directions:
      en: Go to where your banana peel belongs.
      de: Geht dorthin, wo eure Bananenschale hingehört.
      es: Id adonde se tira la piel del plátano.
      fr: Allez là où l’on jette sa peau de banane.
    arrive: {station: bin}
    prompt:
      en: |
        The mouse trades leftovers. How many crumbs does the cheese cost?

        ![Three apples cost 12. An apple and two bananas cost 18. The cheese costs an apple and a banana.](prices.svg)
      de: |
        Die Maus handelt mit Resten. Wie viele Krümel kostet der Käse?

        ![Drei Äpfel kosten 12. Ein Apfel und zwei Bananen kosten 18. Der Käse kostet einen Apfel und eine Banane.](prices.svg)
      es: |
        El ratón vende sobras. ¿Cuántas migas cuesta el queso?

        ![Tres manzanas cuestan 12. Una manzana y dos plátanos, 18. El queso cuesta una manzana y un plátano.](prices.svg)
      fr: |
        La souris vend des restes. Combien de miettes coûte le fromage ?

        ![Trois pommes coûtent 12. Une pomme et deux bananes, 18. Le fromage vaut une pomme et une banane.](prices.svg)
    answers: [{kind: number, value: 11}]
    attempts: {limit: 5}
    hints:
      - id: help
        cost: 3
        text:
          en: An apple costs 4. Work out the banana next.
          de: Ein Apfel kostet 4. Rechnet jetzt die Banane aus.
          es: Una manzana cuesta 4. Calculad ahora el plátano.
          fr: Une pomme coûte 4. Calculez ensuite la banane.
    skip: {after: 3m}
    after:
      en: "**The mouse** is innocent. It was stuck in a lunch box."
      de: "**Die Maus** ist unschuldig. Sie steckte in einer Brotdose fest."
      es: "**El ratón** es inocente. Estaba atrapado en una fiambrera."
      fr: "**La souris** est innocente. Elle était coincée dans une boîte à goûter."
    solution:
      en: Apple 4, banana 7, cheese **11**.
      de: Apfel 4, Banane 7, Käse **11**.
      es: Manzana 4, plátano 7, queso **11**.
      fr: Pomme 4, banane 7, fromage **11**.

  - id: door
    round: yard
    title: {en: The school door, de: Die Schultür, es: La puerta del colegio, fr: La porte de l’école}
    points: 10
    location: {x: 0.54, y: 0.27}
    directions:
      en: Go to where you go in when the break ends.
      de: Geht dorthin, wo ihr nach der Pause hineingeht.
      es: Id adonde entráis cuando acaba el recreo.
      fr: Allez là où vous rentrez après la récré.
    arrive: {station: door}
    prompt:
      en: |
        The rabbit has nibbled a word to pieces. It is something in your school bag.

        **C · L · E · P · I · N**
      de: |
        Der Hase hat ein Wort zerknabbert. Es ist etwas aus eurem Schulranzen.

        **N · A · L · E · L · I**
      es: |
        El conejo ha roído una palabra. Es algo que lleváis en la mochila.

        **G · A · L · E · R**
      fr: |
        Le lapin a grignoté un mot. C’est un objet de votre cartable.

        **Y · O · C · N · A · R**
    answers:
      - value: {en: pencil, de: Lineal, es: regla, fr: crayon}
        typos: 1
        ignore: [a, an, the, der, die, das, ein, eine, el, la, un, una, le, une]
    hints:
      - id: help
        cost: 3
        text:
          en: You draw with it.
          de: Damit zieht man gerade Striche.
          es: Sirve para trazar líneas rectas.
          fr: Il sert à dessiner.
    skip: {after: 3m}
    after:
      en: "**The rabbit** is innocent. It was at the dentist."
      de: "**Der Hase** ist unschuldig. Er war beim Zahnarzt."
      es: "**El conejo** es inocente. Estaba en el dentista."
      fr: "**Le lapin** est innocent. Il était chez le dentiste."
    solution: {en: A pencil., de: Ein Lineal., es: Una regla., fr: Un crayon.}

  - id: window
    round: yard
    title: {en: The window, de: Das Fenster, es: La ventana, fr: La fenêtre}
    points: 10
    location: {x: 0.33, y: 0.22}
    directions:
      en: Search where you can look into the school from outside.
      de: Sucht dort, wo man von draußen in die Schule schauen kann.
      es: Buscad donde se ve el interior del colegio desde fuera.
      fr: Cherchez là où l’on voit l’intérieur de l’école depuis la cour.
    arrive: {station: window}
    prompt:
      en: |
        The owl tests your eyes. How many squares are in this window? Count the big ones too!

        ![A square window with three rows of three panes](window.svg)
      de: |
        Die Eule prüft eure Augen. Wie viele Quadrate stecken in diesem Fenster? Zählt auch die großen!

        ![Ein quadratisches Fenster mit drei mal drei Scheiben](window.svg)
      es: |
        El búho pone a prueba vuestra vista. ¿Cuántos cuadrados hay en esta ventana? ¡Contad también los grandes!

        ![Una ventana cuadrada de tres por tres cristales](window.svg)
      fr: |
        Le hibou teste vos yeux. Combien de carrés y a-t-il dans cette fenêtre ? Comptez aussi les grands !

        ![Une fenêtre carrée de trois carreaux sur trois](window.svg)
    answers: [{kind: number, value: 14}]
    attempts: {limit: 5}
    nudges:
      - kind: number
        value: 10
        reply:
          en: There are also squares of a middle size.
          de: Es gibt auch mittelgroße Quadrate.
          es: También hay cuadrados medianos.
          fr: Il y a aussi des carrés de taille moyenne.
    hints:
      - id: help
        cost: 3
        text:
          en: Four panes together also make a square.
          de: Auch vier Scheiben zusammen sind ein Quadrat.
          es: Cuatro cristales juntos también forman un cuadrado.
          fr: Quatre carreaux forment aussi un carré.
    skip: {after: 3m}
    after:
      en: "**The owl** is innocent. It was teaching at night school."
      de: "**Die Eule** ist unschuldig. Sie hat in der Abendschule unterrichtet."
      es: "**El búho** es inocente. Daba clase en la escuela nocturna."
      fr: "**Le hibou** est innocent. Il donnait un cours du soir."
    solution:
      en: Nine small, four medium and one large make **14**.
      de: Neun kleine, vier mittlere und ein großes sind **14**.
      es: Nueve pequeños, cuatro medianos y uno grande son **14**.
      fr: Neuf petits, quatre moyens et un grand font **14**.

  - id: thief
    round: yard
    title: {en: "Who was it?", de: "Wer war es?", es: "¿Quién fue?", fr: "Qui est le coupable ?"}
    points: 20
    prompt:
      en: |
        Only one animal has no alibi. Which one? You can read your solved stations again.

        **cat, fox, frog, hedgehog, mouse, owl, rabbit, snail, squirrel**
      de: |
        Nur ein Tier hat kein Alibi. Welches? Ihr könnt bei den gelösten Stationen nachlesen.

        **Katze, Fuchs, Frosch, Igel, Maus, Eule, Hase, Schnecke, Eichhörnchen**
      es: |
        Solo un animal no tiene coartada. ¿Cuál? Podéis releer las estaciones resueltas.

        **gato, zorro, rana, erizo, ratón, búho, conejo, caracol, ardilla**
      fr: |
        Un seul animal n’a pas d’alibi. Lequel ? Vous pouvez relire les stations résolues.

        **chat, renard, grenouille, hérisson, souris, hibou, lapin, escargot, écureuil**
    answers:
      - value: {en: hedgehog, de: Igel, es: erizo, fr: hérisson}
        typos: 1
        ignore: [a, an, the, der, die, das, ein, eine, el, la, un, una, le, une]
    attempts: {cost: 2}
    solution: {en: The hedgehog., de: Der Igel., es: El erizo., fr: Le hérisson.}
