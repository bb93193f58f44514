import { Download } from 'lucide-preact';
import { hunts } from '../../i18n/console';
import { Dialog } from '../../ui/Dialog';
import type { Hunt } from '../data';
import { UnsavedNotice } from '../editor/UnsavedNotice';
import { COPY_FILE, copyUrl } from '../results/downloads';

const text = hunts.give;

export function GiveCopyDialog({ hunt, onClose }: { hunt: Hunt; onClose: () => void }) {
  return (
    <Dialog title={text.action} onClose={onClose}>
      <p>{text.contents}</p>
      <p className="muted">{text.help}</p>
      <UnsavedNotice hunt={hunt.id} />
      <a className="button primary" href={copyUrl(hunt.id)} download={COPY_FILE}>
        <Download /> {text.download}
      </a>
    </Dialog>
  );
}
