/** The findings of a rehearsal of the stored hunt with its teams. */
export function RehearsalFindings(_: { hunt: string }) {
  return null;
}
