import { editor as editorText } from '../../../i18n/console';
import { describe, kindOf, titles, type Kind } from '../conditions';
import { asList, asObject, isObject, type Cursor, type Json, type JsonObject, type Value } from '../json';
import { idOf, itemsOf, titleOf, type List } from '../items';
import { Columns, DurationField, Items, NumberField, Section, SelectField, TimeField } from './fields';

export function optionsOf(document: JsonObject, list: List): [string, string][] {
  return itemsOf(document, list).map((item) => [idOf(item), titleOf(item, document)]);
}

interface Props {
  document: JsonObject;
  at: Cursor;
}

/** The condition of a clue or a round. `always` says what its absence means. */
export function Unlock({ document, at, always }: Props & { always: string }) {
  const words = describe(at.value, titles(document));
  return (
    <Section title={editorText.unlock.title} of={[at]} summary={words || always}>
      <Condition document={document} at={at} always={always} />
    </Section>
  );
}

/** Returns a condition of another kind. A group keeps what was there as its parts, and a clue is the one before. */
function converted({ document, at }: Props, kind?: Kind): Value {
  const [list, index] = at.path as [List, number];
  const before = (of: List) => (list === of && itemsOf(document, of)[index - 1]?.id) || '';
  const old = asObject(at.value);
  const parts = asList(old.all ?? old.any ?? old.of ?? [at.value ?? before('clues')]);
  const after = old.after ?? '10m';
  const conditions: Record<Kind, Json> = {
    solved: parts.find((part) => typeof part === 'string') ?? before('clues'),
    all: { all: parts },
    any: { any: parts },
    of: { at_least: 1, of: parts },
    round: { at_least: 1, round: before('rounds') || (itemsOf(document, 'rounds')[0]?.id ?? '') },
    at_least: { at_least: 1 },
    score: { score: 10 },
    since: { after, since: before('clues') },
    since_unlock: { after, since_unlock: before('clues') },
    after: { after },
    at: { at: new Date(Math.ceil(Date.now() / 3_600_000) * 3_600_000).toISOString() },
  };
  return kind && conditions[kind];
}

function Condition({ document, at, always }: Props & { always?: string }) {
  const kind = kindOf(at.value);
  // An emptied field stays in the condition, whose kind depends on it.
  const field = (name: string) =>
    at.at(name).view(
      (value) => (value === '' ? undefined : value),
      (value) => value ?? '',
    );
  const clue = (cursor: Cursor) => (
    <SelectField at={cursor} label={editorText.unlock.clue} options={optionsOf(document, 'clues')} />
  );
  const count = <NumberField at={field('at_least')} label={editorText.unlock.count} />;
  const delay = <DurationField at={field('after')} label={editorText.unlock.delay} />;
  // The problems of a bare clue are shown at the field that names it.
  const kindField = (kind === 'solved' ? at.at('kind') : at).with(kind, (to) =>
    at.set(converted({ document, at }, to as Kind)),
  );
  return (
    <>
      <SelectField
        exact
        bare={!always}
        at={kindField}
        label={always ? editorText.unlock.when : editorText.unlock.kind}
        options={{ ...(always && { '': always }), ...editorText.unlock.kinds }}
      />
      {kind === 'solved' && clue(at.with(isObject(at.value) ? at.value.solved : at.value, at.set))}
      {(kind === 'of' || kind === 'at_least') && count}
      {(kind === 'all' || kind === 'any' || kind === 'of') && (
        <Items at={at.at(kind)} name={editorText.unlock.name} add={{ label: editorText.unlock.add, item: () => '' }}>
          {(part) => <Condition document={document} at={part} />}
        </Items>
      )}
      {kind === 'round' && (
        <Columns>
          {count}
          <SelectField at={field('round')} label={editorText.clue.round} options={optionsOf(document, 'rounds')} />
        </Columns>
      )}
      {kind === 'score' && <NumberField at={field('score')} label={editorText.clue.points} />}
      {kind === 'after' && delay}
      {(kind === 'since' || kind === 'since_unlock') && (
        <Columns>
          {delay}
          {clue(field(kind))}
        </Columns>
      )}
      {kind === 'at' && <TimeField at={field('at')} label={editorText.unlock.time} />}
    </>
  );
}
