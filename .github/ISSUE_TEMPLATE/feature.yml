name: Feature
description: An event needs something that Cairn cannot do.
labels: [enhancement]
body:
  - type: textarea
    id: event
    attributes:
      label: Which event needs it?
      description: Who plays, how many teams, and what should players or organizers be able to do?
    validations:
      required: true
  - type: textarea
    id: today
    attributes:
      label: What do you do today?
      description: The closest that Cairn or another tool comes, and why that is not enough.
  - type: textarea
    id: proposal
    attributes:
      label: Proposal
      description: If you have one, such as the lines that you would like to write in a hunt file.
