import { ChevronLeft, ChevronRight, Download } from 'lucide-preact';
import { useEffect, useRef } from 'preact/compat';
import type { Schemas } from '../../data/model';
import { sharedPhotoUrl } from '../../data/page';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Dialog } from '../../ui/Dialog';
import { Loading } from '../../ui/Empty';

export type Photo = Schemas['SharedPhoto'];

export const captionOf = ({ team_name, clue_title }: Photo) => `${team_name} - ${clue_title}`;

/** The pixels that a finger must travel sideways to turn to another photo. */
const SWIPE = 50;

interface Props {
  /** Absent while its page loads. */
  photo?: Photo;
  newer?: () => void;
  older?: () => void;
  onClose: () => void;
}

/** One photo or video in full. Buttons, arrow keys and swipes lead to its neighbors. */
export function Viewer({ photo, newer, older, onClose }: Props) {
  const [left, right] = document.dir === 'rtl' ? [older, newer] : [newer, older];
  useEffect(() => {
    function onKey({ key, target }: KeyboardEvent) {
      if (target instanceof HTMLVideoElement) return; // the keys seek
      if (key === 'ArrowLeft') left?.();
      if (key === 'ArrowRight') right?.();
    }
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });

  // Two fingers zoom, and a finger on a zoomed page pans. Neither is a swipe.
  const startX = useRef<number>(undefined);
  function beginSwipe({ touches }: TouchEvent) {
    const isZooming = touches.length > 1 || (visualViewport?.scale ?? 1) > 1;
    startX.current = isZooming ? undefined : touches[0]!.clientX;
  }
  function endSwipe({ changedTouches }: TouchEvent) {
    const moved = startX.current === undefined ? 0 : changedTouches[0]!.clientX - startX.current;
    if (Math.abs(moved) > SWIPE) (moved > 0 ? left : right)?.();
  }

  const src = photo && sharedPhotoUrl(photo.media);
  // The browser adds the file's extension, unless the name has a dot.
  const fileName = photo && captionOf(photo).replaceAll('.', '');
  return (
    <Dialog full title={photo?.team_name ?? t.tabs.album} onClose={onClose}>
      {photo?.form === 'video' ? (
        <video key={src} className="lightbox" src={src} controls autoPlay playsInline />
      ) : (
        <div className="lightbox album-photo" onTouchStart={beginSwipe} onTouchEnd={endSwipe}>
          {photo ? <img key={src} src={src} alt={captionOf(photo)} /> : <Loading />}
        </div>
      )}
      <p dir="auto" role="status">
        {photo?.clue_title}
      </p>
      <div className="album-controls row">
        <Button aria-label={t.album.newer} disabled={photo && !newer} onClick={newer}>
          <ChevronLeft className="directional" />
        </Button>
        <a className="button secondary" href={src} download={fileName}>
          <Download /> {t.album.save}
        </a>
        <Button aria-label={t.album.older} disabled={photo && !older} onClick={older}>
          <ChevronRight className="directional" />
        </Button>
      </div>
    </Dialog>
  );
}
