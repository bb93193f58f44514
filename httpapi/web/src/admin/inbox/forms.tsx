import { Check, Send, X } from 'lucide-preact';
import { useRef, useState } from 'preact/compat';
import { inbox as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Callout } from '../../ui/Callout';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { useHunt } from '../data';
import { NumberInput, TextArea } from '../ui';
import { useKeys } from './hooks';
import type { Decision } from './items';
import { KeyButton } from './KeyButton';

export const MAX_MESSAGE = 1000;

interface Props {
  disabled: boolean;
  busy: boolean;
  onSend: (decision: Decision) => void;
}

/** The prepared reasons for a rejection suit only photos. `outOf` is the clue's points, once they are known. */
export function PhotoForm({ reasons, outOf = 0, onSend, ...button }: Props & { reasons: boolean; outOf?: number }) {
  const { occasion, state, verdicts } = useHunt();
  const isTest = verdicts === 'after_end';
  const [note, setNote] = useState('');
  const [bonus, setBonus] = useState<number>();
  const [typedPoints, setPoints] = useState<number>();
  const points = typedPoints === outOf ? undefined : typedPoints;
  const canAccept = !button.disabled && !Number.isNaN(points) && !Number.isNaN(bonus);
  const message = note.trim() || undefined;
  const accept = () => onSend({ action: 'accept', text: message, bonus: bonus || undefined, points });
  const onEnter = canAccept ? accept : undefined;
  const reject = (reason?: string) => onSend({ action: 'reject', reason });
  return (
    <>
      <div className="inbox-verdicts">
        <KeyButton shortcut="r" variant="danger" icon={X} {...button} onClick={() => reject(message)}>
          {text.reject}
        </KeyButton>
        <KeyButton shortcut="a" variant="primary" icon={Check} {...button} disabled={!canAccept} onClick={accept}>
          {text.accept}
        </KeyButton>
      </div>
      {/* A judge's rejection spends no attempt, but a test takes only one answer. */}
      {isTest && <Callout tone="neutral">{text.rejectGivesZero}</Callout>}
      {!isTest && occasion === 'lesson' && state !== 'closed' && <Callout tone="warn">{text.mayAnswerAgain}</Callout>}
      {reasons && (
        <div className="inbox-reasons" role="group" aria-label={text.rejectAs}>
          <span className="muted small">{text.rejectAs}</span>
          {Object.values(text.reasons).map((reason, i) => (
            <KeyButton key={i} shortcut={String(i + 1)} title={reason} {...button} onClick={() => reject(reason)}>
              {Object.values(text.reasonLabels)[i]}
            </KeyButton>
          ))}
        </div>
      )}
      <div className="inbox-extras" data-unsent>
        <Field label={text.note} placeholder={text.optional} maxLength={MAX_MESSAGE} value={note} onChange={setNote} />
        {outOf > 0 && (
          <NumberInput
            label={text.points({ outOf })}
            max={outOf}
            placeholder={String(outOf)}
            onChange={setPoints}
            onEnter={onEnter}
          />
        )}
        {/* Marks that are typed here by mistake would raise a grade above 100 %. */}
        {occasion !== 'lesson' && (
          <NumberInput label={text.bonus} placeholder="0" onChange={setBonus} onEnter={onEnter} />
        )}
      </div>
    </>
  );
}

export function ReplyForm({ disabled, busy, onSend }: Props) {
  const [reply, setReply] = useState('');
  const form = useRef<HTMLDivElement>(null);
  const ready = !disabled && reply.trim() !== '';
  const send = () => ready && onSend({ action: 'answer', text: reply });
  useKeys({ a: () => form.current?.querySelector('textarea')?.focus() });
  return (
    <div ref={form} data-unsent>
      <Form onSubmit={send}>
        <TextArea
          label={text.reply}
          hint={text.replyHint}
          rows={4}
          maxLength={MAX_MESSAGE}
          value={reply}
          onChange={setReply}
          onKeyDown={(event) => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && send()}
        />
        <div className="row wrap">
          <Button type="submit" variant="primary" icon={Send} busy={busy} disabled={!ready}>
            {text.send}
          </Button>
          <Button variant="quiet" disabled={disabled} onClick={() => onSend({ action: 'reject' })}>
            {text.dismiss}
          </Button>
        </div>
      </Form>
    </div>
  );
}
