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
  heldHelp: 'Teams and the big screen see no ranks. Present the real standings, then publish them.',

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
    hint: 'Select a rank to see why the team is above the next.',
    explain: (rank: number, team: string) => `${place(rank)} place: why is ${team} here?`,
    nextNotShown: 'The next team is not shown yet.',
    entered: 'New',
    sinceFreeze: 'Since freeze',
    up: (n: number) => plural(n, { one: 'up # place', other: 'up # places' }),
    down: (n: number) => plural(n, { one: 'down # place', other: 'down # places' }),
    noTeams: 'No teams yet',
    first: (n: number) => `The first ${n.toLocaleString()} teams. The CSV file has all of them.`,
    showMore: 'Show more',
  },

  statuses: {
    over_time: { label: 'Over time', reason: 'it was too late' },
    not_finished: { label: 'Did not finish', reason: 'it did not finish' },
    guest: { label: 'Guest', reason: 'it is a guest' },
    no_solves: { label: 'Nothing solved', reason: 'it has solved nothing' },
    hidden: { label: 'Hidden', reason: 'it is hidden' },
    disqualified: { label: 'Disqualified', reason: 'it is disqualified' },
    test: { label: 'Test team', reason: 'it is a test team' },
  },

  /** The column of each time that a hunt can rank by. */
  times: {
    elapsed: 'Time',
    finish: 'Finish',
    last_score: 'Time to score',
    last_solve: 'Time to last solve',
    solve_time: 'Total time',
  },

  why: {
    above: (team: string, next: string, equal: string, advantage: string) =>
      `${team} is above ${next}: ${equal && `they are equal in ${equal}, and `}${advantage}.`,
    tied: (team: string, other: string, equal: string) =>
      `${team} and ${other} share a place: they are equal in ${equal}.`,
    unplaced: (team: string, next: string, reason: string) =>
      `${team} is above ${next}, which has no place because ${reason}.`,
    last: (team: string) => `No team is listed below ${team}.`,
    criteria: {
      points: 'points',
      solves: 'clues solved',
      elapsed: 'time to the finish',
      finish: 'finish',
      last_score: 'time to their score',
      last_solve: 'time to their last solve',
      solve_time: 'total time',
    },
    points: (own: number, other: number) =>
      `it has more points, ${own.toLocaleString()} against ${other.toLocaleString()}`,
    solves: (own: number, other: number) => `it solved more clues, ${own} against ${other}`,
    faster: {
      elapsed: (times: string) => `it finished in less time, ${times}`,
      finish: (times: string) => `it finished first, ${times}`,
      last_score: (times: string) => `it reached its score sooner after its start, ${times}`,
      last_solve: (times: string) => `it made its last solve sooner after its start, ${times}`,
      solve_time: (times: string) => `its total time with penalties is lower, ${times}`,
    },
    against: (own: string, other: string) => `${own} against ${other}`,
    by: (seconds: number) => `by ${seconds} seconds`,
    lacks: {
      elapsed: (next: string) => `it finished, and ${next} did not`,
      finish: (next: string) => `it finished, and ${next} did not`,
      last_score: (next: string) => `it earned points with a solve, and ${next} did not`,
      last_solve: (next: string) => `it solved a clue, and ${next} did not`,
      solve_time: (next: string) => `it solved a clue, and ${next} did not`,
    },
    narrowly: 'it was faster, by less than these times show',
  },

  reveal: {
    action: 'Present',
    title: 'The results, from last to first',
    opening: 'The results',
    howTo: 'Press the space bar or tap for each place.',
    none: 'No team has a place.',
    unplaced: (team: string, status: string) => `${team} (${status.toLowerCase()})`,
    withoutPlace: (teams: string) => `Without a place: ${teams}`,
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
    csv: 'Results as CSV',
    csvHelp: 'Every team with its real place or status, for a spreadsheet.',
    clues: 'Teams by clues as CSV',
    cluesHelp: 'A row for each team and a column for each clue.',
    iof: 'IOF XML result list',
    iofHelp: 'With split times, for orienteering programs.',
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
