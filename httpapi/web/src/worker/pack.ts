/** Returns the name of the cache in which the app at a URL keeps the readable files of its pack. The page creates it. */
export function packCache(app: string): string {
  return `cairn pack ${app}`;
}
