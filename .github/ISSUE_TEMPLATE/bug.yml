name: Bug
description: Something does not work as the documents say.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >
        Issues are public. Do not report a vulnerability here: follow `docs/SECURITY.md`, which the Security tab shows.
        Remove tokens, join codes, answers and players' names from what you paste.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can it be reproduced?
      description: The commands or taps, and the smallest hunt file that shows it.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `cairn version`.
    validations:
      required: true
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: >
        For a page, the device and the browser. For a cluster, the number of nodes and the file from
        `cairn debug bundle`, which contains no tokens, answers or player names.
