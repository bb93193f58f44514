import {
  Check,
  CircleAlert,
  FileUp,
  Footprints,
  Gamepad2,
  IdCard,
  PencilLine,
  Printer,
  Redo2,
  RotateCcw,
  TriangleAlert,
  Undo2,
  X,
} from 'lucide-preact';
import { useEffect, useMemo, useRef, useState, type ReactNode } from 'preact/compat';
import { asApiError } from '../../data/api';
import { useObservable } from '../../data/live';
import type { Live, Schemas } from '../../data/model';
import { format } from '../../i18n';
import { editor as editorText, live } from '../../i18n/console';
import { Button, IconButton } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { BackToDraftDialog } from '../live/BackToDraft';
import { Link } from '../../ui/router';
import { api, body, downloadUrl, updates, useAction, useHunt, useQuery } from '../data';
import { session } from '../data/session';
import { usesSheets } from '../data/uses';
import { useHidingProblems } from '../hiding/lazy';
import { RejudgeDialog } from '../repair/RejudgeDialog';
import { useRoute } from '../route';
import { openSheets } from '../teams/shared';
import { FollowStartDialog } from '../teams/ShiftStarts';
import { timeOf, type Move } from '../teams/starts';
import { Loaded, Menu, Page, toast } from '../ui';
import { addressWarningOf, NeedsPublicAddress } from '../ui/AddressWarning';
import './editor.css';
import { asText, type JsonObject } from './json';
import { ConflictsDialog, ProblemsDialog } from './dialogs';
import { Editor, isDirty, type SaveResult } from './editor';
import { pathOf } from './findings';
import { AllProblems, problemsOf, sentence, type Problem } from './forms/problems';
import { ImportDialog } from './ImportDialog';
import { affectsVerdicts, idOf, subjectOf } from './items';
import { settingName } from './names';
import { RehearsalDialog, useRehearsal } from './Rehearsal';
import { cluesToReview } from './review';
import { hasGuesses, serverOf } from './server';
import { draftStorage } from './storage';
import { TRIAL_TEAM } from './trial';
import { useNavigation, Workspace } from './Workspace';

export default function EditorPage() {
  const { id, version } = useHunt();
  const [opened, setOpened] = useState<Live<Editor>>({});
  useEffect(() => {
    if (opened.data) return () => opened.data!.close();
    const open = () =>
      Editor.open(serverOf(id), draftStorage(id)).then(
        (data) => setOpened({ data }),
        (cause) => setOpened({ error: asApiError(cause).problem }),
      );
    void open();
    return updates.subscribe(({ type }) => type === 'reset' && void open());
  }, [opened.data]);
  useEffect(() => void opened.data?.refresh(), [opened.data, version]);
  return <Loaded query={opened}>{(editor) => <HuntEditor hunt={id} editor={editor} />}</Loaded>;
}

/** The settings that one warning names. */
const MAX_NAMED = 3;

/** Returns a line for each warning, after the names of the settings that have it. */
function describeWarnings(document: JsonObject, warnings: Schemas['DocumentProblem'][]): string[] {
  return [...new Set(warnings.map(({ detail }) => detail))].map((text) => {
    const paths = warnings.flatMap(({ path, detail }) => (path && detail === text ? path : []));
    const names = [...new Set(paths.map((path) => settingName(document, path)))];
    const subject = names.slice(0, MAX_NAMED).join(', ') + (names.length > MAX_NAMED ? ', …' : '');
    return subject ? `${subject}: ${sentence(text)}` : sentence(text);
  });
}

function HuntEditor({ hunt, editor }: { hunt: string; editor: Editor }) {
  const state = useObservable(editor.state);
  const { document, check, unparsed } = state;
  const dirty = isDirty(state);
  const ofSlips = useHidingProblems(check?.document ?? document);
  const problems = useMemo(() => [...problemsOf(check), ...ofSlips], [check, ofSlips]);
  const rehearsed = useRehearsal(hunt, check);
  const findings = rehearsed.rehearsal?.findings ?? [];
  // A finding is also shown at its setting, so that it is there to read when a link leads to it.
  const notes = useMemo(() => {
    const found = findings.map((finding): Problem => ({
      path: pathOf(rehearsed.document!, finding),
      detail: finding.text,
      tone: 'warn',
    }));
    return [...problems, ...found.filter(({ path }) => path)];
  }, [problems, rehearsed.rehearsal]);
  const [rehearsing, setRehearsing] = useState(false);
  const navigation = useNavigation(hunt);
  const saving = useAction();
  const [listing, setListing] = useState(false);
  const [conflict, setConflict] = useState<SaveResult & { outcome: 'conflict' }>();
  const [afterSave, setAfterSave] = useState({ rejudge: false, warnings: [] as string[], keptUnlocks: false });
  const [resetting, setResetting] = useState(false);
  const [rejudging, setRejudging] = useState(false);
  const [importing, setImporting] = useState(false);
  const { query } = useRoute();
  const [ready, setReady] = useState(query.has('ready'));
  const [moved, setMoved] = useState<Move>();
  format.setZone(asText(document.time_zone));

  const save = () =>
    saving.run(async () => {
      const known = editor.state.get().check?.warnings ?? [];
      const result = await editor.save();
      if (result.outcome === 'conflict') return setConflict(result);
      if (result.outcome === 'invalid') return setListing(true);
      if (result.merged) toast(editorText.save.merged);
      if (!result.before.clues && result.after.clues && result.after.occasion !== 'lesson') setReady(true);
      // Some warnings depend on what teams have played, so only a save returns them.
      // The one about the teams' starts is replaced by an offer to move them.
      const warnings = result.warnings.filter(
        ({ path, detail }) => path !== 'starts_at' && !known.some((warning) => warning.detail === detail),
      );
      const move = { from: timeOf(asText(result.before.starts_at)), to: timeOf(asText(result.after.starts_at)) };
      if (!isNaN(move.to) && move.from !== move.to) setMoved(move);
      if (result.rejudge?.applied) toast(live.rejudge.done({ n: result.rejudge.total }));
      const addsAnswers = result.rejudge?.applied === false;
      const affected = addsAnswers || (affectsVerdicts(result.before, result.after) && (await hasGuesses(hunt)));
      setAfterSave(({ rejudge }) => ({
        rejudge: rejudge || affected,
        warnings: describeWarnings(result.after, warnings),
        keptUnlocks: warnings.some(({ path }) => path === 'clues'),
      }));
    });
  useShortcuts(editor, () => dirty && !saving.busy && void save());
  useLeaveWarning(editor, dirty);

  function showSetting(path: string) {
    if (unparsed !== undefined) navigation.show('yaml');
    else navigation.select(subjectOf(check?.document ?? document, path), { path });
  }
  function play() {
    navigation.show('play');
    if (dirty) void save();
  }
  function startImport() {
    if (dirty) toast(editorText.reimport.unsaved, { tone: 'bad' });
    else setImporting(true);
  }
  function print() {
    if (dirty) toast(editorText.save.beforePrinting, { tone: 'bad' });
    else open(downloadUrl(`/v1/hunts/${hunt}/sheets/stations`), '_blank', 'noopener');
  }

  // A party's sheets and its next steps are on the page Hide.
  const isParty = document.occasion === 'party';
  const hasSheets = !isParty && usesSheets(document);
  const addressWarning = addressWarningOf(check);
  const mayBeReady = !isParty && !!check && !addressWarning;
  const marked = cluesToReview(document);
  const broken = unparsed !== undefined && (state.offline || (check?.yaml === unparsed && !check.document));
  const actions = (
    <>
      {problems.length > 0 && <ProblemCount problems={problems} onClick={() => setListing(true)} />}
      <Button className="editor-wide" icon={Gamepad2} onClick={play}>
        {editorText.play.title}
      </Button>
      {findings.length > 0 && (
        <Button
          className="editor-rehearse"
          icon={Footprints}
          aria-label={editorText.rehearsal.label({ n: findings.length })}
          title={editorText.rehearsal.title}
          onClick={() => setRehearsing(true)}
        >
          <span className="editor-wide">{editorText.rehearsal.action}</span>
          <span className="editor-findings tone-warn">{findings.length}</span>
        </Button>
      )}
      <IconButton
        icon={Undo2}
        label={editorText.save.undo}
        disabled={state.undo.length === 0 || unparsed !== undefined}
        onClick={() => editor.undo()}
      />
      {hasSheets && !ready && (
        <Button className="editor-wide" icon={Printer} onClick={print}>
          {editorText.save.print}
        </Button>
      )}
      <Menu
        label={editorText.save.more}
        items={[
          state.redo.length > 0 &&
            unparsed === undefined && { label: editorText.save.redo, icon: Redo2, onSelect: () => editor.redo() },
          { label: editorText.rehearsal.action, icon: Footprints, onSelect: () => setRehearsing(true) },
          { label: editorText.reimport.open, icon: FileUp, onSelect: startImport },
          hasSheets && { label: editorText.save.print, icon: Printer, onSelect: print },
          dirty && {
            label: editorText.save.discard,
            icon: RotateCcw,
            danger: true,
            onSelect: () => (editor.discard(), void editor.refresh()),
          },
        ]}
      />
      <Button
        className="editor-save"
        variant="primary"
        icon={dirty ? undefined : Check}
        busy={saving.busy}
        disabled={!dirty}
        onClick={save}
      >
        {dirty ? editorText.save.save : editorText.save.saved}
      </Button>
    </>
  );
  return (
    <div className="editor-page">
      <Page wide title={editorText.title} actions={actions}>
        <Alert>{saving.error && editorText.save.failed({ reason: saving.error })}</Alert>
        <div className="editor-banners" role="status">
          {marked.length > 0 && (
            <Banner text={editorText.review.banner({ n: marked.length })}>
              <Button onClick={() => navigation.select({ list: 'clues', id: idOf(marked[0]!) })}>
                {editorText.review.show}
              </Button>
            </Banner>
          )}
          {ready && addressWarning && <NeedsPublicAddress warning={addressWarning} />}
          {ready && mayBeReady && marked.length === 0 && (
            <NextSteps
              hasErrors={!!check?.errors.length}
              onPrint={hasSheets ? print : undefined}
              onClose={() => setReady(false)}
            />
          )}
          {state.volatile && <Callout tone="warn">{editorText.save.volatile}</Callout>}
          {state.behind && <Callout tone="info">{editorText.save.behind}</Callout>}
          {broken && (
            <Banner text={editorText.yaml.broken}>
              <Button onClick={() => editor.editYaml(undefined)}>{editorText.yaml.discard}</Button>
            </Banner>
          )}
          {afterSave.warnings.length > 0 && (
            <Banner text={afterSave.warnings.join('\n')}>
              {afterSave.keptUnlocks && <Button onClick={() => setResetting(true)}>{live.reset.action}</Button>}
              <Button onClick={() => setAfterSave({ ...afterSave, warnings: [] })}>{editorText.save.dismiss}</Button>
            </Banner>
          )}
          {resetting && (
            <BackToDraftDialog onClose={() => (setResetting(false), setAfterSave({ ...afterSave, warnings: [] }))} />
          )}
          {afterSave.rejudge && (
            <Banner text={editorText.save.rejudge}>
              <Button onClick={() => setRejudging(true)}>{editorText.save.previewRejudge}</Button>
              <Button variant="quiet" onClick={() => setAfterSave({ ...afterSave, rejudge: false })}>
                {editorText.save.dismiss}
              </Button>
            </Banner>
          )}
        </div>
        <AllProblems value={notes}>
          <Workspace
            {...state}
            {...{ hunt, editor, problems, navigation }}
            document={editor.inForce()}
            written={document}
            saved={!dirty}
          />
        </AllProblems>
      </Page>
      {listing && (
        <ProblemsDialog
          document={check?.document ?? document}
          problems={problems}
          onSelect={({ path }) => showSetting(path)}
          onClose={() => setListing(false)}
        />
      )}
      {rehearsing && (
        <RehearsalDialog
          {...rehearsed}
          hunt={hunt}
          offline={state.offline}
          onSelect={showSetting}
          onClose={() => setRehearsing(false)}
        />
      )}
      {importing && (
        <ImportDialog
          hunt={hunt}
          version={state.base.etag}
          onImport={(merged) => (editor.replace(merged), void save())}
          onClose={() => setImporting(false)}
        />
      )}
      {conflict && (
        <ConflictsDialog
          mine={document}
          theirs={conflict.theirs.document}
          conflicts={conflict.conflicts}
          onResolve={(choose) => (editor.resolve(conflict.theirs, choose), void save())}
          onClose={() => setConflict((shown) => (shown === conflict ? undefined : shown))}
        />
      )}
      {moved && <FollowStartDialog move={moved} onClose={() => setMoved(undefined)} />}
      {rejudging && (
        <RejudgeDialog
          onDone={() => setAfterSave({ ...afterSave, rejudge: false })}
          onClose={() => setRejudging(false)}
        />
      )}
    </div>
  );
}

/** Opens the list of problems. A field that has not been filled in yet is no mistake, and is not counted as one. */
function ProblemCount({ problems, onClick }: { problems: Problem[]; onClick: () => void }) {
  const errors = problems.filter(({ tone, blank }) => tone === 'bad' && !blank).length;
  const blanks = problems.filter(({ blank }) => blank).length;

  const words = editorText.problems;
  let shown = {
    tone: 'warn',
    icon: TriangleAlert,
    count: problems.length,
    label: words.warnings({ n: problems.length }),
  };
  if (blanks > 0) shown = { tone: 'neutral', icon: PencilLine, count: blanks, label: words.unfinished };
  if (errors > 0) shown = { tone: 'bad', icon: CircleAlert, count: errors, label: words.errors({ n: errors }) };

  const { tone, icon, count, label } = shown;
  return (
    <Button className={`editor-count tone-${tone}`} icon={icon} aria-label={label} data-count={count} onClick={onClick}>
      <span>{label}</span>
    </Button>
  );
}

interface NextStepsProps {
  /** Errors change only the text. To remove the steps would move the form while the organizer types in it. */
  hasErrors: boolean;
  onPrint?: () => void;
  onClose: () => void;
}

/** What is left to do once a hunt has its first clues. */
function NextSteps({ hasErrors, onPrint, onClose }: NextStepsProps) {
  const hunt = useHunt();
  const params = { path: { hunt: hunt.id }, query: { page_size: 2 } };
  const listed = useQuery(hunt.id, () => body(api.GET('/v1/hunts/{hunt}/teams', { params }))).data?.teams;
  const teams = listed?.filter(({ id }) => id !== TRIAL_TEAM);
  const words = editorText.next;
  return (
    <Callout tone={hasErrors ? 'neutral' : 'good'}>
      <div className="row wrap editor-next">
        <p className="editor-banner-text">{hasErrors ? words.unfinished : words.title}</p>
        {onPrint && (
          <Button icon={Printer} onClick={onPrint}>
            {editorText.save.print}
          </Button>
        )}
        {teams?.length === 0 && (
          <Link
            className="button secondary"
            to={`h/${hunt.id}/${hunt.registration === 'visitors' ? 'visits' : 'teams'}`}
          >
            {hunt.registration === 'closed' ? words.addTeams : words.invite}
          </Link>
        )}
        {!!teams?.length && (
          <Button icon={IdCard} onClick={() => openSheets(hunt, 'cards')}>
            {words.cards}
          </Button>
        )}
        <Link className="button secondary" to={`h/${hunt.id}/live`}>
          {words.start}
        </Link>
        <IconButton variant="quiet" icon={X} label={editorText.save.dismiss} onClick={onClose} />
      </div>
    </Callout>
  );
}

function Banner({ text, children }: { text: string; children: ReactNode }) {
  return (
    <Callout tone="warn">
      <div className="row wrap">
        <p className="editor-banner-text">{text}</p>
        {children}
      </div>
    </Callout>
  );
}

/** Stores the draft before the page goes away, and warns that it is not saved. */
function useLeaveWarning(editor: Editor, dirty: boolean) {
  useEffect(() => {
    const done = new AbortController();
    // A phone may discard a hidden page without any further event.
    document.addEventListener('visibilitychange', () => editor.flush(), { signal: done.signal });
    addEventListener('pagehide', () => editor.flush(), { signal: done.signal });
    if (dirty) addEventListener('beforeunload', (event) => event.preventDefault(), { signal: done.signal });
    return () => done.abort();
  }, [editor, dirty]);
  useEffect(() => {
    if (dirty) toast(editorText.save.restored);
    return () => {
      // Signing out discards the draft.
      if (isDirty(editor.state.get()) && session.get().staff) toast(editorText.save.left, { tone: 'bad' });
    };
  }, [editor]);
}

/** Ctrl+S saves. Outside a text field, which has a history of its own, Ctrl+Z undoes and Ctrl+Shift+Z redoes. */
function useShortcuts(editor: Editor, save: () => void) {
  const latest = useRef(save);
  latest.current = save;
  useEffect(() => {
    function onKeyDown(event: KeyboardEvent) {
      if (!(event.ctrlKey || event.metaKey) || document.querySelector('dialog[open]')) return;
      const key = event.key.toLowerCase();
      const typing = (event.target as Element).matches('input, textarea') || editor.state.get().unparsed !== undefined;
      if (key === 's') latest.current();
      else if (key === 'z' && !typing) editor[event.shiftKey ? 'redo' : 'undo']();
      else return;
      event.preventDefault();
    }
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  }, [editor]);
}
