/** The settings of play without a signal, and which clues work then. */

import { Check, Wifi } from 'lucide-preact';
import type { Schemas } from '../../../data/model';
import { fill } from '../../../i18n';
import { editor as catalog } from '../../../i18n/console';
import { Chip } from '../../../ui/Callout';
import { titles } from '../conditions';
import { subjectOf } from '../items';
import { asObject, type Cursor, type JsonObject } from '../json';
import { withOffline } from '../offline';
import type { Select } from '../Workspace';
import * as f from './fields';

const words = catalog.offline;

type OfflineClue = Schemas['OfflineClue'];

export interface OfflineProps {
  hunt: Cursor;
  /** The server's analysis of the draft, unless that has errors. */
  offlineClues?: OfflineClue[];
  select: Select;
}

const works = ({ reachable, judged }: OfflineClue) => reachable && judged;

export function OfflineSettings({ hunt, offlineClues, select }: OfflineProps) {
  const document = asObject(hunt.value);
  const mode = hunt.at('offline');
  const grace = hunt.at('clock').at('grace');
  const times = hunt.at('clock').at('offline_times');
  const chosen = mode.value === 'sealed' || mode.value === 'all' ? mode.value : '';
  return (
    <f.Section title={words.title} of={chosen ? [mode, times, grace] : [mode]} summary={words.modes[chosen].label}>
      <f.RadioField
        at={mode.with(mode.value, (to) => hunt.update((latest) => withOffline(asObject(latest), to)))}
        label={words.mode}
        options={words.modes}
      />
      {chosen && offlineClues && <Overview {...{ document, select }} clues={offlineClues} />}
      {(chosen || times.value === 'claimed') && (
        <f.RadioField
          at={times.with(times.value === 'arrival' ? undefined : times.value, times.set)}
          label={words.time}
          options={words.times}
        />
      )}
      {chosen && <f.DurationField at={grace} label={catalog.settings.grace} hint={words.graceHelp} placeholder="0" />}
      {chosen && document.finish_clue && !document.clock && <p className="muted small">{words.addsClock}</p>}
    </f.Section>
  );
}

function Overview({ document, clues, select }: { document: JsonObject; clues: OfflineClue[]; select: Select }) {
  const titleOf = titles(document);
  const limited = clues.filter((clue) => !works(clue));
  return (
    <div className="editor-offline">
      <p className={`row tone-${limited.length > 0 ? 'warn' : 'good'}`} role="status">
        {limited.length > 0 ? <Wifi /> : <Check />}
        <strong>{words.count({ n: clues.length - limited.length, total: clues.length })}</strong>
      </p>
      {limited.length > 0 && (
        <ul className="plain" aria-label={words.limited}>
          {limited.map((clue) => (
            <li key={clue.clue}>
              <button
                type="button"
                className="editor-problem-link"
                onClick={() => select(subjectOf(document, clue.obstacles[0]!.path), { path: clue.obstacles[0]!.path })}
              >
                <span className="stack tight">
                  <strong dir="auto">{titleOf('clues', clue.clue)}</strong>
                  <Status clue={clue} titleOf={titleOf} />
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function Status({ clue, titleOf }: { clue: OfflineClue; titleOf: ReturnType<typeof titles> }) {
  const chip = (offline: boolean, text: string) => (
    <Chip tone={offline ? 'good' : 'warn'} icon={offline ? Check : Wifi}>
      {text}
    </Chip>
  );
  return (
    <>
      <span className="row wrap">
        {chip(clue.reachable, words.reachable({ offline: clue.reachable }))}
        {chip(clue.judged, words.judged({ offline: clue.judged }))}
      </span>
      {clue.obstacles.map(({ code, behind = '' }) => (
        <span key={code} className="muted small">
          {fill(words.obstacles[code], { clue: titleOf('clues', behind) })}
        </span>
      ))}
    </>
  );
}

/** The section of a clue's form. */
export function OfflineSection({ document, clue }: { document: JsonObject; clue: OfflineClue }) {
  return (
    <f.Section title={words.title} of={[]} summary={words.works({ offline: works(clue) })}>
      <div className="stack tight">
        <Status clue={clue} titleOf={titles(document)} />
      </div>
    </f.Section>
  );
}
