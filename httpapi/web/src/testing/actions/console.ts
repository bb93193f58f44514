/** Every action of the console that changes something. The server's data is that of the API's examples. */

import { screen, within } from '@testing-library/preact/pure';
import { zipSync } from 'fflate';
import { userDataUrl } from '../../admin/ui/help';
import type { Hunt, Schemas } from '../../data/model';
import {
  cluster,
  editor,
  frame,
  hunts,
  inbox,
  live,
  online,
  owners,
  prizes,
  report,
  results,
  storage,
  teams,
  time,
  visits,
} from '../../i18n/console';
import { at, HOUR, MINUTE } from '../clock';
import { ADMIN, choose, oldTown, openConsole, team } from '../console';
import { CLEAN_REHEARSAL, openEditor, openSection, prepareEditor, store, stored, upload } from '../editor';
import { button, field, fill, front, press, user } from '../page';
import { example, json, problem, server, type Reply, type Route } from '../server';
import type { Action } from './action';

const HUNT = '/v1/hunts/{hunt}';
const TEAM = `${HUNT}/teams/{team}`;
const ITEM = `${HUNT}/inbox/{item}`;
const PRIZE = `${HUNT}/prizes/{prize}`;
const EDIT = `PUT ${HUNT}`;
const STATE = `POST ${HUNT}/state`;
const CHANGE = `POST ${HUNT}/changes`;

type Step = string | RegExp | (() => unknown);

/** Returns an `open` that shows a path of the console, and takes some steps. A name is that of a button to press. */
function page(path: string, ...steps: Step[]) {
  return async () => {
    await openConsole(path);
    for (const step of steps) await (typeof step === 'function' ? step() : press(step));
  };
}

const inHunt = (path: string, ...steps: Step[]) => page(`h/old-town/${path}`, ...steps);

/** Returns an `open` that first changes the server's responses. */
function given(...parts: [...(() => unknown)[], Action['open']]) {
  return async () => {
    for (const part of parts) await part();
  };
}

const serving =
  <R extends Route>(route: R, changes: Partial<Reply<R>>) =>
  () =>
    server.on(route, example(route, changes) as never);
const hunt = (changes: Partial<Hunt>, document = {}) => serving(`GET ${HUNT}`, oldTown(changes, document));
const typing = (label: string | RegExp, text: string) => () => fill(field(label), text);
const choosing = (menu: string, item: string) => () => choose(menu, item);
const first = (name: string | RegExp) => () => within(front()).getAllByRole('button', { name })[0]!;
const clicking = (find: () => HTMLElement) => () => user.click(find());

/** The inbox has one item, which the server's responses leave as it is. */
function inboxWith(fields: Partial<Schemas['InboxItem']>) {
  return () => {
    const names = { id: 'red.1', team: 'red', team_name: 'Foxes' };
    const item = { ...names, kind: 'photo', state: 'open', at: at(0), text: 'Oak', ...fields } as const;
    server.on(`GET ${HUNT}/inbox`, { inbox: [item], open: 1 });
    server.on(`GET ${ITEM}`, { ...item, guesses: [] });
  };
}

const openAnswer = inboxWith({ form: 'text' });
const question = inboxWith({ kind: 'question' });
const selectPhoto = clicking(() => screen.getByRole('checkbox', { name: /Pose like the statue/ }));
const latePhoto = { id: 4, type: 'guess', clue: 'statue', claimed_at: at(0), at: at(0) } as const;
const latePhotos = [
  hunt({ occasion: 'photos' }),
  serving(`GET ${HUNT}/late_play`, {
    teams: [{ team: 'red', name: 'Foxes', undecided: 1, actions: [{ ...latePhoto, media: 'ab'.repeat(32) }] }],
  }),
] as const;

const JUDGING: Action[] = [
  {
    name: 'accept an answer',
    files: ['inbox/items'],
    route: `POST ${ITEM}/accept`,
    open: given(openAnswer, inHunt('inbox', typing(inbox.bonus, '2'))),
    control: inbox.accept,
  },
  {
    name: 'reject an answer',
    files: ['inbox/items'],
    route: `POST ${ITEM}/reject`,
    open: given(openAnswer, inHunt('inbox', typing(inbox.note, 'Too short'))),
    control: inbox.reject,
  },
  {
    name: 'answer a question',
    files: ['inbox/items'],
    route: `POST ${ITEM}/answer`,
    open: given(question, inHunt('inbox', typing(inbox.reply, 'Until six'))),
    control: inbox.send,
  },
  {
    name: 'undo a decision',
    files: ['inbox/items'],
    route: `POST ${ITEM}/reopen`,
    open: given(openAnswer, inHunt('inbox', inbox.accept)),
    control: inbox.undo,
  },
  {
    name: 'take over an item',
    files: ['inbox/items'],
    route: `POST ${ITEM}/claim`,
    open: given(
      inboxWith({ form: 'text', claim: { judge: 'Ada', mine: false, expires_at: at(HOUR) } }),
      inHunt(
        'inbox',
        clicking(() => screen.getByText('Ada')),
      ),
    ),
    control: inbox.takeOver,
  },
  {
    name: 'change a bonus in the gallery',
    files: ['inbox/items'],
    route: `POST ${HUNT}/inbox:decide`,
    open: inHunt('gallery', selectPhoto, typing(inbox.bonus, '7')),
    control: inbox.accept,
  },
  {
    name: 'hide a photo',
    files: ['inbox/items'],
    route: `POST ${ITEM}/hide`,
    open: inHunt('gallery'),
    control: /^Hide/,
  },
  {
    name: 'turn the slideshow off',
    files: ['inbox/Sharing', 'data/hunt'],
    route: EDIT,
    open: inHunt('gallery'),
    control: () => field(/^Slideshow/),
  },
  {
    name: 'add a late photo',
    files: ['inbox/LatePhotos', 'data/change'],
    route: CHANGE,
    open: given(...latePhotos, inHunt('gallery')),
    control: inbox.gallery.late.add,
  },
  {
    name: 'mark an answer right',
    files: ['results/reportQuery'],
    route: `POST ${HUNT}/rejudge`,
    open: inHunt('results/report'),
    control: report.marks.label({ mark: report.marks.wrong, answer: 'cast iron' }),
  },
  {
    name: 'rejudge',
    files: ['repair/RejudgeDialog'],
    route: `POST ${HUNT}/rejudge`,
    open: inHunt('results', live.rejudge.action),
    control: live.rejudge.apply,
  },
  {
    name: 'add a nudge',
    files: ['repair/NudgeDialog'],
    route: EDIT,
    open: inHunt('live/guesses', clicking(first(/nudge/i)), typing(live.wrong.reply, 'Almost')),
    control: live.wrong.addNudge,
  },
];

const draft = hunt({ state: 'draft' });
const pause = { from: at(-2 * HOUR), until: at(-HOUR) };
const more = (item: string) => choosing(live.clock.more, item);
const withoutLocation = () => {
  const finding = { code: 'needs_https', clue: 'tower', path: 'clues', text: 'needs HTTPS' } as const;
  server.on('POST /v1/hunts:rehearse', { ...CLEAN_REHEARSAL, findings: [finding] });
};
const onDesktop = () => {
  server.on('GET /v1/whoami', { ...ADMIN, desktop: true });
  const outages = [{ hunt: 'old-town', title: 'The Trail', slept: true, ...pause }];
  server.on('GET /v1/cluster/site', example('GET /v1/cluster/site', { disruptions: { outages } }));
};

const RUNNING: Action[] = [
  {
    name: 'start',
    files: ['live/schedule'],
    route: STATE,
    open: given(draft, serving(`GET ${HUNT}/starts`, { teams: 0 }), inHunt('live', live.start.action)),
    control: live.start.action,
  },
  {
    name: 'start, and move the teams’ starts',
    files: ['live/schedule'],
    route: CHANGE,
    open: given(
      draft,
      serving(`GET ${HUNT}/starts`, { first: at(-HOUR), last: at(-HOUR) }),
      inHunt('live', live.start.action),
    ),
    control: live.start.action,
  },
  {
    name: 'replace locations by codes',
    files: ['live/NeedsLocation'],
    route: EDIT,
    open: given(draft, withoutLocation, inHunt('live', live.start.action)),
    control: live.needsLocation.useCodes,
  },
  {
    name: 'open to visitors',
    files: ['visits/VisitsPage'],
    route: STATE,
    open: given(hunt({ state: 'draft', registration: 'visitors' }), inHunt('visits')),
    control: visits.open,
  },
  {
    name: 'pause',
    files: ['live/schedule'],
    route: STATE,
    open: inHunt('live', live.pause.action),
    control: live.pause.action,
  },
  {
    name: 'announce a pause',
    files: ['live/schedule'],
    route: CHANGE,
    open: inHunt('live', live.pause.action, typing(live.pause.reason, 'Thunder')),
    control: live.pause.action,
  },
  {
    name: 'resume',
    files: ['live/schedule'],
    route: STATE,
    open: given(hunt({ state: 'paused' }), inHunt('live')),
    control: live.resume.action,
  },
  {
    name: 'extend',
    files: ['live/schedule'],
    route: EDIT,
    open: inHunt('live', live.extend.action),
    control: live.extend.action,
  },
  {
    name: 'freeze',
    files: ['live/schedule'],
    route: CHANGE,
    open: inHunt('live', live.freeze.action),
    control: live.freeze.confirm,
  },
  {
    name: 'end, and hold the results',
    files: ['live/schedule'],
    route: CHANGE,
    open: inHunt('live', live.end.action),
    control: live.end.confirm,
  },
  {
    name: 'reopen',
    files: ['live/schedule'],
    route: CHANGE,
    open: given(hunt({ state: 'closed', stopped_at: at(-MINUTE) }), inHunt('live', live.resume.reopen)),
    control: live.resume.reopen,
  },
  {
    name: 'discard all play',
    files: ['live/BackToDraft'],
    route: CHANGE,
    open: inHunt('live', live.reset.action, typePhrase),
    control: live.reset.action,
  },
  {
    name: 'enter a pause',
    files: ['live/PausesDialog'],
    route: `POST ${HUNT}/pauses`,
    open: inHunt('live', more(live.pauses.title), typing(live.pauses.from, '2026-01-02T02:00')),
    control: live.pauses.action,
  },
  {
    name: 'remove a pause',
    files: ['live/PausesDialog'],
    route: `DELETE ${HUNT}/pauses`,
    open: given(hunt({ pauses: [pause] }), inHunt('live', more(live.pauses.title))),
    control: /^Remove/,
  },
  {
    name: 'give back the time of a sleep',
    files: ['frame/Disruptions'],
    route: `POST ${HUNT}/pauses`,
    open: given(onDesktop, inHunt('gallery')),
    control: /^Give back/,
  },
  {
    name: 'repair the time',
    files: ['repair/TimeWarning'],
    route: `POST ${HUNT}/time/repair`,
    open: given(serving(`GET ${HUNT}/time`, { log_time: at(HOUR), ahead: true }), inHunt('gallery', time.action)),
    control: time.action,
  },
  {
    name: 'announce',
    files: ['live/Notices'],
    route: `POST ${HUNT}/notices`,
    open: inHunt('live', live.notices.action, typing(live.notices.text, 'Lunch')),
    control: live.notices.send,
  },
  {
    name: 'help a team from the grid',
    files: ['live/CellDialog'],
    route: `POST ${TEAM}/adjustments`,
    open: inHunt('live', clicking(first(/^The Tower:/)), live.cell.actions.solve),
    control: live.cell.actions.solve,
  },
  {
    name: 'open joining',
    files: ['live/Joining'],
    route: EDIT,
    open: given(hunt({ occasion: 'lesson' }), inHunt('live')),
    control: live.joining.open,
  },
  {
    name: 'add a screen',
    files: ['live/ScreensDialog'],
    route: `POST ${HUNT}/displays`,
    open: inHunt('live', more(live.screens.action), typing(live.screens.name, 'Hall')),
    control: live.screens.invite,
  },
  {
    name: 'revoke a screen',
    files: ['live/ScreensDialog'],
    route: `DELETE ${HUNT}/displays/{display}`,
    open: inHunt('live', more(live.screens.action)),
    control: /^Revoke/,
  },
];

/** Types the phrase that a dialog asks for, if it does. */
async function typePhrase(phrase: unknown = 'old-town') {
  const label = frame.typeToConfirm({ phrase: String(phrase) });
  if (within(front()).queryByLabelText(label)) await fill(field(label), String(phrase));
}

const ofTeam = (...steps: Step[]) => inHunt('teams/red', ...steps);
const adjustment = {
  seq: 1,
  at: at(0),
  type: 'adjustment',
  kind: 'points',
  adjustment: '1',
  points: 5,
  score: 5,
} as const;
const pastedTeam = { line: 1, team: { id: 'owls', name: 'Owls' } };
const pasting = (row: object) =>
  given(
    serving('POST /v1/team-imports', { header: false, columns: [], rows: [row as never], notes: [] }),
    inHunt('teams', teams.paste.open, typing('One team on each line', 'Owls')),
  );

const TEAMS: Action[] = [
  {
    name: 'add a team',
    files: ['teams/forms'],
    route: `POST ${HUNT}/teams`,
    open: inHunt('teams', teams.add.open, typing(teams.fields.name, 'Owls')),
    control: teams.add.action,
  },
  {
    name: 'add a list of teams',
    files: ['teams/PasteDialog'],
    route: CHANGE,
    open: pasting(pastedTeam),
    control: teams.paste.action({ n: 1 }),
  },
  {
    name: 'plan starts',
    files: ['teams/PlanDialog'],
    route: CHANGE,
    open: given(
      draft,
      () => server.on(`GET ${HUNT}/teams`, { teams: [team('Owls')] }),
      inHunt('teams', choosing(teams.starts, teams.plan.title)),
    ),
    control: teams.plan.action({ n: 1 }),
  },
  {
    name: 'shift starts',
    files: ['teams/ShiftStarts'],
    route: `POST ${HUNT}/teams:shift`,
    open: inHunt('live', more(teams.shift.title)),
    control: teams.shift.action,
  },
  {
    name: 'edit a team',
    files: ['teams/forms'],
    route: `PATCH ${TEAM}`,
    open: ofTeam(teams.edit.open, typing(teams.fields.name, 'Vixens')),
    control: teams.edit.action,
  },
  {
    name: 'adjust points',
    files: ['teams/AdjustDialog'],
    route: `POST ${TEAM}/adjustments`,
    open: ofTeam(teams.adjust.open, typing(teams.adjust.units.points, '5'), typing(teams.adjust.reason, 'Costume')),
    control: teams.adjust.action,
  },
  {
    name: 'undo an adjustment',
    files: ['teams/AdjustDialog'],
    route: `DELETE ${TEAM}/adjustments/{adjustment}`,
    open: given(() => server.on(`GET ${TEAM}/timeline`, { events: [adjustment] }), ofTeam()),
    control: /^Undo/,
  },
  ...(
    [
      ['code', `POST ${TEAM}/join_code`],
      ['signOut', `POST ${TEAM}/token`],
      ['reset', `POST ${TEAM}/reset`],
      ['delete', `DELETE ${TEAM}`],
    ] as const
  ).map(([what, route]) => ({
    name: `${what} of a team`,
    files: ['teams/TeamPage'],
    route,
    open: ofTeam(choosing(teams.more, teams.confirm[what].action), () => typePhrase('The Red Foxes')),
    control: teams.confirm[what].action,
  })),
  {
    name: 'open a party',
    files: ['hiding/HidePage'],
    route: CHANGE,
    open: given(
      hunt({ occasion: 'party', state: 'draft' }, { occasion: 'party' }),
      serving(`GET ${HUNT}/teams`, { teams: [] }),
      inHunt('hide'),
    ),
    control: editor.hiding.sheet.open,
  },
  {
    name: 'start a party again',
    files: ['hiding/HidePage'],
    route: CHANGE,
    open: given(
      hunt({ occasion: 'party' }, { occasion: 'party' }),
      serving(`GET ${HUNT}/teams`, { teams: [team('Owls', { join_code: 'CODE' })] }),
      inHunt('hide', editor.hiding.sheet.reset, typePhrase),
    ),
    control: editor.hiding.sheet.reset,
  },
];

const mug = example(`GET ${HUNT}/prizes`).prizes[0]!;
const prize = (changes: Partial<Schemas['Prize']>) =>
  serving(`GET ${HUNT}/prizes`, { prizes: [{ ...mug, ...changes }] });
const ofWinner = (item: string) => inHunt('prizes', choosing(prizes.actionsFor({ team: 'The Red Foxes' }), item));
const scanning = [prizes.scan.open, prizes.scan.handheld, typing(prizes.scan.ticket, 'ticket')];
const held = { teams: 1, addresses: [{ teams: 1, first: { team: 'red', team_name: 'Foxes', solved_at: at(0) } }] };

const PRIZES: Action[] = [
  {
    name: 'give a prize',
    files: ['prizes/Give'],
    route: `POST ${PRIZE}/awards`,
    open: inHunt('prizes', prizes.give.action),
    control: prizes.give.confirm,
  },
  {
    name: 'approve held wins',
    files: ['prizes/Held'],
    route: `POST ${PRIZE}/approve`,
    open: given(prize({ per_address: 1 }), serving(`GET ${PRIZE}/held`, held), inHunt('prizes')),
    control: prizes.held.action,
  },
  {
    name: 'resume a prize',
    files: ['prizes/PrizesPage'],
    route: `POST ${PRIZE}/resume`,
    open: given(prize({ suspended: true }), inHunt('prizes', prizes.resume.action, typing(prizes.resume.skip, '0'))),
    control: prizes.resume.action,
  },
  {
    name: 'collect a prize',
    files: ['prizes/Winners'],
    route: `POST ${PRIZE}/winners/{team}/collect`,
    reply: () => example(`POST ${PRIZE}/winners/{team}/collect`, { already_collected: false }),
    open: ofWinner(prizes.collect.action),
    control: prizes.collect.action,
  },
  {
    name: 'undo a collection',
    files: ['prizes/Winners'],
    route: `POST ${PRIZE}/winners/{team}/uncollect`,
    open: given(prize({ winners: [{ ...mug.winners![0]!, collected_at: at(0) }] }), ofWinner(prizes.collect.undo)),
    control: prizes.collect.undo,
  },
  {
    name: 'take a prize back',
    files: ['prizes/Winners'],
    route: `POST ${PRIZE}/winners/{team}/revoke`,
    open: ofWinner(prizes.revoke.action),
    control: prizes.revoke.action,
  },
  {
    name: 'redeem a ticket',
    files: ['prizes/Scanner'],
    route: `POST ${HUNT}/prizes:redeem`,
    open: inHunt('prizes', ...scanning),
    async approach() {
      if (!screen.queryByRole('button', { name: prizes.scan.next })) return;
      await press(prizes.scan.next);
      await fill(field(prizes.scan.ticket), 'ticket');
    },
    control: prizes.collect.action,
    unknown: prizes.scan.unknown,
  },
  {
    name: 'undo a redemption',
    files: ['prizes/Scanner'],
    route: `POST ${HUNT}/prizes:unredeem`,
    open: inHunt('prizes', ...scanning, prizes.collect.action),
    control: prizes.collect.undo,
  },
];

const technical = clicking(() => screen.getByText(results.technical));

const RESULTS: Action[] = [
  {
    name: 'publish the results',
    files: ['results/ResultsPage'],
    route: `POST ${HUNT}/reveal`,
    open: given(hunt({ frozen: true, freeze_at: at(-HOUR) }), inHunt('results', results.publish.action)),
    control: results.publish.action,
  },
  {
    name: 'accept claimed times',
    files: ['results/LatePlay'],
    route: CHANGE,
    open: given(
      hunt({ offline: 'all' }),
      inHunt(
        'results',
        results.late.review,
        clicking(() => field(new RegExp(`^${results.late.claimed.label}`))),
      ),
    ),
    control: results.late.acceptSome,
  },
  {
    name: 'erase',
    files: ['results/Erasure'],
    route: `POST ${HUNT}/erase`,
    open: inHunt('results', results.erase.open, typePhrase),
    control: results.erase.action,
  },
  {
    name: 'add a webhook',
    files: ['results/Webhooks'],
    route: `POST ${HUNT}/webhooks`,
    open: inHunt('results', technical, results.webhooks.add, typing(results.webhooks.url, 'https://example.org/hook')),
    control: results.webhooks.add,
  },
  {
    name: 'take over a webhook',
    files: ['results/Webhooks'],
    route: `POST ${HUNT}/webhooks/{webhook}/takeover`,
    open: inHunt('results', technical, results.webhooks.takeOverLabel({ url: 'https://example.org/hook' })),
    control: results.webhooks.takeOver,
  },
  {
    name: 'remove a webhook',
    files: ['results/Webhooks'],
    route: `DELETE ${HUNT}/webhooks/{webhook}`,
    open: inHunt('results', technical, results.webhooks.removeLabel({ url: 'https://example.org/hook' })),
    control: results.webhooks.remove,
  },
  {
    name: 'change the storage budget',
    files: ['frame/Storage'],
    route: `PUT ${HUNT}/budget`,
    open: inHunt('results', technical, storage.change, typing(storage.field, '128')),
    control: storage.save,
  },
];

const ofHunt = (item: string, ...steps: Step[]) =>
  page('', choosing(hunts.actions({ hunt: 'The Old Town Trail' }), item), ...steps);
const tree = { id: 'old-town', languages: ['en', 'de'], clues: [{ id: 'tree', answers: ['oak'] }] };
const likeEditor = () => server.forget(EDIT, 'POST /v1/hunts:validate');
const inEditor = (query: string, ...steps: (() => unknown)[]) =>
  given(likeEditor, () => openEditor(tree, query), ...(steps as [() => never]));
const playing = () => press(editor.play.title);
const menuItem = (name: string | RegExp) => () => screen.getAllByRole('menuitem', { name })[0]!;
const invitation = '#invitation=cairn_i_tk-judge.secret';
const asCreator = () => server.on('GET /v1/whoami', { role: 'creator', token_id: 'tk-c1', owner: 'ow-1' });

const archive = () => new File([zipSync({ 'manifest.json': new Uint8Array() }) as BlobPart], 'hunt.zip');
const withArchive = (...steps: Step[]) =>
  given(
    prepareEditor,
    page('new/more', () => upload(button(editor.create.choose), archive()), ...steps),
  );

const HUNTS: Action[] = [
  {
    name: 'make a hunt',
    files: ['editor/server'],
    route: 'POST /v1/hunts',
    open: given(
      () => server.forget('POST /v1/imports', 'POST /v1/hunts:validate'),
      prepareEditor,
      page('new/more', typing(editor.create.name, 'Walk')),
    ),
    control: editor.create.submitList,
  },
  {
    name: 'import an archive',
    files: ['editor/upload'],
    route: 'POST /v1/archives',
    open: withArchive(),
    control: editor.create.submit,
    unknown: frame.errors.offline,
  },
  {
    name: 'erase the overdue data of an archive',
    files: ['editor/NewPage'],
    route: `POST ${HUNT}/erase`,
    open: given(
      serving('POST /v1/archives', { created: true, overdue_teams: 1, warnings: [] }),
      withArchive(editor.create.submit),
    ),
    control: editor.create.eraseOverdue,
  },
  {
    name: 'save the editor’s draft',
    files: ['editor/server'],
    route: EDIT,
    reply: () => store(stored()),
    open: inEditor('clue=tree', typing('Title', 'The oak')),
    control: 'Save',
  },
  {
    name: 'upload a file',
    files: ['editor/upload'],
    route: `POST ${HUNT}/media`,
    open: inEditor('clue=tree'),
    control: first(/picture/i),
    file: () => new File(['picture'], 'oak.png', { type: 'image/png' }),
    unknown: frame.errors.offline,
  },
  {
    name: 'import translations',
    files: ['editor/forms/Languages'],
    route: `POST ${HUNT}/texts`,
    open: inEditor('', () => openSection('Languages')),
    control: editor.languages.import,
    file: () => new File(['Tree,Baum'], 'texts.csv'),
  },
  {
    name: 'turn address search on',
    files: ['editor/views/FindPlace'],
    route: 'PATCH /v1/cluster/site',
    open: given(
      likeEditor,
      serving('GET /v1/addresses', { enabled: false, service: 'example.org', addresses: [] }),
      () =>
        openEditor({ id: 'old-town', map: { tiles: 'https://tile.openstreetmap.org/{z}/{x}/{y}.png' } }, 'view=map'),
      choosing(editor.map.more, editor.map.find),
    ),
    control: online.search.turnOn,
  },
  {
    name: 'let time pass for the test team',
    files: ['editor/views/PlayView'],
    route: `POST ${TEAM}/adjustments`,
    open: inEditor('', playing),
    approach: () => press(editor.play.wait),
    control: menuItem(/./),
  },
  {
    name: 'reset the test team',
    files: ['editor/views/PlayView'],
    route: `POST ${TEAM}/reset`,
    open: inEditor('', playing),
    approach: () => press(editor.play.more),
    control: menuItem(editor.play.reset),
  },
  {
    name: 'check the test team in',
    files: ['editor/views/PlayView'],
    route: `POST ${TEAM}/submissions`,
    open: given(() => openEditor(oldTown().document!), playing),
    approach: () => press(editor.play.more),
    control: menuItem(/The Tower/),
  },
  {
    name: 'duplicate',
    files: ['hunts/Duplicate'],
    route: `POST ${HUNT}/copies`,
    open: ofHunt(hunts.duplicate.action),
    control: hunts.duplicate.action,
  },
  {
    name: 'run again',
    files: ['hunts/RunAgain'],
    route: `POST ${HUNT}/runs`,
    open: ofHunt(hunts.runs.action),
    control: hunts.runs.create,
  },
  {
    name: 'begin the next class',
    files: ['hunts/RunAgain'],
    route: `POST ${HUNT}/runs`,
    open: given(hunt({ occasion: 'lesson', state: 'closed' }), inHunt('live', /^Next class|^Run again/)),
    control: /^Create/,
  },
  {
    name: 'name a run',
    files: ['hunts/RunAgain'],
    route: EDIT,
    open: ofHunt(hunts.runs.rename, typing(hunts.runs.name, '7b')),
    control: hunts.runs.save,
  },
  {
    name: 'move to the trash',
    files: ['hunts/Trash'],
    route: `POST ${HUNT}/trash`,
    open: ofHunt(hunts.delete.action),
    control: hunts.trash.move,
  },
  {
    name: 'restore from the trash',
    files: ['hunts/Trash'],
    route: `POST ${HUNT}/untrash`,
    open: page(''),
    control: hunts.trash.restore,
  },
  {
    name: 'restore the hunt of the page',
    files: ['hunts/InTrash'],
    route: `POST ${HUNT}/untrash`,
    open: given(() => server.on(`GET ${HUNT}`, problem(404, 'not_found', { reason: 'in_trash' })), inHunt('gallery')),
    control: hunts.trash.restore,
  },
  {
    name: 'delete for good',
    files: ['hunts/Trash'],
    route: `DELETE ${HUNT}`,
    open: page('', hunts.trash.deleteNow, () => typePhrase('new-town')),
    control: hunts.delete.action,
  },
  {
    name: 'invite a colleague',
    files: ['frame/ColleaguesDialog'],
    route: `POST ${HUNT}/colleagues`,
    open: inHunt('gallery', frame.colleagues.title, typing(frame.colleagues.name, 'Ada')),
    control: frame.colleagues.invite,
  },
  {
    name: 'revoke a colleague',
    files: ['frame/ColleaguesDialog'],
    route: `DELETE ${HUNT}/colleagues/{colleague}`,
    open: inHunt('gallery', frame.colleagues.title),
    control: frame.access.revokeLabel({ name: 'Grace' }),
  },
  {
    name: 'accept an invitation',
    files: ['data/invitation'],
    route: 'POST /v1/invitations:accept',
    open: given(() => server.on('GET /v1/session/oidc', {}), page(invitation)),
    control: frame.invitation.accept,
  },
  {
    name: 'add an invitation to a creator’s hunts',
    files: ['frame/InvitationPage'],
    route: 'POST /v1/invitations:attach',
    open: given(asCreator, serving('POST /v1/invitations:accept', { hunt: 'old-town' }), page(invitation)),
    control: frame.invitation.accept,
  },
];

const ofOwner = (...steps: Step[]) => page('owners/ow-1', ...steps);
const node = example('GET /v1/cluster').nodes[0]!;

const ADMINISTRATION: Action[] = [
  {
    name: 'invite an owner',
    files: ['owners/dialogs'],
    route: 'POST /v1/owners:invite',
    open: page('owners', owners.invite.action, typing(owners.name, 'Ada')),
    control: owners.invite.create,
  },
  {
    name: 'change the limits of all owners',
    files: ['owners/OwnersPage'],
    route: 'PATCH /v1/cluster/quota',
    open: page('owners', owners.quota.forAll, typing(owners.quota.hunts, '5')),
    control: owners.quota.save,
  },
  {
    name: 'suspend an owner',
    files: ['owners/OwnerPage'],
    route: 'PATCH /v1/owners/{owner}',
    open: ofOwner(owners.suspend.action),
    control: owners.suspend.action,
  },
  {
    name: 'lift a suspension',
    files: ['owners/OwnerPage'],
    route: 'PATCH /v1/owners/{owner}',
    open: given(serving('GET /v1/owners/{owner}', { suspended_at: at(0) }), ofOwner()),
    control: owners.suspend.lift,
  },
  {
    name: 'delete an owner',
    files: ['owners/OwnerPage'],
    route: 'DELETE /v1/owners/{owner}',
    open: ofOwner(owners.delete.action, () => typePhrase('Ms. Rivera')),
    control: owners.delete.action,
  },
  {
    name: 'restore an owner’s hunt',
    files: ['owners/OwnerPage'],
    route: `POST ${HUNT}/untrash`,
    open: given(serving('GET /v1/owners/{owner}', { trash: ['fair'] }), ofOwner()),
    control: hunts.trash.restore,
  },
  {
    name: 'revoke an owner’s sign-in',
    files: ['owners/OwnerPage'],
    route: 'DELETE /v1/tokens/{id}',
    open: ofOwner(frame.access.revoke),
    control: frame.access.revoke,
  },
  {
    name: 'transfer a hunt',
    files: ['owners/dialogs'],
    route: `POST ${HUNT}/transfer`,
    open: ofOwner(owners.transfer.title({ hunt: 'The Old Town Trail' }), () =>
      user.selectOptions(field(owners.transfer.to), 'admin'),
    ),
    control: owners.transfer.action,
  },
  {
    name: 'create a token',
    files: ['cluster/Tokens'],
    route: 'POST /v1/tokens',
    open: page('cluster/tokens', cluster.tokens.create),
    control: cluster.tokens.createAction,
  },
  {
    name: 'revoke a token',
    files: ['cluster/Tokens'],
    route: 'DELETE /v1/tokens/{id}',
    open: page('cluster/tokens', cluster.tokens.revokeLabel({ id: 'tk-org' })),
    control: cluster.tokens.revoke,
  },
  {
    name: 'drain a node',
    files: ['cluster/ClusterPage'],
    route: 'POST /v1/cluster/nodes/{node}/drain',
    open: given(serving('GET /v1/cluster', { nodes: [node, { ...node, id: 'B', name: 'n2' }] }), page('cluster')),
    control: `${cluster.drain} n2`,
  },
  {
    name: 'keep this server’s data',
    files: ['cluster/BackupWarnings'],
    route: 'POST /v1/cluster/backups/accept',
    open: given(
      serving('GET /v1/cluster', { warnings: [{ code: 'backup_ahead', message: 'Ahead.' }] }),
      page('cluster', cluster.mismatch.open),
    ),
    control: cluster.mismatch.accept,
  },
  {
    name: 'remove the public address',
    files: ['online/OnlinePage'],
    route: 'PATCH /v1/cluster/site',
    open: given(
      () => server.on(`GET ${userDataUrl}` as Route, new Response('')),
      serving('GET /v1/cluster/site', { public_url: 'https://example.org' }),
      page('online', online.remove.action),
    ),
    control: online.remove.action,
  },
];

/** Gives every route its example, for a hunt with nothing to warn about. */
function serveExamples(): void {
  server.allowExamples();
  server.on('GET /v1/whoami', ADMIN);
  server.on(`GET ${HUNT}`, json(oldTown(), 200, { ETag: '"2"' }));
  server.on('POST /v1/hunts:rehearse', CLEAN_REHEARSAL);
}

export const CONSOLE_ACTIONS = [
  ...JUDGING,
  ...RUNNING,
  ...TEAMS,
  ...PRIZES,
  ...RESULTS,
  ...HUNTS,
  ...ADMINISTRATION,
].map((action): Action => ({
  unknown: frame.maybeSaved,
  ...action,
  files: action.files.map((file) => `admin/${file}`),
  open: given(serveExamples, action.open),
}));
