export const storage = {
  title: 'Storage',
  help: 'The room for the hunt, its teams and their answers. Photos have a limit of their own.',
  used: (used: string, budget: string) => `${used} of ${budget} MiB used`,
  low: (percent: number) => `The hunt’s storage is ${percent}% full. From 75%, some teams can no longer play.`,
  askAdmin: 'Ask an admin if you need more.',
  change: 'Change the budget',
  field: 'Storage budget in MiB',
  fieldHelp: 'Allow 64 MiB for every 1,000 teams. The server needs this much free memory.',
  save: 'Save',
  saved: 'The budget is saved.',
};
