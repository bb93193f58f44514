/**
 * What leaving the page would lose: the actions that are being saved, and the text that was typed into an element with
 * the attribute `data-unsent`. That text counts until its field is emptied or removed.
 */

import { pageLifetime } from '../data/live';
import { t } from '../i18n';

type TextField = HTMLInputElement | HTMLTextAreaElement;

const TEXT_FIELD = 'textarea, input:not([type=checkbox], [type=radio], [type=search], [type=file])';

/** Each resolves to whether its action has succeeded. */
const saving = new Set<Promise<boolean>>();
const edited = new WeakSet<EventTarget>();

/** Makes a reload ask, and a download wait. Call it once, when the page starts. */
export function guardUnsaved(): void {
  addEventListener('input', noteEdit, { capture: true, signal: pageLifetime });
  addEventListener('beforeunload', askBeforeUnload, { signal: pageLifetime });
  addEventListener('click', holdDownload, { signal: pageLifetime });
}

/** Counts an action as being saved until it resolves. It must not reject. */
export function trackSaving(succeeded: Promise<boolean>): void {
  saving.add(succeeded);
  void succeeded.then(() => saving.delete(succeeded));
}

/**
 * Calls `proceed` once nothing is being saved, which is usually at once. If an action fails, its error is on the
 * screen and `proceed` is not called, because a file or a printout would lack that change.
 */
export async function afterSaving(proceed: () => unknown): Promise<void> {
  while (saving.size > 0) {
    if ((await Promise.all(saving)).includes(false)) return;
  }
  await proceed();
}

/** Like afterSaving, for the download of a link. Until that has ended, the link is busy and further calls do nothing. */
export function downloadAfterSaving(link: HTMLAnchorElement, download: () => unknown): void {
  if (link.hasAttribute('aria-busy')) return;
  link.setAttribute('aria-busy', 'true');
  void afterSaving(download).then(() => link.removeAttribute('aria-busy'));
}

/** Asks before unsent text in a part of the page is discarded. It returns whether to go on. */
export function mayDiscardText(part: ParentNode = document): boolean {
  return !hasUnsentText(part) || confirm(t.common.discardText);
}

function hasUnsentText(part: ParentNode): boolean {
  const isUnsent = (field: TextField) => edited.has(field) && field.value.trim() && field.closest('[data-unsent]');
  return [...part.querySelectorAll<TextField>(TEXT_FIELD)].some(isUnsent);
}

function noteEdit({ target }: Event): void {
  edited.add(target!);
}

function askBeforeUnload(event: Event): void {
  if (saving.size > 0 || hasUnsentText(document)) event.preventDefault();
}

function holdDownload(event: MouseEvent): void {
  const link = (event.target as Element).closest<HTMLAnchorElement>('a[download]');
  if (!link || saving.size === 0 || event.defaultPrevented) return;
  event.preventDefault();

  // The copy is outside the page, so it also works if the user has moved on to another screen.
  const copy = link.cloneNode() as HTMLAnchorElement;
  downloadAfterSaving(link, () => copy.click());
}
