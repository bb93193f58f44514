import { useLayoutEffect, useRef, useState, type ReactNode } from 'preact/compat';
import { t } from '../../i18n';
import { frame as text } from '../../i18n/console';
import { Button } from '../../ui/Button';
import { Alert } from '../../ui/Callout';
import { Dialog } from '../../ui/Dialog';
import { Field } from '../../ui/Field';
import { Form } from '../../ui/Form';
import { useAction } from '../data';

interface Props {
  title: string;
  /** The label of the button that submits. */
  action: string;
  danger?: boolean;
  disabled?: boolean;
  wide?: boolean;
  /** Gets an idempotency key. If it rejects, the dialog stays open and shows the error. */
  onSubmit: (key: string) => unknown;
  /** A second, less prominent way to complete the dialog. */
  alternative?: { action: string; onSubmit: (key: string) => unknown };
  onClose: () => void;
  children?: ReactNode;
}

/** A dialog with a form. It is open while it is mounted, and calls onClose after a success. */
export function FormDialog({ title, action, danger, disabled, wide, onSubmit, alternative, onClose, children }: Props) {
  const { busy, error, run } = useAction();
  const submit = async (operation: Props['onSubmit']) => (await run(operation)) && onClose();
  const content = useRef<HTMLDivElement>(null);
  // A dialog would focus its close button.
  useLayoutEffect(() => content.current?.querySelector<HTMLElement>('input, textarea, select')?.focus(), []);
  return (
    <Dialog persistent title={title} className={wide ? 'wide' : ''} onClose={onClose}>
      <Form onSubmit={() => !disabled && submit(onSubmit)}>
        <div ref={content} className="stack" data-unsent>
          {children}
        </div>
        <div className="dialog-footer stack tight">
          <Alert>{error}</Alert>
          <div className="dialog-actions">
            <Button onClick={onClose}>{t.common.cancel}</Button>
            {alternative && (
              <Button busy={busy} onClick={() => void submit(alternative.onSubmit)}>
                {alternative.action}
              </Button>
            )}
            <Button
              type="submit"
              variant={danger ? 'danger' : 'primary'}
              busy={busy && !(alternative && disabled)}
              disabled={disabled}
            >
              {action}
            </Button>
          </div>
        </div>
      </Form>
    </Dialog>
  );
}

/** Asks before an action that cannot be undone. With a phrase, the user must type it first. */
export function ConfirmAction({ phrase, children, ...rest }: Props & { phrase?: string }) {
  const [typed, setTyped] = useState('');
  return (
    <FormDialog {...rest} disabled={rest.disabled || (!!phrase && typed.trim() !== phrase)}>
      {children}
      {phrase && <Field label={text.typeToConfirm({ phrase })} verbatim value={typed} onChange={setTyped} />}
    </FormDialog>
  );
}
