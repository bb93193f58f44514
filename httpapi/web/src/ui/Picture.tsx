import { Play, ZoomIn, ZoomOut } from 'lucide-preact';
import { useEffect, useRef, useState } from 'preact/compat';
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

interface ThumbnailProps extends Source {
  video?: boolean;
  /** Whether to ask the server for a small copy, which it makes only for staff and of shared photos. */
  small?: boolean;
}

/** A square preview that opens a Lightbox, or plays a video. */
export function Thumbnail({ src, alt, video, small }: ThumbnailProps) {
  const [open, setOpen] = useState(false);
  if (video) return <VideoThumbnail src={src} alt={alt} />;
  return (
    <>
      <button
        type="button"
        className="thumbnail"
        aria-label={t.picture.enlarge({ hasDescription: !!alt, description: alt })}
        onClick={() => setOpen(true)}
      >
        <img src={small ? `${src}${src.includes('?') ? '&' : '?'}thumbnail=true` : src} alt="" loading="lazy" />
      </button>
      {open && <Lightbox src={src} alt={alt} onClose={() => setOpen(false)} />}
    </>
  );
}

function VideoThumbnail({ src, alt }: Source) {
  const [open, setOpen] = useState(false);
  // Videos have no lazy loading, and browsers limit the number of players on a page.
  const [visible, setVisible] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setVisible(entries.at(-1)!.isIntersecting));
    observer.observe(button.current!);
    return () => observer.disconnect();
  }, []);
  const label = t.picture.play({ description: alt });
  return (
    <>
      <button ref={button} type="button" className="thumbnail clip" aria-label={label} onClick={() => setOpen(true)}>
        {/* Without a start time, Safari shows no frame. */}
        {visible && <video src={`${src}#t=0.1`} preload="metadata" muted playsInline aria-hidden="true" />}
        <Play />
      </button>
      {open && (
        <Dialog full title={alt} onClose={() => setOpen(false)}>
          <video className="lightbox" src={src} controls autoPlay playsInline />
        </Dialog>
      )}
    </>
  );
}
