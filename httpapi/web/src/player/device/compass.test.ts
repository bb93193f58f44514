import { expect, test } from 'vitest';
import { headingOf } from './compass';

const flat = { absolute: true, alpha: 0, beta: 0, gamma: 0 };
const iPhone = { absolute: false, alpha: 17, webkitCompassHeading: 30, webkitCompassAccuracy: 10 };

test.each([
  ['flat, facing west', { alpha: 90 }, 0, 270],
  ['upright, where alpha and gamma turn about one axis', { alpha: 60, beta: 90, gamma: 30 }, 0, 270],
  ['tilted in landscape, with its top to the north', { gamma: -60 }, 90, 90],
  ['an iPhone', iPhone, 0, 30],
  ['an iPhone in landscape', iPhone, -90, 300],
])('%s', (_, event, screenAngle, want) => {
  expect(headingOf({ ...flat, ...event }, screenAngle)).toBeCloseTo(want);
});

test.each([{ absolute: false }, { alpha: null }, { ...iPhone, webkitCompassAccuracy: -1 }])('%j has none', (event) => {
  expect(headingOf({ ...flat, ...event }, 0)).toBeUndefined();
});
