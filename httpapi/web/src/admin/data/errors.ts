import { ApiError } from '../../data/api';
import type { Problem } from '../../data/model';
import { format, language, reworded } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Unconfirmed } from './api';
import { Canceled, IncompleteCorrection } from './confirmation';

/** An error whose message is translated and says what to do. */
export class UserError extends Error {}

/** The paths and texts with which a node of version 2.1 rejects what this console has added. */
const UNKNOWN_TO_OLD_NODE =
  /^(: unknown field "defaults"|Cairn-Timeout: |(mark\.match_case|replaces|open_registration): is not a field)/;

/** Such a node lacks the routes that this console has added, too. */
const NO_ROUTE = 'no route matches this path';

/** Reports whether an error in a request or a hunt's document only means that a node has not been upgraded yet. */
export const isUnknownToOldNode = ({ path = '', detail }: { path?: string; detail: string }): boolean =>
  UNKNOWN_TO_OLD_NODE.test(`${path}: ${detail}`);

/** Reports whether a feature was rejected because an upgrade is not finalized, or has not reached the node yet. */
export const awaitsUpgrade = ({ reason, detail = '', errors = [] }: Partial<Problem>): boolean =>
  reason === 'upgrade_pending' || detail.startsWith(NO_ROUTE) || errors.some(isUnknownToOldNode);

/** A time as the server writes it. */
const SERVER_TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z/g;

/** Returns a text of the server with a capital letter, the words of the occasion, and times as the pages show them. */
export function readable(detail: string): string {
  const show = (time: string) => (Date.parse(time) % 60_000 < 1000 ? format.time(time) : format.exactTime(time));
  return reworded(detail.charAt(0).toUpperCase() + detail.slice(1)).replace(SERVER_TIME, show);
}

export function sentence(detail: string): string {
  const words = readable(detail);
  return /[.?!]$/.test(words) ? words : `${words}.`;
}

/**
 * Returns a sentence for a thrown value or a query's problem. Errors of the connection and the session have a message
 * in the console's messages. For the others, the server's text names the field or the rule. If the server has no
 * translation of it, the English text is on a second line, below a sentence for the error's code. For Canceled, the
 * result is empty.
 */
export function errorMessage(cause: unknown): string {
  if (cause instanceof Canceled) return '';
  if (cause instanceof IncompleteCorrection) return text.incompleteCorrection;
  if (cause instanceof UserError) return cause.message;
  if (cause instanceof Unconfirmed) return `${text.errors.offline} ${text.maybeSaved}`;
  const problem = cause instanceof ApiError ? cause.problem : (cause as Partial<Problem> | undefined);
  if (typeof problem?.code !== 'string') return text.errors.internal;

  if (awaitsUpgrade(problem)) {
    // The server's text begins with the feature's name, and the rest is for operators. An older node names no feature.
    const feature = problem.detail?.match(/^(.+) needs feature level/)?.[1];
    return feature ? `${text.upgradePending}\n${text.upgradeFeature({ feature })}` : text.upgradePending;
  }

  const known = (text.errors as Partial<Record<string, string>>)[problem.code];
  const translated = known ?? problem.localized_detail ?? (language === 'en' ? problem.detail : undefined);
  if (translated) return sentence(translated);

  const summary = (text.rejections as Partial<Record<string, string>>)[problem.code] ?? text.rejections.conflict;
  return problem.detail ? `${summary}\n${sentence(problem.detail)}` : summary;
}
