import { perform } from '../../ui/action';
import { downloadAfterSaving } from '../../ui/unsaved';
import { fetchAny, saveFile } from '../data/api';
import { toastError } from '../ui/toast';

/**
 * Handles a click on the link to a table. The server computes a whole table before it responds, and a browser shows
 * nothing of a download until then. The console therefore fetches the file in an action, which shows its progress.
 */
export function saveTable(event: { currentTarget: HTMLAnchorElement; preventDefault(): void }): void {
  event.preventDefault();
  const link = event.currentTarget;
  const { href, download: name } = link;
  const save = async () => saveFile(name, await (await fetchAny(href)).blob());
  downloadAfterSaving(link, () => perform(save, toastError, true));
}
