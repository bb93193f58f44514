import { pluralizer } from '../plural';

const plural = pluralizer('en');
const ordinal = pluralizer('en', 'ordinal');
const place = (n: number) => ordinal(n, { one: '#st', two: '#nd', few: '#rd', other: '#th' });

export const results = {
  title: 'Results',
  provisional: 'The hunt has not ended, so these results can still change.',
  unjudged: (n: number) => plural(n, { one: '# photo awaits a judge', other: '# photos await a judge' }),
  unjudgedHelp: 'The places can still change.',
  openInbox: 'Open the inbox',
  frozen: (time: string) => `The leaderboard has been frozen since ${time}`,
  frozenHelp: 'Teams and the big screen see the standings of that moment. Present the real ones, then publish them.',

  standings: {
    title: 'Standings',
    view: 'Standings to show',
    views: { public: 'Frozen', real: 'Real' },
    division: 'Division',
    allDivisions: 'All divisions',
    rank: 'Rank',
    team: 'Team',
    score: 'Score',
    solves: 'Solved',
    elapsed: 'Time',
    entered: 'New',
    sinceFreeze: 'Since freeze',
    up: (n: number) => plural(n, { one: 'up # place', other: 'up # places' }),
    down: (n: number) => plural(n, { one: 'down # place', other: 'down # places' }),
    none: 'No team has scored',
    noneHelp: 'A team is ranked from its first solve.',
    first: (n: number) => `The first ${n.toLocaleString()} teams. The CSV file has all of them.`,
    showMore: 'Show more',
  },

  reveal: {
    action: 'Present',
    title: 'The results, from last to first',
    opening: 'The results',
    howTo: 'Press the space bar or tap for each place.',
    places: 'Places',
    place: (rank: number, tied: boolean) => (tied ? `Tied for ${place(rank)} place` : `${place(rank)} place`),
    others: (n: number) => plural(n, { one: 'and # other team', other: 'and # other teams' }),
    back: 'Previous place',
    next: 'Next place',
    skip: (n: number) => `Skip to the top ${n}`,
    isPublic: 'All teams can see these results.',
  },

  publish: {
    action: 'Publish the results',
    title: 'End the freeze?',
    help: 'Teams and the big screen see the real standings at once.',
    done: 'The real standings are public.',
  },

  exports: {
    title: 'Export',
    csv: 'Standings as CSV',
    csvHelp: 'The real standings, for a spreadsheet.',
    ctftime: 'CTFtime feed',
    ctftimeHelp: 'The real standings, to upload to ctftime.org.',
    ofDivision: (division: string) => `Only the division ${division}.`,
    hunt: 'The hunt',
    huntHelp: 'A zip archive of the clues, answers and files, to run it again.',
    results: 'The hunt with its results',
    resultsHelp: 'Also the teams, their guesses, nicknames, questions, positions and photos.',
  },

  erase: {
    title: 'Personal data',
    help: 'Erase what players’ phones have sent when you no longer need it. Scores and ranks stay as they are.',
    open: 'Erase…',
    dialog: 'Erase personal data',
    dialogOf: (team: string) => `Erase personal data of ${team}`,
    kept: 'Nothing is erased automatically. You can set a period in the hunt’s settings, under Privacy.',
    dates: (first: string, last: string) =>
      first === last ? `Automatic erasure: ${first}` : `Automatic erasure: ${first} to ${last}`,
    expired: (teams: number) => `The data of ${plural(teams, { one: '# team', other: '# teams' })} has been erased.`,
    retained: (period: string) =>
      `Photos, positions, nicknames and questions are erased ${period} after the hunt’s end or a team’s last play, and its card stops working. To keep them, export the results or change the period in the hunt’s settings.`,
    kinds: {
      photos: { label: 'Photos', hint: 'Photos that still await a judge can no longer be seen.' },
      positions: {
        label: 'Positions',
        hint: 'Check-ins can no longer be rejudged. The map then shows only the stations that teams solved.',
      },
      nicknames: { label: 'Nicknames', hint: 'Team names stay.' },
      questions: { label: 'Questions', hint: 'Your replies are erased too.' },
    },
    warning: 'This cannot be undone',
    warningHelp: 'Backups and archives that you have exported keep their copies.',
    running: 'Teams that are still playing can send new ones.',
    action: 'Erase permanently',
    progress: (teams: number) => plural(teams, { one: '# team done…', other: '# teams done…' }),
    done: (photos: number, events: number) =>
      `Erased ${plural(photos, { one: '# photo', other: '# photos' })}, and the personal data in ${plural(events, { one: '# record', other: '# records' })}.`,
    delayed: 'Some files are deleted when their storage is available again.',
  },

  webhooks: {
    title: 'Webhooks',
    help: 'Send solves, finishes and inbox items to another system. A webhook ends with the token that added it.',
    add: 'Add webhook',
    url: 'URL',
    events: 'Events',
    types: { 'clue.solved': 'Solves', 'team.finished': 'Finishes', 'inbox.created': 'Inbox items' },
    waiting: 'Nothing sent yet',
    delivered: (n: number, time: string) => `${n.toLocaleString()} delivered, last ${time}`,
    failing: (time: string) => `Failing since ${time}`,
    secretTitle: 'Copy the webhook’s secret',
    secretHelp: 'It is shown only now. The receiver needs it to verify the Standard Webhooks signature.',
    copy: 'Copy secret',
    done: 'Done',
    remove: 'Delete',
    removeLabel: (url: string) => `Delete the webhook ${url}`,
    removeTitle: 'Delete this webhook?',
    removeHelp: 'Events that have not been delivered are dropped.',
    removed: 'The webhook was deleted.',
  },
};
