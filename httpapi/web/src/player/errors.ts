import { useState } from 'preact/compat';
import type { Problem } from '../data/model';
import { t } from '../i18n';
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

/** Tracks an operation that a tap starts. The overrides replace the general messages for some of the API's codes. */
export function useAction(overrides?: Messages) {
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });

  async function run(operation: () => unknown): Promise<void> {
    setState({ busy: true });
    try {
      await operation();
      setState({ busy: false });
    } catch (cause) {
      const error = cause instanceof UserError ? cause.message : problemMessage(asApiError(cause).code, overrides);
      setState({ busy: false, error });
    }
  }
  return { ...state, run };
}
