import { useEffect, useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import { readHunt, request, useQuery } from '../../data';
import { documentInForce } from '../../data/hunt';
import { HuntSelect } from '../../hunts/HuntSelect';
import { FormDialog, Loaded } from '../../ui';
import { idOf, itemsOf, titleOf } from '../items';
import { asNumber, type JsonObject } from '../json';
import { uploadMedia } from '../upload';
import { Checklist } from './Checklist';
import { copyClues, mediaOf, type Copies } from './copies';

const words = editorText.library;

interface Props {
  hunt: string;
  document: JsonObject;
  onAdd: (copies: Copies) => void;
  onClose: () => void;
}

/** A judge of a hunt gets no document, and so has no clues to copy. */
const readDocument = async (id: string) => ((id && documentInForce((await readHunt(id)).hunt)) || {}) as JsonObject;

/** Takes clues from another hunt that the user may edit. */
export default function EarlierDialog({ hunt, document, onAdd, onClose }: Props) {
  const [from, setFrom] = useState('');
  const [chosen, setChosen] = useState<string[]>([]);
  const [progress, setProgress] = useState<number>();
  const source = useQuery(from, () => readDocument(from), { interval: 3_600_000 });

  const [closed] = useState(() => new AbortController());
  useEffect(() => () => closed.abort(), []);

  // A file belongs to one hunt. Its id is the hash of its bytes, so the clues' references also hold for the copy.
  // The clues are added last, so that a failure or Cancel leaves the draft as it was.
  async function add() {
    const copies = copyClues(source.data!, chosen, document);
    const files = mediaOf(copies.clues);
    try {
      for (const [i, id] of files.entries()) {
        setProgress(i / files.length);
        const response = await request(`/v1/hunts/${from}/media/${id}`, { signal: closed.signal });
        await uploadMedia(hunt, await response.blob(), (sent) => setProgress((i + sent) / files.length));
      }
    } finally {
      setProgress(undefined);
    }
    if (!closed.signal.aborted) onAdd(copies);
  }

  function chooseHunt(id: string) {
    setFrom(id);
    setChosen([]);
  }

  const listed = (of: JsonObject) =>
    itemsOf(of, 'clues').map((clue) => ({
      value: idOf(clue),
      label: titleOf(clue, of),
      points: asNumber(clue.points),
    }));
  return (
    <FormDialog
      wide
      title={words.earlier}
      action={words.add({ n: chosen.length })}
      disabled={chosen.length === 0}
      onSubmit={add}
      onClose={onClose}
    >
      {progress === undefined ? (
        <>
          <HuntSelect label={words.from} none={words.choose} except={hunt} value={from} onChange={chooseHunt} />
          <p className="muted small">{words.earlierHelp}</p>
          {from && (
            <Loaded query={source}>
              {(of) => <Checklist items={listed(of)} chosen={chosen} onChange={setChosen} />}
            </Loaded>
          )}
        </>
      ) : (
        <label className="editor-upload">
          {words.copying}
          <progress value={progress} />
        </label>
      )}
    </FormDialog>
  );
}
