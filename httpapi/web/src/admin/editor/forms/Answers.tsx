/** The answers and nudges of a clue, with a form for each kind. */

import { Plus, X } from 'lucide-preact';
import { use, type ReactNode } from 'preact/compat';
import { editor as editorText, inSentence } from '../../../i18n/console';
import { Button, IconButton } from '../../../ui/Button';
import { CurrentHunt } from '../../data/hunt';
import { usesMap } from '../../data/uses';
import { isParty } from '../../hiding/party';
import { Checkbox, CopyButton } from '../../ui';
import { Advanced, IsAdvanced } from '../advanced';
import {
  asList,
  asObject,
  asText,
  equal,
  isObject,
  isTranslations,
  type Cursor,
  type JsonObject,
  type Value,
} from '../json';
import { idOf, itemsOf, newId, titleOf } from '../items';
import { languagesOf, translationOf } from '../languages';
import { plainNumber } from '../../data/numbers';
import * as places from '../places';
import { stationsOf } from '../stations';
import {
  Columns,
  exactNumber,
  Items,
  ListField,
  More,
  NumberField,
  Override,
  SelectField,
  TextArea,
  TextField,
  Toggle,
  type Codec,
} from './fields';
import { Forgiven } from './Forgiven';
import { ChoicePicture } from './media';
import { PointField } from './place';
import { GroupProblems, useProblems } from './problems';
import { PlayerText } from './text';

/** Reads a plain string as a text answer, and writes one back where that is enough. */
function expanded(at: Cursor): Cursor {
  return at.view(
    (value) => (value === undefined || (isObject(value) && !isTranslations(value)) ? value : { value }),
    (value) =>
      isObject(value) && !isObject(value.value) && equal({ ...value, value: undefined }, {})
        ? asText(value.value)
        : value,
  );
}

const kindOf = (answer: Value) => asText(asObject(answer).kind) || 'text';
const hasChoice = (clue: JsonObject) => asList(clue.answers).some((answer) => kindOf(answer) === 'choice');

/**
 * Changes the kind of an answer. The first answer of kind choice brings choices, and the last takes them away. What was
 * typed is kept where it still has a meaning: as a text, a number, the right choice, or a model answer.
 */
function withKind(clue: JsonObject, list: 'answers' | 'nudges', index: number, kind: string): JsonObject {
  if (kind === 'open') return asOpenQuestion(clue, index);

  const old = asList(clue[list])[index];
  const { reply, part } = asObject(old);
  const point = kind === 'geo' || kind === 'coordinates' ? places.pointsOf(clue)[0] : undefined;
  const template = kind === 'per_team' ? 'flag{%s}' : undefined;
  const answer: JsonObject = { kind: kind === 'text' ? undefined : kind, ...point, template, reply, part };

  const typed = ['text', 'number'].includes(kindOf(old)) ? asText(isObject(old) ? old.value : old) : '';
  if (typed && kind === 'text') answer.value = typed;
  if (typed && kind === 'number') answer.value = plainNumber(typed);

  // Not every hunt shuffles, so the right choice must not always be the first.
  const becomesChoice = typed && kind === 'choice' && list === 'answers' && !clue.choices;
  const ids = ['a', 'b', 'c'];
  if (becomesChoice) answer.value = ids[Math.floor(Math.random() * ids.length)];
  const choices = ids.map((id) => ({ id, text: id === answer.value ? typed : undefined }));

  const changed = withChoices({ ...clue, [list]: asList(clue[list]).map((each, i) => (i === index ? answer : each)) });
  return becomesChoice ? { ...changed, choices } : changed;
}

/** An open answer excludes other written answers. Their texts go into the solution, which the judge sees. */
function asOpenQuestion(clue: JsonObject, index: number): JsonObject {
  const answers = asList(clue.answers);
  const isWritten = (answer: Value) => ['text', 'number', 'choice'].includes(kindOf(answer));
  function textsOf(answer: Value): Value[] {
    const value = isObject(answer) && !isTranslations(answer) ? answer.value : answer;
    if (kindOf(answer) !== 'choice') return [value];

    const right = Array.isArray(value) ? value : [value];
    return asList(clue.choices)
      .map(asObject)
      .flatMap((choice) => (right.includes(idOf(choice)) ? [choice.text] : []));
  }

  const texts = [...answers.filter(isWritten).flatMap(textsOf), clue.solution];
  const languages = texts.flatMap((text) => Object.keys(asObject(text)));
  const joined = (language = '') =>
    texts
      .map((text) => asText(asObject(text)[language] ?? text))
      .filter(Boolean)
      .join('\n\n');

  return withChoices({
    ...clue,
    answers: answers.flatMap((answer, i) => (i === index ? [{ kind: 'open' }] : isWritten(answer) ? [] : [answer])),
    solution:
      languages.length > 0 ? Object.fromEntries(languages.map((tag) => [tag, joined(tag)])) : joined() || undefined,
  });
}

function withChoices(clue: JsonObject): JsonObject {
  if (hasChoice(clue) === (clue.choices !== undefined)) return clue;
  if (hasChoice(clue)) return { ...clue, choices: [{ id: 'a' }, { id: 'b' }] };
  return { ...clue, choices: undefined, shuffle: undefined };
}

export function Answers({ clue, document }: { clue: Cursor; document: JsonObject }) {
  const tidied = clue.view(
    (value) => value,
    (value) => withChoices(asObject(value)),
  );
  const [answers, require] = [tidied.at('answers'), clue.at('require')];
  const firstText = answers.items.find(({ value }) => kindOf(value) === 'text');
  const counts = answers.items
    .slice(2)
    .map((_, i): [string, string] => [String(i + 2), editorText.answers.require.some({ n: i + 2 })]);
  return (
    <>
      <Items at={answers} name={editorText.answers.name} add={{ label: editorText.answers.add, item: () => '' }}>
        {(answer) => <Answer clue={clue} document={document} list="answers" answer={expanded(answer)} />}
      </Items>
      {document.matching === 'forgiving' && firstText && (
        <Forgiven document={document} answer={asObject(expanded(firstText).value)} />
      )}
      {/* They prevail over the answers, so whoever corrects the key must see them. */}
      <Items at={clue.at('marks').optional} name={editorText.marks.name}>
        {(mark) => (
          <p>
            {editorText.marks.text({
              answer: mark.at('answer').text,
              right: mark.at('right').value === true,
              solution: mark.at('solution').value === true,
            })}
          </p>
        )}
      </Items>
      {(answers.items.length > 1 || require.value !== undefined) && (
        <SelectField
          at={require.view(asText, (value) => Number(value) || value)}
          label={editorText.answers.require.label}
          options={[['', editorText.answers.require.any], ...counts, ['all', editorText.answers.require.all]]}
        />
      )}
    </>
  );
}

export function Nudges({ clue, document }: { clue: Cursor; document: JsonObject }) {
  return (
    <>
      <p className="muted small">{editorText.nudges.help}</p>
      <Items
        at={clue.at('nudges').optional}
        name={editorText.nudges.name}
        add={{ label: editorText.nudges.add, item: () => '' }}
      >
        {(nudge) => <Answer clue={clue} document={document} list="nudges" answer={expanded(nudge)} />}
      </Items>
    </>
  );
}

interface Props {
  clue: Cursor;
  answer: Cursor;
  /** Those that the answer may name. */
  stations?: JsonObject[];
  /** Whether the hunt shuffles choices. It is absent for a nudge, which has the choices of the answer. */
  shuffles?: boolean;
}

/** The kinds that are offered while the switch Advanced is off. A hunt with a map adds check-ins. */
const COMMON_KINDS = ['text', 'number', 'choice', 'code', 'photo', 'video', 'open', 'continue'];
/** The fields of an answer that are not below "More options". */
const COMMON_FIELDS = [
  'kind',
  'value',
  'tolerance',
  'station',
  'review',
  'template',
  'lat',
  'lon',
  'radius_m',
  'part_id',
];

function Answer({ clue, list, answer, document }: Props & { list: 'answers' | 'nudges'; document: JsonObject }) {
  const advanced = use(IsAdvanced);
  const kind = kindOf(answer.value);
  const { Form, Options } = forms[kind] ?? {};
  const isOffered = (other: string) =>
    advanced || other === kind || COMMON_KINDS.includes(other) || (other === 'geo' && usesMap(document));
  const kinds = Object.entries(editorText.answers.kinds).filter(
    ([other]) => isOffered(other) && (list === 'answers' || forms[other]?.nudge),
  );
  const stations = list === 'answers' ? stationsOf(document) : [];
  // At a party, the field Hiding place says all about a code. A shared station would put two riddles on one slip.
  const hasProblems = useProblems([answer]).length > 0;
  const isSlip = isParty(document) && kind === 'code' && list === 'answers' && !advanced && !hasProblems;
  const shuffles = list === 'answers' ? document.shuffle === true : undefined;
  const rare = Object.keys(asObject(answer.value)).filter((field) => !COMMON_FIELDS.includes(field));
  const index = answer.path.at(-1) as number;
  const reply = <PlayerText at={answer.at('reply')} label={editorText.answers.reply[list]} />;
  const kindField = answer.at('kind').with(kind, (to) => {
    clue.update((value) => withKind(asObject(value), list, index, asText(to)));
  });
  return (
    <>
      <SelectField bare at={kindField} label={editorText.answers.kind} options={kinds} />
      {Form && !isSlip && <Form clue={clue} answer={answer} stations={stations} shuffles={shuffles} />}
      {list === 'nudges' && reply}
      <GroupProblems at={answer} />
      {(Options || list === 'answers') && kind !== 'staff' && (
        <Advanced of={rare.map((field) => answer.at(field))}>
          <More>
            {Options && <Options clue={clue} answer={answer} />}
            {list === 'answers' && reply}
            {list === 'answers' && clue.at('require').value !== undefined && (
              <TextField at={answer.at('part')} label={editorText.answers.part} hint={editorText.answers.partHelp} />
            )}
          </More>
        </Advanced>
      )}
    </>
  );
}

type Fields = (props: Props) => ReactNode;

const forms: Record<string, { Form: Fields; Options?: Fields; nudge?: boolean } | undefined> = {
  text: {
    nudge: true,
    Form: ({ answer }) => <TextField verbatim at={answer.at('value')} label={editorText.answers.text} />,
    Options: ({ answer }) => (
      <>
        {answer.path.includes('answers') && <Toggle at={answer.at('typos')} label={editorText.matching.typos} on={1} />}
        <GroupProblems at={answer.at('typos')} />
        <ListField
          at={answer.at('ignore')}
          label={editorText.matching.ignore}
          placeholder={editorText.matching.ignoreExample}
        />
        <SelectField
          at={answer.at('normalize')}
          label={editorText.matching.label}
          options={{ '': editorText.matching.inherit, ...editorText.matching.modes }}
        />
      </>
    ),
  },
  number: {
    nudge: true,
    Form: ({ answer }) => (
      <Columns>
        <TextField verbatim codec={exactNumber} at={answer.at('value')} label={editorText.answers.number} />
        <TextField
          verbatim
          codec={exactNumber}
          at={answer.at('tolerance')}
          label={editorText.answers.tolerance}
          placeholder="0"
        />
      </Columns>
    ),
  },
  choice: { nudge: true, Form: Choices },
  geo: {
    nudge: true,
    Form: (props) => (props.answer.at('polygon').value ? <Corners {...props} /> : <Circle {...props} />),
    Options: ({ answer }) => (
      <>
        <Checkbox
          label={editorText.answers.polygon}
          value={!!answer.at('polygon').value}
          onChange={(polygon) => answer.update((value) => reshaped(asObject(value), polygon))}
        />
        <NumberField
          at={answer.at('max_accuracy_m')}
          label={editorText.answers.accuracy}
          unit={editorText.units.meters}
          placeholder="50"
        />
      </>
    ),
  },
  coordinates: { nudge: true, Form: Circle },
  code: { nudge: true, Form: Code },
  photo: { Form: Review },
  video: { Form: Review },
  open: { Form: Review },
  regex: {
    nudge: true,
    Form: ({ answer }) => (
      <>
        <TextField
          verbatim
          at={answer.at('value')}
          label={editorText.answers.pattern}
          hint={editorText.answers.patternHelp}
        />
        <Toggle at={answer.at('ignore_case')} label={editorText.answers.ignoreCase} on={true} />
      </>
    ),
  },
  per_team: { Form: PerTeam },
  continue: { Form: () => <p className="muted small">{editorText.answers.continueHelp}</p> },
  staff: { Form: () => <p className="muted small">{editorText.answers.staffHelp}</p> },
};

function PerTeam({ clue, answer }: Props) {
  const t = editorText.answers.perTeam;
  const secret = clue.at('secret');
  return (
    <>
      <TextField
        verbatim
        at={answer.at('template')}
        label={t.template}
        hint={t.templateHelp({ placeholder: '{{answer}}' })}
      />
      <TextField verbatim at={secret} label={t.secret} hint={t.secretHelp} placeholder={editorText.answers.generated}>
        {secret.text && <CopyButton compact label={t.copy} value={secret.text} />}
      </TextField>
    </>
  );
}

function Review({ answer }: Props) {
  const isDecidedByHunt = use(CurrentHunt)?.privacy?.at_once && answer.at('kind').text !== 'open';
  if (isDecidedByHunt) return null;
  return (
    <SelectField at={answer.at('review')} label={editorText.answers.review} options={editorText.answers.reviews} />
  );
}

/** A code of the clue's own, or that of a shared station. */
function Code({ answer, stations = [] }: Props) {
  const station = answer.at('station');
  const setStation = (to: Value) => answer.update((old) => ({ ...asObject(old), station: to, value: undefined }));
  const options = stations.map((station): [string, string] => [idOf(station), titleOf(station)]);
  return (
    <>
      {(stations.length > 0 || station.text) && (
        <SelectField
          at={station.with(station.value, setStation)}
          label={editorText.answers.station}
          options={[['', editorText.answers.ownCode], ...options]}
        />
      )}
      {(!station.text || answer.at('value').text) && (
        <TextField
          verbatim
          at={answer.at('value')}
          label={editorText.answers.code}
          hint={editorText.answers.codeHelp}
          placeholder={editorText.answers.generated}
        />
      )}
    </>
  );
}

/** A check-in at the clue's pin has no coordinates of its own in the form: it moves with the pin. */
function Circle({ clue, answer }: Props) {
  const point = places.pointOf(answer.value);
  const pinned = kindOf(answer.value) === 'geo' && places.samePoint(point, places.pointOf(clue.at('location').value));
  const move = (to: places.Point, source?: string) => answer.update((value) => ({ ...asObject(value), ...to }), source);
  return (
    <>
      {!pinned && <PointField path={answer.path} point={point} onChange={move} />}
      <NumberField
        at={answer.at('radius_m')}
        label={pinned ? editorText.answers.radiusAtPin : editorText.answers.radius}
        unit={editorText.units.meters}
        placeholder={String(places.DEFAULT_RADIUS_M)}
      />
    </>
  );
}

/** Half the side of the first polygon, in degrees of latitude: about 30 m. */
const SQUARE = 0.0003;

function reshaped({ lat, lon, radius_m, polygon, ...rest }: JsonObject, toPolygon: boolean): JsonObject {
  if (!toPolygon) return { ...rest, ...places.cornersOf(polygon)[0] };
  const around = places.translation({ lat: 0, lon: 0 }, places.pointOf({ lat, lon }) ?? { lat: 0, lon: 0 });
  const square = [-1, 1].flatMap((y) => [y, -y].map((x) => around({ lat: y * SQUARE, lon: x * SQUARE })));
  return { ...rest, polygon: places.withCorners([], square) };
}

function Corners({ answer }: Props) {
  const polygon = answer.at('polygon');
  const codec: Codec = {
    format: (value) => places.cornersOf(value).map(places.formatPoint).join('\n'),
    parse(text) {
      const corners = text.trim().split(/\n+/).map(places.parsePoint);
      return corners.every((corner) => !!corner) ? places.withCorners(polygon.value, corners) : null;
    },
  };
  const { corners: label, cornersHelp: hint } = editorText.answers;
  return <TextArea at={polygon} codec={codec} label={label} hint={hint} unreadable={editorText.place.unreadable} />;
}

/** Only the organizer knows whether a new text is another option, or the saved option in other words. */
function Reworded({ clue, choice }: { clue: string; choice: Cursor }) {
  const hunt = use(CurrentHunt);
  const saved = asObject(hunt?.document as Value);
  const languages = languagesOf(saved);
  const original = (text: Value) => asText(translationOf(text, languages, languages[0] ?? ''));

  const savedChoices = asList(itemsOf(saved, 'clues').find(({ id }) => id === clue)?.choices).map(asObject);
  const text = original(savedChoices.find(({ id }) => id === choice.at('id').text)?.text);
  if (hunt?.state === 'draft' || !text || text === original(choice.at('text').value)) return null;

  const at = choice.at('reworded');
  const label = editorText.answers.reworded({ text });
  return <Checkbox label={label} value={!!at.value} onChange={(on) => at.set(on || undefined)} />;
}

/** The clue's choices, with those of this answer marked. */
function Choices({ clue, answer, shuffles }: Props) {
  const [choices, value] = [clue.at('choices'), answer.at('value')];
  const multiple = Array.isArray(value.value);
  const selected = multiple ? value.items.map(({ text }) => text) : value.text ? [value.text] : [];
  const toggled = (id: string) => (selected.includes(id) ? selected.filter((on) => on !== id) : [...selected, id]);
  function remove(choice: Cursor, id: string) {
    if (selected.includes(id)) value.set(multiple ? toggled(id) : undefined);
    choice.set(undefined);
  }

  /** An upload may end after an earlier choice was removed, so its choice is looked up by id. */
  function imageOf(choice: Cursor): Cursor {
    const id = choice.at('id').text;
    const set = (image: Value) =>
      choices.update((list) =>
        asList(list)
          .map(asObject)
          .map((each) => (each.id === id ? { ...each, image } : each)),
      );
    return choice.at('image').with(choice.at('image').value, set);
  }
  return (
    <>
      <p className="muted small">{editorText.answers.choicesHelp}</p>
      {choices.items.map((choice, i) => {
        const [id, name] = [choice.at('id').text, editorText.answers.choice({ n: i + 1 })];
        return (
          <div key={i} className="editor-choice">
            <input
              type={(multiple ? 'checkbox' : 'radio') as 'radio'}
              name={value.path.join()}
              aria-label={editorText.answers.marked({ name })}
              checked={selected.includes(id)}
              onChange={() => value.set(multiple ? toggled(id) : id)}
            />
            <TextField
              bare
              at={choice.at('text')}
              label={name}
              placeholder={choice.at('image').text ? editorText.answers.pictureName : name}
            >
              <IconButton
                variant="quiet"
                icon={X}
                label={editorText.form.remove({ name: inSentence(name) })}
                onClick={() => remove(choice, id)}
              />
            </TextField>
            <ChoicePicture at={imageOf(choice)} name={name} />
            {selected.includes(id) && <Reworded clue={clue.at('id').text} choice={choice} />}
          </div>
        );
      })}
      {choices.items.some((choice) => choice.at('image').text) && (
        <p className="muted small">{editorText.answers.picturesHelp}</p>
      )}
      <GroupProblems at={value} />
      <GroupProblems at={choices} />
      <Button className="editor-add" icon={Plus} onClick={() => choices.append({ id: newId('choice') })}>
        {editorText.answers.addChoice}
      </Button>
      <Checkbox
        label={editorText.answers.multiple}
        value={multiple}
        onChange={(on) => value.set(on ? selected : selected[0])}
      />
      {shuffles !== undefined && (
        <>
          <Override at={clue.at('shuffle')} label={editorText.answers.shuffle} on off={false} byDefault={shuffles} />
          <GroupProblems at={clue.at('shuffle')} />
        </>
      )}
    </>
  );
}
