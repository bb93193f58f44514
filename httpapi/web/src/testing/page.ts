/** Showing a component, acting on it as a user, and reading it. */

import { render as mount, screen, within } from '@testing-library/preact/pure';
import { userEvent } from '@testing-library/user-event';
import type { ComponentChild } from 'preact';
import { settle } from './clock';

/** Shows a component, and waits for its first requests. For a page of the console, see openConsole. */
export async function render(component: ComponentChild) {
  const container = document.body.appendChild(Object.assign(document.createElement('div'), { id: 'root' }));
  const view = mount(component, { container, baseElement: document.body });
  await settle();
  return view;
}

/**
 * The user at the page. Each action takes one second of the fake clock (see setup.ts), in which the page sends its
 * requests and shows the responses. A test can therefore check the result at once, and needs no findBy or waitFor.
 */
export const user = userEvent.setup({ delay: null, pointerEventsCheck: 0 });

/** Replaces the text of a field, as if it were pasted. */
export async function fill(field: HTMLElement, text: string): Promise<void> {
  await user.clear(field);
  if (text) await user.paste(text);
}

/** Returns the queries for the open dialog that is on top. With a title, that dialog must have it. */
export function dialog(title?: string | RegExp) {
  return within(screen.getAllByRole('dialog', { name: title }).at(-1)!);
}

/** Returns the text of an element, with a space between the texts of its descendants, as in "1 The Owls 30 points". */
export function textOf(element: Element): string {
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  let text = '';
  for (let node; (node = walker.nextNode());) {
    // Preact makes a node of each part of `{count} points`.
    const continues = node.previousSibling?.nodeType === Node.TEXT_NODE;
    text += (continues ? '' : ' ') + node.textContent;
  }
  return text.replace(/\s+/g, ' ').trim();
}

/** Returns the text of each row in the body of a table. The default is every table of the page. */
export function rows(table: Element = document.body): string[] {
  return [...table.querySelectorAll('tbody tr')].map(textOf);
}

/** Returns what the user can reach: the dialog that is on top, or else the page. */
export function front(): HTMLElement {
  return [...document.querySelectorAll<HTMLElement>('dialog[open]')].at(-1) ?? document.body;
}

/** Returns the text of the dialog that is on top, or else of the page. */
export function shown(): string {
  return textOf(front());
}

export function button(name: string | RegExp): HTMLElement {
  return within(front()).getByRole('button', { name });
}

/** Returns a field, a list of options, a checkbox or a radio button by its label. */
export function field(label: string | RegExp): HTMLInputElement {
  return within(front()).getByLabelText(label, { selector: 'input, select, textarea' });
}

/** Returns the text of each item of a list. */
export function items(list: string): string[] {
  return [...within(front()).getByRole('list', { name: list }).children].map(textOf);
}

export function press(name: string | RegExp): Promise<void> {
  return user.click(button(name));
}
