import type { ReactNode } from 'preact/compat';
import { format, t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { useStaff } from '../../data';
import { usesMap } from '../../data/uses';
import { HidingPlace } from '../../hiding/lazy';
import { hasSlip, isParty } from '../../hiding/party';
import { Advanced } from '../advanced';
import { asNumber, asObject, isObject, type Cursor, type JsonObject, type Value } from '../json';
import { itemsOf, newHintId, removeHint, titleOf } from '../items';
import { DEFAULT_AREA_M, formatPoint, placeClue, planPointOf, pointsOf, withRadius } from '../places';
import { PuzzleTools } from '../puzzles/PuzzleTools';
import { placedStation } from '../stations';
import { Answers, Nudges } from './Answers';
import { Attempts } from './Attempts';
import * as f from './fields';
import { ClueKeys } from './Keys';
import { AddFiles, MarkdownField } from './media';
import { OfflineSection, type OfflineProps } from './Offline';
import { PageSection } from './Page';
import { PointField } from './place';
import { Price } from './Price';
import { GroupProblems } from './problems';
import { Arrival } from './Story';
import { TryBox } from './TryBox';
import { optionsOf, Unlock } from './Unlock';

export interface ItemFormProps extends Pick<OfflineProps, 'offlineClues'> {
  hunt: Cursor;
  at: Cursor;
  /** The field for the item's id. */
  idField: ReactNode;
}

export function ClueForm({ hunt, at: clue, idField, offlineClues }: ItemFormProps) {
  const mayUsePages = useStaff().quota?.interactive !== false;
  const document = asObject(hunt.value);
  const count = (field: string) => (clue.at(field).items.length > 0 ? format.number(clue.at(field).items.length) : '');
  const of = (...fields: string[]) => fields.map((field) => clue.at(field));
  const offline = offlineClues?.find((each) => each.clue === clue.at('id').text);
  const hasRounds = itemsOf(document, 'rounds').length > 0 || clue.at('round').value !== undefined;
  const last = document.finish_clue ?? itemsOf(document, 'clues').at(-1)?.id;
  const hasHuntSkip = !!document.skip && clue.at('id').value !== last;
  const isHidden = isParty(document) && hasSlip(asObject(clue.value));
  const { withRound, inTurn, always } = editorText.unlock;
  const opening = clue.at('round').value ? withRound : document.order === 'fixed' ? inTurn : always;
  return (
    <>
      <div className="stack form editor-basics">
        <GroupProblems at={clue} />
        <f.TextField at={clue.at('title')} label={editorText.form.title} placeholder={editorText.clue.titleDefault} />
        <MarkdownField
          at={clue.at('prompt')}
          label={editorText.clue.prompt}
          placeholder={editorText.clue.promptExample}
          moreTools={<PuzzleTools clue={clue} shuffles={(clue.at('shuffle').value ?? document.shuffle) === true} />}
        />
        {isHidden && <HidingPlace hunt={hunt} clue={clue} />}
        <f.Columns>
          <Advanced of={of('points')} used={!isParty(document) || !!clue.at('points').value}>
            <f.NumberField at={clue.at('points')} label={editorText.clue.points} placeholder="0" />
          </Advanced>
          {hasRounds && (
            <f.SelectField
              at={clue.at('round')}
              label={editorText.clue.round}
              options={[['', editorText.clue.noRound], ...optionsOf(document, 'rounds')]}
            />
          )}
        </f.Columns>
        <Arrival hunt={hunt} clue={clue} />
      </div>
      <f.Section
        open
        title={editorText.answers.title}
        of={of('answers', 'choices', 'shuffle', 'require', 'marks')}
        summary={count('answers')}
      >
        <Answers clue={clue} document={document} />
      </f.Section>
      {offline && <OfflineSection hunt={hunt} clue={offline} />}
      <f.Section title={editorText.trial.title} of={[]}>
        <TryBox document={document} clue={asObject(clue.value)} />
      </f.Section>
      <Advanced of={of('location')} used={usesMap(document)}>
        <Place clue={clue} station={placedStation(document, asObject(clue.value))} />
      </Advanced>
      <f.Section title={editorText.hints.title} of={of('hints')} summary={count('hints')}>
        <Hints at={clue.at('hints').optional} />
      </f.Section>
      <f.Section title={editorText.story.after} of={of('after')}>
        <MarkdownField bare at={clue.at('after')} label={editorText.story.after} hint={editorText.story.afterHelp} />
      </f.Section>
      {/* The hiding place is the solution. */}
      {!isHidden && (
        <Advanced of={of('solution')} used={!!(clue.at('solution').value || document.solutions)}>
          <f.Section title={editorText.clue.solution} of={of('solution')}>
            <MarkdownField
              bare
              at={clue.at('solution')}
              label={editorText.clue.solution}
              hint={editorText.clue.solutionHelp}
            />
          </f.Section>
        </Advanced>
      )}
      <Advanced of={of('attempts')}>
        <Attempts at={clue.at('attempts')} inherited={hunt.at('attempts')} />
      </Advanced>
      <Advanced of={of('key_cost', 'gives_keys', 'teaser')}>
        <ClueKeys clue={clue} />
      </Advanced>
      <Advanced of={of('nudges')}>
        <f.Section title={editorText.nudges.title} of={of('nudges')} summary={count('nudges')}>
          <Nudges clue={clue} document={document} />
        </f.Section>
      </Advanced>
      <Advanced of={of('unlock')}>
        <Unlock document={document} at={clue.at('unlock')} always={opening} />
      </Advanced>
      <Advanced of={of('scoring', 'time_decay', 'first_solves', 'tie_break')}>
        <Scoring clue={clue} />
      </Advanced>
      <Advanced of={of('skip', 'closes_at')}>
        <f.Section
          title={editorText.skip.title}
          of={of('skip', 'closes_at')}
          summary={clue.at('skip').value || hasHuntSkip ? editorText.skip.allowed : ''}
        >
          <f.Toggle at={clue.at('skip')} label={hasHuntSkip ? editorText.skip.own : editorText.skip.allow} on={{}} />
          <GroupProblems at={clue.at('skip')} />
          {clue.at('skip').value && <Price at={clue.at('skip')} />}
          <f.TimeField at={clue.at('closes_at')} label={editorText.skip.closes} />
        </f.Section>
      </Advanced>
      <Advanced of={of('files')}>
        <f.Section title={editorText.uploads.files} of={of('files')} summary={count('files')}>
          <Files at={clue.at('files').optional} />
        </f.Section>
      </Advanced>
      {(mayUsePages || !!clue.at('page').value) && (
        <Advanced of={of('page')}>
          <PageSection at={clue.at('page')} />
        </Advanced>
      )}
      <Advanced of={of('tags', 'id', 'meta')} used={!!clue.at('tags').value}>
        <f.Section title={editorText.clue.more} of={of('tags', 'id', 'meta')}>
          <f.ListField at={clue.at('tags')} label={editorText.clue.tags} hint={editorText.clue.tagsHelp} />
          {idField}
          <GroupProblems at={clue.at('meta')} />
        </f.Section>
      </Advanced>
    </>
  );
}

function Hints({ at }: { at: Cursor }) {
  const names = at.items.map((hint, i): [string, string] => [hint.at('id').text, editorText.hints.name({ n: i + 1 })]);
  return (
    <f.Items
      at={at}
      name={editorText.hints.name}
      add={{ label: editorText.hints.add, item: () => ({ id: newHintId() }) }}
      onRemove={(index) => at.update((hints) => removeHint(hints, index))}
    >
      {(hint) => (
        <>
          <MarkdownField at={hint.at('text')} label={editorText.hints.name({ n: Number(hint.path.at(-1)) + 1 })} />
          <Price at={hint} />
          <Advanced of={[hint.at('requires'), hint.at('at')]}>
            <f.More of={[hint.at('requires'), hint.at('at')]}>
              {(names.length > 1 || hint.at('requires').text) && (
                <f.SelectField
                  at={hint.at('requires')}
                  label={editorText.hints.requires}
                  options={[['', editorText.hints.anyOrder], ...names.filter(([id]) => id !== hint.at('id').text)]}
                />
              )}
              <f.TimeField at={hint.at('at')} label={editorText.hints.at} />
            </f.More>
          </Advanced>
        </>
      )}
    </f.Items>
  );
}

function Place({ clue, station }: { clue: Cursor; station?: JsonObject }) {
  const location = clue.at('location');
  const point = location.value === undefined ? undefined : pointsOf(asObject(clue.value))[0];
  const [show, radius] = [location.at('show'), location.at('radius_m')];
  const setRadius = (to: Value, source?: string) =>
    clue.update((value) => withRadius(asObject(value), { kind: 'area', path: ['location', 'radius_m'] }, to), source);
  // Only a search area may have a radius and a center.
  const setShow = (to: Value) =>
    location.update((old) => ({ ...asObject(old), show: to, radius_m: undefined, center: undefined }));
  const place = (clue: JsonObject) => ({ ...clue, location: clue.location ?? {} });
  const atStation = station && location.value !== undefined && !point ? titleOf(station) : '';
  const summary = formatPoint(point) || atStation || editorText.place.none;
  const shown = show.with(show.value === 'exact' ? undefined : show.value, setShow);
  const remove = (
    <Button className="editor-add" onClick={() => location.set(undefined)}>
      {editorText.place.remove}
    </Button>
  );
  if (planPointOf(asObject(clue.value)) && !point) {
    const options = Object.entries(editorText.place.shows).filter(([value]) => value !== 'area');
    return (
      <f.Section title={editorText.place.title} of={[location]} summary={editorText.place.onPlan}>
        <GroupProblems at={location} />
        <f.SelectField at={shown} label={editorText.place.show} options={options} />
        {remove}
      </f.Section>
    );
  }
  return (
    <f.Section title={editorText.place.title} of={[location]} summary={summary}>
      {station && location.value === undefined && (
        <Button className="editor-add" onClick={() => location.set({ show: 'exact' })}>
          {editorText.place.useStation({ station: titleOf(station) })}
        </Button>
      )}
      {atStation && <p className="muted small">{editorText.place.atStation({ station: atStation })}</p>}
      <PointField
        path={location.path}
        point={point}
        onChange={(to, source) => clue.update((value) => placeClue(place(asObject(value)), to), source)}
      />
      <GroupProblems at={location} />
      <GroupProblems at={location.at('center')} />
      {location.value !== undefined && (
        <>
          <f.SelectField at={shown} label={editorText.place.show} options={editorText.place.shows} />
          {show.value === 'area' && (
            <f.NumberField
              at={radius.with(radius.value, setRadius)}
              label={editorText.place.area}
              unit={editorText.units.meters}
              placeholder={String(DEFAULT_AREA_M)}
            />
          )}
          <f.NumberField
            at={location.at('required_within_m')}
            label={editorText.place.presence}
            unit={editorText.units.meters}
            placeholder={editorText.place.anywhere}
          />
          {remove}
        </>
      )}
    </f.Section>
  );
}

function Scoring({ clue }: { clue: Cursor }) {
  const scoring = clue.at('scoring');
  const decay = clue.at('time_decay');
  const points = asNumber(clue.at('points').value) ?? 0;
  const kind = scoring.at('values').value ? 'values' : scoring.at('curve').text;
  function setKind(to: Value) {
    const { minimum = Math.ceil(points / 5), decay = 10 } = asObject(scoring.value);
    scoring.set(to === 'values' ? { values: [points] } : to && { curve: to, minimum, decay });
  }
  const summary = editorText.scoring.kinds[kind as keyof typeof editorText.scoring.kinds];
  return (
    <f.Section
      title={editorText.scoring.title}
      of={[scoring, decay, clue.at('first_solves'), clue.at('tie_break')]}
      summary={kind ? summary : decay.value ? editorText.scoring.fallsWithTime : t.common.points({ n: points })}
    >
      <f.SelectField
        exact
        at={scoring.with(kind, setKind)}
        label={editorText.scoring.value}
        options={editorText.scoring.kinds}
      />
      {kind === 'values' && (
        <f.ListField
          numbers
          at={scoring.at('values').view(
            (v) => v,
            (v) => v ?? [],
          )}
          label={editorText.scoring.values}
          hint={editorText.scoring.valuesHelp}
        />
      )}
      {kind && kind !== 'values' && (
        <f.Columns>
          <f.NumberField at={scoring.at('minimum')} label={editorText.scoring.minimum} unit={editorText.units.points} />
          <f.NumberField
            at={scoring.at('decay')}
            label={kind === 'linear' ? editorText.scoring.step : editorText.scoring.decay}
          />
        </f.Columns>
      )}
      <TimeDecay at={decay} points={points} />
      <f.ListField
        numbers
        at={clue.at('first_solves')}
        label={editorText.scoring.bonuses}
        placeholder={editorText.scoring.bonusesExample}
      />
      <f.Override
        at={clue.at('tie_break')}
        label={editorText.scoring.tieBreak}
        hint={editorText.scoring.tieBreakHelp}
        on={true}
        off={false}
        byDefault
      />
    </f.Section>
  );
}

function TimeDecay({ at, points }: { at: Cursor; points: number }) {
  const words = editorText.scoring.timeDecay;
  return (
    <>
      <f.Toggle at={at} label={words.on} on={{ over: '60s', to: Math.ceil(points / 2) }} />
      <GroupProblems at={at} />
      {at.value && (
        <>
          <p className="muted small">{words.help}</p>
          <f.Columns>
            <f.DurationField seconds at={at.at('after')} label={words.after} placeholder="0" />
            <f.DurationField seconds at={at.at('over')} label={words.over} />
            <f.NumberField at={at.at('to')} label={words.to} unit={editorText.units.points} placeholder="0" />
          </f.Columns>
        </>
      )}
    </>
  );
}

function Files({ at }: { at: Cursor }) {
  return (
    <>
      <f.Items at={at} name={editorText.uploads.file}>
        {(file) => (
          <>
            <f.TextField bare at={isObject(file.value) ? file.at('name') : file} label={editorText.uploads.name} />
            {isObject(file.value) && <GroupProblems at={file} />}
          </>
        )}
      </f.Items>
      <AddFiles onUploaded={(media, { name }) => at.append({ name, media })} />
    </>
  );
}
