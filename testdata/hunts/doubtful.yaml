# Valid, but every clue after the first three has a likely mistake.
id: doubtful
clues:
  - {id: fine, location: {}, answers: [{kind: geo, lat: 47.2, lon: 8.5}, {kind: geo, lat: 47.2001, lon: 8.5}, {kind: code}], tags: [a], meta: {n: [1.5, null, true]}}
  - {id: park, answers: [{kind: geo, polygon: [[[8.51, 47.21], [8.52, 47.21], [8.52, 47.22, 430]]]}]}
  - {id: desk, answers: [{kind: coordinates, lat: -33.9, lon: 151.2}, {kind: regex, value: '\d+'}, {kind: number, value: .5, tolerance: 1e-3}]}
  - {id: overlap, answers: [{kind: geo, lat: 47.1996, lon: 8.5}]}
  - {id: inside, answers: [{kind: geo, lat: 47.211, lon: 8.519}]}
  - {id: zero, location: {lat: 0, lon: 0}, answers: [x]}
  - {id: swapped, location: {lat: 8.5, lon: 47.21}, answers: [x]}
  - {id: far, location: {lat: 47.2, lon: -8.5, show: none}, answers: [x]}
  - {id: tight, location: {required_within_m: 5}, answers: [{kind: geo, lat: 47.19, lon: 8.5, radius_m: 3, max_accuracy_m: 2}]}
  - {id: fenced, location: {lat: 47.18, lon: 8.5, required_within_m: 20}, answers: [{kind: geo, lat: 47.181, lon: 8.5}]}
  - {id: pinned, location: {lat: 47.17, lon: 8.5}, answers: [{kind: coordinates, lat: 47.17, lon: 8.5}]}
  - {id: anything, answers: [{kind: regex, value: "yes|.*"}]}
  - {id: guessable, choices: [{id: a, text: A}], answers: [{kind: choice, value: [a]}, {kind: number, value: 7}, {kind: code, value: "31"}]}
  - {id: partless, answers: [{value: x, part: one}]}
  - {id: rewarded, answers: [{value: gold, reply: "![](chest.jpg) [more](https://example.org)"}]}
