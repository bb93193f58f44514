# A small capture-the-flag contest. Teams register themselves with a random code, which the console shows in the settings.
# The harder clues lose value with each solve, for every team that has solved them.
id: first-ctf
title: A First CTF
description: Flags look like `flag{example}` and are case-sensitive. Do not attack the scoreboard.
registration: open
registration_code: generate
ranking: [points, last_score]

rounds:
  - {id: warmup, title: Warm-up}
  - {id: advanced, title: Advanced, unlock: {score: 150}}

clues:
  - id: welcome
    round: warmup
    title: Welcome
    tags: [misc]
    points: 50
    prompt: Every answer looks like `flag{...}`. Put `hello_world` between the braces to see how it works.
    answers: ["flag{hello_world}"]

  - id: padding
    round: warmup
    title: Padding
    tags: [encoding]
    points: 100
    prompt: |
      ```
      ZmxhZ3tub3RfZW5jcnlwdGlvbn0=
      ```
    answers: ["flag{not_encryption}"]
    hints: [{id: base, text: The equals sign is typical of Base64., cost: 20}]

  - id: log
    round: warmup
    title: Who got in?
    tags: [forensics]
    points: 150
    scoring: {curve: linear, minimum: 100, decay: 5}
    prompt: One client guessed a password. Submit its address as `flag{ADDRESS}`.
    files: [logins.txt]
    attempts: {limit: 2}
    answers: ["flag{203.0.113.77}"]

  - id: modulus
    round: advanced
    title: A small modulus
    tags: [crypto]
    points: 300
    scoring: {curve: parabola, minimum: 100, decay: 10}
    first_solves: [30, 20, 10]
    prompt: The RSA modulus is 10403. Submit its prime factors, in any order, as `flag{P,Q}`.
    answers: [{kind: regex, value: 'flag\{(101, ?103|103, ?101)\}'}]
    solution: The factors are close to the square root, so Fermat's method finds 101 and 103 at once.
