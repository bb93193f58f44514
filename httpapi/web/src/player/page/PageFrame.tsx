import { useLayoutEffect, useRef, useState } from 'preact/compat';
import { asApiError } from '../data';
import { problemMessage } from '../errors';
import { handle, type Host } from './bridge';
import './page.css';

/** In pixels. */
const MIN_HEIGHT = 48;
const MAX_HEIGHT = 4000;

interface Props extends Omit<Host, 'resize'> {
  url: string;
  title: string;
}

/** The sandboxed frame of an interactive clue. */
export function PageFrame({ url, title, ...rest }: Props) {
  const frame = useRef<HTMLIFrameElement>(null);
  const [height, setHeight] = useState<string>();
  const host = useRef<Host>(null!);
  host.current = {
    ...rest,
    resize: (to) => setHeight(`${Math.ceil(Math.min(Math.max(to, MIN_HEIGHT), MAX_HEIGHT))}px`),
  };

  useLayoutEffect(() => {
    // An opaque origin cannot be named. This page's frame-src keeps other sites out of the frame.
    const post = (message: object) => frame.current?.contentWindow?.postMessage(message, '*');
    function receive({ source, data }: MessageEvent) {
      if (!source || source !== frame.current?.contentWindow || typeof data?.type !== 'string') return;
      const reply = { type: 'cairn:reply', id: data.id };
      handle(host.current, data).then(
        (result) => post({ ...reply, result }),
        (cause) => {
          const { code } = asApiError(cause);
          post({ ...reply, error: { code, message: problemMessage(code) } });
        },
      );
    }
    addEventListener('message', receive);
    const unsubscribe = rest.state.subscribe(() => post({ type: 'cairn:state', ...rest.state.get() }));
    return () => {
      removeEventListener('message', receive);
      unsubscribe();
    };
  }, [rest.state]);

  return (
    <iframe
      ref={frame}
      className="page-frame"
      sandbox="allow-scripts allow-forms"
      referrerPolicy="no-referrer"
      src={url}
      title={title}
      style={{ blockSize: height }}
    />
  );
}
