import { createContext } from 'preact/compat';

/** Returns the URL of an upload of the current hunt. The function must be stable across renders. */
export const MediaUrl = createContext<(id: string) => string>(() => '');
