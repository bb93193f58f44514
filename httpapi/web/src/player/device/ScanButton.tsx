import { ScanLine } from 'lucide-preact';
import { flushSync, lazy, useRef, useState, type ComponentProps } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { FileButton } from '../../ui/FileButton';
import { Boundary } from '../frame/Boundary';
import { parseLink } from '../links';
import { useLinkBases } from '../openedLinks';
import { hasLiveCamera } from './camera';

const Viewfinder = lazy(() => import('./Viewfinder'));

interface Props extends ComponentProps<typeof Button> {
  /** Any other QR code is explained and not passed on. */
  expect: 'station' | 'join';
  onCode: (code: string) => void;
}

/**
 * Opens the scanner or, over plain HTTP, the phone's camera app. If the player chooses to type instead, the text field
 * of the button's form gets the focus.
 */
export function ScanButton({ expect, onCode, ...rest }: Props) {
  const [open, setOpen] = useState(false);
  const [picture, setPicture] = useState<File>();
  const button = useRef<HTMLButtonElement>(null);
  const bases = useLinkBases();

  function onText(text: string) {
    const link = parseLink(text, bases);
    if (link.type !== expect) return t.code.rejected[link.type];
    setOpen(false);
    onCode(link.code);
  }

  function onType() {
    flushSync(() => setOpen(false));
    button.current?.form?.querySelector<HTMLInputElement>('input.input')?.focus();
  }

  function onPicture(file: File) {
    setPicture(file);
    setOpen(true);
  }

  return (
    <>
      {hasLiveCamera ? (
        <Button ref={button} icon={ScanLine} onClick={() => setOpen(true)} {...rest} />
      ) : (
        <FileButton capture ref={button} icon={ScanLine} onFile={onPicture} {...rest} />
      )}
      {open && (
        <Dialog full title={t.scanner.title} onClose={() => setOpen(false)}>
          <Boundary>
            <Viewfinder picture={picture} onText={onText} onType={onType} />
          </Boundary>
        </Dialog>
      )}
    </>
  );
}
