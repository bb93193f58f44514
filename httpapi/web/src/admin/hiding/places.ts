/**
 * The hiding places, each with the name of its picture in OpenMoji. The texts are in texts/LANGUAGE.json.
 *
 * Children search a place as soon as they guess it, wherever the code really is. So no place may be hot, sharp, high,
 * or in water, and no picture may show a car or a window. Places that are usually in one room are listed together.
 */
export const AREAS = {
  home: {
    fridge: 'fridge', // see build/place-pictures.ts
    table: 'cafeteria',
    chair: 'chair',
    spoon: 'spoon',
    cup: 'hot-beverage',
    bread: 'baguette-bread',
    apples: 'red-apple',
    cookies: 'cookie',
    sofa: 'couch-and-lamp',
    television: 'television',
    picture: 'framed-picture',
    plant: 'potted-plant',
    books: 'books',
    bed: 'bed',
    teddy: 'teddy-bear',
    clock: 'alarm-clock',
    jigsaw: 'puzzle-piece',
    socks: 'socks',
    door: 'door',
    shoe: 'sneaker',
    coat: 'coat',
    cap: 'billed-cap',
    umbrella: 'umbrella',
    suitcase: 'luggage',
    box: 'package',
    broom: 'broom',
    mirror: 'mirror',
    toothbrush: 'toothbrush',
    paper: 'roll-of-paper',
    duck: 'rubber-duck',
  },
  garden: {
    mailbox: 'open-mailbox-with-raised-flag',
    flowers: 'sunflower',
    stone: 'rock',
    wheelbarrow: 'wheelbarrow',
    bucket: 'bucket',
    bicycle: 'bicycle',
    helmet: 'bicycle-helmet',
    ball: 'soccer-ball',
    tent: 'tent',
  },
  park: {
    slide: 'playground-slide',
    tree: 'deciduous-tree',
    stump: 'wood',
    leaves: 'fallen-leaf',
    signpost: 'signpost',
    goal: 'goal-net',
    pingpong: 'ping-pong',
    basket: 'basket',
    scooter: 'kick-scooter',
  },
  school: {
    backpack: 'backpack',
    ruler: 'straight-ruler',
    pencil: 'pencil',
    eraser: 'eraser',
    paints: 'artist-palette',
    globe: 'globe-showing-europe-africa',
    drum: 'drum',
    piano: 'musical-keyboard',
  },
  office: {
    computer: 'laptop',
    printer: 'printer',
    telephone: 'telephone',
    calculator: 'calculator',
    headphones: 'headphone',
    calendar: 'calendar',
    wastebasket: 'wastebasket',
    keys: 'key',
  },
};

export type Area = keyof typeof AREAS;
export type Place = { [A in Area]: keyof (typeof AREAS)[A] }[Area];

export const areas = Object.keys(AREAS) as Area[];
export const placesIn = (area: Area) => Object.keys(AREAS[area]) as Place[];
export const PLACES = areas.flatMap(placesIn);

/** The places in, under or behind which a treasure is out of sight, best first. */
export const TREASURE_PLACES: Place[] = [
  'tent',
  'box',
  'bed',
  'sofa',
  'basket',
  'backpack',
  'suitcase',
  'bucket',
  'tree',
  'leaves',
  'wheelbarrow',
  'coat',
  'books',
];

/** The attribution that the pictures' license requires wherever they are passed on. */
export const CREDIT = {
  author: 'OpenMoji',
  source: 'https://openmoji.org',
  license: 'CC BY-SA 4.0',
  terms: 'https://creativecommons.org/licenses/by-sa/4.0/',
};
