import type { Hunt } from '../../data/model';

/** Returns the title of a declared division. Any other is its own title. */
export function divisionTitle(hunt: Pick<Hunt, 'divisions'>, id = ''): string {
  return hunt.divisions?.find((division) => division.id === id)?.title ?? id;
}

/** Returns how many clues a team of a division can get. */
export function clueCount({ document }: Pick<Hunt, 'document'>, division?: string): number {
  const rounds = document?.divisions?.find(({ id }) => id === division)?.rounds;
  return document?.clues?.filter(({ round }) => !round || !rounds?.length || rounds.includes(round)).length ?? 0;
}

/** Reports whether every team must be in a division, because that decides its clues or its time. */
export function needsDivision(hunt: Pick<Hunt, 'document'>): boolean {
  return !!hunt.document?.divisions?.some(({ rounds, limit }) => rounds?.length || limit);
}

/** Returns the id of the division that a text names, or undefined if the hunt declares others. */
export function findDivision({ divisions }: Pick<Hunt, 'divisions'>, name: string): string | undefined {
  if (!divisions?.length) return name;
  const same = (text: string) => text.normalize().toLowerCase() === name.normalize().toLowerCase();
  const exact = divisions.find(({ id }) => id === name);
  return (exact ?? divisions.find(({ title }) => same(title)) ?? divisions.find(({ id }) => same(id)))?.id;
}
