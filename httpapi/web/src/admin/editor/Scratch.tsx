/** Makes a hunt from a list of clues, which is typed, pasted or read from a file. */

import { Fragment, useEffect, useId, useRef, useState, type ReactNode } from 'preact/compat';
import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { navigate } from '../../ui/router';
import { asApiError, defaultMap, useAction, useQuery, UserError, useStaff } from '../data';
import { inForce } from '../data/inForce';
import { NEVER } from '../data/query';
import { usesMap } from '../data/uses';
import type { Occasion } from '../occasions/layouts';
import { NumberInput, Select, TextArea } from '../ui';
import { Notes, ReadingError } from '../ui/imports';
import { ClueChoices } from './ClueChoices';
import { ClueRows, COMMON_KINDS, kindOption } from './ClueRows';
import { GrowingText } from './GrowingText';
import { newId, slug } from './items';
import type { JsonObject } from './json';
import { titleOfSource, useClueList, type ClueList, type Import } from './list';
import { asDraft, withLanguage } from './newHunt';
import { needsPeriod, PeriodChoice, withPeriod } from './retention';
import { isAboutPlace } from './review';
import { asChoice } from './RowOptions';
import { isBrokenChoice, isChoice, isEmpty, isIncomplete, type Row } from './rows';
import { createHunt, validate } from './server';
import { showsText, SourceSummary, SourceText } from './Sources';
import { forgetFormDrafts, useFormDraft } from './storage';
import { uploadFiles } from './upload';

const words = editorText.create;

/** What the server's importer takes a list for. */
export type Making = keyof typeof words.list.making;

/** What the organizer has chosen. Anything else follows from the occasion, or from the list. */
interface Choices {
  order?: 'fixed' | 'free';
  title?: string;
  /** Of all rows. */
  kind?: string;
  points?: string;
  retain?: string;
  background?: 'streets' | '';
}

/** A file with a list or a table, and what the server takes it for. */
export interface ListFile {
  file: File;
  making: Making;
}

/**
 * Many hunts keep the default title, so the id needs a random part. The server gives a creator's hunt a suffix of its
 * own, which replaces one of the same form: eight characters that change twice between letters and digits.
 */
export function newHuntId(title: string, isCreator: boolean): string {
  const name = slug(title) || 'hunt';
  return isCreator ? `${newId(name, 5)}x0x` : newId(name, 4);
}

/** Returns whether the clues of a new hunt open in turn. Only the server knows that of a document without an order. */
function useOrder(document: JsonObject, enabled: boolean): 'fixed' | 'free' {
  const { occasion, order, rounds } = document;
  const asked = { occasion, order, rounds };
  const read = async () => (enabled ? ((await validate(asked)).defaults as JsonObject) : undefined);
  const defaults = useQuery(JSON.stringify([asked, enabled]), read, { keep: true, interval: NEVER }).data;
  return inForce(asked, defaults).order === 'fixed' ? 'fixed' : 'free';
}

interface Props {
  making: Making;
  occasion?: Occasion;
  /** The points of a row that states none. */
  defaultPoints?: number;
  /** The first answer to the question about the order. By default that follows from the occasion or the list. */
  order?: Choices['order'];
  /** The kind with which all rows begin. The form then has no points, and no settings for all rows. */
  kind?: string;
  /** Replaces the instruction above the rows, and the example of an answer. */
  texts?: { guide: string; answer: string };
  asksOrder?: boolean;
  asksTeams?: boolean;
  /** The team of a hunt that needs one from the start, unless the organizer names others. */
  onlyTeam?: string;
  chosenFile?: ListFile;
  /** Adds the occasion's content and answers to the document that the list has become. */
  settings?: (document: JsonObject) => JsonObject;
  /** Completes the new hunt, and returns the section to open. After a failure it is called again. */
  onCreated?: (hunt: string, clues: number) => Promise<string>;
  /** Stands above the rows. */
  tools?: (list: ClueList) => ReactNode;
  /** The occasion's own fields. A function gets the document that the list has become so far. */
  children?: ReactNode | ((document: JsonObject) => ReactNode);
}

export function Scratch(props: Props) {
  const { making, occasion, asksOrder, asksTeams, chosenFile, onCreated, tools, children } = props;
  const { settings = (document) => document } = props;
  const [choices, setChoices] = useFormDraft<Choices>('choices', {});
  const [teams, setTeams] = useFormDraft<string>('teams', props.onlyTeam ?? words.defaultTeams);
  const [current, setCurrent] = useState<number>();
  const isCreator = useStaff().role === 'creator';
  const { busy, error, run } = useAction();
  const choose = (changed: Choices) => setChoices({ ...choices, ...changed });

  const { kind, order: chosenOrder = props.order } = choices;
  const list = useClueList({
    making,
    order: chosenOrder,
    occasion,
    kind,
    firstKind: props.kind,
    points: Number(choices.points) || undefined,
    default_points: props.defaultPoints,
  });
  const { guide, title: defaultTitle, ...examples } = { ...words.list.making[making], ...props.texts };
  const title = choices.title ?? list.splits.map(titleOfSource).find(Boolean) ?? defaultTitle;
  const count = list.rows.filter((row) => !isEmpty(row)).length;

  const { retain = '', background = 'streets' } = choices;
  const preview = { ...list.document, occasion };
  const isOutdoors = (document: JsonObject) => !document.map && (making === 'walk' || usesMap(document));
  const order = useOrder(preview, !!asksOrder && !chosenOrder);

  function documentOf(imported: Import): JsonObject {
    // If the tasks do not show their language, it is that of the console.
    const document = { ...withLanguage(imported.document as JsonObject), occasion };
    const map = isOutdoors(document) && background ? { map: defaultMap } : {};
    return withPeriod(asDraft({ ...document, ...map, id: newHuntId(title, isCreator), title }), retain);
  }

  const panel = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!chosenFile) return;
    list.addFile(chosenFile.file);
    panel.current!.focus({ preventScroll: true });
    panel.current!.scrollIntoView();
  }, [chosenFile]);

  // A document has random ids. After a failure the same one is sent again, so that there is still only one hunt.
  const attempt = useRef<{ inputs: string; imported: Import; document: JsonObject }>(undefined);
  async function create() {
    const inputs = JSON.stringify([choices, list.rows, list.intro, making, settings({})]);
    if (attempt.current?.inputs !== inputs) {
      const imported = await list.read();
      const document = settings(documentOf(imported));
      if (needsPeriod(document)) throw new UserError(words.retainMissing);
      if (!list.isReadOnly) checkRows(imported, document);
      attempt.current = { inputs, imported, document };
    }

    const { imported, document } = attempt.current;
    const firstTeams = asksTeams ? teams.trim() || props.onlyTeam : '';
    const { data } = await createHunt(document, firstTeams).catch((cause) => {
      if (!asApiError(cause).transient) attempt.current = undefined;
      throw cause;
    });
    const hunt = data!.id; // the server adds a suffix to the id of a creator's hunt
    await uploadFiles(hunt, imported.files ?? []);

    const section = (await onCreated?.(hunt, count)) ?? (count > 0 ? 'build?ready' : 'build');
    forgetFormDrafts(location.pathname);
    navigate(`h/${hunt}/${section}`);
  }

  function submit() {
    if (busy || list.isSplitting) return;

    // The rows are not those of a text that could not be read.
    if (!list.splits.some(({ source, imported, error }) => error && (!source.file || imported)))
      return void run(create);
    panel.current!.querySelector<HTMLElement>('textarea[aria-invalid=true]')?.focus();
    list.splitAgain();
  }

  /** The kind of all rows would override that of one row, so each row first gets it as its own. */
  function setKind(row: Row, to: string) {
    if (kind) list.setKindOfEach(kind);
    list.correct(row.key, { kind: to, ...(isChoice(to) && asChoice(row.fields)) });
    choose({ kind: undefined });
  }

  // The settings for all rows stand above a pasted list. Above typed rows, they would move the field under the caret.
  const texts = list.splits.filter(showsText);
  const hasList = list.splits.length > 0;
  const forAll = !props.kind && (count > 1 || kind || choices.points) && <ForAll choices={choices} onChange={choose} />;

  return (
    <div ref={panel} className="panel editor-scratch editor-anchor" tabIndex={-1}>
      <Form onSubmit={submit}>
        <div className="editor-list-head">
          <div>
            <h2>{words.list.title}</h2>
            <p className="muted small">{guide}</p>
          </div>
          {hasList && forAll}
        </div>
        {!list.isReadOnly && tools?.(list)}
        {list.splits.map((split) => (
          <Fragment key={split.source.key}>
            {split.source.fileName && <SourceSummary list={list} split={split} />}
            <ClueChoices
              imported={split.imported}
              choices={split.source.choices}
              onChange={(choices) => list.changeSource(split.source.key, { choices })}
            />
          </Fragment>
        ))}
        {list.redo && (
          <Callout tone="info">
            <div className="row wrap">
              <p className="editor-banner-text">{words.list.undone}</p>
              <Button onClick={list.redo}>{words.list.redo}</Button>
            </div>
          </Callout>
        )}
        <div className="editor-list-columns">
          {texts.length > 0 && (
            <div className="stack editor-list-texts">
              {texts.map((split) => (
                <SourceText key={split.source.key} {...{ list, split, current }} onCurrent={setCurrent} />
              ))}
            </div>
          )}
          <div className="stack editor-list-rows">
            <Notes notes={list.notes} />
            {!list.isReadOnly && list.hasIntro && (
              <label className="field">
                <strong className="small">{words.list.intro}</strong>
                <GrowingText
                  placeholder=""
                  value={list.intro}
                  onChange={(event) => list.setIntro(event.currentTarget.value)}
                />
              </label>
            )}
            <ClueRows
              {...{ list, current, examples }}
              hidesPoints={!!props.kind}
              onCurrent={setCurrent}
              onKind={setKind}
            />
          </div>
        </div>
        {!hasList && forAll}
        {!error && !list.splits.some((split) => split.error) && <ReadingError {...list.failure} />}

        <div className="editor-names">
          <Field required label={words.name} value={title} onChange={(title) => choose({ title })} />
          {asksTeams && (
            <TextArea rows={2} label={words.teams} hint={words.teamsHelp} value={teams} onChange={setTeams} />
          )}
        </div>
        {asksOrder && <Choice {...words.order} value={chosenOrder ?? order} onChange={(order) => choose({ order })} />}
        {typeof children === 'function' ? children(preview) : children}
        {isOutdoors(preview) && <MapChoice value={background} onChange={(background) => choose({ background })} />}
        {needsPeriod(preview) && <PeriodChoice value={retain} onChange={(retain) => choose({ retain })} />}
        <Alert>{error}</Alert>
        <div className="row wrap">
          <Button type="submit" variant="primary" busy={busy || list.isSplitting}>
            {words.submitList}
          </Button>
          <span className="muted small">{words.later}</span>
        </div>
      </Form>
    </div>
  );
}

/** Returns the heading of a pasted list, or the title that a file has from its name. */
/**
 * Throws if a row must be corrected or confirmed, and this is the last moment to say so. A party is open as soon as it is
 * made. A choice without a right option would become a task with a list, whose options must be typed again in the editor.
 */
function checkRows({ rows = [] }: Import, document: JsonObject) {
  const i = rows.findIndex(
    (row) => isBrokenChoice(row) || (document.occasion === 'party' && row.review && !isAboutPlace(row.review)),
  );
  const row = rows[i];
  if (!row) return;
  throw new UserError((isIncomplete(row) ? words.list.unanswerable : words.list.unconfirmed)({ n: row.line ?? i + 1 }));
}

/** A street map comes from another server, so the organizer sees that choice. */
function MapChoice(props: { value: 'streets' | ''; onChange: (to: 'streets' | '') => void }) {
  const { map, backgrounds, backgroundHelp } = editorText.settings;
  const options = (['streets', ''] as const).map((value) => ({ value, label: backgrounds[value] }));
  return <Select label={map} hint={props.value && backgroundHelp.streets} options={options} {...props} />;
}

/** The kind and the points of all rows. */
function ForAll({
  choices: { kind = '', points = '' },
  onChange,
}: {
  choices: Choices;
  onChange: (to: Choices) => void;
}) {
  return (
    <div className="editor-for-all">
      <Select
        label={words.list.kindOfAll}
        options={[{ value: '', label: words.list.asListed }, ...COMMON_KINDS.map(kindOption)]}
        value={kind}
        onChange={(to) => onChange({ kind: to || undefined })}
      />
      <NumberInput
        min={1}
        label={words.list.pointsOfAll}
        placeholder={words.list.asListed}
        initial={Number(points) || undefined}
        onChange={(to) => onChange({ points: String(to ?? '') })}
      />
    </div>
  );
}

interface ChoiceProps<T extends string> {
  label: string;
  options: Record<T, { label: string; help: string }>;
  value: NoInfer<T>;
  onChange: (value: T) => void;
}

/** A question. Only the chosen answer is explained. */
export function Choice<T extends string>({ label, options, value, onChange }: ChoiceProps<T>) {
  const id = useId();
  return (
    <fieldset className="editor-radios" aria-describedby={id}>
      <legend>{label}</legend>
      <div className="segmented">
        {(Object.keys(options) as T[]).map((option) => (
          <label key={option}>
            <input type="radio" name={id} checked={option === value} onChange={() => onChange(option)} />
            {options[option].label}
          </label>
        ))}
      </div>
      <p id={id} className="muted small">
        {options[value].help}
      </p>
    </fieldset>
  );
}
