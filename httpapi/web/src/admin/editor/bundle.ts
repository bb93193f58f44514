/** Makes the upload of an interactive page, as zipfs.LoadBundle does in Go. */

import { unzipSync, zipSync, type Zippable } from 'fflate';
import { editor as editorText } from '../../i18n/console';
import { UserError } from '../data/errors';

const MAX_FILES = 1000;
const MAX_MIB = 64;
const INDEX = 'index.html';

const isPublished = (path: string) => !/(^|\/)(\.[^/]|__MACOSX\/)|\/$/.test(path);
const bytesOf = async (file: File) => new Uint8Array(await file.arrayBuffer());

/** Returns a filter for the files to publish. It throws once they exceed a limit, before they are read. */
function newFilter() {
  let count = 0;
  let bytes = 0;
  return (path: string, size: number) => {
    if (!isPublished(path)) return false;
    count++;
    bytes += size;
    if (count <= MAX_FILES && bytes <= MAX_MIB << 20) return true;
    throw new UserError(editorText.interactive.tooLarge({ files: MAX_FILES, size: MAX_MIB }));
  };
}

async function unzip(file: File) {
  const accept = newFilter();
  try {
    return Object.entries(unzipSync(await bytesOf(file), { filter: (f) => accept(f.name, f.originalSize) }));
  } catch (error) {
    throw error instanceof UserError ? error : new UserError(editorText.interactive.noIndex);
  }
}

function read(files: File[]) {
  const accept = newFilter();
  const pathOf = (file: File) => file.webkitRelativePath || (/\.html?$/i.test(file.name) ? INDEX : file.name);
  const published = files.filter((file) => accept(pathOf(file), file.size));
  return Promise.all(published.map(async (file) => [pathOf(file), await bytesOf(file)] as const));
}

/** Packs a folder's files, a zip archive or one HTML file. It keeps only the outermost folder that has an index. */
export async function packPage(files: File[]): Promise<Blob> {
  const zipped = files.length === 1 && /\.zip$/i.test(files[0]!.name);
  const entries = await (zipped ? unzip(files[0]!) : read(files));
  const indexes = entries.map(([path]) => path).filter((path) => `/${path}`.endsWith(`/${INDEX}`));
  const root = indexes.sort((a, b) => a.length - b.length)[0]?.slice(0, -INDEX.length);
  if (root === undefined) throw new UserError(editorText.interactive.noIndex);
  const bundle: Zippable = {};
  for (const [path, data] of entries.filter(([path]) => path.startsWith(root))) {
    if (/(^|\/)hunt\.ya?ml$/.test(path)) throw new UserError(editorText.interactive.hasHunt);
    // Only an uncompressed file can be served in ranges, or searched for secrets. A zip archive opts out of the latter.
    bundle[path.slice(root.length)] = [data, { level: zipped && /\.(html?|m?js|json|txt)$/.test(path) ? 6 : 0 }];
  }
  return new Blob([zipSync(bundle, { mtime: new Date(2000, 0) }) as Uint8Array<ArrayBuffer>]);
}
