import type { Hunt } from '../../data/model';
import { findDeclared } from './divisions';

type Declaring = Pick<Hunt, 'categories'>;

/** Returns the title of a category, or '' if the hunt does not have it. */
export function categoryTitle({ categories }: Declaring, id: string): string {
  return categories?.find((category) => category.id === id)?.title ?? '';
}

/** Returns the titles of a team's categories, in the hunt's order. */
export function categoryTitles({ categories = [] }: Declaring, ids: string[] = []): string {
  return categories.flatMap(({ id, title }) => (ids.includes(id) ? title : [])).join(', ');
}

/** Returns the options of a list in which '' stands for all teams. */
export function categoryOptions({ categories = [] }: Declaring, all: string) {
  return [{ value: '', label: all }, ...categories.map(({ id, title }) => ({ value: id, label: title }))];
}

/**
 * Returns the ids of the categories that a cell names, or undefined if one is unknown. Commas or semicolons separate
 * titles. Ids may also be separated by spaces, as they are in the results.
 */
export function findCategories({ categories = [] }: Declaring, cell: string): string[] | undefined {
  const find = (name: string) => findDeclared(categories, name);
  const whole = find(cell); // a title may contain a comma
  if (whole) return [whole];

  const names = cell.split(/[,;]/).flatMap((name) => name.trim() || []);
  const ids = names.flatMap((name) => find(name) ?? name.split(' ').map(find));
  return ids.every((id) => id !== undefined) ? ids : undefined;
}
