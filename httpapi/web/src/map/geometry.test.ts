import { expect, test } from 'vitest';
import { bearing, compassPoint, distance } from './geometry';

// The expected distances are from GeographicLib's GeodSolve.
test.each([
  [0, 0, 0.0009, 0, 99.517],
  [47.20575, 8.5, 47.206, 8.5005, 46.984],
  [-16.8, 179.9995, -16.8, -179.9995, 106.598],
  [78.2232, 15.6267, 78.2232, 15.629, 52.425],
  [51.4779, -0.0015, 51.4779, 0.0015, 208.422],
])('from %d, %d to %d, %d it is %d m', (lat, lon, lat2, lon2, meters) => {
  expect(distance({ lat, lon }, { lat: lat2, lon: lon2 })).toBeCloseTo(meters, 2);
});

test('a distance across the globe is within one percent', () => {
  expect(distance({ lat: 60, lon: 0 }, { lat: 60, lon: 180 }) / 6_695_786).toBeCloseTo(1, 2);
});

test.each([
  [1, 0, 0],
  [1, 1, 1],
  [0, 1, 2],
  [-1, 0, 4],
  [0, -1, 6],
  [1, -0.1, 0],
])('%d, %d lies at compass point %d', (lat, lon, point) => {
  expect(compassPoint(bearing({ lat: 0, lon: 0 }, { lat, lon }))).toBe(point);
});

test('the bearing takes the short way across the antimeridian', () => {
  expect(bearing({ lat: 0, lon: 179.9 }, { lat: 0, lon: -179.9 })).toBeCloseTo(90);
});
