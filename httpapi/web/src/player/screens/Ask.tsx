import { Hourglass, MessageCircleQuestion, Send } from 'lucide-preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/compat';
import { format, t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Alert, Callout, Chip } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Form } from '../../ui/Form';
import { useGame, type Clue } from '../data';
import { useAction } from '../errors';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import type { Question } from './questions';
import './screens.css';

const MAX_QUESTION = 1000;

/** Opens the form for a question, which may be about a clue. */
export function AskButton({ clue }: { clue?: Clue }) {
  const [open, setOpen] = useState(false);
  if (usePlay().team.status === 'disqualified') return null;
  return (
    <>
      <Button icon={MessageCircleQuestion} onClick={() => setOpen(true)}>
        {t.questions.ask}
      </Button>
      {open && <AskDialog clue={clue} onClose={() => setOpen(false)} />}
    </>
  );
}

function AskDialog({ clue, onClose }: { clue?: Clue; onClose: () => void }) {
  const game = useGame();
  const [draft, setDraft] = useTeamValue(`question/${clue?.id ?? ''}`, '');
  const { busy, error, run } = useAction(t.questions.errors);
  const id = useId();
  const input = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => input.current?.focus(), []);
  async function send() {
    await game.ask(draft, clue?.id);
    setDraft('');
    onClose();
  }
  return (
    <Dialog title={t.questions.ask} onClose={onClose}>
      <Form onSubmit={() => run(send)}>
        <div className="field">
          <label htmlFor={id}>{clue ? t.questions.about({ clue: clue.title }) : t.questions.label}</label>
          <textarea
            ref={input}
            id={id}
            className="input question-input"
            dir="auto"
            rows={4}
            maxLength={MAX_QUESTION}
            value={draft}
            onChange={(event) => setDraft(event.currentTarget.value)}
          />
          <p className="muted small">{t.questions.help}</p>
        </div>
        <Alert>{error}</Alert>
        <Button type="submit" variant="primary" icon={Send} busy={busy} disabled={!draft.trim()}>
          {t.questions.send}
        </Button>
      </Form>
    </Dialog>
  );
}

/** A question with its reply. */
export function Exchange({ asked, reply, isNew }: Question & { isNew?: boolean }) {
  return (
    <>
      <p className="facts">
        {isNew && <Chip tone="accent">{t.clues.states.new}</Chip>}
        <bdi>{t.questions.askedBy({ hasPlayer: !!asked.player, player: asked.player ?? '' })}</bdi>
        <time dateTime={asked.at}>{format.time(asked.at)}</time>
      </p>
      <p className="plain-text" dir="auto">
        {asked.text ?? t.privacy.erased}
      </p>
      <div aria-live="polite">
        {reply ? (
          <Callout
            tone={reply.text ? 'info' : 'neutral'}
            title={reply.type === 'question_answered' ? t.questions.answer : t.questions.dismissed}
          >
            <p className="plain-text" dir="auto">
              {reply.type === 'question_answered' ? (reply.text ?? t.privacy.erased) : reply.reason}
            </p>
          </Callout>
        ) : (
          <Chip icon={Hourglass}>{t.questions.waiting}</Chip>
        )}
      </div>
    </>
  );
}
