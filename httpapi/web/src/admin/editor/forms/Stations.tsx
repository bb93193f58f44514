import { format } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { newId, titleOf } from '../items';
import { asObject, type Cursor, type JsonObject } from '../json';
import { pointOf } from '../places';
import { cluesAt, moveStation, removeStation, renameStation } from '../stations';
import * as f from './fields';
import { PointField } from './place';
import { GroupProblems } from './problems';

const words = editorText.stations;

export function Stations({ hunt }: { hunt: Cursor }) {
  const stations = hunt.at('stations').optional;
  const ids = stations.items.map((station) => station.at('id').text);
  const edit = (change: (document: JsonObject) => JsonObject, source?: string) =>
    hunt.update((document) => change(asObject(document)), source);
  return (
    <f.Section
      title={words.title}
      of={[stations]}
      summary={ids.length > 0 ? format.number(ids.length) : editorText.form.none}
    >
      <p className="muted small">{words.help}</p>
      <f.Items
        at={stations}
        name={words.name}
        add={{ label: words.add, item: () => ({ id: newId('station'), title: words.name({ n: ids.length + 1 }) }) }}
        onRemove={(index) => edit((document) => removeStation(document, ids[index]!))}
      >
        {(station) => {
          const id = station.at('id');
          const clues = cluesAt(asObject(hunt.value), id.text).map((clue) => titleOf(clue, asObject(hunt.value)));
          return (
            <>
              <f.TextField
                at={station.at('title')}
                label={words.label}
                placeholder={id.text}
                hint={describeSolves(clues)}
              />
              {clues.length > 0 && <GroupProblems at={station} />}
              <f.More of={['lat', 'lon', 'code', 'id'].map((field) => station.at(field))}>
                <PointField
                  path={station.path}
                  point={pointOf(station.value)}
                  onChange={(to, source) => edit((document) => moveStation(document, id.text, to), source)}
                />
                <f.TextField
                  verbatim
                  at={station.at('code')}
                  label={editorText.answers.code}
                  placeholder={editorText.answers.generated}
                />
                <f.IdField
                  key={id.text}
                  at={id}
                  hint={words.idHelp}
                  taken={(to) => ids.includes(to)}
                  onRename={(to) => edit((document) => renameStation(document, id.text, to))}
                />
              </f.More>
            </>
          );
        }}
      </f.Items>
    </f.Section>
  );
}

function describeSolves(titles: string[]): string {
  if (titles.length === 0) return words.solves.none;
  if (titles.length > 3) return words.solves.many({ n: titles.length });
  return words.solves.few({ titles: format.list(titles.map((title) => words.solves.title({ title }))) });
}
