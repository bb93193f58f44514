/** The data layer, as the console's pages use it. */

export { aged, ApiError, asApiError, body, newKey } from '../../data/api';
export { useNow } from '../../data/live';
export type { Hunt, Live, Problem, Schemas, Team } from '../../data/model';
export { useAction } from './action';
export { api, apiUrl, LONG_TIMEOUT, mediaUrl, request, saveFile, withTimeout } from './api';
export { changeHunt, type HuntChange } from './change';
export { errorMessage, UserError } from './errors';
export { editHunt, readHunt, useHunt, useStaff, writeHunt, type HuntDocument } from './hunt';
export { NEVER, refresh, updates, useQuery } from './query';
export { downloadUrl } from './session';
export { allowTiles, defaultMap } from './tiles';
export { textOf } from './text';
export { defaultZone } from './zone';
