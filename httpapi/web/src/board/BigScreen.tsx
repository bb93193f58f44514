import { Snowflake, Trophy, WifiOff } from 'lucide-preact';
import { useEffect, useState } from 'preact/compat';
import { QrCode } from '../charts/QrCode';
import { ScoreGraph } from '../charts/ScoreGraph';
import { categoryOptions, categoryTitle, divisionTitle } from '../data/divisions';
import { historyQuery, leaderboardQuery, useNow, useQuery } from '../data/live';
import type { Hunt } from '../data/model';
import { invitationUrl, typedAddress } from '../data/page';
import { phaseOf, resultsHeld } from '../data/phase';
import { setOccasion, t } from '../i18n';
import { followHuntLanguages } from '../i18n/choice';
import { useBrand } from '../ui/Brand';
import { AsOf } from '../ui/AsOf';
import { Chip } from '../ui/Callout';
import { Empty, Loading } from '../ui/Empty';
import { Mark } from '../ui/Mark';
import { Segmented } from '../ui/Segmented';
import './board.css';
import { Attendance, Review } from './Class';
import { Countdown } from './Countdown';
import { events, useConnection, useHighlights, useHunt } from './data';
import { Announcement, LatestSolves, Slideshow } from './Highlights';
import { Ranks } from './Ranks';
import { SignIn } from './SignIn';

/** The most teams that the screen pages through. One cycle of them takes about three minutes. */
const MAX_ROWS = 200;

export function BigScreen() {
  const { data: hunt, error } = useHunt();
  setOccasion(hunt?.occasion);
  useBrand(hunt?.brand);
  useWakeLock();
  useEffect(() => followHuntLanguages(hunt?.languages), [hunt]);
  if (error?.code === 'not_found' || hunt?.preview) return <SignIn />;
  return hunt ? <Standings hunt={hunt} /> : <Loading />;
}

function Standings({ hunt }: { hunt: Hunt }) {
  const [division, setDivision] = useParameter('division');
  const [chosen, setCategory] = useParameter('category');
  const category = categoryTitle(hunt, chosen) ? chosen : ''; // an edit may have removed it
  const key = JSON.stringify([division, category]);
  const { data: board, asOf, error } = useQuery(key, events, leaderboardQuery(division, MAX_ROWS, category));
  const rejection = division && error?.code === 'invalid' ? error.detail : undefined; // the hunt lacks the division
  const { data: history } = useQuery(key, events, historyQuery(division, category));
  const offline = useConnection() === 'offline' && (
    <Chip tone="bad" icon={WifiOff}>
      {t.bigScreen.offline}
    </Chip>
  );
  const { notices, solves, photos, deadline, registration_code, class: pupils } = useHighlights();
  const slideshow = photos.length > 0 && <Slideshow photos={photos} />;
  const now = useNow(5000);
  const held = resultsHeld(hunt, board, now);

  // The list stays while another division loads, so that its control keeps the focus.
  const [divisions, setDivisions] = useState<string[]>([]);
  useEffect(() => void (board && setDivisions(board.divisions ?? [])), [board]);
  const options = ['', ...divisions].map((value) => ({
    value,
    label: divisionTitle(hunt, value) || t.bigScreen.allTeams,
  }));

  return (
    <div className="screen">
      <header className="screen-header brand">
        <Mark />
        <h1 className="grow" dir="auto">
          {hunt.title}
        </h1>
        {pupils && <div role="status">{offline}</div>}
        <Countdown hunt={hunt} deadline={deadline} />
      </header>
      <Announcement notice={notices[0]} />
      {pupils?.questions ? (
        <Review questions={pupils.questions} />
      ) : pupils ? (
        <main className="class-board">
          <Invitation hunt={hunt} code={registration_code} />
          <Attendance {...pupils} running={['running', 'paused'].includes(phaseOf(hunt, now))} />
        </main>
      ) : hunt.leaderboard === 'none' ? (
        <main className="screen-held screen-unranked">
          <Invitation hunt={hunt} code={registration_code} />
          {slideshow}
          <div role="status">{offline}</div>
        </main>
      ) : held ? (
        <main className="screen-held">
          <Empty icon={Trophy} title={t.leaderboard.held}>
            {t.leaderboard.heldHelp}
          </Empty>
          {slideshow}
          <div role="status">{offline}</div>
        </main>
      ) : (
        <main className="screen-main">
          <Ranks {...{ hunt, board, division, category, rejection }}>
            {divisions.length > 0 && (
              <Segmented label={t.bigScreen.division} options={options} value={division} onChange={setDivision} />
            )}
            {hunt.categories && (
              <Segmented
                label={t.bigScreen.category}
                options={categoryOptions(hunt, t.bigScreen.allCategories)}
                value={category}
                onChange={setCategory}
              />
            )}
            <div className="row" role="status">
              {board?.frozen && (
                <Chip tone="info" icon={Snowflake}>
                  {t.bigScreen.frozen}
                </Chip>
              )}
              {offline}
            </div>
            <AsOf time={asOf} />
          </Ranks>
          {slideshow || (
            <section className="card screen-graph">
              <h2 className="eyebrow muted">{t.graph.title}</h2>
              {history && <ScoreGraph history={history} />}
              {!history && asOf !== undefined && <p className="muted">{t.bigScreen.noGraph}</p>}
            </section>
          )}
          <Invitation hunt={hunt} code={registration_code} />
        </main>
      )}
      {!held && <LatestSolves solves={solves} />}
    </div>
  );
}

/** Only a screen that is signed in gets the registration code. */
function Invitation({ hunt, code }: { hunt: Hunt; code?: string }) {
  const url = invitationUrl(hunt, code);
  const { host, pathname } = new URL(
    hunt.occasion === 'lesson' || hunt.occasion === 'photos' ? typedAddress(hunt, code) : url,
  );
  if (phaseOf(hunt, useNow(1000)) === 'over') return null;
  return (
    <section className="card screen-join">
      <QrCode text={url} label={t.bigScreen.qrCode} />
      <div className="stack tight">
        <h2>{t.bigScreen.scan}</h2>
        <p className="muted">{code ? t.bigScreen.orType : t.bigScreen.howToJoin[hunt.registration]}</p>
        <a href={url}>
          <bdi>
            {host}
            <wbr />
            {pathname.replace(/\/$/, '')}
          </bdi>
        </a>
        {code && (
          <strong className="screen-code" dir="ltr">
            {code}
          </strong>
        )}
      </div>
    </section>
  );
}

/** The division and the category are part of the URL, so that each of several screens can show its own. */
function useParameter(name: 'division' | 'category'): [string, (value: string) => void] {
  const [value, setValue] = useState(() => new URLSearchParams(location.search).get(name) ?? '');
  const select = (value: string) => {
    const url = new URL(location.href);
    if (value) url.searchParams.set(name, value);
    else url.searchParams.delete(name);
    history.replaceState(null, '', url);
    setValue(value);
  };
  return [value, select];
}

/** Keeps the display on, where the browser allows it. The lock ends whenever the page is hidden. */
function useWakeLock(): void {
  useEffect(() => {
    const request = () => void navigator.wakeLock?.request().catch(() => {});
    request();
    document.addEventListener('visibilitychange', request);
    return () => document.removeEventListener('visibilitychange', request);
  }, []);
}
