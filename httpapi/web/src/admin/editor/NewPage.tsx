import { FileUp, Flag, Footprints, Gamepad2, Puzzle, Timer, type LucideIcon } from 'lucide-preact';
import { useRef, useState, type DragEvent } from 'preact/compat';
import { asApiError } from '../../data/api';
import type { Schemas } from '../../data/model';
import { language } from '../../i18n';
import { ownName } from '../../i18n/choice';
import { editor as editorText } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { navigate } from '../../ui/router';
import { api, body, useAction, useQuery, useStaff } from '../data';
import { awaitsUpgrade, UserError } from '../data/errors';
import { Checkbox, FormDialog, Loaded, Page, Select, TextArea } from '../ui';
import { Notes } from '../ui/imports';
import { useAdvanced } from './advanced';
import './editor.css';
import { UploadProgress } from './forms/media';
import { sentence } from './forms/problems';
import { asText, type JsonObject } from './json';
import { itemsOf, newId, nextId, slug, titleOf } from './items';
import { asDraft } from './newHunt';
import { needsPeriod, PeriodChoice, withPeriod } from './retention';
import { Scratch, type ListFile, type Making } from './Scratch';
import { createHunt, validate, versionIn } from './server';
import { SourceCard } from './SourceCard';
import { forgetDrafts } from './storage';
import { languagesOf } from './languages';
import { coverOf, inEach, inLanguages } from './templates';
import { inspectExport, postFile, uploadFiles } from './upload';

const words = editorText.create;

/** What a hunt is created from: a document with its files, or an exported archive. */
interface Source {
  heading: string;
  document?: JsonObject;
  files?: Schemas['ImportFile'][];
  notes?: Schemas['ImportNote'][];
  archive?: File;
  /** Whether the archive has teams and their play. */
  hasResults?: boolean;
  /** The languages of a template. */
  offered?: string[];
  /** For IOF data with several courses. The chosen one is empty if the document has all of them. */
  courses?: { file: File; names: string[]; chosen: string };
  /** A list or a table, which continues in the form at the end of the page. */
  list?: ListFile;
}

const icons: Record<string, LucideIcon | undefined> = {
  'city-trail': Footprints,
  'score-event': Timer,
  ctf: Flag,
  interactive: Gamepad2,
};

/** The page "More": the ways to a hunt without an occasion. */
export default function NewPage() {
  const [source, setSource] = useState<Source>();
  const [warned, setWarned] = useState<Schemas['ArchiveImport']>();
  const [listFile, setListFile] = useState<ListFile>();
  const templates = useQuery('templates', () => body(api.GET('/v1/templates')), { interval: 3_600_000 });
  const { quota } = useStaff();
  const mayUsePages = quota?.interactive !== false;
  const usable = ({ name }: Schemas['Template']) => mayUsePages || name !== 'interactive';
  return (
    <Page title={words.occasions.more.title} back={{ to: 'new', label: words.title }}>
      <h2>{words.templates}</h2>
      <Loaded query={templates}>
        {({ templates }) => <Templates templates={templates.filter(usable)} onSelect={setSource} />}
      </Loaded>
      <h2>{words.import}</h2>
      <DropZone onRead={(read) => (read.list ? setListFile(read.list) : setSource(read))} />
      <Scratch
        asksOrder
        asksTeams
        making={listFile?.making ?? 'riddles'}
        order={listFile ? undefined : 'fixed'}
        chosenFile={listFile}
      />
      {source && <CreateDialog onWarnings={setWarned} source={source} onClose={() => setSource(undefined)} />}
      {warned && <ImportWarnings {...warned} />}
    </Page>
  );
}

/** The templates that most organizers look for. They come first, with their covers. */
const FEATURED = ['school-yard', 'company-rally', 'museum'];

function Templates({ templates, onSelect }: { templates: Schemas['Template'][]; onSelect: (source: Source) => void }) {
  function card(template: Schemas['Template']) {
    const { name, files } = template;
    const document = template.document as JsonObject;
    const { title, help } = words.examples[name as keyof typeof words.examples] ?? { title: titleOf(document) };
    return (
      <SourceCard
        key={name}
        icon={icons[name] ?? Puzzle}
        cover={FEATURED.includes(name) ? coverOf(template) : undefined}
        title={title}
        help={help}
        onClick={() => onSelect({ heading: title, document, files, offered: languagesOf(document) })}
      />
    );
  }
  const featured = FEATURED.flatMap((name) => templates.filter((template) => template.name === name));
  return (
    <>
      <div className="editor-sources">{featured.map(card)}</div>
      <div className="editor-sources">{templates.filter((template) => !featured.includes(template)).map(card)}</div>
    </>
  );
}

async function readSource(file: File, onProgress: (fraction: number) => void): Promise<Source> {
  const heading = words.importing({ name: file.name });
  const exported = await inspectExport(file);
  if (exported) return { heading, archive: file, ...exported };
  if (/\.(ya?ml|json)$/i.test(file.name)) {
    // GeoJSON and a ctfcli challenge have the same extensions as a hunt file, but no clues.
    const check = await validate(await file.text());
    const { document, errors } = check;
    if ((document as JsonObject | undefined)?.clues) {
      // The server leaves out values by the defaults with which it has read the file, which may be an older hunt's.
      if (errors.length === 0)
        return { heading, document: { ...(document as JsonObject), defaults: versionIn(check) } };
      throw new UserError(
        errors
          .slice(0, 3)
          .map(({ line = 1, path, detail }) => words.invalid({ line, hasPath: !!path, path: path ?? '', detail }))
          .join(' '),
      );
    }
  }
  return importFile(file, '', onProgress);
}

async function importFile(file: File, course: string, onProgress: (fraction: number) => void): Promise<Source> {
  const query = { name: file.name, course: course || undefined };
  const imported = await postFile<Schemas['Import']>('/v1/imports', query, file, onProgress);
  const { document, files, notes, courses, making } = imported;
  return {
    heading: words.importing({ name: file.name }),
    document: document as JsonObject,
    files,
    notes,
    courses: courses && { file, names: courses, chosen: course },
    list: making ? { file, making: making as Making } : undefined,
  };
}

function DropZone({ onRead }: { onRead: (source: Source) => void }) {
  const input = useRef<HTMLInputElement>(null);
  const [over, setOver] = useState(false);
  const [progress, setProgress] = useState({ name: '', fraction: 0 });
  const { busy, error, run } = useAction();
  function read(file?: File) {
    if (!file || busy) return;
    const report = (fraction: number) => setProgress({ name: file.name, fraction });
    report(0);
    void run(async () => onRead(await readSource(file, report)));
  }
  function onDrag(event: DragEvent<HTMLElement>) {
    event.preventDefault();
    setOver(event.type === 'dragover');
    if (event.type === 'drop') read(event.dataTransfer?.files[0]);
  }
  return (
    <div className="editor-drop" data-over={over} onDragOver={onDrag} onDragLeave={onDrag} onDrop={onDrag}>
      <p>
        <strong>{words.drop}</strong>
      </p>
      <p className="muted">{words.formats}</p>
      <Button icon={FileUp} busy={busy} onClick={() => input.current?.click()}>
        {words.choose}
      </Button>
      <input
        ref={input}
        hidden
        type="file"
        onChange={({ currentTarget: target }) => {
          read(target.files?.[0]);
          target.value = ''; // so that the same file can be chosen again
        }}
      />
      {busy && <UploadProgress {...progress} />}
      <Alert>{error}</Alert>
    </div>
  );
}

/** Whether a request has failed because another hunt has its id. */
function isTaken(cause: unknown): boolean {
  const { problem } = asApiError(cause);
  return problem.code === 'conflict' && !awaitsUpgrade(problem);
}

/** Shows the warnings of an archive's import, such as what it has dropped, and then opens the hunt. */
function ImportWarnings({ hunt, warnings = [], overdue_teams }: Schemas['ArchiveImport']) {
  const open = () => navigate(`h/${hunt}/build`);
  const erasure = useAction();
  async function eraseOverdue() {
    await body(api.POST('/v1/hunts/{hunt}/erase', { params: { path: { hunt } }, body: { overdue: true } }));
    open();
  }

  // A warning about a file needs its path, such as clues[2].files[0]. A warning about prizes names its subject.
  const notes = warnings.map(({ path = '', detail }) => ({
    item: /[.[]/.test(path) ? path : '',
    detail: sentence(detail),
  }));
  return (
    <Dialog persistent className="wide" title={words.imported} onClose={open}>
      <Notes notes={notes} />
      <Alert>{erasure.error}</Alert>
      <div className="dialog-actions">
        {!!overdue_teams && (
          <Button variant="danger" busy={erasure.busy} onClick={() => void erasure.run(eraseOverdue)}>
            {words.eraseOverdue}
          </Button>
        )}
        <Button variant="primary" onClick={open}>
          {words.openImported}
        </Button>
      </div>
    </Dialog>
  );
}

interface CreateProps {
  source: Source;
  /** Is called in place of opening the hunt, if an archive was imported with warnings. */
  onWarnings: (imported: Schemas['ArchiveImport']) => void;
  onClose: () => void;
}

function CreateDialog({ source, onWarnings, onClose }: CreateProps) {
  const [{ heading, document: full = {}, files = [], notes = [], archive, courses, offered = [] }, setSource] =
    useState(source);
  const [languages, setLanguages] = useState(offered.includes(language) ? [language] : offered.slice(0, 1));
  const document = languages.length > 0 ? inLanguages(full, languages) : full;
  const isCreator = useStaff().role === 'creator';
  const reimport = useAction();
  const [typedTitle, setTitle] = useState<string>();
  const title = typedTitle ?? asText(document.title);
  const [typedId, setId] = useState<string>();
  // Without Advanced, the field appears only once a conflict has set the id.
  const asksForId = useAdvanced(false).on || typedId !== undefined;
  const [suffix] = useState(() => newId(''));
  const [teams, setTeams] = useState<string>(words.defaultTeams);
  const isTemplate = !!source.offered;
  // Under open registration, players make their own teams.
  const hasTeams = isTemplate && !document.registration;
  const [retain, setRetain] = useState('');
  const [results, setResults] = useState(false);
  const [progress, setProgress] = useState<{ name: string; fraction: number }>();
  /** The id that was asked for, and the one that the hunt got. The server adds a suffix to that of a creator. */
  const created = useRef<{ requested: string; id: string }>(undefined);
  /** The ids of attempts whose outcome is unknown. A hunt that has one may be the result of that attempt. */
  const [interrupted] = useState(() => new Set<string>());
  const id = typedId ?? (archive ? '' : slug(title) || (title && `hunt${suffix}`));

  /** The server treats an unchanged export as a repeat of the request that created its hunt. */
  function checkNew(hunt: string, isNew: boolean, name = hunt) {
    if (isNew || interrupted.has(id)) return;
    const next = nextId(name);
    setId(next);
    throw new UserError(words.exists({ id: hunt, next }));
  }

  /** Returns the id of the new hunt. If the id is hidden and taken, as at a second birthday, it gets a suffix. */
  async function post(hunt: JsonObject): Promise<string> {
    const send = (id: string) => createHunt({ ...hunt, id }, hasTeams ? teams : '');
    const first = await send(id).catch((cause) => (!asksForId && isTaken(cause) ? undefined : Promise.reject(cause)));
    const isNew = first?.response.status === 201 || interrupted.has(id);
    if (asksForId) checkNew(id, isNew);

    const { data } = first && isNew ? first : await send(id + suffix);
    return data!.id;
  }
  async function createFromDocument(): Promise<string> {
    // After a failed upload, the hunt exists and only its files are sent again.
    if (created.current?.requested !== id) {
      const hunt = {
        ...asDraft(withPeriod(document, retain)),
        title: typedTitle ? inEach(languages, typedTitle) : document.title,
      };
      created.current = { requested: id, id: await post(hunt) };
    }

    const hunt = created.current.id;
    await uploadFiles(hunt, files, setProgress);
    return hunt;
  }
  async function createFromArchive(file: File): Promise<Schemas['ArchiveImport']> {
    const report = (fraction: number) => setProgress({ name: file.name, fraction });
    const query = { id: id || undefined, results };
    const imported = await postFile<Schemas['ArchiveImport']>('/v1/archives', query, file, report);
    const name = isCreator ? imported.hunt.replace(/-\w{8}$/, '') : imported.hunt; // without the server's suffix
    checkNew(imported.hunt, imported.created, name);
    return imported;
  }
  async function create() {
    try {
      const imported = archive && (await createFromArchive(archive));
      const hunt = imported ? imported.hunt : await createFromDocument();
      forgetDrafts(hunt); // of a deleted hunt with this id
      if (imported?.warnings) onWarnings(imported);
      else navigate(`h/${hunt}/build${isTemplate ? '?ready' : ''}`);
    } catch (cause) {
      if (cause instanceof UserError) throw cause;
      if (asApiError(cause).transient) interrupted.add(id);
      if (!isTaken(cause)) throw cause;
      setId(id);
      throw new UserError(words.taken);
    } finally {
      setProgress(undefined);
    }
  }
  const clues = itemsOf(document, 'clues').length;
  return (
    <FormDialog
      title={heading}
      wide={notes.length > 0 || !!courses}
      action={words.submit}
      disabled={reimport.busy}
      onSubmit={create}
      onClose={onClose}
    >
      {courses && (
        <Select
          label={words.course}
          options={['', ...courses.names].map((value) => ({ value, label: value || words.allCourses }))}
          value={courses.chosen}
          onChange={(course) => reimport.run(async () => setSource(await importFile(courses.file, course, () => {})))}
        />
      )}
      <Alert>{reimport.error}</Alert>
      {!archive && <Field required label={editorText.form.title} value={title} onChange={setTitle} />}
      {hasTeams && <TextArea rows={2} label={words.teams} hint={words.teamsHelp} value={teams} onChange={setTeams} />}
      {offered.length > 1 && <LanguageChoice offered={offered} value={languages} onChange={setLanguages} />}
      {!archive && needsPeriod(document) && <PeriodChoice value={retain} onChange={setRetain} />}
      {asksForId && (
        <Field
          verbatim
          required={!archive}
          label={words.id}
          hint={archive ? words.archiveIdHelp : isCreator ? words.ownIdHelp : words.idHelp}
          value={id}
          onChange={setId}
        />
      )}
      {source.hasResults && (
        <Checkbox label={words.results} hint={words.resultsHelp} value={results} onChange={setResults} />
      )}
      <Notes notes={notes} />
      {!archive && (
        <p className="muted">
          {clues > 0 && words.contents({ n: clues, files: files.length })} {words.draft}
        </p>
      )}
      {progress && <UploadProgress {...progress} />}
    </FormDialog>
  );
}

interface LanguageChoiceProps {
  offered: string[];
  value: string[];
  onChange: (languages: string[]) => void;
}

/** One language always stays checked. */
function LanguageChoice({ offered, value, onChange }: LanguageChoiceProps) {
  function toggle(tag: string, checked: boolean) {
    onChange(checked ? [...value, tag] : value.filter((other) => other !== tag || value.length === 1));
  }
  return (
    <fieldset className="editor-checks">
      <legend>{words.languages}</legend>
      <div className="row wrap editor-language-choice">
        {offered.map((tag) => (
          <Checkbox
            key={tag}
            label={ownName(tag)}
            value={value.includes(tag)}
            onChange={(checked) => toggle(tag, checked)}
          />
        ))}
      </div>
      <p className="muted small">{words.languagesHelp}</p>
    </fieldset>
  );
}
