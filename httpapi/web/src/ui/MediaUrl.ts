import { createContext } from 'preact/compat';

/** Returns the URL of an upload of the current hunt. The function must be stable across renders. */
export const MediaUrl = createContext<(id: string) => string>(() => '');

/** The id of the clue whose texts are shown, or ''. */
export const ShownClue = createContext('');

/** Names the clue in the URL of a download, because clues with the same file may each put another answer into it. */
export function fileUrl(url: string, clue: string): string {
  return !clue || url.startsWith('blob:') || url.includes('?') ? url : `${url}?clue=${clue}`;
}
