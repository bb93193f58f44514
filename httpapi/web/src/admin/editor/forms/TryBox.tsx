import { useRef, useState } from 'preact/compat';
import { asApiError } from '../../../data/api';
import type { Schemas } from '../../../data/model';
import { format } from '../../../i18n';
import { editor as editorText } from '../../../i18n/console';
import { Button } from '../../../ui/Button';
import { Callout } from '../../../ui/Callout';
import { Field } from '../../../ui/Field';
import { Form } from '../../../ui/Form';
import { Markdown } from '../../../ui/Markdown';
import { api, body, errorMessage } from '../../data';
import { asList, asObject, type JsonObject } from '../json';
import { idOf } from '../items';
import type { Point } from '../places';
import { PointField } from './place';

/** The accuracy of a tried position, in meters: that of a good fix. */
const ACCURACY_M = 5;

const tones = { correct: 'good', partial: 'good', nudge: 'warn', pending: 'info', incorrect: 'bad' } as const;

/** Has the server judge a guess against the draft. */
export function TryBox({ document, clue }: { document: JsonObject; clue: JsonObject }) {
  const [answer, setAnswer] = useState('');
  const [point, setPoint] = useState<Point>();
  const [result, setResult] = useState<{ clue: JsonObject; trial?: Schemas['Trial']; error?: string }>();
  const latest = useRef(0);
  const located =
    asObject(clue.location).required_within_m ||
    asObject(clue.arrive).within_m ||
    asList(clue.answers).some((item) => asObject(item).kind === 'geo');

  async function submit() {
    const position = located && point ? { ...point, accuracy_m: ACCURACY_M } : undefined;
    if (!answer && !position) return;
    const request = ++latest.current;
    const guess = {
      document: { ...document, prizes: undefined, clues: [clue] },
      clue: idOf(clue),
      answer: answer || undefined,
      position,
    };
    const outcome = await body(api.POST('/v1/hunts:try', { body: guess as Schemas['NewTrial'] })).then(
      (trial) => ({ trial }),
      (cause) => ({ error: asApiError(cause).code === 'invalid' ? editorText.trial.invalid : errorMessage(cause) }),
    );
    if (request === latest.current) setResult({ clue, ...outcome });
  }

  const { trial, error } = result?.clue === clue ? result : {};
  return (
    <Form onSubmit={submit}>
      {located && <PointField path={['trial']} label={editorText.trial.position} point={point} onChange={setPoint} />}
      <Field
        verbatim
        label={editorText.trial.guess}
        hint={located ? editorText.trial.checkInHelp : undefined}
        value={answer}
        onChange={setAnswer}
      >
        <Button type="submit">{editorText.trial.submit}</Button>
      </Field>
      <div role="status">
        {error && <Callout tone="bad">{error}</Callout>}
        {trial && (
          <Callout
            tone={tones[trial.verdict as keyof typeof tones] ?? 'neutral'}
            title={editorText.trial.verdicts[trial.verdict]}
          >
            {trial.distance_m !== undefined &&
              editorText.trial.distance({ distance: format.distance(trial.distance_m) })}
            {trial.team_answer && editorText.answers.perTeam.example({ answer: trial.team_answer })}
            {trial.typo || trial.extra_words
              ? editorText.matching.asks
              : trial.reply && <Markdown text={trial.reply} />}
          </Callout>
        )}
      </div>
    </Form>
  );
}
