import { expect, test } from 'vitest';
import { findCategories } from './categories';

const categories = [
  { id: 'vet', title: 'Super veterans' },
  { id: 'mixed', title: 'Mixed' },
  { id: 'm60', title: 'Men, 60 and over' },
];

test.each([
  ['super veterans; Mixed,', ['vet', 'mixed']],
  ['mixed vet', ['mixed', 'vet']],
  ['Men, 60 and over', ['m60']],
  ['Mixed, Juniors', undefined],
])('the cell %s names its categories', (cell, ids) => {
  expect(findCategories({ categories }, cell)).toEqual(ids);
});
