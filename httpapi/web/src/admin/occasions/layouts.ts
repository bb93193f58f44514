/** What the console shows of a hunt with an occasion. With Advanced, or without an occasion, it shows everything. */

import type { Hunt } from '../data';

export type Occasion = NonNullable<Hunt['occasion']>;

export type HuntSection = 'build' | 'hide' | 'teams' | 'visits' | 'live' | 'inbox' | 'gallery' | 'prizes' | 'results';

export interface Layout {
  /** The sidebar's entries above "Hunts": at most four. Links can still lead to the other sections. */
  sections: HuntSection[];
  /** The section with which a hunt opens once it has started. */
  running: HuntSection;
  /** The fields of "Hunt settings", by their paths in the document: at most ten. */
  settings: string[];
}

const LAYOUTS: Record<Occasion, Layout> = {
  party: {
    sections: ['build', 'hide', 'teams'],
    running: 'hide',
    settings: ['title', 'intro', 'ending', 'privacy.retain'],
  },

  lesson: {
    sections: ['build', 'live', 'inbox', 'results'],
    running: 'live',
    settings: [
      'title',
      'intro',
      'verdicts',
      'order',
      'matching',
      'on_typo',
      'spelling',
      'ends_at',
      'clock.limit',
      'privacy.retain',
    ],
  },

  photos: {
    sections: ['build', 'live', 'gallery', 'results'],
    running: 'live',
    settings: ['title', 'description', 'starts_at', 'ends_at', 'photos', 'privacy.retain'],
  },

  walk: {
    sections: ['build', 'teams', 'live', 'results'],
    running: 'live',
    settings: ['title', 'intro', 'ending', 'order', 'starts_at', 'ends_at', 'map', 'privacy.retain'],
  },
};

/** The occasion may come from a draft, in which it can be anything. */
export function layoutOf(occasion: unknown, isAdvanced: boolean): Layout | undefined {
  return isAdvanced ? undefined : LAYOUTS[occasion as Occasion];
}
