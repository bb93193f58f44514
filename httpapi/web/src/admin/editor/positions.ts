/** Reads a position as people copy it: in degrees, with minutes and seconds, or in a link from a maps app. */

import type { Point } from '../../map/geometry';

/** Returns the position in a text, if it has one. */
export function parsePoint(text: string): Point | undefined {
  const link = linkIn(text);
  const point = link ? fromLink(link) : fromDegrees(text);
  return point && Math.abs(point.lat) <= 90 && Math.abs(point.lon) <= 180 ? point : undefined;
}

/** Returns the first link in a text. An app's Share button may put the name of the place before it. */
export function linkIn(text: string): URL | undefined {
  const link = /(?:https?:\/\/|\bgeo:)\S.*/i.exec(text)?.[0];
  try {
    return link ? new URL(link) : undefined;
  } catch {
    return undefined;
  }
}

const NUMBER = String.raw`\d+(?:\.\d+)?`;
/** Degrees with optional minutes and seconds. Without their signs, spaces separate them. */
const ANGLE = String.raw`${NUMBER}(?:(?: ?° ?| )${NUMBER}(?:(?: ?' ?| )${NUMBER} ?"?| ?')?| ?°)?`;
/** Each pattern captures two coordinates. Only a hemisphere or a degree sign shows where one with minutes ends. */
const PAIRS = [
  String.raw`([+-]?${NUMBER})°?[ ,;]+([+-]?${NUMBER})°?`,
  String.raw`([NSEW] ?${ANGLE})[ ,;/]*([NSEW] ?${ANGLE})`,
  String.raw`(${ANGLE} ?[NSEW])[ ,;/]*(${ANGLE} ?[NSEW])`,
  String.raw`([+-]?(?=\d+ ?°)${ANGLE})[ ,;/]+([+-]?(?=\d+ ?°)${ANGLE})`,
].map((pair) => new RegExp(`^${pair}$`));

/** Reads "47.2, 8.5", "47,2 8,5", "N 47° 12.345 E 8° 30" or `47°12'20.7"N 8°30'00.0"E`. */
function fromDegrees(text: string): Point | undefined {
  const plain = text
    .toUpperCase()
    .replace(/''|’’|′′|[″”“]/g, '"')
    .replace(/[′’‘´]/g, "'")
    .replace(/[º˚]/g, '°')
    .replace(/[−–]/g, '-')
    .replace(/[\s()]+/g, ' ')
    .trim();

  // A comma between digits is a decimal comma if that gives two coordinates, and otherwise separates them.
  for (const candidate of [plain.replace(/(\d),(\d)/g, '$1.$2'), plain]) {
    const match = PAIRS.map((pair) => pair.exec(candidate)).find(Boolean);
    if (!match) continue;

    const [first, second] = [match[1]!, match[2]!];
    const [lat, lon] = /[EW]/.test(first) ? [second, first] : [first, second];
    if (/[EW]/.test(lat) || /[NS]/.test(lon)) return undefined;
    return { lat: toDegrees(lat), lon: toDegrees(lon) };
  }
  return undefined;
}

/** Returns NaN if the minutes or the seconds are out of range. */
function toDegrees(coordinate: string): number {
  const [degrees = 0, minutes = 0, seconds = 0] = coordinate.match(/[\d.]+/g)!.map(Number);
  if (minutes >= 60 || seconds >= 60) return NaN;
  const value = minutes || seconds ? Number((degrees + minutes / 60 + seconds / 3600).toFixed(6)) : degrees;
  return /[-SW]/.test(coordinate) ? -value : value;
}

/**
 * A link often has two positions: that of the place, and the center of the view, which may be far from it. The lists
 * below have the place first. Other sites are not read, because some write the longitude first.
 */
function fromLink(link: URL): Point | undefined {
  const host = link.hostname;
  let candidates: (string | null | undefined)[] = [];
  if (link.protocol === 'geo:') candidates = geoPositions(link);
  else if (/(^|\.)google(\.[a-z]{2,3}){1,2}$/.test(host)) candidates = googlePositions(link);
  else if (/^maps\.apple(\.com)?$/.test(host)) candidates = applePositions(link);
  else if (/(^|\.)(openstreetmap\.(org|de|fr)|osm\.org)$/.test(host)) candidates = osmPositions(link);

  // A position may have a label, as in "loc:47.2,8.5 (Gate)".
  const points = candidates.map((text) => fromDegrees(text?.replace(/^loc:|\(.*\)$/g, '') ?? ''));
  return points.find(Boolean);
}

const parameters = (link: URL, ...names: string[]) => names.map((name) => link.searchParams.get(name));

/** RFC 5870. Android writes a marker or a search as geo:0,0?q=…. */
function geoPositions(link: URL) {
  const [coordinates = '', ...options] = link.pathname.replaceAll('%20', '').split(';');
  if (options.some((option) => /^crs=(?!wgs84$)/i.test(option))) return [];
  const [lat, lon] = coordinates.split(',');
  return [...parameters(link, 'q'), Number(lat) || Number(lon) ? `${lat}, ${lon}` : undefined];
}

function googlePositions(link: URL) {
  let path = link.pathname.replaceAll('+', ' ');
  try {
    path = decodeURIComponent(path);
  } catch {
    // A position in decimal degrees needs no decoding.
  }

  // The data lists earlier places before the selected one, and the destination of a route last.
  const last = (pattern: RegExp) => [...(path + link.search).matchAll(pattern)].at(-1);
  const place = last(/!3d(-?[\d.]+)!4d(-?[\d.]+)/g);
  const destination = last(/!1d(-?[\d.]+)!2d(-?[\d.]+)/g);
  return [
    place && `${place[1]}, ${place[2]}`,
    /\/(?:place|search|dir\/[^/]*)\/([^/]+)/.exec(path)?.[1],
    destination && `${destination[2]}, ${destination[1]}`,
    ...parameters(link, 'q', 'query', 'destination', 'daddr', 'viewpoint', 'll', 'center'),
    /\/@(-?[\d.]+,-?[\d.]+)/.exec(path)?.[1],
  ];
}

const applePositions = (link: URL) =>
  parameters(link, 'coordinate', 'q', 'destination', 'daddr', 'll', 'center', 'sll');

function osmPositions(link: URL) {
  const pair = (...names: string[]) => parameters(link, ...names).join(', ');
  const view = /map=[\d.]+\/(-?[\d.]+)\/(-?[\d.]+)/.exec(link.hash);
  const short = /^\/go\/([\w~@]{1,10})/.exec(link.pathname)?.[1];
  return [
    pair('mlat', 'mlon'),
    ...parameters(link, 'marker', 'query'),
    pair('lat', 'lon'),
    short && fromShortLink(short),
    view && `${view[1]}, ${view[2]}`,
  ];
}

const SHORT_LINK_DIGITS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_~';

/** The bits of the code halve the longitudes and the latitudes in turn (wiki.openstreetmap.org/wiki/Shortlink). */
function fromShortLink(code: string): string {
  const bits = [...code.replaceAll('@', '~')]
    .map((digit) => SHORT_LINK_DIGITS.indexOf(digit).toString(2).padStart(6, '0'))
    .join('');
  const fraction = (axis: number) =>
    parseInt([...bits].filter((_, i) => i % 2 === axis).join(''), 2) / 2 ** (bits.length / 2);
  return `${(fraction(1) * 180 - 90).toFixed(6)}, ${(fraction(0) * 360 - 180).toFixed(6)}`;
}
