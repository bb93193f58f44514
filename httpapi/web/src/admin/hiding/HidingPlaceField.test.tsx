import { cleanup } from '@testing-library/preact/pure';
import { expect, test } from 'vitest';
import { expectAccessible, screen, server, textOf, user, within } from '../../testing';
import { choose, field, openConsole, press, team } from '../../testing/console';
import { openEditor, save, store, stored, type, type HuntDocument } from '../../testing/editor';
import { saved } from '../../testing/randomEdits';
import { itemsOf } from '../editor/items';
import type { JsonObject } from '../editor/json';
import { sheetsOf } from '../editor/trial';
import { hidingProblems } from './problems';
import { stopsFor, texts, writeHunt } from './trail';

/** Opens a party with the fridge, the shoe and the bed at the form of a clue. */
async function openClue(n: number) {
  const { document } = writeHunt(stopsFor(['fridge', 'shoe', 'bed'], 'readers'), 'Party');
  const party = saved({ ...document, id: 'party', order: 'fixed' });
  await openEditor(party as HuntDocument, `clue=${itemsOf(party, 'clues')[n - 1]!.id}`);
}

/** Saves the draft, opens the page to print, and returns the entries of its list. */
async function printFor(...teams: string[]) {
  await save();
  store(saved(stored() as JsonObject) as HuntDocument);
  server.on('GET /v1/hunts/{hunt}/teams', { teams: teams.map((name) => team(name, { join_code: name })) });
  cleanup();
  await openConsole('h/party/hide');
  return within(screen.getByRole('list', { name: 'What to hide where' })).getAllByRole('listitem');
}

test('a clue that is rewritten for another place loses the picture, and keeps its hints with one warning', async () => {
  await openClue(2);
  expect(field('Hiding place')).toHaveValue('Inside a shoe');

  await type('Task', 'Where do letters arrive?');
  expect(field('Hiding place')).toHaveAccessibleDescription(/Does it still lead to this place\?/);
  await expectAccessible();
  await type('Hiding place', 'In the *red* mailbox');
  const [, second] = await printFor('Foxes');

  expect(textOf(second!)).toMatch(/^2\s*In the \*red\* mailbox$/);
  expect(second!.querySelector('img')).toBeNull();
  expect(stored().clues![1]!.hints).toHaveLength(2);
  expect(stored().stations![1]!.code).toBe('CODE-hiding-shoe');
  expect(screen.getAllByText(/This still leads to the earlier hiding place/)).toHaveLength(1);
});

test('a new task for the same place is confirmed, and a more exact place keeps the picture and the hints', async () => {
  await openClue(2);
  await type('Task', 'What has laces?');
  await press('It is right');
  expect(field('Hiding place')).not.toHaveAccessibleDescription(/Does it still/);

  await type('Hiding place', 'In Dad’s left shoe');
  const [, second] = await printFor('Foxes');

  expect(second!.querySelector('img')).not.toBeNull();
  expect(stored().clues![1]!.hints).toHaveLength(2);
});

test('another name for the same place is confirmed, until the place changes again', async () => {
  await openClue(2);
  await type('Hiding place', 'In Dad’s sneaker');
  expect(field('Task')).toHaveAccessibleDescription(/earlier hiding place/);

  await press('The task and the hints fit this place');
  await save();
  expect(hidingProblems(stored() as JsonObject)).toEqual([]);

  await type('Hiding place', 'In the shed');
  expect(field('Task')).toHaveAccessibleDescription(/earlier hiding place/);
});

test('Play it yourself names each slip by its place, and never by a riddle or an id', async () => {
  await openClue(1);
  await choose('Actions for this clue', 'Duplicate');
  expect(screen.queryByText(/hiding-fridge/)).toBeNull();
  await press('Add a clue');
  await type('Task', 'I spin your socks.');
  await type('Hiding place', 'In the washing machine');
  await save();

  const titles = sheetsOf(saved(stored() as JsonObject)).map(({ title }) => title);

  const [fridge, shoe, bed] = [texts.fridge.spot, texts.shoe.spot, texts.bed.spot];
  expect(titles).toEqual([fridge, 'Place of clue 2', shoe, bed, 'In the washing machine']);
});

test('a new clue is printed without a place until it has one, and the page leads to the field', async () => {
  await openClue(1);
  await press('Add a clue');
  await type('Task', 'I spin your socks.');
  const list = await printFor('Foxes');
  expect(textOf(list[3]!)).toContain('No hiding place yet for “I spin your socks.”');

  await user.click(screen.getByRole('link', { name: 'I spin your socks. › Hiding place' }));
  await type('Hiding place', 'In the washing machine');

  expect(textOf((await printFor('Foxes'))[3]!)).toMatch(/^4\s*In the washing machine\s*\+\sTreasure$/);
});

test('a duplicate gets a slip of its own', async () => {
  await openClue(1);
  await choose('Actions for this clue', 'Duplicate');
  expect(field('Task')).toHaveAccessibleDescription(/Clue 1 has the same task/);
  expect(field('Hiding place')).toHaveAccessibleDescription(/Say where you hide/);

  await type('Task', 'Look in the washing machine');
  await type('Hiding place', 'Washing machine');
  const list = await printFor('Foxes');

  expect(list).toHaveLength(4);
  expect(textOf(screen.getAllByRole('figure')[1]!.querySelector('.markdown')!)).toBe('Look in the washing machine');
});

test('a deleted clue takes its place along, and several teams get their start slips and instructions', async () => {
  await openClue(2);
  server.on('GET /v1/hunts/{hunt}/stats', { clues: [] } as never);
  await choose('Actions for this clue', 'Delete');
  await printFor('Foxes', 'Owls');

  expect(stored().stations!.map(({ title }) => title)).toEqual([texts.fridge.spot, texts.bed.spot]);
  const captions = screen.getAllByRole('figure').map((slip) => textOf(slip.querySelector('figcaption')!));
  expect(captions).toEqual(['Start: Foxes', 'Start: Owls', '1', '2']);
  expect(screen.getByText(/give each team its start slip/)).toBeVisible();
  expect(screen.getByText(/Leave every slip where it is, also a right one/)).toBeVisible();
  expect(screen.getByRole('link', { name: 'Teams' })).toBeVisible();
});
