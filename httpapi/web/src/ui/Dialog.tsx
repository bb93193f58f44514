import { X } from 'lucide-preact';
import { createPortal, useLayoutEffect, useRef, type ReactNode } from 'preact/compat';
import { t } from '../i18n';
import { Button, IconButton } from './Button';
import { noteNewControls } from './presses';
import './surfaces.css';
import { mayDiscardText } from './unsaved';

interface Props {
  title: string;
  /** Fills the screen. Otherwise the dialog is a bottom sheet on phones. */
  full?: boolean;
  /** Gives the title to screen readers only. */
  noHeading?: boolean;
  className?: string;
  /** Ignores the backdrop, so that a stray click discards no input. */
  persistent?: boolean;
  onClose: () => void;
  children: ReactNode;
}

/** A modal dialog that is open while it is mounted. Escape, Android's back gesture and the backdrop close it. */
export function Dialog({ title, full, noHeading, className = '', persistent, onClose, children }: Props) {
  const ref = useRef<HTMLDialogElement>(null);
  // A layout effect closes the dialog while it is still in the document, which restores the focus.
  useLayoutEffect(() => {
    const dialog = ref.current;
    dialog?.showModal();
    noteNewControls();
    return () => dialog?.close();
  }, []);
  // The portal keeps the dialog from inheriting the styles of the place that opened it.
  return createPortal(
    <dialog
      ref={ref}
      className={`dialog ${full ? 'full' : className}`}
      aria-label={title}
      onCancel={(event) => event.target === ref.current && !mayDiscardText(ref.current!) && event.preventDefault()}
      onClose={(event) => event.target === ref.current && !event.currentTarget.open && onClose()}
      onClick={(event) => event.target === ref.current && !persistent && mayDiscardText(ref.current!) && onClose()}
    >
      <div className="dialog-body stack">
        <div className="row">
          {noHeading ? <span className="grow" /> : <h2 className="grow">{title}</h2>}
          <IconButton variant="quiet" icon={X} label={t.common.close} onClick={onClose} />
        </div>
        {children}
      </div>
    </dialog>,
    document.body,
  );
}

interface ConfirmProps extends Omit<Props, 'full'> {
  action: string;
  danger?: boolean;
  onConfirm: () => void;
}

/** Asks for a second tap before an action that cannot be undone. It closes before the action runs. */
export function Confirm({ title, action, danger, onConfirm, onClose, children }: ConfirmProps) {
  function confirm() {
    onClose();
    onConfirm();
  }
  return (
    <Dialog title={title} onClose={onClose}>
      {children}
      <div className="stack tight">
        <Button variant={danger ? 'danger' : 'primary'} onClick={confirm}>
          {action}
        </Button>
        <Button onClick={onClose}>{t.common.cancel}</Button>
      </div>
    </Dialog>
  );
}
