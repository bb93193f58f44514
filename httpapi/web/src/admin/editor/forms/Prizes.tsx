import { Plus, Upload } from 'lucide-preact';
import { useMemo, useState } from 'preact/compat';
import { frame, prizes as text } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Alert, Callout } from '../../../ui/Callout';
import { FileButton } from '../../../ui/FileButton';
import { attempt, FormDialog, TextArea } from '../../ui';
import { allCodes, MAX_CODE_LENGTH, MAX_CODES, parseCodes } from '../codes';
import { newId } from '../items';
import { asList, asObject, asText, type Cursor, type Json, type JsonObject, type Value } from '../json';
import { byClue, byStaff, hasOpenRegistration } from '../prizes';
import * as f from './fields';
import { GroupProblems, Messages, useProblems } from './problems';
import { optionsOf } from './Unlock';

const words = text.editor;

/** A text area takes seconds to lay out 100,000 lines, so a paste of more characters than this is not shown in it. */
const MAX_SHOWN_PASTE = 10_000;

export function Prizes({ hunt }: { hunt: Cursor }) {
  const prizes = hunt.at('prizes').optional;
  const document = asObject(hunt.value);
  // A new giveaway has no clue, so that no solver wins it before the organizer has decided so.
  const item = () => ({ id: newId('prize'), count: 1 });
  const summary = prizes.items.map((prize) => prize.at('title').text).join(' · ');
  return (
    <f.Section title={frame.sections.prizes} of={[prizes]} summary={summary}>
      <p className="muted small">{words.help}</p>
      <f.Items at={prizes} name={words.name} add={{ label: words.add, item }}>
        {(prize) => (
          <>
            <f.TextField at={prize.at('title')} label={words.title} placeholder={words.example} />
            <WayToWin document={document} prize={prize} />
            <Supply document={document} prize={prize} />
            <GroupProblems at={prize} />
            <GroupProblems at={prize.at('id')} />
          </>
        )}
      </f.Items>
    </f.Section>
  );
}

interface PrizeProps {
  document: JsonObject;
  prize: Cursor;
}

/** Whether the prize is given by staff or won by a clue, and the settings of that. */
function WayToWin({ document, prize }: PrizeProps) {
  const way = prize.at('clue').value === undefined ? 'staff' : 'clue';
  const choose = (chosen: Value) =>
    prize.update((old) => (chosen === 'staff' ? byStaff(asObject(old)) : byClue(asObject(old), document)));
  return (
    <>
      <f.RadioField at={prize.at('way').with(way, choose)} label={words.way} options={words.ways} />
      {way === 'clue' && (
        <>
          <f.SelectField at={prize.at('clue')} label={words.clue} options={optionsOf(document, 'clues')} />
          {(hasOpenRegistration(document) || prize.at('per_address').text) && (
            <f.NumberField at={prize.at('per_address')} label={words.perAddress} hint={words.perAddressHelp} />
          )}
        </>
      )}
    </>
  );
}

/** How many teams win: a number, or one for each code. */
function Supply({ document, prize }: PrizeProps) {
  const [adding, setAdding] = useState(false);
  const codes = asList(prize.at('codes').value);
  const needsCount = codes.length === 0;
  const set = (supply: JsonObject) =>
    prize.update((old) => ({ ...asObject(old), count: undefined, codes: undefined, ...supply }));
  return (
    <>
      {codes.length > 0 && <Summary codes={codes} />}
      {(needsCount || prize.at('count').text) && <f.NumberField at={prize.at('count')} label={words.count} />}
      <Messages problems={useProblems([prize.at('codes')])} />
      <div className="row wrap">
        <Button icon={Plus} onClick={() => setAdding(true)}>
          {words.addCodes}
        </Button>
        {codes.length > 0 && (
          <Button variant="quiet" onClick={() => set({})}>
            {words.removeCodes}
          </Button>
        )}
      </div>
      {adding && (
        <CodesDialog
          document={document}
          onAdd={(added) => set({ codes: codes.concat(added) })}
          onClose={() => setAdding(false)}
        />
      )}
    </>
  );
}

function Summary({ codes }: { codes: Json[] }) {
  const ends = codes.length > 1 ? [codes[0], codes.at(-1)] : codes;
  return (
    <Callout tone="good" title={words.codes({ n: codes.length })}>
      <span className="mono small">{ends.map(asText).join(' … ')}</span>
    </Callout>
  );
}

interface DialogProps {
  document: JsonObject;
  onAdd: (codes: string[]) => void;
  onClose: () => void;
}

function CodesDialog({ document, onAdd, onClose }: DialogProps) {
  const [typed, setTyped] = useState('');
  /** The text of a file or of a long paste. */
  const [loaded, setLoaded] = useState('');
  const taken = useMemo(() => allCodes(document), [document]);
  const parsed = useMemo(() => parseCodes(typed ? `${typed}\n${loaded}` : loaded, taken), [typed, loaded, taken]);
  const { codes = [], repeated = 0 } = 'codes' in parsed ? parsed : {};
  const tooMany = taken.length + codes.length > MAX_CODES ? words.tooMany({ max: MAX_CODES }) : undefined;
  const error = 'badLine' in parsed ? words.badLine({ n: parsed.badLine, max: MAX_CODE_LENGTH }) : tooMany;
  function paste(event: ClipboardEvent) {
    const pasted = event.clipboardData?.getData('text') ?? '';
    if (pasted.length <= MAX_SHOWN_PASTE) return;
    event.preventDefault();
    setLoaded(pasted);
  }
  return (
    <FormDialog
      title={words.addCodes}
      action={words.confirm}
      disabled={!!error || codes.length === 0}
      onSubmit={() => onAdd(codes)}
      onClose={onClose}
    >
      {!loaded && (
        <TextArea
          className="mono"
          rows={6}
          spellcheck={false}
          autoCapitalize="none"
          label={words.paste}
          hint={words.pasteHelp}
          value={typed}
          onChange={setTyped}
          onPaste={paste}
        />
      )}
      <FileButton icon={Upload} accept=".txt,.csv" onFile={(file) => attempt(() => file.text().then(setLoaded))}>
        {words.file}
      </FileButton>
      <div role="status" className="stack tight">
        {codes.length > 0 && !error && <Summary codes={codes} />}
        {repeated > 0 && <Callout tone="warn">{words.repeated({ n: repeated })}</Callout>}
      </div>
      <Alert>{error}</Alert>
    </FormDialog>
  );
}
