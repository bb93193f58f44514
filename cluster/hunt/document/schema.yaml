# The JSON Schema of a hunt document, for editors and the OpenAPI document. The parser does not use
# it, and checks more: references, cycles and sizes. TestSchema keeps their fields equal.
$schema: https://json-schema.org/draft/2020-12/schema
title: Cairn hunt
$ref: "#/$defs/HuntDocument"
$defs:
  HuntDocument:
    description: A hunt as its author writes it, in YAML or JSON. Only `id`, and a clue's `id` and `answers`, are required.
    type: object
    required: [id]
    additionalProperties: false
    properties:
      id: {$ref: "#/$defs/ID", description: Appears in the hunt's address. It cannot be changed.}
      title: {type: string, maxLength: 200, description: The default is the id.}
      description: {type: string, description: Markdown. Players see it before they join.}
      public: {type: boolean, description: "Whether anyone can read the title, description, times and leaderboard. The default is false, and a draft is never public."}
      registration: {type: string, enum: [closed, open], description: Whether teams can register themselves. The default is closed.}
      registration_code: {type: string, description: Required of teams that register themselves. The server replaces the word generate with a random code.}
      max_teams: {type: integer, minimum: 1, maximum: 1000000, description: Self-registration stops at this many teams. The default is 500.}
      state: {type: string, enum: [draft, open, paused, closed], description: The state at creation. A draft hides its clues. The default is open.}
      starts_at: {$ref: "#/$defs/Time", description: The default is immediately.}
      ends_at: {$ref: "#/$defs/Time", description: The default is never.}
      after_end: {type: string, enum: [reject, unranked], description: "Whether guesses after the end are rejected, which is the default, or judged without counting."}
      freeze_at: {$ref: "#/$defs/Time", description: "From then on, only organizers see the effect of play on the leaderboard."}
      reveal: {type: string, enum: [at_end, manual], description: "Whether the freeze ends with the hunt, or when an organizer ends it, which is the default."}
      ranking:
        description: The criteria that order the leaderboard, most significant first. The default is points, then last_score.
        type: array
        uniqueItems: true
        items: {type: string, enum: [points, solves, finish, last_solve, last_score, elapsed]}
      finish_clue: {$ref: "#/$defs/ID", description: "The clue whose solve is the finish. With a clock, it ends a team's play."}
      clock: {$ref: "#/$defs/DocumentClock", description: A time limit for each team.}
      normalize: {$ref: "#/$defs/Normalization", description: The default of all text answers.}
      attempts: {$ref: "#/$defs/DocumentAttempts", description: The default of all clues.}
      map: {$ref: "#/$defs/DocumentMap", description: The background of the map.}
      privacy: {$ref: "#/$defs/DocumentPrivacy", description: "What players are told about their data, and when it is erased."}
      rounds: {type: array, maxItems: 500, items: {$ref: "#/$defs/DocumentRound"}, description: Groups of clues.}
      clues: {type: array, maxItems: 2000, items: {$ref: "#/$defs/DocumentClue"}, description: In the order in which teams see them.}

  ID:
    description: Up to 64 lowercase letters, digits, dots, underscores and hyphens.
    type: string
    pattern: ^[a-z0-9][a-z0-9._-]{0,63}$
  Time:
    description: RFC 3339, with seconds and the offset from UTC.
    type: string
    format: date-time
    examples: ["2026-05-01T18:00:00+02:00"]
  Duration:
    description: Numbers with the units h, m, s or ms.
    type: string
    pattern: ^(0|([0-9.]+(h|m|s|ms|us|µs|ns))+)$
    examples: [1h30m]
  Normalization:
    description: |-
      What a comparison of text ignores. `letters`: all but letters. `alnum`: all but letters and digits.
      `loose`, the default: case, spacing, sentence punctuation and accents. `case`: case, and space at the ends.
      `trim`, the default for a flag: space at the ends. `exact`: nothing.
    type: string
    enum: [letters, alnum, loose, case, trim, exact]

  DocumentPrivacy:
    description: The policy for players' photos, positions, nicknames and questions.
    type: object
    additionalProperties: false
    properties:
      notice: {type: string, description: Markdown. Players see it before they join. By default the player app uses its own words.}
      retain:
        description: |-
          How long after the hunt's end and a team's last play its personal data is erased, and its code and tokens stop working.
          A number of days, a duration, or `forever`. By default nothing is erased.
        type: string
        pattern: ^(forever|[0-9]+d|([0-9.]+(h|m|s|ms|us|µs|ns))+)$
        examples: [90d]

  DocumentClock:
    description: A time limit for each team.
    type: object
    additionalProperties: false
    properties:
      start: {type: string, enum: [hunt, team], description: "With team, each team presses Start. The default is hunt."}
      limit: {$ref: "#/$defs/Duration", description: From the team's start. The default is none.}
      grace: {$ref: "#/$defs/Duration", description: How long after a deadline a guess that was queued offline is accepted. At most 1h.}
      late_penalty:
        description: Lets teams play on past the limit, at a cost.
        type: object
        additionalProperties: false
        properties:
          points: {type: integer, minimum: 0, description: "Deducted for each period, or part of one."}
          per: {$ref: "#/$defs/Duration", description: The period.}

  DocumentAttempts:
    description: Limits on a team's wrong answers to a clue.
    type: object
    additionalProperties: false
    properties:
      limit:
        description: The number of wrong answers that a team may give. The default is none.
        anyOf: [{type: integer, minimum: 1, maximum: 1000000}, {type: string, enum: [none]}]
      cooldown:
        description: The wait after repeated wrong answers, or none.
        anyOf: [{$ref: "#/$defs/DocumentCooldown"}, {type: string, enum: [none]}]

  DocumentCooldown:
    description: A wait that grows with each wrong answer.
    type: object
    additionalProperties: false
    properties:
      after: {type: integer, minimum: 1, description: The wrong answer that causes the first wait. The default is 10.}
      base: {$ref: "#/$defs/Duration", description: The first wait. The default is 5s.}
      factor: {type: number, minimum: 1, description: Multiplies each further wait. The default is 2.}
      max: {$ref: "#/$defs/Duration", description: The longest wait. The default is 5m.}

  DocumentMap:
    description: The background of a map. Set one of tiles, pmtiles and image.
    type: object
    additionalProperties: false
    properties:
      tiles: {type: string, description: "The URL of raster tiles, with {z}, {x} and {y}."}
      pmtiles: {type: string, description: "A PMTiles archive: a relative path, or the id of an upload."}
      image: {type: string, description: "A north-up picture that covers bounds: a relative path, or the id of an upload."}
      bounds: {type: array, minItems: 4, maxItems: 4, items: {type: number}, description: "West, south, east and north, in degrees."}
      attribution: {type: string, description: The credit that the map's source requires.}

  DocumentRound:
    description: A group of clues.
    type: object
    required: [id]
    additionalProperties: false
    properties:
      id: {$ref: "#/$defs/ID", description: Clues name their round by it.}
      title: {type: string, maxLength: 200, description: The default is the id.}
      description: {type: string, description: Markdown. A team sees it once it has a clue of the round.}
      unlock: {$ref: "#/$defs/DocumentCondition", description: Must hold for any of the round's clues to be unlocked.}
      order: {type: string, enum: [fixed, spread], description: "Makes the round a route, in the listed order or in an order for each team."}
      open: {type: integer, minimum: 1, description: How many clues of a route a team has at a time. The default is 1.}

  DocumentClue:
    description: One puzzle, challenge or station.
    type: object
    required: [id, answers]
    additionalProperties: false
    properties:
      id: {$ref: "#/$defs/ID", description: "Do not change it during play: a new id is a new clue."}
      round: {$ref: "#/$defs/ID", description: The id of its round.}
      title: {type: string, maxLength: 200, description: The default is the id.}
      prompt: {type: string, description: Markdown. A team sees it once the clue is unlocked.}
      solution: {type: string, description: Markdown. Teams see it once the hunt is closed.}
      points: {type: integer, minimum: 0, maximum: 1000000, description: "The clue's value, or with scoring its initial value. An edit applies to past solves."}
      scoring: {$ref: "#/$defs/DocumentScoring", description: Makes the value fall as more teams solve the clue.}
      first_solves: {type: array, maxItems: 100, items: {type: integer, minimum: 0}, description: "Bonuses for the first, second and further teams to solve it."}
      answers: {type: array, minItems: 1, maxItems: 1000, items: {$ref: "#/$defs/DocumentAnswer"}, description: The guesses that are correct.}
      nudges: {type: array, maxItems: 1000, items: {$ref: "#/$defs/DocumentAnswer"}, description: "Near misses, which get their reply and spend no attempt."}
      require:
        description: How many of the answers solve the clue. The default is any.
        anyOf: [{type: string, enum: [any, all]}, {type: integer, minimum: 1}]
      choices:
        description: The options of a multiple-choice clue.
        type: array
        maxItems: 100
        items:
          type: object
          required: [id]
          additionalProperties: false
          properties:
            id: {type: string, description: An answer of kind choice names it.}
            text: {type: string, description: What players see.}
      unlock: {$ref: "#/$defs/DocumentCondition", description: The default is from the start.}
      hints: {type: array, items: {$ref: "#/$defs/DocumentHint"}, description: Teams take them in any order.}
      attempts: {$ref: "#/$defs/DocumentAttempts", description: Overrides the hunt's.}
      closes_at: {$ref: "#/$defs/Time", description: "From then on, the clue takes no guesses."}
      skip:
        description: Lets a team give up the clue and unlock what its solve would.
        type: object
        additionalProperties: false
        properties:
          after: {$ref: "#/$defs/Duration", description: From the team's unlock of the clue until it may skip it.}
          cost: {type: integer, minimum: 0, maximum: 1000000, description: The price in points.}
          penalty: {$ref: "#/$defs/Duration", description: Added to the team's elapsed time.}
      location: {$ref: "#/$defs/DocumentLocation", description: The clue's place on the map.}
      files:
        description: Downloads.
        type: array
        items:
          anyOf:
            - {type: string, description: A relative path.}
            - type: object
              required: [media]
              additionalProperties: false
              properties:
                name: {type: string, description: The name to save it under.}
                media: {type: string, description: "A relative path, or the id of an upload."}
      tags: {type: array, maxItems: 32, items: {type: string}, description: "Labels that teams see, such as a category."}
      meta: {description: Up to 4 KiB of any data for your own apps. Teams can read it.}

  DocumentScoring:
    description: A value that depends on the number of solves. Set either curve, minimum and decay, or values.
    type: object
    additionalProperties: false
    properties:
      curve: {type: string, enum: [parabola, linear], description: The curves of CTFd. It calls the parabola logarithmic.}
      minimum: {type: integer, minimum: 0, description: The value never falls below it.}
      decay: {type: integer, minimum: 0, description: "For a parabola, the further solves until the minimum. For linear, the points lost with each."}
      values: {type: array, minItems: 1, maxItems: 10000, items: {type: integer, minimum: 0}, description: "The value after one, two and more solves. The last holds from then on."}

  DocumentHint:
    description: Help that a team can take once.
    type: object
    required: [id, text]
    additionalProperties: false
    properties:
      id: {$ref: "#/$defs/ID", description: Unique in the clue.}
      text: {type: string, description: Markdown.}
      cost: {type: integer, minimum: 0, maximum: 1000000, description: The price in points.}
      penalty: {$ref: "#/$defs/Duration", description: Added to the team's elapsed time.}
      after: {$ref: "#/$defs/Duration", description: From the team's unlock of the clue until the hint is available.}

  DocumentLocation:
    description: A place. Its coordinates default to those of the clue's first geo answer.
    type: object
    additionalProperties: false
    properties:
      lat: {type: number, minimum: -90, maximum: 90, description: Degrees north.}
      lon: {type: number, minimum: -180, maximum: 180, description: Degrees east.}
      show: {type: string, enum: [exact, area, none], description: "Whether teams see a pin, which is the default, a search area, or nothing."}
      radius_m: {type: number, exclusiveMinimum: 0, description: "The radius of the search area, in meters. The default is 150."}
      center:
        description: The center of the search area. The server chooses it if it is absent.
        type: object
        additionalProperties: false
        properties:
          lat: {type: number, minimum: -90, maximum: 90, description: Degrees north.}
          lon: {type: number, minimum: -180, maximum: 180, description: Degrees east.}
      required_within_m: {type: number, exclusiveMinimum: 0, description: Every guess needs a position within this many meters.}

  DocumentAnswer:
    description: A text, or an object with the fields of its kind. Quote a text that looks like a number.
    anyOf: [{type: string, maxLength: 1000}, {$ref: "#/$defs/DocumentAnswerFields"}]

  DocumentAnswerFields:
    description: An answer or a nudge.
    type: object
    additionalProperties: false
    properties:
      kind:
        description: |-
          `text` is the default. `geo` is a check-in with the phone's position, and `coordinates` are typed.
          `code` is scanned or typed. Only an organizer can award a `staff` answer.
        type: string
        enum: [text, regex, number, choice, geo, coordinates, code, photo, staff]
      value:
        description: The text, the RE2 pattern, the number, the id or ids of choices, or the code. A code is generated if this is absent.
        anyOf: [{type: string}, {type: number}, {type: array, items: {type: string}}]
      normalize: {$ref: "#/$defs/Normalization", description: For text. The default is the hunt's.}
      ignore_case: {type: boolean, description: For regex.}
      tolerance: {anyOf: [{type: number}, {type: string}], description: "For number: how far a correct guess may be from the value."}
      lat: {type: number, minimum: -90, maximum: 90, description: "For geo and coordinates: degrees north."}
      lon: {type: number, minimum: -180, maximum: 180, description: "For geo and coordinates: degrees east."}
      radius_m: {type: number, exclusiveMinimum: 0, description: "For geo and coordinates: meters. The default is 25."}
      polygon:
        description: "For geo, instead of a circle: the coordinates of a GeoJSON Polygon, longitude first."
        type: array
        items: {type: array, items: {type: array, minItems: 2, maxItems: 3, items: {type: number}}}
      max_accuracy_m: {type: number, exclusiveMinimum: 0, description: "For geo: a less accurate position is not judged. The default is 50."}
      review: {type: string, enum: [before, after], description: "For photo: whether points wait for a judge, which is the default, or come at once."}
      reply: {type: string, description: Shown to a team whose guess matches.}
      part: {type: string, description: "With require, answers with the same part are alternatives."}
      part_id: {type: integer, minimum: 0, description: "Set by the server, so that teams keep their parts through edits."}

  DocumentCondition:
    description: The id of a clue that the team must have solved, or a condition.
    anyOf: [{$ref: "#/$defs/ID"}, {$ref: "#/$defs/DocumentConditionFields"}]

  DocumentConditionFields:
    description: One of solved, all, any, at_least, score, after and at.
    type: object
    minProperties: 1
    maxProperties: 2
    additionalProperties: false
    properties:
      solved: {$ref: "#/$defs/ID", description: The team has solved this clue.}
      all: {type: array, items: {$ref: "#/$defs/DocumentCondition"}, description: All of these hold.}
      any: {type: array, items: {$ref: "#/$defs/DocumentCondition"}, description: One of these holds.}
      at_least: {type: integer, minimum: 1, description: "This many conditions in of hold, or the team has solved this many clues of round or of the hunt."}
      of: {type: array, items: {$ref: "#/$defs/DocumentCondition"}, description: The conditions that at_least counts.}
      round: {$ref: "#/$defs/ID", description: The round whose clues at_least counts.}
      score: {type: integer, description: The team's score has reached this.}
      after: {$ref: "#/$defs/Duration", description: "This time has passed since the team's start, not counting pauses."}
      since: {$ref: "#/$defs/ID", description: Counts after from the team's solve of this clue.}
      since_unlock: {$ref: "#/$defs/ID", description: Counts after from the team's unlock of this clue.}
      at: {$ref: "#/$defs/Time", description: This time has come.}
