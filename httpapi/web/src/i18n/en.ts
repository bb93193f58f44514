import { pluralizer } from './plural'

const plural = pluralizer('en')

export const en = {
  language: 'en',
  direction: 'ltr',

  common: {
    product: 'Cairn',
    points: (n: number) => plural(n, { one: '# point', other: '# points' }),
  },

  // PLAYER

  // The home page and the big screen.
}
