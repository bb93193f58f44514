/** The forms of a hunt's story, and of a clue's arrival. */

import { editor as editorText } from '../../../i18n/console';
import { usesMap } from '../../data/uses';
import { Advanced } from '../advanced';
import { idOf, titleOf } from '../items';
import { asObject, type Cursor, type JsonObject, type Value } from '../json';
import { DEFAULT_RADIUS_M } from '../places';
import { hasOwnSheet, stationsOf, withArrival, withOwnSheet } from '../stations';
import * as f from './fields';
import { MarkdownField } from './media';
import { GroupProblems } from './problems';

export function Story({ hunt }: { hunt: Cursor }) {
  const words = editorText.story;
  const solutions = hunt.at('solutions').view(
    (value) => value ?? 'on_close',
    (value) => (value === 'on_close' ? undefined : value),
  );
  return (
    <f.Section title={words.title} of={[hunt.at('intro'), hunt.at('ending'), solutions, hunt.at('show_answers')]}>
      <MarkdownField at={hunt.at('intro')} label={words.intro} hint={words.introHelp} />
      <MarkdownField at={hunt.at('ending')} label={words.ending} hint={words.endingHelp} />
      <Advanced of={[hunt.at('solutions')]}>
        <f.SelectField at={solutions} label={words.solutions} options={words.times} />
      </Advanced>
      <Advanced of={[hunt.at('show_answers')]}>
        <f.Override
          at={hunt.at('show_answers')}
          label={words.showAnswers}
          hint={words.showAnswersHelp}
          on
          off={false}
          byDefault={false}
        />
      </Advanced>
    </f.Section>
  );
}

// The other choices are ids of stations, which have no capitals.
const OWN_SHEET = 'Sheet';
const CHECK_IN = 'CheckIn';

export function Arrival({ hunt, clue }: { hunt: Cursor; clue: Cursor }) {
  const words = editorText.arrival;
  const document = asObject(hunt.value);
  const arrive = clue.at('arrive');
  const id = arrive.at('station').text;
  const station = hunt.at('stations').items.find((station) => station.at('id').text === id);
  const own = hasOwnSheet(document, asObject(clue.value)) ? station : undefined;
  const choice = own ? OWN_SHEET : id || (arrive.value ? CHECK_IN : '');
  const shared = stationsOf(document)
    .filter((other) => !own || idOf(other) !== id)
    .map((other): [string, string] => [idOf(other), words.shared({ station: titleOf(other) })]);

  const checkIn: [string, string][] = usesMap(document) || choice === CHECK_IN ? [[CHECK_IN, words.checkIn]] : [];

  function chosen(latest: JsonObject, to: Value): JsonObject {
    if (to === OWN_SHEET) return withOwnSheet(latest, asObject(clue.value));
    const arrival = to === CHECK_IN ? { within_m: DEFAULT_RADIUS_M } : { station: to };
    return withArrival(latest, clue.at('id').text, to ? arrival : undefined);
  }
  return (
    <>
      <f.SelectField
        exact
        at={arrive.with(choice, (to) => hunt.update((latest) => chosen(asObject(latest), to)))}
        label={words.label}
        options={[['', words.none], [OWN_SHEET, words.scan], ...checkIn, ...shared]}
      />
      <GroupProblems at={arrive.at('station')} />
      {own && <f.TextField at={own.at('title')} label={words.sheet} hint={words.sheetHelp} />}
      {choice === CHECK_IN && (
        <f.NumberField at={arrive.at('within_m')} label={words.within} unit={editorText.units.meters} />
      )}
      {(arrive.value || clue.at('directions').value) && (
        <MarkdownField at={clue.at('directions')} label={words.directions} placeholder={words.directionsExample} />
      )}
    </>
  );
}
