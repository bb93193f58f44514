/**
 * Drops the second half of a double press. On a fast link the first press has finished before the second arrives, which
 * would then undo a switch, or hit whatever has taken the first control's place: the next item, or a dialog's button.
 */

import { pageLifetime } from '../data/live';

/** For this many milliseconds, a person has not seen a change of the screen. It is the usual limit of a double click. */
export const REACTION_TIME = 500;

/** Two taps of one finger can be this many pixels apart. */
const SAME_PLACE = 16;

interface Press {
  /** The key, or else the position of the pointer. */
  key?: string;
  x: number;
  y: number;
  control: Element;
  /** The value of performance.now() until which a repetition is unintended. */
  until: number;
  startedAction?: boolean;
}

let last: Press | undefined;

/** Call it once, when the page starts. */
export function guardPresses(): void {
  const first = { capture: true, signal: pageLifetime };
  addEventListener('click', onClick, first);
  addEventListener('keydown', onKey, first);
  addEventListener('beforeinput', forget, first); // whoever has typed since the last press means the next press
}

/** Returns the control that was last pressed, if it is still on the page. */
export function pressedControl(): Element | undefined {
  return last?.control.isConnected ? last.control : undefined;
}

/** Notes that the last press has started an action, so that repeating it at once must not start another. */
export function noteAction(): void {
  if (last && performance.now() < last.until) last.startedAction = true;
}

/** Notes that other controls may now be under the pointer, as when a slow response has arrived. */
export function noteNewControls(): void {
  if (last) last.until = performance.now() + REACTION_TIME;
}

function forget(): void {
  last = undefined;
}

function onClick(event: MouseEvent): void {
  // A key or a script has caused this click. Space clicks only when it is released.
  if (event.detail === 0) return noteNewControls();

  // A click on a label is followed by a click on its control.
  const target = event.target as Element;
  const control = target.closest('button, a, input') ?? target.closest('label')?.control ?? target;
  const [x, y] = [event.clientX, event.clientY];
  const samePlace = last && !last.key && Math.hypot(x - last.x, y - last.y) <= SAME_PLACE;

  // A control without an action, such as the arrow of a slideshow, can be pressed at any speed.
  if (samePlace && (last!.startedAction || last!.control !== control) && dropIfEarly(event)) return;
  last = { x, y, control, until: performance.now() + REACTION_TIME };
}

function onKey(event: KeyboardEvent): void {
  const { key } = event;
  const control = event.target as Element;
  const isTyping = key !== 'Enter' && control.matches('input, textarea');

  if (key === last?.key && last?.startedAction && !isTyping && dropIfEarly(event)) return;
  last = { key, x: NaN, y: NaN, control, until: performance.now() + REACTION_TIME };
}

/** Drops a repetition of the last press, unless the person has had time to look. It returns whether it has. */
function dropIfEarly(event: Event): boolean {
  const keyIsHeld = (event as KeyboardEvent).repeat;
  if (performance.now() >= last!.until && !keyIsHeld) return false;
  event.preventDefault();
  event.stopImmediatePropagation();
  return true;
}
