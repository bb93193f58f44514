# An interactive clue: the phones of a team solve one grid together. Its page is in the directory "windows".
id: night-signal
title: The Night Signal
description: Someone in the hotel across the street is sending you a message. Play it on two phones at once.

clues:
  - id: windows
    title: The hotel windows
    points: 20
    prompt: |
      Light the right windows. Each number is a group of lit windows in its row or column, with a gap between groups.
      Your teammates see every light that you switch.
    page: windows
    answers: [behind the vase] # the page sends the lit letters, so its source need not contain the answer
    hints: [{id: start, text: The second row can be lit in only one way. So can the middle column.}]
    solution: The lit windows spell **BEHIND THE VASE**.

  - id: object
    title: Behind the vase
    points: 10
    unlock: windows
    prompt: What is hidden there? Look at the hotel again, from further away.
    answers: [key, a key, the key]
    solution: The lit windows have the shape of a **key**.
