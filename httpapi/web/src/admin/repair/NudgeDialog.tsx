import { useState } from 'preact/compat';
import { live } from '../../i18n/console';
import { editHunt, useHunt, UserError } from '../data';
import { toMarkdown } from '../data/typed';
import { useClues } from '../live/clues';
import { FormDialog, TextArea, toast } from '../ui';
import { Quoted } from './RejudgeDialog';

const t = live.wrong;

/** Adds a wrong answer to a clue's nudges. */
export function NudgeDialog({ clue, answer, onClose }: { clue: string; answer: string; onClose: () => void }) {
  const hunt = useHunt();
  const { titleOf } = useClues();
  const [reply, setReply] = useState('');

  async function save() {
    await editHunt(hunt.id, (document) => {
      const target = document.clues?.find(({ id }) => id === clue);
      if (!target) throw new UserError(t.clueGone);
      // An earlier attempt may have been saved without a response.
      const others = (target.nudges ?? []).filter((nudge) => typeof nudge !== 'object' || nudge.value !== answer);
      target.nudges = [...others, { value: answer, reply: toMarkdown(reply.trim()) }];
    });
    toast(t.nudged);
  }

  return (
    <FormDialog title={t.nudgeTitle} action={t.addNudge} disabled={!reply.trim()} onSubmit={save} onClose={onClose}>
      <Quoted answer={answer} clue={titleOf(clue)} />
      <p className="muted">{t.nudgeHelp}</p>
      <TextArea label={t.reply} placeholder={t.replyPlaceholder} rows={2} value={reply} onChange={setReply} />
    </FormDialog>
  );
}
