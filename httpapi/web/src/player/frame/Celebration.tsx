import { createPortal, useEffect, useState } from 'preact/compat';
import { chime } from '../device/chime';
import { playsSound } from '../settings';
import { usePlay } from '../usePlay';
import './celebration.css';

const PIECES = { solve: 40, finish: 110 };
const COLORS = ['#ff7a1a', '#f7c948', '#3fb56b', '#3d9be9', '#ee5a8f', '#9a6bea'];

/** The last piece of celebration.css has fallen by then. */
const DURATION_MS = 4500;

interface Props {
  of: keyof typeof PIECES;
  /** Without sound and vibration. */
  silent?: boolean;
}

/** Throws confetti over the screen when it is mounted, and plays a tune. It never covers a control from a tap. */
export function Celebration({ of, silent }: Props) {
  const { team } = usePlay();
  const [pieces, setPieces] = useState(() => confetti(PIECES[of]));
  useEffect(() => {
    // A visitor may be in a museum, among people who are not playing.
    if (!silent && !team.visitor && playsSound.get()) chime(of);
    const timer = setTimeout(() => setPieces([]), DURATION_MS);
    return () => clearTimeout(timer);
  }, []);

  if (pieces.length === 0) return null;
  return createPortal(
    <div className="confetti" data-of={of} aria-hidden="true">
      {pieces.map((style, i) => (
        <i key={i} style={style} />
      ))}
    </div>,
    document.body,
  );
}

/** Returns the style of each piece: its color, and how far, how high and when it flies. */
function confetti(count: number) {
  return Array.from({ length: count }, (_, i) => ({
    background: COLORS[i % COLORS.length],
    '--sideways': (Math.random() * 2 - 1).toFixed(2),
    '--height': Math.random().toFixed(2),
    '--order': (i / count).toFixed(2),
  }));
}
