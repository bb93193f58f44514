import { Check, CircleCheck, Lightbulb, Scale } from 'lucide-preact';
import { useState } from 'preact/compat';
import { live } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Empty } from '../../ui/Empty';
import { api, body, LONG_TIMEOUT, useHunt, useQuery, withTimeout } from '../data';
import { usesMatching } from '../data/uses';
import { RejudgeDialog } from '../repair/RejudgeDialog';
import { Loaded, Panel, Select } from '../ui';
import { useClues } from './clues';
import { useRepair } from './Guesses';
import { GuessText } from './GuessText';

const t = live.wrong;
const ROWS = 10;

/**
 * A count reads every wrong guess, so it is not repeated for each. A node reuses it for 19 times as long as it took, and
 * the read after the last guess may therefore lack that guess. The lag allows for a count of 3 s.
 */
export const COUNT_TIMING = { interval: 10_000, lag: 60_000 };

export function WrongAnswers() {
  const { id: hunt, document } = useHunt();
  const { byId, options, titleOf } = useClues();
  const [selected, select] = useState('');
  const [rejudging, setRejudging] = useState(false);
  const { open, dialog } = useRepair();
  const params = { path: { hunt }, query: { clue: selected || undefined, page_size: ROWS } };
  const answers = useQuery(
    selected,
    () => body(api.GET('/v1/hunts/{hunt}/wrong_answers', { params, ...withTimeout(LONG_TIMEOUT) })),
    {
      on: ['hunt'],
      ...COUNT_TIMING,
      keep: true,
    },
  );

  return (
    <Panel title={t.title} flush hint={answers.data?.approximate && t.approximate}>
      <div className="live-filters">
        <Select
          compact
          label={live.feed.clue}
          options={[{ value: '', label: live.feed.allClues }, ...options]}
          value={selected}
          onChange={select}
        />
        {usesMatching(document) && (
          <Button icon={Scale} onClick={() => setRejudging(true)}>
            {live.rejudge.action}
          </Button>
        )}
      </div>
      <Loaded query={answers}>
        {({ wrong_answers: rows }) =>
          rows.length === 0 ? (
            <Empty icon={CircleCheck} title={t.none}>
              {t.noneHelp}
            </Empty>
          ) : (
            <ol className="live-list plain divided" aria-label={t.title}>
              {rows.map(({ clue, answer, answer_text, teams }) => (
                <li key={`${clue} ${answer}`} className="row wrap">
                  <div className="grow">
                    <GuessText of={{ answer, answer_text }} className="live-answer" />
                    <div className="facts">
                      <strong>{t.teams({ n: teams })}</strong>
                      <bdi>{titleOf(clue)}</bdi>
                    </div>
                  </div>
                  <div className="live-repairs row">
                    {byId.get(clue)?.canAccept && (
                      <Button
                        icon={Check}
                        aria-label={t.acceptLabel({ answer: answer_text ?? answer })}
                        onClick={() => open({ kind: 'accept', clue, answer, answer_text })}
                      >
                        {t.accept}
                      </Button>
                    )}
                    {byId.get(clue)?.typed && (
                      <Button
                        icon={Lightbulb}
                        aria-label={t.nudgeLabel({ answer })}
                        onClick={() => open({ kind: 'nudge', clue, answer })}
                      >
                        {t.nudge}
                      </Button>
                    )}
                  </div>
                </li>
              ))}
            </ol>
          )
        }
      </Loaded>
      {dialog}
      {rejudging && <RejudgeDialog clue={selected} onClose={() => setRejudging(false)} />}
    </Panel>
  );
}
