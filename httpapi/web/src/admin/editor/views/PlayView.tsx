/** The real player app, in which an organizer plays the stored hunt as a test team. */

import { FastForward, MapPin, MapPinCheck, RotateCcw, ScanLine, Smartphone } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { QrCode } from '../../../charts/QrCode';
import { huntPath, shareUrl } from '../../../data/page';
import { format } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Alert, Callout } from '../../../ui/Callout';
import { Dialog } from '../../../ui/Dialog';
import { Loading } from '../../../ui/Empty';
import { api, body, useAction, useHunt, type Schemas } from '../../data';
import { Menu, toast } from '../../ui';
import { joinTrial, placesOf, sheetsOf, TRIAL_TEAM, type Place } from '../trial';
import type { ViewProps } from '../view';

const words = editorText.play;

/** The times that can pass with one press, in minutes. */
const WAITS = [1, 5, 15, 60, 24 * 60];

export default function PlayView({ base, saved }: ViewProps) {
  const hunt = useHunt();
  const { run, error } = useAction();
  const [code, setCode] = useState<string>();
  useEffect(() => void run(async () => setCode(await joinTrial(hunt.id))), [hunt.id]);

  const [resets, setResets] = useState(0);
  const [sharing, setSharing] = useState(false);
  const [standing, setStanding] = useState<string>();
  const sheets = sheetsOf(base.document);
  const places = placesOf(base.document);
  const here = places.find(({ clue }) => clue === standing) ?? places[0];

  // These act for the whole team, so a phone that has joined it sees them too.
  const params = (key: string) => ({ path: { hunt: hunt.id, team: TRIAL_TEAM }, header: { 'Idempotency-Key': key } });
  const guess = (guess: Schemas['NewSubmission']) =>
    run(async (key) => {
      const request = { params: params(key), body: guess };
      const { verdict } = await body(api.POST('/v1/hunts/{hunt}/teams/{team}/submissions', request));
      toast(editorText.trial.verdicts[verdict as keyof typeof editorText.trial.verdicts] ?? words.alreadyDone);
    });
  const checkIn = ({ clue, point }: Place) => guess({ clue, position: { ...point, accuracy_m: 5 } });
  const wait = (minutes: number) =>
    run(async (key) => {
      const adjustment = { kind: 'fast_forward' as const, value: `${minutes}m`, reason: words.title };
      await api.POST('/v1/hunts/{hunt}/teams/{team}/adjustments', { params: params(key), body: adjustment });
      toast(words.waited({ time: format.duration(minutes * 60_000) }));
    });
  const reset = () =>
    run(async (key) => {
      await api.POST('/v1/hunts/{hunt}/teams/{team}/reset', { params: params(key) });
      setResets((n) => n + 1);
    });

  // A party begins with the link on the start slip, which also starts the clock.
  const start = huntPath(hunt.id) + (hunt.occasion === 'party' ? `/join#${code}` : '');

  if (!code) return <div className="editor-preview">{error ? <Alert>{error}</Alert> : <Loading />}</div>;
  return (
    <div className="editor-preview">
      <div className="row wrap editor-pretend" role="group" aria-label={words.pretend}>
        {sheets.length > 0 && (
          <Menu
            icon={ScanLine}
            label={words.scan}
            items={sheets.map(({ title, code }) => ({ label: title, onSelect: () => guess({ answer: code }) }))}
          />
        )}
        {here && (
          <Menu
            icon={MapPin}
            label={words.stand}
            items={places.map((place) => ({
              label: place.title,
              icon: place === here ? MapPin : undefined,
              onSelect: () => setStanding(place.clue),
            }))}
          />
        )}
        <Menu
          icon={FastForward}
          label={words.wait}
          items={WAITS.map((minutes) => ({ label: format.duration(minutes * 60_000), onSelect: () => wait(minutes) }))}
        />
        <Menu
          label={words.more}
          items={[
            { label: words.onPhone, icon: Smartphone, onSelect: () => setSharing(true) },
            here?.takesCheckIn && {
              label: words.checkIn({ title: here.title }),
              icon: MapPinCheck,
              onSelect: () => checkIn(here),
            },
            { label: words.reset, icon: RotateCcw, onSelect: reset },
          ]}
        />
      </div>
      <Alert>{error}</Alert>
      {!saved && <Callout tone="info">{words.unsaved}</Callout>}
      <div className="editor-phone">
        {/* oxlint-disable-next-line react/iframe-missing-sandbox -- this is the player app, which needs its cookie */}
        <iframe
          key={resets}
          title={words.frame}
          src={start}
          data-position={here && `${here.point.lat},${here.point.lon}`}
        />
      </div>
      {sharing && (
        <Dialog title={words.onPhone} onClose={() => setSharing(false)}>
          <p>{words.onPhoneHelp}</p>
          <QrCode className="editor-trial-code" text={`${shareUrl(hunt)}/join#${code}`} label={words.onPhone} />
        </Dialog>
      )}
    </div>
  );
}
