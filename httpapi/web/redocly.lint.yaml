# It is not called redocly.yaml, which openapi-typescript would apply without the list of exceptions.
extends: [recommended-strict]
