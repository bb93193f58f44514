extends: [recommended-strict]
apis:
  cairn:
    root: ../testdata/golden/api_openapi.json
