import { expect, test } from 'vitest';
import { parsePoint } from './positions';

const GOOGLE = 'https://www.google.com/maps';

test.each([
  'N 47° 12.345 W 008° 30.000',
  'W8 30 N47 12,345',
  `47°12'20.7"N 8°30'00.0"W`,
  '47° 12′ 20,7″ n, 8° 30′ w',
  `47° 12.345', -8° 30'`,
  '47.20575° N, 8.5° W',
  'geo:47.20575,-8.5,410;u=35?z=17',
  'geo:0,0?q=47.20575,-8.5(The gate)',
  `${GOOGLE}/place/Gate/@47.3,-8.6,14z/data=!4m9!1m2!3d1.5!4d2.5!3m5!8m2!3d47.20575!4d-8.5!16s%2Fg?entry=ttu`,
  `${GOOGLE}/place/47%C2%B012'20.7%22N+8%C2%B030'00.0%22W/@47.3,-8.6,14z`,
  `${GOOGLE}/search/47.20575,+-8.5?entry=tts`,
  `${GOOGLE}/search/?api=1&query=47.20575%2C-8.5`,
  `${GOOGLE}/dir/Home/Gate/@47.3,-8.6,14z/data=!2m2!1d2.5!2d1.5!2m2!1d-8.5!2d47.20575`,
  `${GOOGLE}/@47.20575,-8.5,17z`,
  'The gate\nhttps://maps.google.co.uk/?ll=47.3,-8.6&q=loc:47.20575,-8.5',
  'https://maps.apple.com/?address=Main%20St%201&ll=47.20575,-8.5&q=Gate&sll=47.3,-8.6',
  'https://maps.apple.com/place?center=47.3,-8.6&coordinate=47.20575,-8.5&name=Gate',
  'https://www.openstreetmap.org/?mlat=47.20575&mlon=-8.5#map=14/47.3/-8.6',
  'https://www.openstreetmap.org/node/1#map=19/47.20575/-8.50000&layers=N',
])('%s is the position of the gate', (text) => expect(parsePoint(text)).toEqual({ lat: 47.20575, lon: -8.5 }));

test('a short link of OpenStreetMap holds its position', () => {
  expect(parsePoint('https://osm.org/go/0EEQjE--')).toEqual({
    lat: expect.closeTo(51.511, 3),
    lon: expect.closeTo(0.055, 3),
  });
});

test.each([
  'https://maps.app.goo.gl/AbCdEf123',
  'https://maps.apple/p/AbCdEf',
  'https://www.openstreetmap.org/way/123',
  `${GOOGLE}/search/Route+66`,
  `${GOOGLE}/place/%E0`,
  'https://maps.example.org/?ll=8.5,47.2',
  'geo:0,0?q=Main+Street+1',
  'geo:47,8;crs=moon',
  'N 47° 61 E 8° 30',
  'N 47 N 8',
  '12 Main Street',
])('%s has no position', (text) => expect(parsePoint(text)).toBeUndefined());
