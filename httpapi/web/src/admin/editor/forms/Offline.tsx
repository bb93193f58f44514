/** The settings of play without a signal, and which clues work then. */

import { Check, Pencil, QrCode, Wifi } from 'lucide-preact';
import { useState } from 'preact/compat';
import type { Schemas } from '../../../data/model';
import { editor as editorText } from '../../../i18n/console';
import { Button, IconButton } from '../../../ui/Button';
import { Chip } from '../../../ui/Callout';
import { titles } from '../conditions';
import { subjectOf } from '../items';
import { asObject, type Cursor, type JsonObject, type Value } from '../json';
import { hasRemedy, withRemedy } from '../offline';
import type { Select } from '../view';
import * as f from './fields';

const words = editorText.offline;
const FIRST_ROWS = 4;

type OfflineClue = Schemas['OfflineClue'];

export interface OfflineProps {
  hunt: Cursor;
  /** The draft without the values of its defaults. */
  written: JsonObject;
  /** The server's analysis of the draft, unless that has errors. */
  offlineClues?: OfflineClue[];
  select: Select;
}

const works = ({ reachable, judged }: OfflineClue) => reachable && judged;

export function OfflineSettings({ hunt, written, offlineClues, select }: OfflineProps) {
  const document = asObject(hunt.value);
  const mode = hunt.at('offline');
  const grace = hunt.at('clock').at('grace');
  const times = hunt.at('clock').at('offline_times');
  const chosen = mode.value === 'sealed' || mode.value === 'all' ? mode.value : '';

  /** The choice of times was made for the previous mode. */
  function setMode(to: Value) {
    if (to !== 'all' && asObject(written.clock).offline_times === 'claimed') times.set(undefined);
    mode.set(to);
  }
  return (
    <f.Section title={words.title} of={chosen ? [mode, times, grace] : [mode]} summary={words.modes[chosen].label}>
      <f.RadioField at={mode.with(mode.value, setMode)} label={words.mode} options={words.modes} />
      {chosen && offlineClues && <Overview {...{ hunt, select }} clues={offlineClues} />}
      {(chosen || times.value === 'claimed') && (
        <f.RadioField
          at={times.with(times.value === 'arrival' ? undefined : times.value, times.set)}
          label={words.time}
          options={words.times}
        />
      )}
      {chosen && (
        <f.DurationField at={grace} label={editorText.settings.grace} hint={words.graceHelp} placeholder="30" />
      )}
      {chosen && document.finish_clue && !document.clock && <p className="muted small">{words.addsClock}</p>}
    </f.Section>
  );
}

/** Lists the clues to change. Those that only follow one of them are counted there. */
function Overview({ hunt, clues, select }: { hunt: Cursor; clues: OfflineClue[]; select: Select }) {
  const document = asObject(hunt.value);
  const [shown, setShown] = useState(FIRST_ROWS);
  const titleOf = titles(document);
  const limited = clues.filter((clue) => !works(clue));
  function row({ clue, obstacles }: OfflineClue) {
    const own = obstacles.filter(({ code }) => code !== 'clue');
    if (!own[0]) return null;
    const { path } = own[0];
    const blocked = limited.filter((other) => other.blocked_by === clue).length;
    return (
      <li key={clue} className="stack tight">
        <div className="row">
          <strong className="grow">
            <bdi>{titleOf('clues', clue)}</bdi>
          </strong>
          <IconButton
            variant="quiet"
            icon={Pencil}
            label={words.edit({ clue: titleOf('clues', clue) })}
            onClick={() => select(subjectOf(document, path), { path })}
          />
        </div>
        {blocked > 0 && (
          <div>
            <Chip tone="warn">{words.blocks({ n: blocked })}</Chip>
          </div>
        )}
        <Advice hunt={hunt} clue={clue} obstacles={own} />
      </li>
    );
  }
  const rows = limited.map(row).filter(Boolean);
  return (
    <div className="editor-offline">
      <p className={`row tone-${limited.length > 0 ? 'warn' : 'good'}`} role="status">
        {limited.length > 0 ? <Wifi /> : <Check />}
        <strong>{words.count({ n: clues.length - limited.length, total: clues.length })}</strong>
      </p>
      {limited.length > 0 && (
        <ul className="plain" aria-label={words.limited}>
          {rows.slice(0, shown)}
        </ul>
      )}
      {rows.length > shown && <Button onClick={() => setShown(Infinity)}>{words.showAll({ n: rows.length })}</Button>}
    </div>
  );
}

function Advice({
  hunt,
  clue,
  obstacles,
  blocked_by = '',
}: { hunt: Cursor } & Omit<OfflineClue, 'reachable' | 'judged'>) {
  const codes = [...new Set(obstacles.map(({ code }) => code))];
  return (
    <>
      {codes.map((code) => (
        <p key={code} className="muted small">
          {code === 'clue'
            ? words.follows({ clue: titles(asObject(hunt.value))('clues', blocked_by) })
            : words.obstacles[code]}
        </p>
      ))}
      {codes.filter(hasRemedy).map((remedy) => (
        <div key={`remedy ${remedy}`}>
          <Button icon={QrCode} onClick={() => hunt.update((latest) => withRemedy(asObject(latest), clue, remedy))}>
            {words.remedies[remedy]}
          </Button>
        </div>
      ))}
    </>
  );
}

/** The section of a clue's form. */
export function OfflineSection({ hunt, clue }: { hunt: Cursor; clue: OfflineClue }) {
  const chip = (offline: boolean, text: string) => (
    <Chip tone={offline ? 'good' : 'warn'} icon={offline ? Check : Wifi}>
      {text}
    </Chip>
  );
  return (
    <f.Section title={words.title} of={[]} summary={words.works({ offline: works(clue) })}>
      <div className="row wrap">
        {chip(clue.reachable, words.reachable({ offline: clue.reachable }))}
        {chip(clue.judged, words.judged({ offline: clue.judged }))}
      </div>
      <Advice hunt={hunt} {...clue} />
    </f.Section>
  );
}
