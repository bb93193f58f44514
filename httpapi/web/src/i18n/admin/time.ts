export const text = {
  inZone: (label: string, zone: string) => `${label} (${zone} time)`,
  title: (hunt: string) => `Time stands still in “${hunt}”`,
  problem: (lead: string) =>
    `The hunt is ${lead} ahead of the server’s clock, probably because that clock was wrong for a while. ` +
    'Waiting times do not end, and the hunt may be over too early.',
  action: 'Repair time',
  question: 'Is the server’s clock right?',
  clock: 'It shows',
  effect:
    'If so, everything that is dated in the future moves to just before now. ' +
    'All answers are kept, in the same order. This cannot be undone.',
  otherwise: 'If not, set the server’s clock instead.',
  disagrees: 'The clock of this device shows a different time.',
  done: 'The hunt’s time is repaired.',
};
