import { use, useLayoutEffect, useRef, useState, type MouseEvent } from 'preact/compat';
import './markdown.css';
import { MediaUrl, ShownClue } from './MediaUrl';
import { Lightbox, type Source } from './Picture';
import { renderMarkdown } from './sanitize';

export { MediaUrl };

/** Sanitized Markdown whose pictures can be enlarged. */
export function Markdown({ text }: { text: string }) {
  const ref = useRef<HTMLDivElement>(null);
  const mediaUrl = use(MediaUrl);
  const clue = use(ShownClue);
  const [enlarged, setEnlarged] = useState<Source>();
  useLayoutEffect(() => {
    const fragment = renderMarkdown(text, mediaUrl, clue);
    const formulas = fragment.querySelectorAll<HTMLElement>('[data-math]');
    const grids = fragment.querySelectorAll<HTMLImageElement>('img[title*="×"]');
    const sounds = fragment.querySelectorAll('audio');
    ref.current?.replaceChildren(fragment);
    // If its module cannot be loaded, a formula stays as it was written, and a grid stays a picture.
    if (formulas.length > 0) import('./math').then(({ renderMath }) => renderMath(formulas)).catch(() => {});
    if (grids.length > 0) import('./grid').then(({ addCells }) => grids.forEach(addCells)).catch(() => {});
    if (sounds.length > 0)
      import('./play-button').then(({ addPlayButton }) => sounds.forEach(addPlayButton)).catch(() => {});
  }, [text, mediaUrl, clue]);

  function enlarge({ target }: MouseEvent) {
    const image = (target as Element).closest('button')?.querySelector('img');
    if (image) setEnlarged({ src: image.src, alt: image.alt });
  }
  return (
    <>
      <div ref={ref} className="markdown" dir="auto" onClick={enlarge} />
      {enlarged && <Lightbox {...enlarged} onClose={() => setEnlarged(undefined)} />}
    </>
  );
}
