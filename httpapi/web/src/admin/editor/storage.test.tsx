import { expect, test } from 'vitest';
import { advance, SECOND } from '../../testing';
import type { Draft } from './editor';
import { draftStorage, forgetAllDrafts, huntsWithDrafts } from './storage';

const draft = (title: string): Draft => ({ base: { document: {}, etag: '1' }, document: { title } });

/** Opens the editor in a new tab, which has a sessionStorage of its own. */
async function openTab(hunt = 'park') {
  await advance(SECOND);
  sessionStorage.clear();
  const storage = draftStorage(hunt);
  return { restored: storage.load()?.document.title, store: storage.store };
}

test('the draft of a closed tab outlasts an edit and a save in another tab', async () => {
  const [a, b] = [await openTab(), await openTab()];
  b.store(draft('B'));
  a.store(draft('A'));
  a.store(undefined);

  expect((await openTab()).restored).toBe('B');
});

test('the drafts of two closed tabs are restored in turn, the newer first', async () => {
  const [a, b] = [await openTab(), await openTab()];
  a.store(draft('A, at first'));
  b.store(draft('B'));
  await advance(SECOND);
  a.store(draft('A'));
  expect(huntsWithDrafts()).toEqual(['park']);
  expect((await openTab('par')).restored).toBeUndefined();

  for (const title of ['A', 'B', undefined]) {
    const tab = await openTab();
    expect(tab.restored).toBe(title);
    tab.store(undefined);
  }
});

test('signing out removes the drafts of all tabs', async () => {
  const [a, b] = [await openTab(), await openTab()];
  a.store(draft('A'));
  b.store(draft('B'));

  forgetAllDrafts();
  expect(huntsWithDrafts()).toEqual([]);
});
