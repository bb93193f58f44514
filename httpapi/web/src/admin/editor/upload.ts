import { ApiError, asApiError } from '../../data/api';
import { credentials } from '../../data/credentials';
import type { Problem, Schemas } from '../../data/model';
import { apiUrl, languageHeader } from '../data/api';

type Query = Parameters<typeof apiUrl>[1];
type Progress = (fraction: number) => void;

/**
 * Posts a file to a path of the API, and returns the response's body. It uses XMLHttpRequest, because fetch does not
 * report the progress of an upload. It rejects with an ApiError.
 */
export function postFile<T>(path: string, query: Query, file: Blob, onProgress: Progress): Promise<T> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open('POST', apiUrl(path, query));
    request.responseType = 'json';
    request.setRequestHeader('Content-Type', 'application/octet-stream');
    request.setRequestHeader(...languageHeader);
    for (const [name, value] of Object.entries(credentials())) request.setRequestHeader(name, value);
    request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / (total || 1));
    request.onloadend = () => {
      const { status, response } = request as { status: number; response: Problem | null };
      if (response && status < 300) resolve(response as T);
      else if (response?.type?.startsWith('urn:cairn:')) reject(new ApiError(response));
      else if (status === 413)
        reject(new ApiError({ type: 'about:blank', title: 'Too large', status, code: 'too_large' }));
      else reject(asApiError(undefined));
    };
    request.send(file);
  });
}

/** Which metadata the server removes from a file: that of a picture, of whatever has any, or of a page's files. */
export type Cleaning = 'picture' | 'clean' | 'page';

/** Stores a file of a hunt. Without cleaning, it is kept byte for byte. */
export function uploadMedia(hunt: string, file: Blob, onProgress: Progress, cleaning?: Cleaning) {
  const query = { [cleaning ?? 'keep_metadata']: true };
  return postFile<Schemas['Media']>(`/v1/hunts/${hunt}/media`, query, file, onProgress);
}

const decode = (base64: string) => new Blob([Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))]);

/** Stores the files of a template or an import. The progress is that of all files, with the name of the current one. */
export async function uploadFiles(
  hunt: string,
  files: Schemas['ImportFile'][],
  onProgress?: (progress: { name: string; fraction: number }) => void,
) {
  for (const [i, { path, data }] of files.entries()) {
    await uploadMedia(hunt, decode(data), (sent) => onProgress?.({ name: path, fraction: (i + sent) / files.length }));
  }
}

/** The end of a zip file that is searched for its directory, which takes about 120 bytes for each file. */
const DIRECTORY_BYTES = 4 << 20;

/** Describes an archive that Cairn exported, which is a zip file with manifest.json. Other files give undefined. */
export async function inspectExport(file: Blob): Promise<{ hasResults: boolean } | undefined> {
  const tail = new TextDecoder('latin1').decode(await file.slice(-DIRECTORY_BYTES).arrayBuffer());

  // An entry of the central directory is a signature, 42 bytes with the length of the name at offset 28, and the name
  // (APPNOTE.TXT, section 4.3.12).
  function lists(name: string): boolean {
    const length = String.fromCharCode(name.length, 0);
    return new RegExp(`PK\x01\x02.{24}${length}.{16}${name.replace('.', '\\.')}`, 's').test(tail);
  }
  if (!lists('manifest.json')) return undefined;

  // The hunt file and the events are the first entries. With very many photos, they precede the part that was read.
  const isWholeDirectory = lists('hunt.yaml') || lists('hunt.json');
  return { hasResults: lists('events.ndjson') || !isWholeDirectory };
}
