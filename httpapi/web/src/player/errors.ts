import { useEffect, useState } from 'preact/compat';
import { reachable } from '../data/api';
import type { Problem } from '../data/model';
import { t } from '../i18n';
import { useActionState, type ActionOptions } from '../ui/action';
import { asApiError } from './data';

/** An error whose message is translated and says what to do. */
export class UserError extends Error {}

type Messages = Partial<Record<string, string>>;

/** Returns the message for a code of the API. The server's own text is not shown, because it is not translated. */
export function problemMessage(code = '', overrides: Messages = {}): string {
  return overrides[code] ?? (t.errors as Messages)[code] ?? t.errors.internal;
}

/** Returns the reason why an action of the outbox was rejected. */
export function rejectionMessage(problem?: Problem): string {
  return problem?.late ? t.offline.reasons.kept : problemMessage(problem?.code);
}

/** Tracks the actions of a component. The overrides replace the general messages for some of the API's codes. */
export function useAction(overrides?: Messages, options?: Pick<ActionOptions, 'savesNothing'>) {
  const describe = (cause: unknown) =>
    cause instanceof UserError ? cause.message : problemMessage(asApiError(cause).code, overrides);
  const action = useActionState({ describe, ...options });

  // "There is no connection" is no longer true once the server has responded again.
  const foundNoConnection = action.error === t.errors.offline;
  const [reconnected, setReconnected] = useState(false);
  useEffect(() => {
    setReconnected(false);
    return foundNoConnection ? reachable.subscribe(() => reachable.get() && setReconnected(true)) : undefined;
  }, [foundNoConnection]);
  return foundNoConnection && reconnected ? { ...action, error: undefined } : action;
}
