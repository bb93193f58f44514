/** A clue in the components of the player app, with a Game that only has state. */

import { Smartphone } from 'lucide-preact';
import { use, useEffect, useMemo, useState } from 'preact/compat';
import { Cell } from '../../../data/observable';
import { t } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { ClueBody } from '../../../player/clues/ClueScreen';
import { Chapter } from '../../../player/clues/Story';
import { PreviewGame, type Clue, type Game, type GameState, type Schemas } from '../../../player/data';
import { Alert } from '../../../ui/Callout';
import { Empty } from '../../../ui/Empty';
import { Markdown, MediaUrl } from '../../../ui/Markdown';
import { palette } from '../../../ui/palette';
import { Segmented } from '../../../ui/Segmented';
import { api, body, errorMessage, useHunt } from '../../data';
import { asObject, asText, type JsonObject } from '../json';
import { idOf, itemsOf, titleOf } from '../items';
import { EditedLanguage } from '../forms/translation';
import { localized } from '../languages';
import type { ViewProps } from '../view';
import { PagePreview } from './PagePreview';

const DELAY_MS = 150;

type Stage = keyof typeof editorText.preview.stages;

/** Asks the server what a team sees of a clue. The last result stays until the next arrives. */
function useTeamView(document: JsonObject, clue: JsonObject, away: boolean) {
  const [result, setResult] = useState<{ view?: Clue; error?: string }>({});
  useEffect(() => {
    let current = true;
    const request = {
      document: { ...document, rounds: undefined, prizes: undefined, clues: [clue] },
      clue: idOf(clue),
      away,
    };
    const load = () =>
      body(api.POST('/v1/hunts:preview', { body: request as Schemas['NewPreview'] })).then(
        (view) => current && setResult({ view }),
        (cause) => current && setResult({ error: errorMessage(cause) }),
      );
    const timer = setTimeout(load, result.view?.id === clue.id ? DELAY_MS : 0);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [document, clue, away]);
  return result;
}

export default function Preview(props: ViewProps) {
  const { language } = use(EditedLanguage);
  const document = useMemo(() => localized(props.document, language), [props.document, language]);
  const clue = props.clue && itemsOf(document, 'clues').find(({ id }) => id === props.clue!.id);
  const { color, logo, cover } = asObject(document.brand);
  const url = use(MediaUrl);
  const [chosen, setChosen] = useState<Stage>('task');
  const stages = (['away', 'task', 'solved'] as const).filter(
    (stage) => ({ away: clue?.arrive, task: true, solved: clue?.after })[stage],
  );
  const stage = stages.includes(chosen) ? chosen : 'task';
  if (!clue && !document.description && !document.intro && !document.ending && !document.brand) {
    return (
      <Empty icon={Smartphone} title={editorText.preview.empty}>
        {editorText.preview.emptyHelp}
      </Empty>
    );
  }
  return (
    <div className="editor-preview">
      {stages.length > 1 && (
        <Segmented
          label={editorText.preview.stage}
          options={stages.map((value) => ({ value, label: editorText.preview.stages[value] }))}
          value={stage}
          onChange={setChosen}
        />
      )}
      <div className="editor-phone" style={palette(asText(color))}>
        <p className="editor-phone-bar brand">
          {logo && <img className="logo" src={url(asText(logo))} height={28} alt="" />}
          {titleOf(document)}
        </p>
        <div className="editor-phone-screen" role="group" aria-label={editorText.preview.label} tabIndex={0}>
          {!clue && cover && <img className="brand-cover" src={url(asText(cover))} alt="" />}
          {clue ? <PreviewClue document={document} clue={clue} stage={stage} /> : <PreviewStory document={document} />}
        </div>
      </div>
    </div>
  );
}

function PreviewStory({ document }: { document: JsonObject }) {
  return (
    <div className="stack">
      <Markdown text={asText(document.description)} />
      <Chapter title={t.story.intro} text={asText(document.intro)} />
      <Chapter title={t.story.ending} text={asText(document.ending)} />
    </div>
  );
}

/** Makes all parts of a clue inert except for its interactive page, which could not opt out of an inert parent. */
function disableControls(clue: HTMLElement | null) {
  if (!clue) return;
  const apply = () => {
    for (const part of clue.children) part.toggleAttribute('inert', !part.hasAttribute('data-interactive'));
  };
  apply();
  new MutationObserver(apply).observe(clue, { childList: true });
}

function PreviewClue({ document, clue, stage }: { document: JsonObject; clue: JsonObject; stage: Stage }) {
  const hunt = useHunt();
  const { view, error } = useTeamView(document, clue, stage === 'away');
  const game = useMemo(() => {
    const rounds = itemsOf(document, 'rounds').map((round) => ({ id: idOf(round), title: titleOf(round) }));
    const team = { id: 'preview' } as GameState['team'];
    const state = {
      session: 'joined',
      hunt,
      team,
      player: '',
      clues: view ? [view] : [],
      rounds,
      timeline: [],
      notices: [],
    };
    // The components are inert, so they call none of the operations.
    const outbox = new Cell({ entries: [], durable: true });
    return { state: new Cell(state), outbox, connection: new Cell('live') } as unknown as Game;
  }, [view, document.rounds]);
  if (!view) return <Alert>{error}</Alert>;
  return (
    <PreviewGame value={game}>
      <article className="stack loose" ref={disableControls}>
        <ClueBody
          key={view.id}
          page={
            !!clue.page && (
              <PagePreview key={asText(clue.page)} document={document} clue={clue} solved={stage === 'solved'} />
            )
          }
          clue={stage === 'solved' ? { ...view, state: 'solved', skip: undefined, hints: [] } : view}
        />
      </article>
    </PreviewGame>
  );
}
