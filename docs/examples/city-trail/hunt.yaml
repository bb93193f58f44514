# A city trail on an invented island; "cairn demo" plays it. To make it yours, change the
# positions, and replace the map with a picture of your own or with map tiles.
id: gull-island
languages: [en, de]
brand: {logo: logo.svg, cover: cover.svg, color: "#17506b"}
title: {en: The Keeper of Gull Island, de: Die Wärterin der Möweninsel}
description:
  en: |
    The lighthouse keeper is missing, and the lamp must be lit by dusk. Follow her trail from the harbor through the town to Gull Point.

    Every phone of your team sees the same game. Without signal, keep playing: answers are sent later.
  de: |
    Die Leuchtturmwärterin ist verschwunden, und bis zur Dämmerung muss die Lampe brennen. Folgt ihrer Spur vom Hafen durch die Stadt zum Möwenkap.

    Alle Handys eures Teams sehen dasselbe Spiel. Spielt auch ohne Empfang weiter: Die Antworten werden später gesendet.
intro:
  en: Fog is rolling in, and the last ferry is still at sea. “Forty years, and Marta has never been late,” says the harbor master. He hands you a box of matches. “Find her.”
  de: Nebel zieht auf, und die letzte Fähre ist noch auf See. „In vierzig Jahren war Marta nie zu spät“, sagt der Hafenmeister und gibt euch Streichhölzer. „Findet sie.“
ending:
  en: The door swings open. Marta has the oil, you have the matches, and together you run up 112 steps. The beam sweeps through the fog, and the ferry sounds its horn. **Everyone is coming home tonight.**
  de: Die Tür springt auf. Marta hat das Öl, ihr habt die Streichhölzer, und zusammen rennt ihr 112 Stufen hinauf. Der Strahl streicht durch den Nebel, und die Fähre tutet. **Heute kommen alle nach Hause.**
photos: {slideshow: true, feed: true}
auto_check_in: true
show_answers: true
ranking: [points, elapsed]
finish_clue: lighthouse
clock: {start: team, limit: 2h, grace: 5m} # each team has two hours from pressing Start
map:
  image: map.svg
  bounds: [-2.00812, 56.49551, -1.99188, 56.50449] # west, south, east, north

rounds:
  - id: harbor
    title: {en: The Harbor, de: Der Hafen}
    description:
      en: The keeper's boat is tied up at the quay. Two clues open the way into town.
      de: Das Boot der Wärterin liegt am Kai. Zwei Aufgaben öffnen den Weg in die Stadt.
  - id: town
    title: {en: The Town, de: Die Stadt}
    description: {en: She was seen here at noon., de: Hier wurde sie am Mittag gesehen.}
    unlock: {at_least: 2, round: harbor}
  - id: point
    title: {en: Gull Point, de: Das Möwenkap}
    unlock: {at_least: 3, round: town}

clues:
  - id: flags
    round: harbor
    title: {en: Signal flags, de: Signalflaggen}
    points: 20
    location: {lat: 56.49888, lon: -2.00341, show: exact}
    prompt:
      en: |
        Four flags fly over the keeper's boat. What do they spell?

        ![Four flags: yellow beside blue; blue above red; yellow and black squares; blue with a white center. A chart below gives their letters.](flags.svg)
      de: |
        Über dem Boot der Wärterin wehen vier Flaggen. Welches Wort ergeben sie?

        ![Vier Flaggen: Gelb neben Blau; Blau über Rot; gelbe und schwarze Quadrate; Blau mit weißer Mitte. Eine Tafel darunter nennt ihre Buchstaben.](flags.svg)
    answers: [{value: {en: kelp, de: kelp}, reply: {en: Her boat is full of it., de: Ihr Boot ist voll davon.}}]
    nudges:
      - {value: kels, reply: {en: Close. Look at the last flag again., de: Fast. Seht euch die letzte Flagge noch einmal an.}}
    hints:
      - {id: first, text: {en: It grows in the sea and starts with **K**., de: Es wächst im Meer und beginnt mit **K**.}, cost: 5}
    solution:
      en: The flags spell **KELP**.
      de: Die Flaggen ergeben **KELP**, eine Art Seetang.
    after:
      en: Under the kelp lies an empty oil can. She cannot have lit the lamp with that.
      de: Unter dem Tang liegt eine leere Ölkanne. Damit lässt sich keine Lampe anzünden.

  - id: regatta
    round: harbor
    title: {en: The regatta, de: Die Regatta}
    points: 10
    prompt:
      en: |
        How many boats have red sails?

        ![Eleven boats. From left to right, their sails are white, red, yellow, red, red, white, red, yellow, white, red and yellow.](regatta.svg)
      de: |
        Wie viele Boote haben rote Segel?

        ![Elf Boote. Ihre Segel sind von links nach rechts weiß, rot, gelb, rot, rot, weiß, rot, gelb, weiß, rot und gelb.](regatta.svg)
    answers: [{kind: number, value: 5}]
    attempts: {limit: 3}
    solution: {en: Five of the eleven., de: Fünf von elf.}
    after:
      en: The winner saw the keeper row ashore this morning, faster than any of them.
      de: Die Siegerin sah die Wärterin heute früh an Land rudern, schneller als alle Segler.

  - id: pier
    round: harbor
    title: {en: The end of the pier, de: Am Ende des Stegs}
    points: 30
    location: {lat: 56.49759, lon: -2.00593, show: exact}
    prompt:
      en: Walk to the end of the long pier and check in, or scan the code on the last bollard.
      de: Geht ans Ende des langen Stegs und checkt ein, oder scannt den Code am letzten Poller.
    answers: # a code in reserve helps when a phone has no good position
      - {kind: geo, lat: 56.49759, lon: -2.00593, radius_m: 30}
      - {kind: code}
    after:
      en: Wet boot prints lead from the last bollard toward the town.
      de: Nasse Stiefelspuren führen vom letzten Poller in die Stadt.

  - id: portrait
    round: harbor
    title: {en: Strike a pose, de: Bitte lächeln}
    points: 20
    prompt:
      en: Take a photo of your team as a lighthouse.
      de: Macht ein Foto von eurem Team als Leuchtturm.
    answers: [{kind: photo, review: after}]
    after:
      en: A fine lighthouse, but the ferry will need a brighter one.
      de: Ein schöner Leuchtturm, aber die Fähre braucht einen helleren.

  - id: fountain
    round: town
    title: {en: The fountain, de: Der Brunnen}
    points: 30
    location: {lat: 56.49982, lon: -2.00049, show: exact}
    prompt:
      en: The keeper left a note at the fountain on Market Square. Scan it.
      de: Die Wärterin hat am Marktbrunnen einen Zettel hinterlassen. Scannt ihn.
    answers: [{kind: code}]
    skip: {cost: 10}
    after:
      en: “Gone to buy lamp oil,” says the note. “Back by three.”
      de: „Bin Lampenöl kaufen“, steht auf dem Zettel. „Um drei zurück.“

  - id: clock
    round: town
    title: {en: The chapel clock, de: Die Uhr der Kapelle}
    points: 20
    location: {lat: 56.50135, lon: -1.99773, show: exact}
    prompt:
      en: |
        You see the chapel clock in the barber's **mirror**. What time is it really?

        ![A clock in a mirror. Its hands seem to show eight o'clock.](clock.svg)
      de: |
        Ihr seht die Uhr der Kapelle im **Spiegel** des Friseurs. Wie spät ist es wirklich?

        ![Eine Uhr im Spiegel. Ihre Zeiger scheinen auf acht Uhr zu stehen.](clock.svg)
    choices:
      - {id: two, text: "2:00"}
      - {id: four, text: "4:00"}
      - {id: eight, text: "8:00"}
      - {id: ten, text: "10:00"}
    answers: [{kind: choice, value: four}]
    attempts: {limit: 2}
    hints:
      - {id: sides, text: {en: A mirror swaps left and right., de: Ein Spiegel vertauscht links und rechts.}, cost: 5}
    solution:
      en: The short hand points at the mirror image of 8, which is **4**.
      de: Der kleine Zeiger steht auf dem Spiegelbild der 8, also auf der **4**.
    after:
      en: Four already! The barber saw her hurry past, chased by a very large gull.
      de: Schon vier! Der Friseur sah sie vorbeieilen, verfolgt von einer sehr großen Möwe.

  - id: list
    round: town
    title: {en: The shopping list, de: Der Einkaufszettel}
    points: 40
    location: {lat: 56.50135, lon: -2.00276, show: exact}
    prompt:
      en: |
        The rain has scrambled the keeper's shopping list. Send any **two** of its items, one at a time.

        - PORE
        - LANCED
        - SMOCAPS
      de: |
        Der Regen hat den Einkaufszettel der Wärterin durcheinandergebracht. Sendet nacheinander **zwei** der Dinge.

        - LIES
        - ZEREK
        - SMOKAPS
    require: 2
    answers: [{en: rope, de: Seil}, {en: candle, de: Kerze}, {en: compass, de: Kompass}]
    hints:
      - {id: uses, text: {en: "One ties, one burns and one points north.", de: "Eins bindet, eins brennt, eins zeigt nach Norden."}, cost: 5}
      - {id: one, text: {en: The first is **rope**., de: Das erste ist **Seil**.}, cost: 10, after: 2m}
    solution:
      en: Rope, candle and compass.
      de: Seil, Kerze und Kompass.
    after:
      en: “She left her matches on the counter,” says the grocer.
      de: „Sie hat ihre Streichhölzer liegen lassen“, sagt der Händler.

  - id: bandstand
    round: town
    title: {en: Music in the park, de: Musik im Park}
    points: 40
    location: {lat: 56.49901, lon: -1.99578, show: area}
    prompt:
      en: Find the roof without walls where three paths meet. Check in there, or scan its code.
      de: Findet das Dach ohne Wände, an dem sich drei Wege treffen. Checkt dort ein oder scannt den Code.
    answers:
      - {kind: geo, lat: 56.49901, lon: -1.99578}
      - {kind: code}
    hints:
      - {id: where, text: {en: It is the bandstand northeast of the pond., de: Es ist der Pavillon nordöstlich des Teichs.}, cost: 10}
    after:
      en: When the band stops, you hear someone knocking, far away at Gull Point.
      de: Als die Musik verstummt, hört ihr ein Klopfen, weit weg am Möwenkap.

  - id: lighthouse
    round: point
    title: {en: Light the lamp, de: Zündet die Lampe an}
    points: 100
    location: {lat: 56.50310, lon: -1.99428, show: exact}
    prompt:
      en: |
        ![The lighthouse at Gull Point](lighthouse.svg)

        The keeper has locked herself in. She calls the password through the door:

        > I come in twice a day and never knock. The moon tells me when to leave.
      de: |
        ![Der Leuchtturm am Möwenkap](lighthouse.svg)

        Die Wärterin hat sich eingeschlossen. Durch die Tür ruft sie euch das Rätsel für das Passwort zu:

        > Ich komme zweimal am Tag und klopfe nie an. Der Mond sagt mir, wann ich gehen muss.
    answers:
      - {value: {en: tide, de: Flut}, ignore: [the, die]}
    nudges:
      - {value: {en: sea, de: Meer}, reply: {en: Nearly. What does the sea do twice a day?, de: Fast. Was macht das Meer zweimal am Tag?}}
    hints:
      - {id: ebb, text: {en: It ebbs and flows., de: Sie folgt auf die Ebbe.}, penalty: 5m}
    solution: {en: The **tide**., de: Die **Flut**.}
