/**
 * One screen for a whole trail of codes, which a child can use without reading: the task, and a button to scan. The
 * next task appears by itself. It is loaded on demand, once the team has a clue with `meta: {screen: simple}`.
 */

import { Camera, Check, Gift, QrCode, Trophy, X } from 'lucide-preact';
import { useEffect, useState, type ReactNode } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { Markdown } from '../../ui/Markdown';
import { Link, navigate, usePath } from '../../ui/router';
import type { Clue } from '../data';
import { ScanButton } from '../device/ScanButton';
import { Celebration } from '../frame/Celebration';
import { Title } from '../frame/Title';
import { useEntries } from '../guess/entries';
import { useSender, type Sender } from '../guess/useSender';
import { Verdict } from '../guess/Verdict';
import { openedCodes } from '../openedLinks';
import { FirstCelebration } from '../screens/Results';
import { useCell } from '../storage';
import { usePlay } from '../usePlay';
import { Hints } from './Hints';
import { ReadAloud } from './ReadAloud';
import './simple.css';
import { Chapter, Intro } from './Story';
import { isOpen } from './summary';

/** How long the sign for a right or a wrong code covers the task. */
const SIGN_MS = 2000;

/** The children are the usual screen, which is shown if the team has more to do than to find one code. */
export default function SimpleScreen({ children }: { children: ReactNode }) {
  const { clues, phase, offers, finished, ending } = usePlay();
  const path = usePath();
  if (phase === 'ended' && finished && ending && path === '') return <Ending text={ending} />;

  const [clue, another] = clues.filter(isOpen);
  if (!clue || another || offers?.length || phase !== 'playing') return children;

  const hasMore =
    clue.arrive || clue.directions || clue.page || clue.files || clue.location || clue.parts || clue.prizes;
  const isSimple = !hasMore && clue.kinds.join() === 'code';
  return isSimple && ['', 'c', `clues/${clue.id}`].includes(path) ? <Search clue={clue} /> : children;
}

function Search({ clue }: { clue: Clue }) {
  const { hunt, team, clues } = usePlay();
  const sender = useSender();
  const entry = useEntries().find(({ key }) => key === sender.lastKey);
  const done = clues.filter((each) => !isOpen(each));
  const [solvesAtFirst] = useState(team.solves); // a teammate's scan gets the check mark too

  // The phone's camera app opens a station's link. Its code is sent without a further tap, and from the first screen,
  // which goes on to show the next task or the ending.
  const path = usePath();
  const [code, setCode] = useCell(openedCodes.station);
  useEffect(() => {
    if (path !== '') navigate('', { replace: true, scroll: true });
    else if (code) sender.send({ answer: code }, () => setCode(''));
  }, [path, code]);

  return (
    <article className="page simple">
      <Title className="visually-hidden">{clue.title}</Title>
      <Steps solved={done.length} total={hunt.ordered_clues ?? clues.length} />
      {done.length === 0 ? <Intro brief /> : <Chapter text={done.at(-1)!.after} />}
      <div className="card simple-task">
        <Markdown text={clue.prompt ?? clue.title} />
        <div role="status">
          {team.solves > solvesAtFirst && <Sign key={team.solves} isRight />}
          {entry?.result && entry.result.verdict !== 'correct' && <Sign key={entry.key} isRight={false} />}
        </div>
      </div>
      <Scan sender={sender} />
      <Verdict entry={entry?.result ? undefined : entry} />
      <div key={clue.id} className="stack">
        {!/^!\[.*\)$/.test(clue.prompt ?? '') && <ReadAloud />}
        <Hints clue={clue} />
      </div>
    </article>
  );
}

/** The ending comes before the results, where its picture would be below the figures and off the screen. */
function Ending({ text }: { text: string }) {
  useEffect(() => void scrollTo(0, 0), []);
  return (
    <article className="page simple center">
      <FirstCelebration />
      <Title>{t.results.finished}</Title>
      <div className="card">
        <Markdown text={text} />
      </div>
      <Link to="results" className="button secondary">
        <Trophy /> {t.results.open}
      </Link>
    </article>
  );
}

function Steps({ solved, total }: { solved: number; total: number }) {
  return (
    <div className="simple-steps" role="img" aria-label={t.clues.progress({ solved, total })}>
      {Array.from({ length: total }, (_, i) => (
        <span key={i} data-done={i < solved} data-current={i === solved}>
          {i < solved ? <Check /> : i === total - 1 && <Gift />}
        </span>
      ))}
    </div>
  );
}

/** A code that the team has found before gets the cross too, because a check mark would mean a new task. */
function Sign({ isRight }: { isRight: boolean }) {
  const [shown, setShown] = useState(true);
  useEffect(() => {
    scrollTo(0, 0);
    const timer = setTimeout(() => setShown(false), SIGN_MS);
    return () => clearTimeout(timer);
  }, []);

  return (
    <>
      {isRight && <Celebration of="solve" />}
      <p className={shown ? 'simple-sign' : 'visually-hidden'} data-right={isRight}>
        {isRight ? <Check /> : <X />}
        {isRight ? t.verdict.correct : t.verdict.incorrect}
      </p>
    </>
  );
}

function Scan({ sender }: { sender: Sender }) {
  const [draft, setDraft] = useState('');
  return (
    <Form onSubmit={() => draft.trim() && sender.sendCode(draft, () => setDraft(''))}>
      <ScanButton className="simple-scan" variant="primary" icon={Camera} expect="station" onCode={sender.sendCode}>
        <QrCode />
        <span>{t.code.scanLabel}</span>
      </ScanButton>
      <div className="simple-typing" data-empty={!draft}>
        <Field verbatim enterKeyHint="send" label={t.code.label} value={draft} onChange={setDraft}>
          <Button type="submit">{t.code.send}</Button>
        </Field>
      </div>
      {sender.feedback}
    </Form>
  );
}
