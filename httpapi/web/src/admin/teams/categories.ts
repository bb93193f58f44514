import type { Hunt } from '../../data/model';
import { findDeclared } from './divisions';

/**
 * Returns the ids of the categories that a cell names, or undefined if one is unknown. Commas or semicolons separate
 * titles. Ids may also be separated by spaces, as they are in the results.
 */
export function findCategories({ categories = [] }: Pick<Hunt, 'categories'>, cell: string): string[] | undefined {
  const find = (name: string) => findDeclared(categories, name);
  const whole = find(cell); // a title may contain a comma
  if (whole) return [whole];

  const names = cell.split(/[,;]/).flatMap((name) => name.trim() || []);
  const ids = names.flatMap((name) => find(name) ?? name.split(' ').map(find));
  return ids.every((id) => id !== undefined) ? ids : undefined;
}
