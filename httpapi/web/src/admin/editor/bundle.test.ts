import { strToU8, unzipSync, zipSync } from 'fflate';
import { expect, test } from 'vitest';
import { packPage } from './bundle';

function zipOf(...names: string[]) {
  const data = zipSync(Object.fromEntries(names.map((name) => [name, strToU8(name)])));
  return new File([data as Uint8Array<ArrayBuffer>], 'page.zip');
}

const namesIn = async (file: File) => Object.keys(unzipSync(await (await packPage([file])).bytes()));

test('a page has its index at the root, and nothing hidden or outside', async () => {
  const zip = zipOf('maze/index.html', 'maze/js/a.js', 'maze/.env', '__MACOSX/maze/x', 'hunt.yaml');
  expect(await namesIn(zip)).toEqual(['index.html', 'js/a.js']);
  expect(await namesIn(new File(['<p>'], 'maze.html'))).toEqual(['index.html']);
});

test('a mistake is explained', async () => {
  await expect(namesIn(zipOf('main.html'))).rejects.toThrow('index.html');
  await expect(namesIn(new File(['text'], 'broken.zip'))).rejects.toThrow('index.html');
  await expect(namesIn(zipOf('index.html', 'hunt.yaml'))).rejects.toThrow('answers');
  await expect(namesIn(zipOf(...Array.from({ length: 1001 }, (_, i) => `f${i}`)))).rejects.toThrow('at most');
});
