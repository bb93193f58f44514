import { parseDuration } from '../../i18n/format';
import { asObject, asText, setIn, type JsonObject, type Value } from './json';

/** Enough to walk back to a signal. It is also what a dishonest team could gain. */
export const OFFLINE_GRACE = '30m';

/** Sets or removes the mode of offline play. Turning it on leaves time for answers to arrive after a deadline. */
export function withOffline(document: JsonObject, mode: Value): JsonObject {
  const changed = asObject(setIn(document, ['offline'], mode));
  if (!mode) return document.clock ? asObject(setIn(changed, ['clock', 'offline_times'], undefined)) : changed;
  // A new clock would make the finish end a team's play, so that case is left to a warning.
  const hasDeadline = document.clock || (document.ends_at && !document.finish_clue);
  const hasGrace = parseDuration(asText(asObject(document.clock).grace)) >= parseDuration(OFFLINE_GRACE);
  if (document.offline || !hasDeadline || hasGrace) return changed;
  return asObject(setIn(changed, ['clock', 'grace'], OFFLINE_GRACE));
}
