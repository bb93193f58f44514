import { ShieldCheck } from 'lucide-preact';
import { useState } from 'preact/compat';
import { parseDuration } from '../../data/time';
import { format, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Markdown } from '../../ui/Markdown';
import { useGameState, type Privacy } from '../data';
import './join.css';

interface Props {
  privacy?: Privacy;
  /** Each team is one person. It is needed for a private hunt, which cannot be read before joining. */
  solo?: boolean;
  /** Likewise. */
  leaderboard?: 'none';
}

/** Says what is stored, who sees it and for how long. It follows the button that joins a team, which it would hide. */
export function PrivacyNotice(props: Props) {
  return (
    <section className="privacy-notice stack tight small" aria-label={t.privacy.title}>
      <strong className="row">
        <ShieldCheck /> {t.privacy.title}
      </strong>
      <NoticeText {...props} />
    </section>
  );
}

/** Opens the notice again after joining. */
export function PrivacyButton({ privacy }: Props) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <Button icon={ShieldCheck} onClick={() => setOpen(true)}>
        {t.privacy.title}
      </Button>
      {open && (
        <Dialog title={t.privacy.title} onClose={() => setOpen(false)}>
          <NoticeText privacy={privacy} />
        </Dialog>
      )}
    </>
  );
}

/** Shared photos and the stored address are mentioned even if the organizers have written their own notice. */
function NoticeText({ privacy = {}, ...rest }: Props) {
  return (
    <>
      <Storage privacy={privacy} {...rest} />
      {(privacy.slideshow || privacy.feed) && <p>{t.privacy.shared}</p>}
      {privacy.album && <p>{t.privacy.album}</p>}
      {privacy.at_once && <p>{t.privacy.atOnce}</p>}
      {privacy.address && <p>{t.privacy.address}</p>}
    </>
  );
}

function Storage({ privacy = {}, solo, leaderboard }: Props) {
  const { hunt, team } = useGameState();
  const visitor = team ? team.visitor : hunt?.registration === 'visitors';
  if (privacy.notice) return <Markdown text={privacy.notice} />;
  const words = t.privacy;
  const retain = parseDuration(privacy.retain);
  return (
    <>
      <p>
        {visitor ? words.visitorStored : words.stored}{' '}
        {!(leaderboard ?? hunt?.leaderboard) && (privacy.public ? words.public : words.private)}{' '}
        {privacy.tile_host && words.tiles({ host: privacy.tile_host })}
      </p>
      <p>
        {retain ? (visitor ? words.visitorRetained : words.retained)({ period: format.period(retain) }) : words.kept}{' '}
        {!!retain && (solo ?? hunt?.solo) && words.nameErased}
      </p>
    </>
  );
}
