import { ApiError, asApiError, baseUrl } from '../../data/api';
import type { Problem } from '../../data/model';

/**
 * Posts a file to a path of the API, and returns the response's body. It uses XMLHttpRequest, because fetch does not
 * report the progress of an upload. It rejects with an ApiError.
 */
export function postFile<T>(path: string, file: Blob, onProgress: (fraction: number) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    const request = new XMLHttpRequest();
    request.open('POST', baseUrl + path);
    request.responseType = 'json';
    request.setRequestHeader('Content-Type', 'application/octet-stream');
    request.upload.onprogress = ({ loaded, total }) => onProgress(loaded / (total || 1));
    request.onloadend = () => {
      const { status, response } = request as { status: number; response: Problem | null };
      if (response && status < 300) resolve(response as T);
      else if (response?.type?.startsWith('urn:cairn:')) reject(new ApiError(response));
      else if (status === 413) reject(new ApiError({ type: 'about:blank', title: 'Too large', status, code: 'too_large' }));
      else reject(asApiError(undefined));
    };
    request.send(file);
  });
}

/** Stores a file of a hunt, and returns its media id. */
export async function uploadMedia(hunt: string, file: Blob, onProgress: (fraction: number) => void): Promise<string> {
  return (await postFile<{ id: string }>(`/v1/hunts/${hunt}/media`, file, onProgress)).id;
}
