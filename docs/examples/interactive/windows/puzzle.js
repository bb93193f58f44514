// A nonogram. The team's state says which windows are lit, such as {"0,1": true}.

import { fitHeight, guess, onState, update } from './cairn.js'; // Cairn provides this file

const { letters, rows, columns } = await (await fetch('puzzle.json')).json();
const table = document.querySelector('table');
const status = document.querySelector('p');

const add = (parent, tag, properties) => parent.appendChild(Object.assign(document.createElement(tag), properties));
const addLine = (row, scope, groups) => ({ header: add(row, 'th', { scope, textContent: groups }), groups, keys: [] });

const heading = table.insertRow();
heading.insertCell();
const lines = columns.map((groups) => addLine(heading, 'col', groups));
const windows = rows.flatMap((groups, y) => {
  const row = table.insertRow();
  const line = addLine(row, 'row', groups);
  lines.push(line);
  return [...letters[y]].map((letter, x) => {
    const key = `${y},${x}`;
    line.keys.push(key);
    lines[x].keys.push(key);
    const button = add(row.insertCell(), 'button', { textContent: letter });
    button.onclick = () => light(key, button.getAttribute('aria-pressed') !== 'true');
    return { key, letter, button };
  });
});

function matches({ keys, groups }, lit) {
  const pattern = keys.map((key) => (lit[key] ? '#' : ' ')).join('');
  return (pattern.match(/#+/g) ?? []).map((group) => group.length).join(' ') === groups;
}

const message = (lit) => windows.map(({ key, letter }) => (lit[key] ? letter : '')).join('');

async function light(key, on) {
  try {
    const lit = await update((state) => ({ ...state, [key]: on }));
    // Only the phone that completes the grid sends the answer.
    if (lines.every((line) => matches(line, lit))) await guess(message(lit));
  } catch (error) {
    if (error.code !== 'clue_closed') status.textContent = error.message;
  }
}

onState((state) => {
  const lit = state ?? {};
  for (const { key, button } of windows) button.setAttribute('aria-pressed', !!lit[key]);
  for (const line of lines) line.header.classList.toggle('matches', matches(line, lit));
  status.textContent = message(lit) || 'Tap a window to light it.';
});
fitHeight();
