import { ChevronDown, KeyRound } from 'lucide-preact';
import { useState } from 'preact/compat';
import 'virtual:messages/keys';
import type { Schemas } from '../../data/model';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Alert, Chip } from '../../ui/Callout';
import { Confirm } from '../../ui/Dialog';
import { Markdown } from '../../ui/Markdown';
import { navigate } from '../../ui/router';
import { useGame } from '../data';
import { useAction } from '../errors';
import { usePlay } from '../usePlay';
import './offers.css';
import { isOpen } from './summary';

/** The team's keys and the clues that they buy. The list starts folded if the team must solve a clue first. */
export default function Offers({ keys }: { keys: number }) {
  const { offers = [], clues, canBuy } = usePlay();
  // It never folds by itself, which would hide a dialog or an error.
  const [open, setOpen] = useState(false);
  if (!open && offers.length > 0 && (canBuy || !clues.some(isOpen))) setOpen(true);
  const help = keys < 0 ? t.keys.debt : offers.length === 0 ? t.keys.none : canBuy ? t.keys.choose : t.keys.earn;
  return (
    <details className="key-offers" open={open}>
      <summary>
        <span className="stone tone-warn">
          <KeyRound />
        </span>
        <span className="grow" aria-live="polite">
          <strong>{t.keys.count({ n: keys })}</strong>
          <span className="muted small">{help}</span>
        </span>
        {offers.length > 0 && <ChevronDown className="key-offers-marker" />}
      </summary>
      <ul className="plain clue-cards">
        {offers.map((offer) => (
          <Offer key={offer.id} offer={offer} keys={keys} />
        ))}
      </ul>
    </details>
  );
}

function Offer({ offer, keys }: { offer: Schemas['Offer']; keys: number }) {
  const game = useGame();
  const paused = usePlay().phase === 'paused';
  const [asking, setAsking] = useState(false);
  const action = useAction({ not_enough_keys: t.keys.notEnough });
  const { id, title: clue, teaser, key_cost: n } = offer;
  async function buy() {
    await game.buy(id);
    navigate(`clues/${id}`);
  }
  return (
    <li className="key-offer stack tight">
      <bdi className="clue-card-title">{clue}</bdi>
      {teaser && <Markdown text={teaser} />}
      <div className="row key-offer-price">
        <Chip tone={n > keys ? 'neutral' : 'warn'} icon={KeyRound}>
          {t.keys.count({ n })}
        </Chip>
        <Button
          aria-label={t.keys.unlockClue({ clue })}
          busy={action.busy}
          disabled={paused || n > keys}
          onClick={() => setAsking(true)}
        >
          {t.keys.unlock}
        </Button>
      </div>
      <Alert>{action.error}</Alert>
      {asking && (
        <Confirm
          title={t.keys.unlockClue({ clue })}
          action={t.keys.spend({ n })}
          onConfirm={() => action.run(buy)}
          onClose={() => setAsking(false)}
        >
          <p>{t.keys.confirm({ n: Math.max(keys - n, 0) })}</p>
        </Confirm>
      )}
    </li>
  );
}
