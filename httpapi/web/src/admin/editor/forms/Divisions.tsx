import { editor as editorText } from '../../../i18n/console';
import { useHunt } from '../../data';
import { Checkbox } from '../../ui';
import { newId, slug } from '../items';
import { asObject, asText, type Cursor, type Value } from '../json';
import * as f from './fields';
import { GroupProblems } from './problems';
import { optionsOf } from './Unlock';

const words = editorText.divisions;

export function Divisions({ hunt }: { hunt: Cursor }) {
  const divisions = hunt.at('divisions').optional;
  const ids = divisions.items.map((division) => division.at('id').text);
  const rounds = optionsOf(asObject(hunt.value), 'rounds');
  const summary = divisions.items.map((division) => division.at('title').text || division.at('id').text).join(' · ');
  return (
    <f.Section title={words.title} of={[divisions]} summary={summary || editorText.form.none}>
      <p className="muted small">{words.help}</p>
      <f.Items at={divisions} name={words.name} add={{ label: words.add, item: () => ({ id: newId('division') }) }}>
        {(division) => <Division at={division} rounds={rounds} taken={(id) => ids.includes(id)} />}
      </f.Items>
    </f.Section>
  );
}

interface Props {
  at: Cursor;
  /** The ids and titles of the hunt's rounds. */
  rounds: [string, string][];
}

type Taken = (id: string) => boolean;

/**
 * Returns the title of a division or a category. Lists of teams and results name one by its id, so that follows the
 * title until it is saved and a team can have it.
 */
function titleWithId(at: Cursor, noun: string, saved: { id: string }[] | undefined, taken: Taken): Cursor {
  const id = at.at('id');
  const title = at.at('title');
  const isSaved = saved?.some((other) => other.id === id.text);
  const follows = !isSaved && (id.text === slug(title.text) || id.text.startsWith(`${noun}-`));
  function setTitle(to: Value, source?: string) {
    const wanted = slug(asText(to));
    const free = wanted === id.text || (wanted && !taken(wanted));
    at.update((old) => ({ ...asObject(old), title: to, ...(follows && { id: free ? wanted : newId(noun) }) }), source);
  }
  return title.with(title.value, setTitle);
}

function Division({ at, rounds, taken }: Props & { taken: Taken }) {
  const id = at.at('id');
  const title = titleWithId(at, 'division', useHunt().divisions, taken);
  return (
    <>
      <f.TextField at={title} label={words.label} placeholder={words.example} />
      <GroupProblems at={at} />
      <f.More of={[at.at('rounds'), at.at('limit'), id]}>
        <f.DurationField at={at.at('limit')} label={editorText.settings.limit} placeholder={words.sameLimit} />
        <Rounds at={at.at('rounds').optional} rounds={rounds} />
        <f.IdField key={id.text} at={id} hint={words.idHelp} taken={taken} onRename={id.set} />
      </f.More>
    </>
  );
}

function Rounds({ at, rounds }: Props) {
  const chosen = at.items.map(({ text }) => text);
  // A round that was deleted is listed, so that it can be unchecked.
  const titles = new Map([
    ...rounds,
    ...chosen.filter((id) => !rounds.some(([known]) => known === id)).map((id) => [id, id] as const),
  ]);
  if (titles.size === 0) return null;
  return (
    <fieldset className="editor-checks">
      <legend>{words.rounds}</legend>
      {[...titles].map(([id, title]) => (
        <Checkbox
          key={id}
          label={title}
          value={chosen.includes(id)}
          onChange={(on) => at.set(on ? [...chosen, id] : chosen.filter((other) => other !== id))}
        />
      ))}
      {[at, ...at.items].map((cursor, i) => (
        <GroupProblems key={i} at={cursor} />
      ))}
      <p className="muted small">{words.roundsHelp}</p>
    </fieldset>
  );
}

export function Categories({ hunt }: { hunt: Cursor }) {
  const { title, help, name, add } = editorText.categories;
  const categories = hunt.at('categories').optional;
  const ids = categories.items.map((category) => category.at('id').text);
  const summary = categories.items.map((category) => category.at('title').text || category.at('id').text).join(' · ');
  return (
    <f.Section title={title} of={[categories]} summary={summary || editorText.form.none}>
      <p className="muted small">{help}</p>
      <f.Items at={categories} name={name} add={{ label: add, item: () => ({ id: newId('category') }) }}>
        {(category) => <Category at={category} taken={(id) => ids.includes(id)} />}
      </f.Items>
    </f.Section>
  );
}

function Category({ at, taken }: { at: Cursor; taken: Taken }) {
  const { label, example, idHelp } = editorText.categories;
  const id = at.at('id');
  const title = titleWithId(at, 'category', useHunt().categories, taken);
  return (
    <>
      <f.TextField at={title} label={label} placeholder={example} />
      <GroupProblems at={at} />
      <f.More of={[id]}>
        <f.IdField key={id.text} at={id} hint={idHelp} taken={taken} onRename={id.set} />
      </f.More>
    </>
  );
}
