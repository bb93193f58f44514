import type { Hunt } from '../../data/model';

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
  return divisions?.length ? findDeclared(divisions, name) : name;
}

/** Returns the id of the division or category that has a text as its id or its title. */
export function findDeclared(declared: { id: string; title: string }[], name: string): string | undefined {
  const same = (text: string) => text.normalize().toLowerCase() === name.normalize().toLowerCase();
  const exact = declared.find(({ id }) => id === name);
  return (exact ?? declared.find(({ title }) => same(title)) ?? declared.find(({ id }) => same(id)))?.id;
}
