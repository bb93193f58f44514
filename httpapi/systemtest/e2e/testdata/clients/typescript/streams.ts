/** Readers of the two formats for which neither generator writes one. */

import { createParser } from 'eventsource-parser';

/** Returns the body of a batch. */
export function toLines<Line>(lines: Line[]): string {
  return lines.map((line) => JSON.stringify(line) + '\n').join('');
}

/** Parses the response to a batch. */
export function fromLines<Line>(text: string): Line[] {
  const lines = text.trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line));
}

/** Yields server-sent events in the form of the schema ServerEvent. */
export async function* readEvents<ServerEvent>(body: ReadableStream<Uint8Array>): AsyncGenerator<ServerEvent> {
  const decoder = new TextDecoder();
  const reader = body.getReader();
  const events: ServerEvent[] = [];
  const parser = createParser({ onEvent: (e) => events.push({ ...e, data: JSON.parse(e.data) } as ServerEvent) });
  try {
    for (let chunk; !(chunk = await reader.read()).done; ) {
      parser.feed(decoder.decode(chunk.value, { stream: true }));
      yield* events.splice(0);
    }
  } finally {
    await reader.cancel();
  }
}
