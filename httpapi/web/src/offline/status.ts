/** How ready a phone is for offline play. The player app imports this module at once, so it imports nothing. */

export type Obstacle = 'storage' | 'insecure' | 'browser' | 'reload' | 'server';

export type Status =
  | { state: 'checking' }
  /** The app is counted in files, the rest in bytes. A total of 0 is unknown. */
  | { state: 'app' | 'files'; done: number; total: number }
  | { state: 'blocked'; obstacle: Obstacle }
  | { state: 'ready'; size: number; incomplete: boolean; persistent: boolean };

export const WAITING: Status = { state: 'files', done: 0, total: 0 };
