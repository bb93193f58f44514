/** Changes of a hunt and its teams. A press sends all of its changes as one request, which the server completes. */

import { body } from '../../data/api';
import type { Schemas } from '../../data/model';
import { api, LONG_TIMEOUT, withTimeout } from './api';

export type HuntChange = Schemas['HuntChange'];

interface Options {
  /** Set if the dialog has already confirmed the effect on the results. */
  confirm?: true;
}

export function changeHunt(hunt: string, change: HuntChange, key: string, { confirm }: Options = {}) {
  const params = { path: { hunt }, query: { confirm }, header: { 'Idempotency-Key': key } };
  return body(api.POST('/v1/hunts/{hunt}/changes', { params, body: change, ...withTimeout(LONG_TIMEOUT) }));
}
