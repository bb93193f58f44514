import { useLayoutEffect, useRef, useState } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Markdown } from '../../ui/Markdown';
import './clues.css';

/** The first lines of a text that stands above what the team has to do next, and a button that shows the rest. */
export function Excerpt({ text }: { text: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [open, setOpen] = useState(false);
  const [cut, setCut] = useState(false);

  // The text grows when its pictures load, and with the size of the font.
  useLayoutEffect(() => {
    const element = box.current!;
    const measure = () => setCut(element.scrollHeight > element.clientHeight + 1);
    const observer = new ResizeObserver(measure);
    observer.observe(element.firstElementChild!);
    measure();
    return () => observer.disconnect();
  }, [text]);

  function readOn() {
    setOpen(true);
    box.current?.focus({ preventScroll: true }); // the button is about to disappear
  }
  return (
    <div className="excerpt" data-open={open} data-cut={cut && !open}>
      {/* A keyboard can reach a link in the part that is hidden. */}
      <div ref={box} tabIndex={-1} onFocus={({ target }) => target !== box.current && cut && setOpen(true)}>
        <Markdown text={text} />
      </div>
      {cut && !open && (
        <Button variant="quiet" onClick={readOn}>
          {t.story.readOn}
        </Button>
      )}
    </div>
  );
}
