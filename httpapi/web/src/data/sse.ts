export interface ServerEvent {
  type: string;
  data: string;
  id?: string;
}

/**
 * Returns a function that takes the next text of an event stream and returns the events that it completes. See
 * https://html.spec.whatwg.org/multipage/server-sent-events.html#event-stream-interpretation. EventSource is not used,
 * because it hides the heartbeat comments, and gives up after a response other than 200.
 */
export function eventParser(): (text: string) => ServerEvent[] {
  let rest = '';
  let fields: { type?: string; id?: string; data: string[] } = { data: [] };
  return (text) => {
    const lines = (rest + text).split(/\r?\n/);
    rest = lines.pop()!;
    const events: ServerEvent[] = [];
    for (const line of lines) {
      const [, name, value = ''] = /^([^:]*)(?:: ?(.*))?$/s.exec(line)!;
      if (name === 'event') fields.type = value;
      else if (name === 'id') fields.id = value;
      else if (name === 'data') fields.data.push(value);
      else if (line === '') {
        const { type = 'message', id, data } = fields;
        if (data.length > 0 || id !== undefined) events.push({ type, id, data: data.join('\n') });
        fields = { data: [] };
      }
    }
    return events;
  };
}
