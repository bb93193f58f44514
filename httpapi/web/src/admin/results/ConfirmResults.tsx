import { Trophy } from 'lucide-preact';
import { use, useEffect } from 'preact/compat';
import { divisionTitle } from '../../data/divisions';
import { useObservable } from '../../data/live';
import { format, t as player } from '../../i18n';
import { results } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { confirmations, type ResultsChange } from '../data/confirmation';
import { sentence } from '../data/errors';
import { CurrentHunt } from '../data/hunt';
import { causesFirst, changedLeaders, hidesRanks, tableOf, type Change } from './changes';
import { ConfirmKey } from './ConfirmKey';
import { PlacesTable } from './PlacesTable';

const t = results.confirm;

/** Asks before any request of the console changes recorded results. It opens above the dialog that sent the request. */
export function ConfirmResults() {
  const hunt = use(CurrentHunt) ?? {};
  const [first] = useObservable(confirmations);
  // After signing out, the next user must not be offered these changes.
  useEffect(() => () => confirmations.get().forEach(({ decide }) => decide('cancel')), []);
  if (!first) return null;
  if (first.change.rejudge) return <ConfirmKey key={first.id} {...first} />;

  // The focus stays on the button that closes the dialog, so that a second Enter in a form confirms nothing.
  const { id, change, note, decide } = first;
  const isKnown = change.teams > 0 && !change.unknown;
  const words = isKnown ? t.known : change.unknown ? t.unknown : { title: t.warning, action: t.unknown.action };
  const warns = change.unknown || change.warning;
  const consequences = describeAll(change);

  // Without ranks and times, only the pupils whose marks change have a row.
  const grades = change.consequences?.find(({ kind }) => kind === 'grades')?.teams ?? 0;
  const { rows, more } = hidesRanks(hunt)
    ? tableOf(hunt, change.places, Math.max(grades, change.places.length))
    : { rows: change.places, more: change.teams - change.places.length };
  return (
    <Dialog key={id} persistent className="confirm-results" title={words.title} onClose={() => decide('cancel')}>
      {change.unknown && <p>{t.unknown.help}</p>}
      {(consequences || (warns && note)) && (
        <Callout tone="warn">
          <div className="stack tight">{consequences?.map((text) => <p key={text}>{text}</p>) ?? sentence(note!)}</div>
        </Callout>
      )}
      {isKnown && rows.length === 0 && <p>{t.onlyTimes}</p>}
      {isKnown && rows.length > 0 && (
        <>
          {(grades === 0 || !consequences) && (
            <p>
              {t.known.help({ n: rows.length + more })} {!warns && note}
            </p>
          )}
          <Leaders changes={rows} />
          <PlacesTable rows={causesFirst(rows)} more={more} />
        </>
      )}
      <div className="dialog-footer">
        <div className="dialog-actions">
          <Button onClick={() => decide('cancel')}>{player.common.cancel}</Button>
          {/* On a phone it appears just where the form's own button was, so a double tap must not confirm. */}
          <Button variant="danger" onClick={({ detail: clicks }) => clicks < 2 && decide('confirm')}>
            {words.action}
          </Button>
        </div>
      </div>
    </Dialog>
  );
}

/** Returns a sentence for each consequence, or nothing if only the server's note has words for them all. */
function describeAll({ consequences = [] }: ResultsChange): string[] | undefined {
  const texts = consequences.flatMap(({ kind, teams: n = 0, answers = 0 }) =>
    kind !== 'other' && kind in t.consequences ? t.consequences[kind]({ n, answers }) : [],
  );
  return texts.length > 0 && texts.length === consequences.length ? texts : undefined;
}

function Leaders({ changes }: { changes: Change[] }) {
  const hunt = use(CurrentHunt) ?? {};
  const leaders = changedLeaders(changes);
  if (leaders.length === 0) return null;

  const names = (teams: Change[]) => ({ n: teams.length, teams: format.list(teams.map(({ name }) => name)) });
  return (
    <Callout tone="warn" icon={Trophy} title={t.leader}>
      {leaders.map(({ division, gain, lose }) => (
        <p key={division ?? ''}>
          {division && <strong>{t.division({ division: divisionTitle(hunt, division) })} </strong>}
          {gain.length > 0 && t.gain(names(gain))} {lose.length > 0 && t.lose(names(lose))}
        </p>
      ))}
    </Callout>
  );
}
