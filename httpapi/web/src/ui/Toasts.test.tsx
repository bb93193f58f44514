import { expect, test } from 'vitest';
import { render, screen, settle, user } from '../testing';
import { clearToasts, showToast, Toasts } from './Toasts';

function placeAt(element: Element, top: number) {
  element.getBoundingClientRect = () => ({ top, bottom: top + 50, left: 0, right: 100 }) as DOMRect;
}

test.each([
  ['covers', 720, true],
  ['does not cover', 300, false],
])('toasts move to the top only if their place %s the control in use', async (_, top, moves) => {
  clearToasts();
  await render(
    <>
      <button type="button">Accept</button>
      <Toasts role="status" />
    </>,
  );
  placeAt(screen.getByRole('status'), 700);
  placeAt(screen.getByRole('button'), top);

  await user.click(screen.getByRole('button'));
  showToast('Accepted', 5000);
  await settle();

  expect(screen.getByRole('status').hasAttribute('data-top')).toBe(moves);
});
