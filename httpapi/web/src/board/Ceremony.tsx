import { ChevronRight, Pause, Play, Trophy, X } from 'lucide-preact';
import {
  createPortal,
  useEffect,
  useEffectEvent,
  useLayoutEffect,
  useRef,
  useState,
  type KeyboardEvent,
} from 'preact/compat';
import 'virtual:messages/prizes';
import { listTitle, medalOf } from '../data/divisions';
import { useNow } from '../data/live';
import type { Hunt } from '../data/model';
import { format, t } from '../i18n';
import { Button, IconButton } from '../ui/Button';
import { Mark } from '../ui/Mark';
import { announced, isNews, keyOf, nextWin, winsOf, type Award, type Win } from './awards';
import './ceremony.css';

/** Milliseconds for which each scene is shown. The opening also lets the rest of the awards arrive. */
const TIMES = { opening: 4000, suspense: 2500, name: 5000, winners: 60_000 };

interface Props {
  hunt: Hunt;
  awards: Award[];
}

/** Announces prizes by rank as soon as they are awarded, and again at the press of its button. */
export default function Ceremony({ hunt, awards }: Props) {
  const now = useNow(10_000);
  const [seen, setSeen] = useState<string[]>([]);
  const [repeating, setRepeating] = useState(false);
  const news = awards.filter((award) => isNews(award, seen, now));

  // A ceremony that is paused stays open, even once its awards are no longer news.
  const [open, setOpen] = useState(false);
  useEffect(() => void (news.length > 0 && setOpen(true)), [news.length > 0, seen]);
  function close(shown: string[]) {
    setSeen([...seen, ...shown]);
    setRepeating(false);
    setOpen(false);
  }
  return (
    <>
      <Button variant="quiet" icon={Trophy} onClick={() => setRepeating(true)}>
        {t.prizes.title}
      </Button>
      {(repeating || open) && <Stage hunt={hunt} awards={awards} fresh={repeating ? awards : news} onClose={close} />}
    </>
  );
}

interface Scene {
  kind: keyof typeof TIMES;
  /** The key of the win that is being announced. */
  win?: string;
  /** The keys of the awards that were announced before. */
  done: string[];
}

function Stage({ hunt, awards, fresh, onClose }: Props & { fresh: Award[]; onClose: (shown: string[]) => void }) {
  const ref = useRef<HTMLDialogElement>(null);
  const [scene, setScene] = useState<Scene>({ kind: 'opening', done: [] });
  const [playing, setPlaying] = useState(true);

  // An award that arrives during the ceremony joins its program, and stays in it when it is no longer news.
  const program = useRef(new Set<string>()).current;
  for (const award of fresh) program.add(keyOf(award));
  const wins = winsOf(awards.filter((award) => program.has(keyOf(award))));
  const win = wins.find(({ key }) => key === scene.win);

  const close = () => onClose([...program]);
  function announceNext() {
    const done = [...scene.done, ...(win?.awards ?? [])];
    const following = nextWin(wins, done);
    setScene({ kind: following ? 'suspense' : 'winners', win: following?.key, done });
  }
  function next() {
    if (scene.kind === 'winners') close();
    else if (scene.kind === 'suspense') setScene({ ...scene, kind: 'name' });
    else announceNext();
  }

  // A win that is withdrawn, as for a team that was hidden, disappears at once. The list of winners gives way to a
  // new one, whose name it would give away.
  const outdated = scene.kind === 'winners' ? !!nextWin(wins, scene.done) : !!scene.win && !win;
  useLayoutEffect(() => void (outdated && announceNext()));

  const advance = useEffectEvent(next);
  useEffect(() => {
    const timer = playing ? setTimeout(advance, TIMES[scene.kind]) : undefined;
    return () => clearTimeout(timer);
  }, [scene, playing]);
  useLayoutEffect(() => {
    const dialog = ref.current!;
    dialog.showModal();
    dialog.focus();
    return () => dialog.close();
  }, []);

  // Presenters' remote controls send PageDown. A key that is held must not give the winner away.
  function onKeyDown(event: KeyboardEvent) {
    const advances =
      ['ArrowRight', 'PageDown'].includes(event.key) || (event.key === ' ' && event.target === ref.current);
    if (advances && !event.repeat) next();
  }

  const words = t.prizes.ceremony;
  return createPortal(
    <dialog
      ref={ref}
      className="ceremony brand"
      aria-label={t.prizes.title}
      tabIndex={-1}
      onCancel={close}
      onKeyDown={onKeyDown}
    >
      <header className="row">
        <Mark />
        <h1 className="grow" dir="auto">
          {hunt.title}
        </h1>
        <IconButton
          variant="quiet"
          icon={playing ? Pause : Play}
          label={playing ? words.pause : words.play}
          onClick={() => setPlaying(!playing)}
        />
        <IconButton variant="quiet" className="directional" icon={ChevronRight} label={words.next} onClick={next} />
        <IconButton variant="quiet" icon={X} label={t.common.close} onClick={close} />
      </header>
      <div className="ceremony-stage" role="status">
        {win ? (
          <Spotlight key={win.key} hunt={hunt} win={win} named={scene.kind === 'name'} />
        ) : scene.kind === 'opening' ? (
          <div className="ceremony-scene">
            <span className="ceremony-medal medal-1">
              <Trophy />
            </span>
            <h2 className="ceremony-name">{words.opening}</h2>
          </div>
        ) : (
          !outdated && <Winners hunt={hunt} wins={winsOf(awards)} />
        )}
      </div>
    </dialog>,
    document.body,
  );
}

function Medal({ rank, ranks }: Award) {
  return (
    <span className={`ceremony-medal medal-${medalOf(rank, ranks)} numeric`}>
      {rank ? format.number(rank) : <Trophy />}
    </span>
  );
}

/** One win. The team's name is not in the page until it is announced. */
function Spotlight({ hunt, win, named }: { hunt: Hunt; win: Win; named: boolean }) {
  const { rank, ranks, team_name } = win.award;
  const place = [rank && t.prizes.place({ rank }), listTitle(hunt, ranks)].filter(Boolean).join(' · ');
  return (
    <div className="ceremony-scene" data-named={named}>
      {named && <Confetti pieces={rank === 1 ? 140 : 50} />}
      <Medal {...win.award} />
      <p className="ceremony-place">{place}</p>
      {named ? (
        <h2 className="ceremony-name" dir="auto" data-long={team_name.length > 24}>
          {team_name}
        </h2>
      ) : (
        <p className="ceremony-name ceremony-dots" aria-hidden="true">
          <i />
          <i />
          <i />
        </p>
      )}
      <p className="ceremony-prize" dir="auto">
        {win.titles.join(' + ')}
      </p>
    </div>
  );
}

function Winners({ hunt, wins }: { hunt: Hunt; wins: Win[] }) {
  const listed = announced(wins).reverse();
  return (
    <div className="ceremony-scene">
      <h2 className="ceremony-heading">{t.prizes.ceremony.winners}</h2>
      <ol className="ceremony-winners plain" data-many={listed.length > 5} data-crowded={listed.length > 12}>
        {listed.map(({ key, award, titles }, i) => (
          <li key={key} style={{ '--order': i }}>
            <Medal {...award} />
            <div>
              <strong dir="auto">{award.team_name}</strong>
              <span className="muted" dir="auto">
                {[listTitle(hunt, award.ranks), titles.join(' + ')].filter(Boolean).join(' · ')}
              </span>
            </div>
          </li>
        ))}
      </ol>
    </div>
  );
}

/** In radians. Multiples of it spread evenly around a circle. */
const GOLDEN_ANGLE = 2.4;

/** Pieces that fly out around the name. With reduced motion they are in their places from the start. */
function Confetti({ pieces }: { pieces: number }) {
  return (
    <span className="ceremony-confetti" aria-hidden="true">
      {Array.from({ length: pieces }, (_, i) => {
        const radius = 36 + (22 * i) / pieces;
        const style = {
          '--x': `${radius * Math.cos(i * GOLDEN_ANGLE)}vw`,
          '--y': `${radius * Math.sin(i * GOLDEN_ANGLE)}vh`,
          '--turn': `${540 + i * 47}deg`,
          '--order': i % 7,
        };
        return <i key={i} style={style} />;
      })}
    </span>
  );
}
