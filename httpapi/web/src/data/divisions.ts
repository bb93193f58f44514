/** The titles of a hunt's divisions and categories. */

import type { Hunt } from './model';

/** Returns a division that the hunt declares. */
export function divisionOf(hunt: Pick<Hunt, 'divisions'>, id?: string) {
  return hunt.divisions?.find((division) => division.id === id);
}

/** Returns the title of a declared division. The title of an undeclared division is its id. */
export function divisionTitle(hunt: Pick<Hunt, 'divisions'>, id = ''): string {
  return divisionOf(hunt, id)?.title ?? id;
}

/** Returns the title of a category, or '' if the hunt does not have it. */
export function categoryTitle({ categories }: Pick<Hunt, 'categories'>, id: string): string {
  return categories?.find((category) => category.id === id)?.title ?? '';
}

/** Returns the titles of a team's categories, in the hunt's order. */
export function categoryTitles({ categories = [] }: Pick<Hunt, 'categories'>, ids: string[] = []): string {
  return categories.flatMap(({ id, title }) => (ids.includes(id) ? title : [])).join(', ');
}

/** Returns the options of a list in which '' stands for all teams. */
export function categoryOptions({ categories = [] }: Pick<Hunt, 'categories'>, all: string) {
  return [{ value: '', label: all }, ...categories.map(({ id, title }) => ({ value: id, label: title }))];
}
