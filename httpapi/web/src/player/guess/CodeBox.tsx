import { ArrowRight } from 'lucide-preact';
import { t } from '../../i18n';
import { IconButton } from '../../ui/Button';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { isOpen } from '../clues/summary';
import { ScanButton } from '../device/ScanButton';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import { useEntries } from './entries';
import { useSender } from './useSender';
import { Verdict } from './Verdict';

/** One field and a scanner for the code of any station. */
export function CodeBox() {
  const { clues, phase } = usePlay();
  const [draft, setDraft] = useTeamValue('draft', '');
  const sender = useSender();
  const entry = useEntries().find(({ key }) => key === sender.lastKey);
  if (!entry && !clues.some((clue) => isOpen(clue) && clue.kinds.includes('code'))) return null;
  const disabled = phase !== 'playing';
  return (
    <div className="code-box">
      <Form onSubmit={() => draft.trim() && sender.sendCode(draft, () => setDraft(''))}>
        <Field
          verbatim
          enterKeyHint="send"
          label={t.code.label}
          placeholder={t.code.placeholder}
          value={draft}
          onChange={setDraft}
        >
          {draft.trim() && (
            <IconButton type="submit" icon={ArrowRight} label={t.code.send} disabled={disabled} busy={sender.busy} />
          )}
          <ScanButton
            variant="primary"
            expect="station"
            aria-label={t.code.scanLabel}
            disabled={disabled}
            onCode={sender.sendCode}
          >
            {!draft.trim() && t.code.scan}
          </ScanButton>
        </Field>
        {sender.feedback}
      </Form>
      <Verdict entry={sender.preparing || entry?.status === 'rejected' ? undefined : entry} />
    </div>
  );
}
