import { Check, Copy, Gift } from 'lucide-preact';
import { useEffect } from 'preact/compat';
import { QrCode } from '../../charts/QrCode';
import { Cell } from '../../data/observable';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { useCopy } from '../../ui/clipboard';
import { Dialog } from '../../ui/Dialog';
import type { Schemas } from '../data';
import { useCell, useTeamValue } from '../storage';
import { usePlay } from '../usePlay';

export type TeamPrize = Schemas['TeamPrize'];

/** The id of the prize that the player has opened, if any. */
export const openPrize = new Cell('');

const NONE: string[] = [];

/** Shows a prize that the team holds. It opens by itself once on each of the team's phones. */
export function PrizeDialog() {
  const { team } = usePlay();
  const [opened, setOpened] = useCell(openPrize);
  const [seen, setSeen] = useTeamValue('prizes', NONE);
  const held = team.prizes?.filter(({ state }) => state === 'won') ?? [];
  const prize = held.find((won) => won.id === opened) ?? held.find((won) => !seen.includes(won.id));
  if (!prize) return null;
  const { id, title = id, code, ticket, collected } = prize;
  const isNew = !seen.includes(id);
  function close() {
    if (isNew) setSeen([...seen, id]);
    setOpened('');
  }
  return (
    <Dialog
      key={id}
      noHeading
      persistent={isNew}
      className="prize-dialog"
      title={`${t.prizes.won} ${title}`}
      onClose={close}
    >
      <div className="prize-hero brand" data-new={isNew}>
        {isNew && <Confetti />}
        <span className="prize-medal">
          <Gift />
        </span>
        <h2>{t.prizes.won}</h2>
        <strong dir="auto">{title}</strong>
        {!team.visitor && <bdi className="eyebrow muted">{team.name}</bdi>}
      </div>
      {code && <Voucher code={code} />}
      <div role="status">{collected && <Callout tone="good" title={t.prizes.collected} />}</div>
      {ticket && !collected && <Ticket ticket={ticket} folded={!!code} />}
      <p className="muted small center">{t.prizes.kept}</p>
    </Dialog>
  );
}

function Voucher({ code }: { code: string }) {
  const { copied, onClick } = useCopy(code);
  return (
    <>
      <p className="prize-voucher">
        <span className="eyebrow muted">{t.prizes.code}</span>
        <code dir="ltr">{code}</code>
      </p>
      <Button variant="primary" icon={copied ? Check : Copy} aria-live="polite" onClick={onClick}>
        {copied ? t.team.copied : t.prizes.copy}
      </Button>
    </>
  );
}

function Ticket({ ticket, folded }: { ticket: string; folded: boolean }) {
  const content = (
    <div className="prize-ticket stack tight center">
      <strong>{t.prizes.show}</strong>
      <QrCode text={ticket} label={t.prizes.qr} />
    </div>
  );
  if (!folded) return content;
  return (
    <details className="disclosure center">
      <summary>{t.prizes.qr}</summary>
      {content}
    </details>
  );
}

/** In radians. Multiples of it spread evenly around a circle. */
const GOLDEN_ANGLE = 2.4;
const PIECES = 48;

/** Pieces that fly out from the medal. With reduced motion they are in their places from the start. */
function Confetti() {
  useEffect(() => {
    const calm = matchMedia('(prefers-reduced-motion: reduce)').matches;
    if (!calm && navigator.userActivation?.hasBeenActive) navigator.vibrate?.([60, 60, 60, 60, 200]);
  }, []);
  return (
    <span className="prize-confetti" aria-hidden="true">
      {Array.from({ length: PIECES }, (_, i) => {
        const radius = 5 + (10 * i) / PIECES;
        const style = {
          '--x': `${radius * Math.cos(i * GOLDEN_ANGLE)}rem`,
          '--y': `${0.3 * radius * Math.sin(i * GOLDEN_ANGLE) - 0.75}rem`,
          '--turn': `${360 + i * 47}deg`,
        };
        return <i key={i} style={style} />;
      })}
    </span>
  );
}
