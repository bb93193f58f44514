import { useState } from 'preact/compat';
import { live } from '../../i18n/console';
import { Callout } from '../../ui/Callout';
import { api, body, changeHunt, useHunt, useQuery } from '../data';
import { ConfirmAction, toast } from '../ui';

const t = live.reset;

/** Makes the hunt a draft, and discards all play. In a draft it finishes an attempt that was interrupted. */
export function BackToDraftDialog({ onClose }: { onClose: () => void }) {
  // The hunt becomes a draft while the dialog is open, which must not change its words.
  const [{ id, state, has_prizes }] = useState(useHunt());
  const path = { hunt: id };
  const stats = useQuery(id, () => body(api.GET('/v1/hunts/{hunt}/stats', { params: { path } })));
  if (!stats.data && !stats.error) return null;
  const guesses = Object.values(stats.data?.submissions ?? {}).reduce((sum, n) => sum + n, 0);

  async function reset(key: string) {
    // This dialog has confirmed the loss of all results.
    await changeHunt(id, { state: 'draft', reset: true }, key, { confirm: true });
    toast(t.done);
  }
  return (
    <ConfirmAction
      title={state === 'draft' ? t.ofDraft : t.title}
      action={state === 'draft' ? t.ofDraft : t.action}
      danger
      phrase={id}
      onSubmit={reset}
      onClose={onClose}
    >
      <p>{t.help}</p>
      <Callout tone="warn" title={t.lost}>
        {t.lostHelp} {guesses > 0 && t.guesses({ n: guesses })}
      </Callout>
      <Callout tone="neutral" title={t.kept}>
        {t.keptHelp} {has_prizes && t.prizes}
      </Callout>
    </ConfirmAction>
  );
}
