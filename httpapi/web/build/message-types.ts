/** Writes the types of the English messages, so that the compiler checks names and arguments. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NAMESPACES, directory, parseMessage, placeholders, read, type Source } from './messages.ts';

function messageType(message: string): string {
  const types = new Map<string, string>();
  for (const [name, kind, cases] of placeholders(parseMessage(message))) {
    if (kind === 'select') types.set(name, cases.true ? 'boolean' : 'string');
    else if (kind) types.set(name, 'number');
    else if (!types.has(name)) types.set(name, 'string | number');
  }
  const fields = [...types].map(([name, type]) => `${name}: ${type}`).join('; ');
  return fields ? `(values: { ${fields} }) => string` : 'string';
}

function groupType(group: Source): string {
  const fields = Object.entries(group)
    .filter(([name]) => !name.includes('@'))
    .map(
      ([name, entry]) =>
        `${JSON.stringify(name)}: ${typeof entry === 'string' ? messageType(entry) : groupType(entry)};`,
    );
  return `{\n${fields.join('\n')}\n}`;
}

const english = Object.fromEntries(NAMESPACES.map((namespace) => [namespace, read(namespace, 'en')]));
writeFileSync(join(directory, 'namespaces.d.ts'), `export type Namespaces = ${groupType(english)};\n`);
