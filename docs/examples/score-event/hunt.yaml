# A score event: visit as many controls as possible in an hour, in any order, and be back in time.
# Each team starts its own clock. Change the positions to your own park.
id: park-score
title: One Hour in Greenwich Park
description: |
  Visit as many controls as you can. Distant ones are worth more.

  Check in at the **finish** within an hour: each minute beyond that costs 2 points.
ranking: [points, elapsed]
finish_clue: finish
clock:
  start: team
  limit: 1h
  grace: 5m # for check-ins that were made in time but without signal
  late_penalty: {points: 2, per: 1m}
map: # for a large event, use a tile provider of your own or a PMTiles file
  tiles: https://tile.openstreetmap.org/{z}/{x}/{y}.png
  attribution: © OpenStreetMap contributors

clues:
  - id: c31
    title: 31 Boating lake
    points: 10
    location: {lat: 51.48140, lon: -0.00150, show: exact}
    answers: [{kind: geo, lat: 51.48140, lon: -0.00150}, {kind: code}]
  - id: c32
    title: 32 Viewpoint
    points: 20
    location: {lat: 51.47790, lon: -0.00080, show: exact}
    answers: [{kind: geo, lat: 51.47790, lon: -0.00080}, {kind: code}]
  - id: c33
    title: 33 Hilltop
    points: 20
    location: {lat: 51.47970, lon: 0.00230, show: exact}
    answers: [{kind: geo, lat: 51.47970, lon: 0.00230}, {kind: code}]
  - id: c34
    title: 34 Rose garden
    points: 30
    location: {lat: 51.47420, lon: -0.00130, show: exact}
    answers: [{kind: geo, lat: 51.47420, lon: -0.00130}, {kind: code}]
  - id: c35
    title: 35 Pond
    points: 50
    prompt: Scan the code. It counts only if you are there.
    location: {lat: 51.47520, lon: 0.00620, show: exact, required_within_m: 60}
    answers: [{kind: code}]
  - id: bonus
    title: Bonus, in the second half only
    points: 40
    unlock: {after: 30m}
    location: {lat: 51.47690, lon: 0.00450, show: area}
    answers: [{kind: geo, lat: 51.47690, lon: 0.00450}]
  - id: finish
    title: Finish
    location: {lat: 51.47960, lon: -0.00660, show: exact}
    answers: [{kind: geo, lat: 51.47960, lon: -0.00660}, {kind: code}]
