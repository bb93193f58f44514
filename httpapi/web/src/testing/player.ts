/** Opens the player app in a component test, and does what players often do in it. */

import { screen, within } from '@testing-library/preact/pure';
import { backend, HUNT, type Update } from './backend';
import { loadPage } from './load';
import { fill, press, textOf, user } from './page';

export { backend, clue, conflict, JOIN_CODE, PHOTO, row, station } from './backend';
export { items, press } from './page';
export { phone } from './phone';

/** The path of the player app. */
export const APP = `/h/${HUNT.id}`;

/** Opens the whole app at a path such as "clues/gate". The team has joined, unless `backend.signedIn` is false. */
export function openApp(path: string, state: Update = {}): Promise<void> {
  backend.set(state);
  return loadPage(`${APP}/${path}`, () => import('../player/main'));
}

export function reloadApp(): Promise<void> {
  return loadPage(location.href, () => import('../player/main'));
}

/** Returns the text of the screen, without the status bar and dialogs. */
export function screenText(): string {
  return textOf(document.querySelector('main')!);
}

/** Follows a link on the screen. A list of clues and a toast may both have the link. */
export function follow(link: string | RegExp): Promise<void> {
  return user.click(within(screen.getByRole('main')).getAllByRole('link', { name: link })[0]!);
}

export function openTab(name: string): Promise<void> {
  return user.click(within(screen.getByRole('navigation', { name: 'Sections' })).getByRole('link', { name }));
}

/** Types and submits the answer to the clue on the screen. */
export async function answer(text: string): Promise<void> {
  await fill(screen.getByLabelText('Your answer'), text);
  await press('Submit');
}

/** Types and sends the code of a station, above the list of clues or on a clue's screen. */
export async function sendCode(code: string): Promise<void> {
  await fill(screen.getByLabelText('Station code'), code);
  await user.keyboard('{Enter}');
}

/** Chooses and sends a photo for the clue on the screen. */
export async function sendPhoto(): Promise<void> {
  const input = screen.getByRole('button', { name: 'Choose a picture' }).nextElementSibling as HTMLInputElement;
  await user.upload(input, new File(['picture'], 'picture.jpg', { type: 'image/jpeg' }));
  await press('Send photo');
}

/** Types a team's code on the first screen, and joins the team. */
export async function joinWith(code: string): Promise<void> {
  await fill(screen.getByLabelText('Your code'), code);
  await press('Continue');
  await press('Join team');
}
