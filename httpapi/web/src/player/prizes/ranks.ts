import { categoryTitle } from '../../admin/teams/categories';
import { divisionTitle } from '../../admin/teams/divisions';
import type { Hunt, Schemas } from '../../data/model';

/** Returns the title of the list in which a prize's ranks count, or '' if that has all teams. */
export function listTitle(hunt: Pick<Hunt, 'divisions' | 'categories'>, ranks: Schemas['Ranks']): string {
  return [divisionTitle(hunt, ranks.division), categoryTitle(hunt, ranks.category ?? '')].filter(Boolean).join(' · ');
}
