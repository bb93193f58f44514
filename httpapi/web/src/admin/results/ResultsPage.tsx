import { Megaphone, Presentation, Scale, Snowflake } from 'lucide-preact';
import { useState } from 'preact/compat';
import { categoryTitle, divisionTitle } from '../../data/divisions';
import type { Row } from '../../data/model';
import { phaseOf } from '../../data/phase';
import { format } from '../../i18n';
import { live, report, results as t } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert, Callout } from '../../ui/Callout';
import { Link, navigate } from '../../ui/router';
import { Segmented } from '../../ui/Segmented';
import { api, useAction, useHunt, useNow, useQuery, UserError, useStaff } from '../data';
import { countUnjudged } from '../inbox/items';
import { LatePhotosNotice } from '../inbox/LatePhotos';
import { usesMatching } from '../data/uses';
import { useIsPhotoHunt, useLayout } from '../frame/sections';
import { StoragePanel } from '../frame/Storage';
import { RunAgainButton } from '../hunts/RunAgain';
import { RejudgeDialog } from '../repair/RejudgeDialog';
import { useRoute } from '../route';
import { FormDialog, Page, toast } from '../ui';
import { GradesLink } from './downloads';
import { Erasure } from './Erasure';
import { Exports, Feeds } from './Exports';
import { ImplausibleTimes, LatePlayNotice, SilentPhones, useLatePlay } from './LatePlay';
import { Report } from './Report';
import './results.css';
import { Reveal } from './Reveal';
import { readBoard, Standings } from './Standings';
import { Webhooks } from './Webhooks';

/** The places that a presentation covers. */
const MAX_PLACES = 200;

export default function ResultsPage() {
  const hunt = useHunt();
  const over = phaseOf(hunt, useNow(10_000)) === 'over';
  const isLesson = !!useLayout(hunt) && hunt.occasion === 'lesson';
  const isPhotoHunt = useIsPhotoHunt();
  const [wanted = isLesson ? 'report' : 'standings'] = useRoute().rest;
  const tab = wanted === 'report' && !isPhotoHunt ? 'report' : 'standings';
  const [division, setDivision] = useState('');
  const [chosen, setCategory] = useState('');
  const category = categoryTitle(hunt, chosen) ? chosen : ''; // an edit may have removed it
  const [presented, setPresented] = useState<Row[]>();
  const [confirming, setConfirming] = useState(false);
  const mayUseWebhooks = useStaff().quota?.webhooks !== false;
  const [rejudging, setRejudging] = useState(false);
  const late = useLatePlay({ phones: over ? 'afterEnd' : undefined }).data;
  const [opening, publishing] = [useAction(), useAction()];

  async function present() {
    const { data: board } = await readBoard(hunt.id, {
      division,
      category,
      page_size: MAX_PLACES,
      consistency: 'strong',
    });
    if (!board.leaderboard[0]?.rank) throw new UserError(t.reveal.none);
    // The dialog is opened last, so that it is above the page in the top layer.
    await document.documentElement.requestFullscreen?.().catch(() => {});
    setPresented(board.leaderboard);
  }
  function stopPresenting() {
    setPresented(undefined);
    if (document.fullscreenElement) void document.exitFullscreen();
  }
  const publish = () => api.POST('/v1/hunts/{hunt}/reveal', { params: { path: { hunt: hunt.id } } });

  return (
    <Page
      title={t.title}
      subtitle={!over && t.provisional}
      actions={
        <>
          <RunAgainButton hunt={hunt} />
          {tab === 'standings' && usesMatching(hunt.document) && (
            <Button icon={Scale} onClick={() => setRejudging(true)}>
              {live.rejudge.action}
            </Button>
          )}
          {hunt.frozen && (
            <Button icon={Megaphone} onClick={() => setConfirming(true)}>
              {t.publish.action}
            </Button>
          )}
          {tab === 'report' || isLesson ? (
            <GradesLink {...(tab === 'standings' && { division, category })} />
          ) : (
            <Button variant="primary" icon={Presentation} busy={opening.busy} onClick={() => void opening.run(present)}>
              {t.reveal.action}
            </Button>
          )}
        </>
      }
    >
      <Alert>{opening.error}</Alert>
      <Unjudged />
      {isPhotoHunt ? <LatePhotosNotice report={late} /> : <LatePlayNotice report={late} withDismissed />}
      {over && <SilentPhones report={late} ended />}
      <ImplausibleTimes report={late} />
      {hunt.frozen && (
        <Callout tone="info" icon={Snowflake} title={t.frozen({ time: format.time(hunt.freeze_at!) })}>
          {over ? t.heldHelp : t.frozenHelp}
        </Callout>
      )}
      {!isPhotoHunt && (
        <div className="results-tabs">
          <Segmented
            label={t.title}
            options={[
              { value: 'standings', label: t.standings.title },
              { value: 'report', label: report.title },
            ]}
            value={tab}
            onChange={(next) => navigate(`h/${hunt.id}/results/${next}`, { replace: true })}
          />
        </div>
      )}
      {tab === 'report' ? (
        <Report />
      ) : (
        <div className="results-layout">
          <Standings {...{ division, setDivision, category, setCategory }} />
          <div className="stack">
            <Exports {...{ division, category }} />
            <Erasure running={!over} />
            <details className="disclosure">
              <summary>{t.technical}</summary>
              <div className="stack">
                <Feeds {...{ division, category }} />
                {mayUseWebhooks && <Webhooks />}
                <StoragePanel hunt={hunt.id} />
              </div>
            </details>
          </div>
        </div>
      )}
      {rejudging && <RejudgeDialog onClose={() => setRejudging(false)} />}
      {confirming && (
        <FormDialog
          title={t.publish.title}
          action={t.publish.action}
          onSubmit={() => publish().then(() => toast(t.publish.done))}
          onClose={() => setConfirming(false)}
        >
          <p>{t.publish.help}</p>
        </FormDialog>
      )}
      {presented && (
        <Reveal
          title={hunt.title}
          division={[divisionTitle(hunt, division), categoryTitle(hunt, category)].filter(Boolean).join(' · ')}
          standings={presented}
          rules={hunt}
          publish={hunt.frozen ? { ...publishing, run: () => void publishing.run(publish) } : undefined}
          onClose={stopPresenting}
        />
      )}
    </Page>
  );
}

function Unjudged() {
  const hunt = useHunt();
  const open = useQuery(hunt.id, () => countUnjudged(hunt), { on: ['inbox'], spacing: 1000 }).data;
  if (!open) return null;
  return (
    <Callout tone="warn" title={t.unjudged({ n: open })}>
      {t.unjudgedHelp} <Link to={`h/${hunt.id}/inbox`}>{t.openInbox}</Link>
    </Callout>
  );
}
