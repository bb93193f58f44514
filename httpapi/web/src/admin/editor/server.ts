import type { Schemas } from '../../data/model';
import { api, body, readHunt, refresh } from '../data';
import { LONG_TIMEOUT, withTimeout } from '../data/api';
import type { Server } from './editor';
import type { JsonObject } from './json';

export function validate(source: JsonObject | string): Promise<Schemas['Validation']> {
  const yaml = { headers: { 'Content-Type': 'application/yaml' }, bodySerializer: () => source };
  return body(api.POST('/v1/hunts:validate', { body: source as never, ...(typeof source === 'string' && yaml) }));
}

/** Returns the API as the editor of a hunt uses it. */
export function serverOf(hunt: string): Server {
  return {
    validate,
    async read() {
      const current = await readHunt(hunt);
      return { document: current.hunt.document as JsonObject, etag: current.etag };
    },
    async write({ document, etag }) {
      const params = { path: { hunt }, header: { 'If-Match': etag } };
      const options = { params, body: document as never, ...withTimeout(LONG_TIMEOUT) };
      const { data, response } = await api.PUT('/v1/hunts/{hunt}', options);
      refresh();
      return {
        document: data!.document as JsonObject,
        etag: response.headers.get('ETag') ?? '',
        warnings: data!.warnings ?? [],
      };
    },
  };
}
