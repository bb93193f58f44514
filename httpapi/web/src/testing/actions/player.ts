/** Every action of the player app that changes something. */

import { screen } from '@testing-library/preact/pure';
import { vi } from 'vitest';
import { t } from '../../i18n';
import type { Update } from '../backend';
import { advance, SECOND } from '../clock';
import { field, fill, press } from '../page';
import { backend, clue, JOIN_CODE, openApp, sendPhoto } from '../player';
import { example, server } from '../server';
import type { Action } from './action';

const TEAM = '/v1/hunts/{hunt}/teams/{team}';
const GAME = ['player/data/game'];

const tree = (fields = {}): Update => ({ clues: [clue('tree', fields)] });

/** Makes the app send guesses in requests, which the fake server can delay. */
async function withoutSocket(): Promise<void> {
  vi.stubGlobal(
    'WebSocket',
    class {
      onclose?: () => void;
      constructor() {
        setImmediate(() => this.onclose?.());
      }
      close() {}
    },
  );
  server.on(`GET ${TEAM}/changes`, ({ query }) =>
    query.version === backend.changes().version ? new Promise(() => {}) : backend.changes(),
  );
  backend.closeSockets();
  await advance(30 * SECOND);
}

/** A confirmation closes with its press, unless the failure has brought it back. */
const confirming = (name: string | RegExp) => async () => screen.queryByRole('dialog') ?? (await press(name));

function signedOut(path: string, state: Update) {
  backend.signedIn = false;
  return openApp(path, state);
}

const ACTIONS: Action[] = [
  {
    name: 'join',
    files: GAME,
    route: 'POST /v1/hunts/{hunt}/join',
    reply: () => ((backend.signedIn = true), { team: backend.team, title: backend.hunt.title }),
    open: () => signedOut(`join#${JOIN_CODE}`, tree()),
    control: 'Join team',
  },
  {
    name: 'create a team',
    files: GAME,
    route: 'POST /v1/hunts/{hunt}/teams',
    reply: () => example('POST /v1/hunts/{hunt}/teams', { team: backend.team }),
    async open() {
      await signedOut('#register=pub', { hunt: { registration: 'code' }, ...tree() });
      await fill(field('Team name'), 'Sales');
    },
    control: 'Create team',
  },
  {
    name: 'start the clock',
    files: GAME,
    route: `POST ${TEAM}/start`,
    open: () => openApp('', { hunt: { clock: { start: 'team' } }, team: { clock: { state: 'ready' } } }),
    approach: confirming(t.lobby.start),
    control: t.lobby.confirm,
  },
  {
    name: 'guess',
    files: ['data/outbox'],
    route: `POST ${TEAM}/submissions`,
    reply: ({ headers }) => example(`POST ${TEAM}/submissions`, { key: headers.get('Idempotency-Key')! }),
    open: () => openApp('clues/tree', tree()).then(withoutSocket),
    approach: () => fill(field('Your answer'), 'oak'),
    control: 'Submit',
    isQueued: true,
    unknown: '1 to send',
  },
  {
    name: 'take a free hint',
    files: GAME,
    route: `POST ${TEAM}/hints`,
    open: () => openApp('clues/tree', tree({ hints: [{ id: 'leaf', cost: 0, taken: false }] })),
    control: /^Reveal hint/,
  },
  {
    name: 'skip a clue',
    files: GAME,
    route: `POST ${TEAM}/skips`,
    open: () => openApp('clues/tree', tree({ skip: { cost: 1 } })),
    approach: confirming('Skip'),
    control: /^Skip/,
  },
  {
    name: 'spend a key',
    files: GAME,
    route: `POST ${TEAM}/purchases`,
    open: () => openApp('', { team: { keys: 1 }, offers: [{ id: 'vault', title: 'The Vault', key_cost: 1 }] }),
    approach: confirming('Unlock “The Vault”'),
    control: 'Spend 1 key',
  },
  {
    name: 'ask the organizers',
    files: GAME,
    route: `POST ${TEAM}/requests`,
    async open() {
      await openApp('clues/tree', tree());
      await press(t.questions.ask);
      await fill(field(t.questions.about({ clue: 'The tree' })), 'Which tree?');
    },
    control: t.questions.send,
  },
  {
    name: 'take a photo back',
    files: GAME,
    route: `POST ${TEAM}/withdrawals`,
    async open() {
      await openApp('clues/tree', { hunt: { privacy: { withdrawals: true } }, ...tree({ kinds: ['photo'] }) });
      backend.willJudge('correct');
      await sendPhoto();
    },
    approach: confirming('Take back'),
    control: 'Take back',
    takesNewKey: true,
  },
  {
    name: 'sign out',
    files: GAME,
    route: 'DELETE /v1/session',
    reply: () => backend.endSession(),
    open: () => openApp('team', tree()),
    approach: confirming(t.team.signOut),
    control: t.team.signOut,
  },
];

export const PLAYER_ACTIONS = ACTIONS.map((action): Action => ({ unknown: t.errors.offline, ...action }));
