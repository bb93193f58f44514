# A city trail on an invented island; "cairn demo" plays it. To make it yours, change the
# positions, and replace the map with a picture of your own or with map tiles.
id: gull-island
title: The Keeper of Gull Island
description: |
  ![A red and white lighthouse on a rock](lighthouse.svg)

  The lighthouse keeper is missing, and the lamp must be lit by dusk. Follow her trail from the harbor through the town to Gull Point.

  Every phone of your team sees the same game. Without signal, keep playing: answers are sent later.
privacy: {retain: 90d} # players' personal data is erased 90 days after the end
ranking: [points, elapsed]
finish_clue: lighthouse
clock: {start: team, limit: 2h, grace: 5m} # each team has two hours from pressing Start
map:
  image: map.svg
  bounds: [-2.00812, 56.49551, -1.99188, 56.50449] # west, south, east, north

rounds:
  - id: harbor
    title: The Harbor
    description: The keeper's boat is tied up at the quay. Two clues open the way into town.
  - id: town
    title: The Town
    description: She was seen here at noon.
    unlock: {at_least: 2, round: harbor}
  - id: point
    title: Gull Point
    unlock: {at_least: 3, round: town}

clues:
  - id: flags
    round: harbor
    title: Signal flags
    points: 20
    location: {lat: 56.49888, lon: -2.00341, show: exact}
    prompt: |
      Four flags fly over the keeper's boat. What do they spell?

      ![Four flags: yellow beside blue; blue above red; yellow and black squares; blue with a white center. A chart below gives their letters.](flags.svg)
    answers: [{value: kelp, reply: Her boat is full of it.}]
    nudges: [{value: kels, reply: Close. Look at the last flag again.}]
    hints: [{id: first, text: It grows in the sea and starts with **K**., cost: 5}]
    solution: The flags spell **KELP**.

  - id: regatta
    round: harbor
    title: The regatta
    points: 10
    prompt: |
      How many boats have red sails?

      ![Eleven boats. From left to right, their sails are white, red, yellow, red, red, white, red, yellow, white, red and yellow.](regatta.svg)
    answers: [{kind: number, value: 5}]
    attempts: {limit: 3}
    solution: Five of the eleven.

  - id: pier
    round: harbor
    title: The end of the pier
    points: 30
    location: {lat: 56.49759, lon: -2.00593, show: exact}
    prompt: Walk to the end of the long pier and check in, or scan the code on the last bollard.
    answers: # a code in reserve helps when a phone has no good position
      - {kind: geo, lat: 56.49759, lon: -2.00593, radius_m: 30}
      - {kind: code}

  - id: fountain
    round: town
    title: The fountain
    points: 30
    location: {lat: 56.49982, lon: -2.00049, show: exact}
    prompt: The keeper left a note at the fountain on Market Square. Scan it.
    answers: [{kind: code, reply: "The note says: gone to buy lamp oil."}]
    skip: {cost: 10}

  - id: clock
    round: town
    title: The chapel clock
    points: 20
    location: {lat: 56.50135, lon: -1.99773, show: exact}
    prompt: |
      You see the chapel clock in the barber's **mirror**. What time is it really?

      ![A clock in a mirror. Its hands seem to show eight o'clock.](clock.svg)
    choices:
      - {id: two, text: "2:00"}
      - {id: four, text: "4:00"}
      - {id: eight, text: "8:00"}
      - {id: ten, text: "10:00"}
    answers: [{kind: choice, value: four}]
    attempts: {limit: 2}
    hints: [{id: sides, text: A mirror swaps left and right., cost: 5}]
    solution: The short hand points at the mirror image of 8, which is **4**.

  - id: list
    round: town
    title: The shopping list
    points: 40
    location: {lat: 56.50135, lon: -2.00276, show: exact}
    prompt: |
      The rain has scrambled the keeper's shopping list. Send any **two** of its items, one at a time.

      - PORE
      - LANCED
      - SMOCAPS
    require: 2
    answers: [rope, candle, compass]
    hints:
      - {id: uses, text: "One ties, one burns and one points north.", cost: 5}
      - {id: one, text: The first is **rope**., cost: 10, after: 2m}
    solution: Rope, candle and compass.

  - id: bandstand
    round: town
    title: Music in the park
    points: 40
    location: {lat: 56.49901, lon: -1.99578, show: area}
    prompt: Find the roof without walls where three paths meet. Check in there, or scan its code.
    answers:
      - {kind: geo, lat: 56.49901, lon: -1.99578}
      - {kind: code}
    hints: [{id: where, text: It is the bandstand northeast of the pond., cost: 10}]

  - id: portrait
    round: town
    title: Strike a pose
    points: 20
    prompt: Take a photo of your team as a lighthouse.
    answers: [{kind: photo, review: after}]

  - id: lighthouse
    round: point
    title: Light the lamp
    points: 100
    location: {lat: 56.50310, lon: -1.99428, show: exact}
    prompt: |
      ![The lighthouse at Gull Point](lighthouse.svg)

      The keeper has locked herself in. She calls the password through the door:

      > I come in twice a day and never knock. The moon tells me when to leave.
    answers:
      - {value: tide, reply: The door opens and the lamp is lit. Well done!}
      - {value: the tide, reply: The door opens and the lamp is lit. Well done!}
    nudges: [{value: sea, reply: Nearly. What does the sea do twice a day?}]
    hints: [{id: ebb, text: It ebbs and flows., penalty: 5m}]
    solution: The **tide**.
