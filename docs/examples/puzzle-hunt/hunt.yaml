# A puzzle hunt: three puzzles feed a final one, and the first team to finish wins.
id: kitchen
title: The Missing Recipe
description: Every answer is an English word. Case, spaces and punctuation do not matter.
matching: strict # a plural is another answer
registration: open
max_teams: 100
ranking: [finish, solves, last_solve]
finish_clue: recipe
attempts:
  cooldown: {after: 5, base: 30s, factor: 2, max: 10m}

rounds:
  - {id: pantry, title: The Pantry, description: Solve two of these to open the oven.}
  - id: oven
    title: The Oven
    unlock: {any: [{at_least: 2, round: pantry}, {after: 2h}]} # nobody is stuck all day

clues:
  - id: salad
    round: pantry
    title: Caesar's salad
    prompt: "Everything was moved three places along the shelf: `SHSSHU`"
    answers: [pepper]
    hints: [{id: shift, text: Replace each letter with the one three places earlier., after: 15m}]
    solution: Shifting each letter back by three gives **PEPPER**.

  - id: scales
    round: pantry
    title: On the scales
    prompt: |
      | jar | 1 | 2 | 3 | 4 | 5 |
      |---|---|---|---|---|---|
      | grams | 9 | 3 | 9 | 14 | 7 |
    answers: [icing]
    hints: [{id: alphabet, text: No jar can weigh more than 26 grams., after: 15m}]
    solution: With A as 1, the weights spell **ICING**.

  - id: first
    round: pantry
    title: First things first
    prompt: |
      Every good cook knows this.\
      Go slowly with the heat.\
      Get the pan ready first.\
      Serve at once.
    answers: [eggs]
    nudges: [{value: egg, reply: There are four lines.}]
    solution: The first letters of the lines spell **EGGS**.

  - id: recipe
    round: oven
    title: The recipe
    prompt: Take a pinch from the top of each ingredient, in order. What are you baking?
    answers: [{value: pie, reply: Dinner is served.}]
    hints: [{id: pinch, text: A pinch is one letter., after: 30m}]
    solution: "**P**epper, **i**cing and **e**ggs make a **PIE**, if not a good one."
