import { ZoomIn, ZoomOut } from 'lucide-preact';
import { useState } from 'preact/compat';
import { t } from '../i18n';
import { Button } from './Button';
import { Dialog } from './Dialog';

export interface Source {
  src: string;
  alt: string;
}

/** A picture that fills the screen and can be magnified. Its description is not shown: it may give away an answer. */
export function Lightbox({ src, alt, onClose }: Source & { onClose: () => void }) {
  const [zoomed, setZoomed] = useState(false);
  return (
    <Dialog full noHeading title={alt || t.picture.title} onClose={onClose}>
      <div className={zoomed ? 'lightbox zoomed' : 'lightbox'} tabIndex={0}>
        <img src={src} alt={alt} />
      </div>
      <Button icon={zoomed ? ZoomOut : ZoomIn} onClick={() => setZoomed(!zoomed)}>
        {zoomed ? t.picture.zoomOut : t.picture.zoomIn}
      </Button>
    </Dialog>
  );
}

/** A square preview that opens a Lightbox. */
export function Thumbnail({ src, alt }: Source) {
  const [open, setOpen] = useState(false);
  return (
    <>
      <button
        type="button"
        className="thumbnail"
        aria-label={t.picture.enlarge({ hasDescription: !!alt, description: alt })}
        onClick={() => setOpen(true)}
      >
        <img src={src} alt="" loading="lazy" />
      </button>
      {open && <Lightbox src={src} alt={alt} onClose={() => setOpen(false)} />}
    </>
  );
}
