import { RotateCw } from 'lucide-preact';
import { use, useMemo, useState } from 'preact/compat';
import { editor as editorText } from '../../../i18n/console';
import type { Schemas } from '../../../player/data';
import { PageState } from '../../../player/page/bridge';
import { PageFrame } from '../../../player/page/PageFrame';
import { Button } from '../../../ui/Button';
import { Callout } from '../../../ui/Callout';
import { api, body, useHunt, useQuery } from '../../data';
import { Loaded } from '../../ui';
import { EditedLanguage } from '../forms/translation';
import { idOf, titleOf } from '../items';
import { asText, type JsonObject } from '../json';

/** A draft's interactive page. Its state stays in memory, and its guesses are only tried. */
export function PagePreview({ document, clue, solved }: { document: JsonObject; clue: JsonObject; solved: boolean }) {
  const path = { hunt: useHunt().id, media: asText(clue.page) };
  const link = useQuery(`page ${path.hunt} ${path.media}`, () =>
    body(api.GET('/v1/hunts/{hunt}/media/{media}/page', { params: { path } })),
  );
  const context = { language: use(EditedLanguage).language || window.document.documentElement.lang, solved };
  const [starts, setStarts] = useState(0);
  const state = useMemo(() => new PageState({ state: null, version: 0 }), [starts]);
  const [last, setLast] = useState<Schemas['Trial'] & { answer: string }>();

  async function guess(answer: string) {
    const request = { document: { ...document, clues: [clue] }, clue: idOf(clue), answer };
    const trial = await body(api.POST('/v1/hunts:try', { body: request as Schemas['NewTrial'] }));
    setLast({ ...trial, answer });
    return trial;
  }

  function restart() {
    setStarts(starts + 1);
    setLast(undefined);
  }

  return (
    <div className="stack tight" data-interactive>
      <Loaded query={link}>
        {({ url }) => (
          <PageFrame key={starts} url={url} title={titleOf(clue)} state={state} context={context} guess={guess} />
        )}
      </Loaded>
      <div role="status">
        {last && (
          <Callout
            tone={last.verdict === 'correct' ? 'good' : 'neutral'}
            title={editorText.trial.verdicts[last.verdict]}
          >
            {last.answer}
          </Callout>
        )}
      </div>
      <div className="row page-tools">
        <Button variant="quiet" icon={RotateCw} onClick={restart}>
          {editorText.interactive.restart}
        </Button>
      </div>
    </div>
  );
}
