import { Download, Upload, X } from 'lucide-preact';
import { useState } from 'preact/compat';
import { format, locale } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button, IconButton } from '../../../ui/Button';
import { Alert, Callout } from '../../../ui/Callout';
import { FileButton } from '../../../ui/FileButton';
import { request, saveFile, useAction, useHunt, type Schemas } from '../../data';
import { RejudgeDialog } from '../../repair/RejudgeDialog';
import { Select, toast } from '../../ui';
import { asObject, type Cursor } from '../json';
import { languagesOf, withLanguages } from '../languages';
import { Section } from './fields';
import { Messages, useProblems } from './problems';
import { languageName } from './translation';

const words = editorText.languages;

/** A hunt file can name any other. */
const COMMON =
  `af am ar bg bn bs ca cs cy da de el en es et eu fa fi fil fr ga gl he hi hr hu hy id is it ja ka ko ku lb
  lt lv mk ms mt nb nl pa pl ps pt ro ru sk sl so sq sr sv sw ta th ti tr uk ur vi zh zh-Hant`.split(/\s+/);

const offered = COMMON.map((value) => ({ value, label: languageName(value) }));
offered.sort((a, b) => a.label.localeCompare(b.label, locale));

export function Languages({ hunt, saved }: { hunt: Cursor; saved: boolean }) {
  const at = hunt.at('languages');
  const languages = languagesOf(asObject(hunt.value));
  const set = (to: string[]) => hunt.update((document) => withLanguages(asObject(document), to));
  const without = (language: string) => languages.filter((other) => other !== language);
  function remove(language: string) {
    set(without(language));
    if (languages.length > 1) toast(words.removed({ language: languageName(language) }));
  }
  return (
    <Section title={words.title} of={[at]} summary={format.list(languages.map(languageName))}>
      <p className="muted small">{words.help}</p>
      {languages.map((language, i) => (
        <div key={language} className="row" role="group" aria-label={languageName(language)}>
          <strong className="grow">{languageName(language)}</strong>
          {i === 0 ? (
            <span className="muted small">{words.default}</span>
          ) : (
            <Button variant="quiet" onClick={() => set([language, ...without(language)])}>
              {words.makeDefault}
            </Button>
          )}
          <IconButton
            variant="quiet"
            icon={X}
            label={editorText.form.remove({ name: languageName(language) })}
            onClick={() => remove(language)}
          />
        </div>
      ))}
      <Messages problems={useProblems([at])} />
      <AddLanguage languages={languages} onAdd={(language) => set([...languages, language])} />
      {languages.length > 1 && <Spreadsheet saved={saved} />}
    </Section>
  );
}

/** It has a button, because arrow keys and typing change a closed list at each key. */
function AddLanguage({ languages, onAdd }: { languages: string[]; onAdd: (language: string) => void }) {
  const [chosen, setChosen] = useState('');
  function add() {
    onAdd(chosen);
    setChosen('');
  }
  return (
    <div className="editor-add-language">
      <Select
        label={languages.length > 0 ? words.another : words.first}
        value={chosen}
        options={[
          { value: '', label: editorText.form.choose },
          ...offered.filter(({ value }) => !languages.includes(value)),
        ]}
        onChange={setChosen}
      />
      <Button disabled={!chosen} onClick={add}>
        {words.add}
      </Button>
    </div>
  );
}

/** Exports and imports the texts of the stored hunt. */
function Spreadsheet({ saved }: { saved: boolean }) {
  const { id } = useHunt();
  const path = `/v1/hunts/${id}/texts`;
  const { run, busy, error } = useAction();
  const [result, setResult] = useState<Schemas['ImportedTexts']>();
  const [rejudging, setRejudging] = useState(false);
  const download = async () =>
    saveFile(`${id}-texts.csv`, await (await request(path, { query: { lang: locale } })).blob());
  async function upload(body: File) {
    setResult(undefined);
    setResult(await (await request(path, { method: 'POST', body })).json());
  }
  function warning(message: typeof words.skipped, skipped: boolean) {
    const rows = result!.warnings.filter((each) => each.skipped === skipped).map(({ row }) => String(row));
    return rows.length > 0 && <p>{message({ rows: format.list(rows) })}</p>;
  }
  return (
    <fieldset className="editor-checks stack tight">
      <legend>{words.spreadsheet}</legend>
      <p className="muted small">{saved ? words.spreadsheetHelp : words.saveFirst}</p>
      <div className="row wrap">
        <Button icon={Download} disabled={!saved} onClick={() => run(download)}>
          {words.export}
        </Button>
        <FileButton
          icon={Upload}
          accept=".csv,.tsv,text/csv"
          disabled={!saved}
          busy={busy}
          onFile={(file) => run(() => upload(file))}
        >
          {words.import}
        </FileButton>
      </div>
      <Alert>{error}</Alert>
      {result?.rejudge?.applied === false && (
        <Callout tone="warn">
          <p>{editorText.save.rejudge}</p>
          <Button onClick={() => setRejudging(true)}>{editorText.save.previewRejudge}</Button>
        </Callout>
      )}
      {rejudging && <RejudgeDialog onDone={() => setResult(undefined)} onClose={() => setRejudging(false)} />}
      <div role="status">
        {result && (
          <Callout tone={result.warnings.length > 0 ? 'warn' : 'good'} title={words.imported({ n: result.changed })}>
            {warning(words.skipped, true)}
            {warning(words.outdated, false)}
          </Callout>
        )}
      </div>
    </fieldset>
  );
}
