import { ScanLine } from 'lucide-preact';
import { flushSync, lazy, useRef, useState, type ComponentProps } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Boundary } from '../frame/Boundary';
import { parseLink } from '../links';
import { useLinkBases } from '../openedLinks';

const Viewfinder = lazy(() => import('./Viewfinder'));

interface Props extends ComponentProps<typeof Button> {
  /** Any other QR code is explained and not passed on. */
  expect: 'station' | 'join';
  onCode: (code: string) => void;
}

/** Opens the scanner. If the player chooses to type instead, the text field of the button's form gets the focus. */
export function ScanButton({ expect, onCode, ...rest }: Props) {
  const [open, setOpen] = useState(false);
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

  return (
    <>
      <Button ref={button} icon={ScanLine} onClick={() => setOpen(true)} {...rest} />
      {open && (
        <Dialog full title={t.scanner.title} onClose={() => setOpen(false)}>
          <Boundary>
            <Viewfinder onText={onText} onType={onType} />
          </Boundary>
        </Dialog>
      )}
    </>
  );
}
