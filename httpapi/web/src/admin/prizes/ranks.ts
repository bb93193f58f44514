import { categoryTitle, divisionTitle } from '../../data/divisions';
import type { Hunt, Schemas } from '../../data/model';
import { prizes as text } from '../../i18n/console';

/** Says which places win a prize, and in which list. */
export function describeRanks(hunt: Hunt, { first, last, division, category = '' }: Schemas['Ranks']): string {
  const places = text.forRanks({ first, last, single: first === last });
  return [places, divisionTitle(hunt, division), categoryTitle(hunt, category)].filter(Boolean).join(' · ');
}
