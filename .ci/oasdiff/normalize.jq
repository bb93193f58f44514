# Rewrites an OpenAPI document so that oasdiff compares what is sent and not how it is written.
#
# The document describes some bodies in ways that suit client generators. oasdiff does not look into extensions, so
# it would not notice that a line of a batch lost a field.

def operation($path; $method): .paths["/v1/hunts/{hunt}" + $path][$method];
def response($path; $status; $media): operation($path; "get").responses[$status].content[$media];

# A batch is text, and an extension has the schema of its lines.
walk(if type == "object" and has("x-oai-itemSchema") then {schema: ."x-oai-itemSchema"} else . end)

# An extension has the messages that a client sends on a socket.
| response("/teams/{team}/socket"; "101"; "application/json") |=
    if has("x-client-message") then {schema: {anyOf: [.schema, ."x-client-message"]}} else . end

# A server-sent event is an object with a type and data. The data is compared, of which reset has none.
| .components.schemas as $schemas
| if $schemas.ServerEvent then
    response("/events"; "200"; "text/event-stream").schema = {anyOf: [
      $schemas.ServerEvent.discriminator.mapping | del(.reset)[]
      | $schemas[ltrimstr("#/components/schemas/")].properties.data | {"$ref": ."$ref"}
    ]}
  else . end

# A list of types is written as anyOf, because ogen rejects the list. oasdiff 1.39 would report that as an added type.
| .components.schemas.DocumentPrize.properties.codes |=
    if .anyOf then del(.anyOf) + (.anyOf | add) + {type: [.anyOf[].type]} else . end

# A reference that has an extension for ogen is wrapped in allOf.
| walk(if type == "object" and has("x-ogen-type") then .allOf[0] else . end)
